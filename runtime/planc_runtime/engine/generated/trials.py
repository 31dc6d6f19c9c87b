"""The scenario's side of generated values: what becomes of each, and one verdict for all.

What a value's expectations say is taken out of the scenario's own, as with `find largest`; a step
that fails is an answer, too. Told in the end is the simplest value that fails.

A service remembers. One value may break it for all that follow, or it may refuse a name that it has
seen, and then a simpler value fails without being to blame. So a value that held is tried again
after the first failure and after the last; that says how far simpler ones are believed.
"""

from __future__ import annotations

from collections.abc import AsyncIterator, Mapping
from dataclasses import dataclass
from types import TracebackType
from typing import TYPE_CHECKING, Any

from planc_runtime.engine.generated.asking import Source
from planc_runtime.errors import CannotRun, Inconclusive, StepFailed
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.plan.expr import Expr, Known
from planc_runtime.plan.show import show
from planc_runtime.plan.spot import Spot
from planc_runtime.results.summary import ExpectationSummary

if TYPE_CHECKING:
    from planc_runtime.engine.stage import Stage

MOST_SIMPLER = 500
"""How many values are tried to find a simpler one that fails, too."""
LONGEST_SEARCH = 30.0
"""Seconds of the scenario that this may take."""


@dataclass(frozen=True, slots=True)
class Failure:
    value: Any
    said: str
    """What did not hold, or which step failed."""
    evidence: list[str]


class Trials(AsyncIterator["Trial"]):
    def __init__(self, stage: Stage, spot: Spot, name: str, wanted: Mapping[str, Any]) -> None:
        self.stage = stage
        self.name = name
        self._spot = spot
        self._wanted = wanted
        self._source: Source | None = None
        self._tried = 0
        self._held: list[Any] = []
        """The values that held before any failed."""
        self._failed: list[Failure] = []
        self._unsure = ""
        """Why it can't be told of some value whether it holds."""
        self._since = 0.0
        """When the first one failed."""
        self._checks = 0
        """How often a value that held was tried again."""
        self._checking = False
        self._changed: Failure | None = None
        """How that value failed."""
        self._over = False

    def __aiter__(self) -> AsyncIterator[Trial]:
        return self

    async def __anext__(self) -> Trial:
        if self._failed and self._held and not self._checks:
            return self._check()
        if not self._over and (found := await self._next()):
            return Trial(self, found[0])
        self._over = True
        if len(self._failed) > 1 and self._checks == 1 and self._changed is None:
            return self._check()
        self._conclude()
        raise StopAsyncIteration

    async def _next(self) -> list[Any]:
        if self._source is None:
            self._source = Source(self.name, self._wanted, self.stage)
        try:
            return [] if self._is_enough() else await self._source.next()
        except BaseException as trouble:
            # That no simpler value can be made takes nothing from a failure.
            if self._failed and isinstance(trouble, CannotRun):
                return []
            self._source.close()
            raise

    def _check(self) -> Trial:
        self._checks, self._checking = self._checks + 1, True
        return Trial(self, self._held[0])

    def note(self, value: Any, failure: Failure | None, unsure: str) -> None:
        """Take down what became of a value."""
        assert self._source is not None
        if self._checking:
            self._checking, self._changed = False, failure
            if failure is not None and (self._over or failure.said == self._failed[0].said):
                self._over = True
                del self._failed[1:]
            return
        if failure and self._changed and failure.said != self._failed[0].said:
            failure = None
        self._tried += 1
        if failure is not None:
            self._since = self._since if self._failed else self.stage.world.now()
            self._failed.append(failure)
        elif not self._failed and not unsure:
            self._held.append(value)
        self._unsure = self._unsure or unsure
        self._source.answer(held=failure is None)

    def give_up(self, value: Any) -> None:
        """End with the scenario, which something else has ended."""
        assert self._source is not None
        self._source.close()
        self.stage.summary.remarks.append(f"it ended while {self.name} was {show(value)}")
        if self._failed:
            self._conclude()

    def _is_enough(self) -> bool:
        """Say whether a failure has been simplified for long enough."""
        return bool(self._failed) and (
            self._tried > self._wanted["count"] + MOST_SIMPLER
            or self.stage.world.now() - self._since > LONGEST_SEARCH
        )

    def _conclude(self) -> None:
        assert self._source is not None
        self._source.close()
        data: dict[str, Any] = {"samples": self._tried}
        evidence: list[str] = []
        result = Result.INCONCLUSIVE if self._unsure else Result.PASSED
        said = self._unsure or f"it holds for {self._tried:,} value{'s' * (self._tried != 1)}"
        if self._failed:
            # Each was simpler than the one before.
            simplest = self._failed[-1]
            result = Result.FAILED
            said = self._told(simplest)
            evidence = [*simplest.evidence, *self._how_found()]
            data |= {"simplest": simplest.value, "first": self._failed[0].value}
        wanted = f"what the block expects, for each of {self._wanted['count']:,} values"
        verdict = Verdict(result, said, wanted, tuple(evidence), data)
        self.stage.judged(self._spot, f"for {self.name} in values", verdict)
        line = self.stage.summary.expectations[-1]
        line.text = line.text.removesuffix("{").rstrip()

    def _how_found(self) -> list[str]:
        found = [f"it is the first that fails; {len(self._held):,} held before it"]
        if len(self._failed) > 1:
            first = self._told(self._failed[0])
            found = [f"the simplest of {len(self._failed):,} that fail", f"the first: {first}"]
        if self._changed is not None:
            found.append(
                "answers depend on what was sent before; a value that held was tried again:"
                f" {self._told(self._changed)}"
            )
        return found

    def _told(self, failure: Failure) -> str:
        return f"with {self.name} = {show(failure.value)} {failure.said}"


class Trial:
    """One value, for as long as the block runs with it."""

    def __init__(self, trials: Trials, value: Any) -> None:
        self._trials = trials
        self._value = value
        self._first = 0
        """The place among the scenario's expectations where those of this value begin."""

    async def __aenter__(self) -> Expr:
        stage = self._trials.stage
        self._first = len(stage.summary.expectations)
        stage.hushed = True
        return Known(self._value, self._trials.name)

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        trouble: BaseException | None,
        trace: TracebackType | None,
    ) -> bool:
        stage = self._trials.stage
        stage.hushed = False
        expectations = stage.summary.expectations
        said = expectations[self._first :]
        del expectations[self._first :]
        if trouble is not None and not isinstance(trouble, StepFailed | Inconclusive):
            self._trials.give_up(self._value)
            return False
        unsure = (
            trouble.message
            if isinstance(trouble, Inconclusive)
            else _first(said, Result.INCONCLUSIVE)
        )
        self._trials.note(self._value, self._failure(said, trouble), unsure)
        return True

    def _failure(
        self, said: list[ExpectationSummary], trouble: BaseException | None
    ) -> Failure | None:
        broken = next((each for each in said if each.result is Result.FAILED), None)
        if broken is not None:
            return Failure(self._value, broken.measured, [broken.text, *broken.evidence])
        if isinstance(trouble, StepFailed):
            return Failure(self._value, trouble.message, [])
        return None


def _first(said: list[ExpectationSummary], result: Result) -> str:
    return next((each.measured for each in said if each.result is result), "")
