"""The `find largest` statement: a binary search for the largest value for which a block passes.

Values are tried sequentially on the same nodes, and each trial is measured from its own start. Its
claims are withdrawn from the scenario and steer the search. The search is reported as one
expectation with all trials as data.

A safety violation is not a threshold: it stays among the scenario's expectations and ends the
search.
"""

import math
from collections.abc import AsyncIterator, Sequence
from dataclasses import dataclass, replace
from typing import Any

from planc_runtime.engine.judge.run_doubts import RunDoubts
from planc_runtime.engine.judge.selection import MeasuredRuns
from planc_runtime.engine.record.entries import OfTrial, Withdrawn
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.statements.backlog_drain import BacklogDrain
from planc_runtime.engine.statements.open_claims import OpenClaims
from planc_runtime.errors import StepFailed
from planc_runtime.history.verdict import Concern, Result, Verdict
from planc_runtime.interfaces.text_conversion import scalar_text
from planc_runtime.interfaces.unit_formatting import show_literal
from planc_runtime.plan.expressions.expr import Expr, NamedValue, describe, value_of
from planc_runtime.plan.location import SourceLocation, marked
from planc_runtime.plan.values.ranges import Range
from planc_runtime.results.summary import ExpectationSummary, Reason, known_bugs_of
from planc_vocabulary.result_kinds import ResultKind


@dataclass(frozen=True, slots=True)
class SearchTrial:
    value: float
    result: Result
    because: str
    """The reason why the trial failed or was inconclusive. Empty if it passed."""
    expectations: Sequence[ExpectationSummary]
    kind: ResultKind = ResultKind.CHECK

    def data(self) -> dict[str, Any]:
        results = [each.model_dump(mode="json") for each in self.expectations]
        return {"value": self.value, "result": self.result.value, "expectations": results}


