"""The polls of `agrees with`: rounds of reads over the comparisons that are still open.

A round over many keys can outlast the bound. It always finishes, and a key that differs is read
again in between, so that the age of its difference is known.
"""

import heapq
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import count
from typing import NamedTuple

from planc_runtime.checkers.cross_service.agreement import Comparison
from planc_runtime.engine.calls.read_pace import CONCURRENCY, Backlog, ReadPace
from planc_runtime.engine.calls.source_reader import SourceReader, errors_in, values_in
from planc_runtime.plan.statements.actions import Step

_DOWN = 3 * CONCURRENCY
"""The number of consecutive failed reads after the deadline that show a source to be down."""


class Pair(NamedTuple):
    first: Step
    second: Step
    comparison: Comparison


@dataclass(slots=True)
class Rounds:
    reader: SourceReader
    pace: ReadPace
    since: float
    within: float
    is_keyed: bool
    _differing: list[tuple[float, int, Pair]] = field(default_factory=list)
    """A heap of the keys that differ, by the time of their next read."""
    _serial: Iterator[int] = field(default_factory=count)
    _failures: int = 0
    _error: str = ""

    async def read(self, pairs: Sequence[Pair]) -> None:
        """Read each pair of calls at least once."""
        deadline = self.since + self.within
        is_first = self.pace.now() < deadline and all(e.comparison.read_at is None for e in pairs)
        backlog = Backlog(len(pairs), deadline) if is_first else None
        if not self.is_keyed:
            for each in pairs:
                await self._compare(each)
        else:
            self._differing.clear()
            in_order = sorted(pairs, key=lambda each: not each.comparison.differences)
            await self.pace.for_each(self._turns(in_order), self._compare, backlog=backlog)

    def _turns(self, pairs: Sequence[Pair]) -> Iterator[Pair]:
        for place, each in enumerate(pairs):
            while self._differing and self._differing[0][0] <= self.pace.now():
                yield heapq.heappop(self._differing)[2]
            if self._failures < _DOWN or place < CONCURRENCY:
                yield each
            else:  # Each key of a source that hangs would cost a timeout.
                each.comparison.failed(self.pace.now(), self._error)

    async def _compare(self, pair: Pair) -> None:
        comparison = pair.comparison
        began, sides = await self.pace.read(self.reader, pair.first, pair.second)
        if errors := [*errors_in(side) for side in sides]:
            self._failures += began >= self.since + self.within
            self._error = errors[0]
            comparison.failed(began, errors[0])
            return
        self._failures, now = 0, self.pace.now()
        comparison.update(began, now, *map(values_in, sides))
        if comparison.state == "open" and comparison.differences:
            again = now + self.within / 2
            again = min(again, comparison.due) if comparison.due > began else again
            heapq.heappush(self._differing, (again, next(self._serial), pair))
