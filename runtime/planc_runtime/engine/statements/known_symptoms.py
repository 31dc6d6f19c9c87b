"""The checks that have failed after their whole bound, so that none is waited out again.

If such a check is still false, the scenario ends. Going on after a shorter wait would give the
system less time than the plan allows, and a later check could then blame it falsely.
"""

import asyncio
from collections.abc import AsyncIterator, Callable, Mapping
from contextlib import asynccontextmanager
from dataclasses import dataclass, field, fields, is_dataclass
from typing import Any, NamedTuple

from planc_runtime.backends.catalog import traits_of
from planc_runtime.engine.judge.findings import Finding
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.errors import KnownSymptom
from planc_runtime.history.verdict import Result
from planc_runtime.plan.expressions.expr import Expr
from planc_runtime.plan.location import SourceLocation
from planc_vocabulary.scenario_runs import Run

_SECOND_CHANCE = 5.0
"""The seconds that such a check still gets, because a later restart may have repaired it."""


class _Symptom(NamedTuple):
    condition: Any
    bound: float
    line: str


@dataclass
class KnownSymptoms:
    config: ScenarioConfig
    recorder: Recorder
    turned_away: Callable[[], int]
    """Counts the requests that a working service has refused as too many."""
    _symptoms: list[_Symptom] = field(default_factory=list)

    def note(self, condition: Any, bound: float, found: Finding) -> None:
        """Take the result of a check that could wait for `bound` seconds."""
        if found.result is Result.PASSED:
            self.forget(condition)
        elif found.result is Result.FAILED and self._applies():
            self._symptoms.append(_Symptom(condition, bound, found.heading.line))

    def forget(self, condition: Any) -> None:
        """Give a condition its whole bound again, because it has held."""
        self._symptoms = [e for e in self._symptoms if not _is_same(e.condition, condition)]

    def ending(
        self, location: SourceLocation | None, condition: Any, bound: float
    ) -> KnownSymptom | None:
        """Return the error to raise if a check is still false, or None if it must be awaited."""
        known = [e for e in self._symptoms if e.bound >= bound and _is_same(e.condition, condition)]
        if not known or bound <= _SECOND_CHANCE or not self._applies():
            return None
        # The declared run may overrule the failure, and then needs all other checks of this run.
        if self.recorder.summary.run is Run.STRESS and self.turned_away():
            return None
        error = KnownSymptom(
            f"it has not held since it failed at {known[0].line}, so planc ended the scenario "
            f"instead of waiting {bound:g} s again"
        )
        error.location = location
        return error

    @asynccontextmanager
    async def limiting(
        self, location: SourceLocation | None, condition: Any, bound: float
    ) -> AsyncIterator[None]:
        """Surround a wait for a condition. Raises KnownSymptom."""
        if (ending := self.ending(location, condition, bound)) is None:
            yield
            return
        try:
            async with asyncio.timeout(_SECOND_CHANCE) as limit:
                yield
        except TimeoutError:
            if not limit.expired():
                raise
            raise ending from None

    def _applies(self) -> bool:
        """A simulation waits for free, and a planted bug should meet all checks."""
        options = self.config.options
        is_exempt = options.plant or traits_of(options.backend).simulated
        return self.recorder.counts_failures and options.strategy.takes_shortcuts and not is_exempt


def _is_same(first: Any, second: Any) -> bool:
    """Compare conditions by structure, because their texts hide the targets and the variables."""
    if first is second:
        return True
    if type(first) is not type(second):
        return False
    if isinstance(first, Mapping):
        return _is_same([*first.items()], [*second.items()])
    if isinstance(first, list | tuple):
        return len(first) == len(second) and all(map(_is_same, first, second, strict=False))
    if is_dataclass(first) and type(first).__module__.startswith("planc_runtime.plan."):
        names = (each.name for each in fields(first) if each.name != "location")
        return all(_is_same(getattr(first, name), getattr(second, name)) for name in names)
    # `==` on expressions builds another expression.
    return not isinstance(first, Expr) and (first == second) is True