class LargestSearch(AsyncIterator[Expr]):
    """Iterator over the values to try, which ends when the largest passing value is known."""

    def __init__(
        self,
        context: EvalContext,
        recorder: Recorder,
        phases: RunPhases,
        claims: OpenClaims,
        backlog: BacklogDrain,
        location: SourceLocation,
        name: str,
        values: Any,
        unit: str,
        thresholds: set[int],
    ) -> None:
        self._thresholds = thresholds
        self._context = context
        self._recorder = recorder
        self._phases = phases
        self._claims = claims
        self._backlog_drain = backlog
        self._location = location
        self._name = name
        self._unit = unit
        self._statement_text = f"for {name} in {describe(values)} find largest"
        self._values = _ordered(value_of(values, self._context.scope()), self._statement_text)
        self._passing_index = -1
        """The index of the largest value that has passed, or -1."""
        self._failing_index = len(self._values)
        """The index of the smallest value that has not passed."""
        self._trials: dict[int, SearchTrial] = {}
        self._current_index: int | None = None
        self._first_expectation = 0
        """The number of this trial's first claim."""
        self._first_workload = 0
        self._backlog = ""
        """The reason why this trial may be measuring the backlog of the previous one."""
        self._known_bug = ""
        """The reasons of the marks on the limits that steer the search."""

    def __aiter__(self) -> AsyncIterator[Expr]:
        return self

    async def __anext__(self) -> Expr:
        await self._claims.settle()
        began = self._phases.since
        if self._current_index is not None and self._evaluate(self._current_index):
            raise StopAsyncIteration
        if self._failing_index - self._passing_index == 1:
            self._conclude()
            raise StopAsyncIteration
        if self._current_index is not None:
            workloads = list(dict.fromkeys(self._phases.workloads[self._first_workload :]))
            self._backlog = await self._backlog_drain.drain_backlog(workloads, began)
        self._first_workload = len(self._phases.workloads)
        self._current_index = (self._passing_index + self._failing_index) // 2
        value = self._values[self._current_index]
        self._first_expectation = self._recorder.run_results.next_number
        self._phases.since = self._context.now()
        self._recorder.is_searching = True
        self._recorder.emit_step(self._location, f"{self._name} = {self._format_value(value)}")
        return NamedValue(value, self._name)

    def _evaluate(self, index: int) -> bool:
        """Evaluate a trial and narrow the search. Return whether it violated a safety property."""
        run_results, lag_reason = self._recorder.run_results, self._check_generators()
        findings = run_results.findings_from(self._first_expectation)
        self._phases.since = -math.inf
        self._recorder.is_searching = False
        safety = (each for each in findings if each.heading.concern is Concern.SAFETY)
        invariants = [each for each in safety if each.number not in self._thresholds]
        self._thresholds.clear()
        violations = [each.number for each in invariants if each.result is Result.FAILED]
        decided = (each for each in invariants if each.result is not Result.INCONCLUSIVE)
        with_mark = {each.number: each.shown for each in decided if each.heading.known_bug}
        kept = (*violations, *with_mark)
        run_results.append(Withdrawn(tuple(e.number for e in findings if e.number not in kept)))
        label = f"at {self._name} = {self._format_value(self._values[index])}: "
        run_results.append(OfTrial(kept, label))
        results, known = [each.shown for each in findings], list(with_mark.values())
        limits = [each.shown for each in findings if each.number not in with_mark]
        self._known_bug = known_bugs_of(limits) or self._known_bug
        result, because, kind = _result([*map(_as_limit, limits)] or known, lag_reason)
        if result is Result.FAILED and self._backlog:
            result, because = Result.INCONCLUSIVE, f"{because}, but {self._backlog}"
        self._trials[index] = SearchTrial(self._values[index], result, because, results, kind)
        if result is Result.PASSED:
            self._passing_index = index
        else:
            self._failing_index = index
        return bool(violations)

    def _check_generators(self) -> Reason | None:
        """Return why the trial's load was too slow. The scenario does not answer for that."""
        record = self._claims.fact_collector.current()
        blocks = MeasuredRuns.of(record).blocks
        for block in blocks:
            record.append(replace(block, lag_checked=True))
        return next(
            RunDoubts(record, self._recorder.run_results.findings).slow_generators(blocks), None
        )

    def _conclude(self) -> None:
        failing_trial = self._trials.get(self._failing_index)
        best = None if self._passing_index < 0 else self._values[self._passing_index]
        found = (
            "none holds"
            if best is None
            else f"the largest {self._name} is {self._format_value(best)}"
        )
        result = Result.PASSED if best is not None else Result.FAILED
        kind = ResultKind.CHECK
        if failing_trial is None:
            found += ", the last there is to try"
        elif failing_trial.result is Result.FAILED:
            found += f"; at {self._format_value(failing_trial.value)} {failing_trial.because}"
        else:
            result, kind = Result.INCONCLUSIVE, failing_trial.kind
            holds = "" if best is None else f"{self._format_value(best)} holds, but "
            found = (
                f"inconclusive: {holds}at {self._format_value(failing_trial.value)} "
                f"{failing_trial.because}"
            )
        data = {
            "value": best,
            "unit": self._unit,
            "samples": len(self._trials),
            "better": "higher",
            "name": self._name,
            "tried": [self._trials[index].data() for index in sorted(self._trials)],
        }
        wanted = f"one of {len(self._values):,} values for which the block holds"
        passing = self._trials[self._passing_index].expectations if best is not None else []
        verdict = Verdict(result, found, wanted, (), data, kind)
        verdict = verdict.excused_by(*(used for each in passing for used in each.excuses))
        # A mark on a limit says that no value meets it, and excuses no other limit.
        missed = failing_trial.expectations if failing_trial and result is Result.FAILED else []
        known_bug = "" if any(e.result is Result.FAILED for e in missed) else self._known_bug
        self._recorder.record_expectation(
            marked(self._location, known_bug),
            self._statement_text,
            verdict,
            Concern.SERVICE,
            is_block=True,
        )

    def _format_value(self, value: float) -> str:
        return show_literal(value, self._unit) if self._unit else scalar_text(value)


def _ordered(found: Any, statement_text: str) -> Sequence[float]:
    """Return the values from the smallest to the largest."""
    if isinstance(found, Range):
        return range(math.ceil(found.low), math.floor(found.high) + 1)
    values = list(found)
    if invalid := [v for v in values if isinstance(v, bool) or not isinstance(v, int | float)]:
        raise StepFailed(f"{statement_text}: {invalid[0]!r} is not a number")
    return sorted(set(values))


def _as_limit(found: ExpectationSummary) -> ExpectationSummary:
    """A missed limit steers the search, even if it is marked as a known bug."""
    is_known = found.result is Result.XFAILED
    return found.model_copy(update={"result": Result.FAILED}) if is_known else found


def _result(
    results: Sequence[ExpectationSummary], lag_reason: Reason | None
) -> tuple[Result, str, ResultKind]:
    """Return the combined result of a trial's expectations, with the reason unless it passed."""
    for result in (Result.FAILED, Result.INCONCLUSIVE):
        if result is Result.INCONCLUSIVE and lag_reason:
            return result, lag_reason.text, lag_reason.kind
        if found := next((each for each in results if each.result is result), None):
            return result, found.measured, found.kind
    if not results:
        return Result.INCONCLUSIVE, "the block evaluated no expectation", ResultKind.CHECK
    return Result.PASSED, "", ResultKind.CHECK
