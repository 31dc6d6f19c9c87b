"""Confirmation of a passed invariant across services, by a series of reads of each call.

A source can alternate, as replicas behind a balancer do, and regular polls can stay in step with
it. Consecutive reads of one call cannot. They only add violations: a failed one is ignored.
"""

import asyncio
from collections.abc import AsyncIterator, Sequence
from dataclasses import dataclass

from planc_runtime.checkers.cross_service.agreement import Comparison
from planc_runtime.engine.calls.read_pace import ReadPace, Results
from planc_runtime.engine.calls.source_reader import SourceReader, errors_in, values_in
from planc_runtime.plan.statements.actions import Step

_SERIES, _SPARING_SERIES = 6, 3
"""The number of consecutive reads of a call."""
_SERIES_AFTER_RELAPSE = 8
"""The number of good series that clear a source which has gone from right to wrong."""
_BACKOFF = 1.0
"""Seconds after a failed read, so that a rate limiter does not refuse the plan's next step."""


@dataclass(frozen=True, slots=True)
class Confirmation:
    reader: SourceReader
    pace: ReadPace
    within: float
    is_under_load: bool
    """If so, there are no pauses, because the check has to end before its block does."""

    async def polls(
        self, latest: Sequence[tuple[Step, Results]], *, has_relapsed: bool
    ) -> AsyncIterator[tuple[float, list[Results]]]:
        """Yield further polls of `appears`, each with its start and the results of all calls."""
        if self.is_under_load and not has_relapsed:
            return
        end = self.pace.now() + self.within
        for number in range(_SERIES_AFTER_RELAPSE if has_relapsed else 1):
            if number:
                await self._pause(self.within / _SERIES_AFTER_RELAPSE)
            began, by_call = self.pace.now(), []
            for step, last in latest:
                series = await self._series(step) if self.pace.now() <= end else []
                # A row that has expired since the deadline is not a source that alternates.
                counts = has_relapsed or any(each != series[0] for each in series)
                by_call.append([*(series if counts else ()), *[last] * _SERIES])
            for place in range(_SERIES):
                yield began, [each[place] for each in by_call]

    async def compare(self, agreed: Sequence[tuple[Step, Step, Comparison]]) -> None:
        """Continue comparisons that have agreed, until one of them shows a violation."""
        if self.is_under_load:
            return  # Both sides would change during a series.
        end = self.pace.now() + self.within
        for first, second, comparison in sorted(agreed, key=lambda e: not e[2].has_relapsed):
            if self.pace.now() > end or not await self._still_agrees(first, second, comparison):
                return

    async def _still_agrees(self, first: Step, second: Step, comparison: Comparison) -> bool:
        # A difference that shows only now needs a whole bound to become a violation.
        end = self.pace.now() + 2 * self.within
        needed = _SERIES_AFTER_RELAPSE if comparison.has_relapsed else 1
        while needed and self.pace.now() <= end:
            began, needed = self.pace.now(), needed - 1
            for pair in zip(await self._series(first), await self._series(second), strict=False):
                comparison.confirm(began, self.pace.now(), *pair)
                if comparison.state != "agreed":
                    return False
                if comparison.differences:
                    needed = _SERIES_AFTER_RELAPSE
            if needed:
                await self._pause(self.within / _SERIES_AFTER_RELAPSE)
        return True

    async def _series(self, step: Step) -> list[Results]:
        """Return the results of consecutive reads, up to the first that fails."""
        series = []
        for _ in range(_SPARING_SERIES if self.pace.is_sparing else _SERIES):
            async with self.pace.slot():
                results = await self.reader.read(step)
            if errors_in(results):
                await self._pause(_BACKOFF)
                break
            series.append(values_in(results))
        return series

    async def _pause(self, seconds: float) -> None:
        if not self.is_under_load:
            await asyncio.sleep(seconds)
