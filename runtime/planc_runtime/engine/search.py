"""`for N in ... find largest`: the largest value for which what the block expects holds.

Values are tried by halving, one after the other on the same nodes; each is measured from when it
began. What its expectations say is taken out of the scenario's own and decides where to look next.
The search itself is one expectation, which carries all that was tried as data.

A safety violation is no threshold: it stays among the scenario's expectations and ends the search.
"""

from __future__ import annotations

import math
from collections.abc import AsyncIterator, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from planc_runtime.engine.backlog import drain
from planc_runtime.engine.verdicts.doubts import slow_generators
from planc_runtime.errors import StepFailed
from planc_runtime.history.verdict import Concern, Result, Verdict
from planc_runtime.interfaces.text_conversion import scalar_text
from planc_runtime.interfaces.unit_formatting import show_literal
from planc_runtime.plan.expr import Expr, Known, describe, value_of
from planc_runtime.plan.forms import Range
from planc_runtime.plan.spot import Spot
from planc_runtime.results.summary import ExpectationSummary

if TYPE_CHECKING:
    from planc_runtime.engine.stage import Stage


@dataclass(frozen=True, slots=True)
class Tried:
    value: float
    result: Result
    because: str
    """Why it does not hold, or why that can't be told; empty where it does."""
    expectations: Sequence[ExpectationSummary]

    def data(self) -> dict[str, Any]:
        said = [each.model_dump(mode="json") for each in self.expectations]
        return {"value": self.value, "result": self.result.value, "expectations": said}


class Search(AsyncIterator[Expr]):
    """Gives the next value to try until it is known which is the largest."""

    def __init__(
        self,
        stage: Stage,
        spot: Spot,
        name: str,
        values: Any,
        unit: str,
        thresholds: list[ExpectationSummary],
    ) -> None:
        self._thresholds = thresholds
        self._stage = stage
        self._spot = spot
        self._name = name
        self._unit = unit
        self._words = f"for {name} in {describe(values)} find largest"
        self._values = _ordered(value_of(values, stage.scope()), self._words)
        self._holds = -1
        """Place of the largest value that is known to hold; before the first there is none."""
        self._beyond = len(self._values)
        """Place of the smallest that is not."""
        self._tried: dict[int, Tried] = {}
        self._trying: int | None = None
        self._first = 0
        """The place among the scenario's expectations where those of this value begin."""
        self._first_workload = 0
        self._backlog = ""
        """Why this value may be measured on the backlog of the previous one."""

    def __aiter__(self) -> AsyncIterator[Expr]:
        return self

    async def __anext__(self) -> Expr:
        stage, began = self._stage, self._stage.since
        if self._trying is not None and self._judge(self._trying):
            raise StopAsyncIteration
        if self._beyond - self._holds == 1:
            self._conclude()
            raise StopAsyncIteration
        if self._trying is not None:
            workloads = list(dict.fromkeys(stage.workloads[self._first_workload :]))
            self._backlog = await drain(workloads, began, stage)
        self._first_workload = len(stage.workloads)
        self._trying = (self._holds + self._beyond) // 2
        value = self._values[self._trying]
        self._first = len(self._stage.summary.expectations)
        self._stage.since = self._stage.world.now()
        line = str(self._stage.line(self._spot))
        self._stage.tell("step", line=line, text=f"{self._name} = {self._shown(value)}")
        return Known(value, self._name)

    def _judge(self, place: int) -> bool:
        """Decide whether a value holds and where to look next; say whether safety was violated."""
        stage = self._stage
        expectations = stage.summary.expectations
        said = expectations[self._first :]
        late = next(slow_generators(stage, stage.measured_blocks), "")
        del expectations[self._first :]
        for block in stage.measured_blocks:
            block.judged = True
        stage.since = -math.inf
        thresholds = set(map(id, self._thresholds))
        self._thresholds.clear()
        violations = [
            each
            for each in said
            if each.result is Result.FAILED
            and each.concern is Concern.SAFETY
            and id(each) not in thresholds
        ]
        for each in violations:
            each.measured = f"at {self._name} = {self._shown(self._values[place])}: {each.measured}"
        expectations += violations
        result, because = _result(said, late)
        if result is Result.FAILED and self._backlog:
            result, because = Result.INCONCLUSIVE, f"{because}, but {self._backlog}"
        self._tried[place] = Tried(self._values[place], result, because, said)
        if result is Result.PASSED:
            self._holds = place
        else:
            self._beyond = place
        return bool(violations)

    def _conclude(self) -> None:
        beyond = self._tried.get(self._beyond)
        best = None if self._holds < 0 else self._values[self._holds]
        found = "none holds" if best is None else f"the largest {self._name} is {self._shown(best)}"
        result = Result.PASSED if best is not None else Result.FAILED
        if beyond is None:
            found += ", the last there is to try"
        elif beyond.result is Result.FAILED:
            found += f"; at {self._shown(beyond.value)} {beyond.because}"
        else:
            result = Result.INCONCLUSIVE
            least = "" if best is None else f"{self._shown(best)} holds, but "
            found = f"can't tell: {least}at {self._shown(beyond.value)} {beyond.because}"
        data = {
            "value": best,
            "unit": self._unit,
            "samples": len(self._tried),
            "better": "higher",
            "name": self._name,
            "tried": [self._tried[place].data() for place in sorted(self._tried)],
        }
        wanted = f"one of {len(self._values):,} values for which the block holds"
        verdict = Verdict(result, found, wanted, (), data)
        self._stage.judged(self._spot, self._words, verdict, Concern.SERVICE)
        said = self._stage.summary.expectations[-1]
        said.text = said.text.removesuffix("{").rstrip()

    def _shown(self, value: float) -> str:
        return show_literal(value, self._unit) if self._unit else scalar_text(value)


def _ordered(found: Any, words: str) -> Sequence[float]:
    """Return the values from the smallest to the largest."""
    if isinstance(found, Range):
        return range(math.ceil(found.low), math.floor(found.high) + 1)
    values = list(found)
    if strange := [v for v in values if isinstance(v, bool) or not isinstance(v, int | float)]:
        raise StepFailed(f"{words}: {strange[0]!r} is no number")
    return sorted(set(values))


def _result(said: Sequence[ExpectationSummary], late: str) -> tuple[Result, str]:
    """Return what a value's expectations come to, and why where that is not "it holds"."""
    for result in (Result.FAILED, Result.INCONCLUSIVE):
        if result is Result.INCONCLUSIVE and late:
            return result, late
        if found := next((each for each in said if each.result is result), None):
            return result, found.measured
    if not said:
        return Result.INCONCLUSIVE, "nothing was expected"
    return Result.PASSED, ""
