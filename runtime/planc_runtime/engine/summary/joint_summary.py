"""The one result of a scenario that has a stress run and a declared run."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from planc_runtime.engine.state.run_notes import Claim, RunNotes
from planc_runtime.engine.summary.run_summary import conclude_from_results
from planc_runtime.engine.verdicts.reach import OVERLAPS
from planc_runtime.history.verdict import Result
from planc_runtime.results.summary import (
    ExpectationSummary,
    OtherRun,
    ScenarioSummary,
    ScenarioVerdict,
)
from planc_vocabulary.result_kinds import ResultKind
from planc_vocabulary.scenario_runs import Run

_OF_TIMING = frozenset(
    {
        ResultKind.NOT_EXECUTED,
        ResultKind.FAULT_NOT_APPLIED,
        ResultKind.FAULT_WITHOUT_EFFECT,
        ResultKind.FAULT_WITHOUT_LOAD,
    }
)
"""The gaps between clumps can cause these, and none is a sign of a bug."""
_OF_CONDITIONS = frozenset(
    {
        ResultKind.CHECK,
        ResultKind.MISSED_DEADLINE,
        ResultKind.STEP,
        ResultKind.USER_CODE,
        ResultKind.NOT_REJECTED,
    }
)
_DECIDED = (ScenarioVerdict.PASSED, ScenarioVerdict.INCONCLUSIVE, ScenarioVerdict.FAILED)
_SEVERITY = (Result.PASSED, Result.INCONCLUSIVE, Result.FAILED).index
_OF_HISTORY = ("operations", "evidence")
"""The entries of a result's data that point into the history of its own run."""


@dataclass(frozen=True, slots=True)
class FinishedRun:
    summary: ScenarioSummary
    notes: RunNotes

    @property
    def has_verdict(self) -> bool:
        return self.summary.verdict in _DECIDED

    def binding_result(self, *, overloaded: bool) -> Result:
        """Return the worst result of a stress run that no declared run can overrule."""
        results = [
            e.result for e in self.summary.expectations if self.binds(e, overloaded=overloaded)
        ]
        # A measure may expect that every request is refused.
        harmless = _OF_TIMING | ({ResultKind.WORKLOAD_REJECTED} if self.notes.is_partial else set())
        results += [Result.INCONCLUSIVE for e in self.summary.reasons if e.kind not in harmless]
        return max(results, key=_SEVERITY, default=Result.PASSED)

    def binds(self, found: ExpectationSummary, *, overloaded: bool) -> bool:
        """`overloaded` says that the clumps made the service turn requests away."""
        if found.kind is ResultKind.ABORTED:
            return self.notes.is_running_system
        if self.lacks_evidence(found):
            return False
        is_condition = self.notes.claims.get(found.line, Claim.CONDITION) is Claim.CONDITION
        relies_on_service = is_condition and found.kind in _OF_CONDITIONS
        return not (overloaded and (relies_on_service or found.kind is ResultKind.FLOWS_STOPPED))

    def lacks_evidence(self, found: ExpectationSummary) -> bool:
        """Return whether an expectation missed only something that the other run may show."""
        if self.notes.claims.get(found.line) is Claim.WITNESS:
            return found.result is not Result.PASSED
        return found.kind is ResultKind.VACUOUS and found.data.get(OVERLAPS) != 0


def join(stress: FinishedRun, declared: FinishedRun) -> ScenarioSummary:
    """Return the summary of the run that decides, with what only the other run has found."""
    killed = sorted({*stress.summary.killed_nodes, *declared.summary.killed_nodes})
    stress.summary.killed_nodes = declared.summary.killed_nodes = killed
    if declared.notes.ends_in_outage:
        _withdraw(ResultKind.NOT_SERVING, stress.summary)
    if declared.notes.errors:
        _withdraw(ResultKind.RACE_ERRORS, stress.summary)
    overloaded = stress.notes.turned_away > 2 * declared.notes.turned_away
    results = dict(_numbered(stress.summary.expectations))
    binding = {
        key: each
        for key, each in results.items()
        if each.result is Result.PASSED or stress.binds(each, overloaded=overloaded)
    }
    _borrow_evidence(declared, binding, stress.summary)
    own = dict(_numbered(declared.summary.expectations))
    worst = stress.binding_result(overloaded=overloaded)
    fails_alone = any(
        each.result is Result.FAILED and (key not in own or own[key].result is not Result.FAILED)
        for key, each in binding.items()
    )
    has_passed = declared.summary.verdict is ScenarioVerdict.PASSED
    if fails_alone or (worst is Result.INCONCLUSIVE and has_passed):
        summary = _with_other(stress.summary, binding, declared.summary, own)
        if len(binding) < len(results):
            conclude_from_results(summary)
        return summary
    summary = _with_other(declared.summary, own, stress.summary, binding)
    if stress.summary.verdict is ScenarioVerdict.PASSED:
        # Its counts and remarks say which races a pass has been exposed to.
        counted = {each.condition for each in stress.summary.reach}
        summary.reach = stress.summary.reach + [
            e for e in summary.reach if e.condition not in counted
        ]
        summary.remarks = list(dict.fromkeys((*summary.remarks, *stress.notes.remarks)))
    elif has_passed:
        busy = f" with {stress.notes.turned_away:,} requests turned away" if overloaded else ""
        because = stress.summary.because.partition("\n")[0]
        summary.remarks.insert(
            0, f"the declared run decided what the stress run could not{busy}: {because}"
        )
    if (errors := stress.notes.errors) and not declared.notes.errors:
        [(error, _)] = errors.most_common(1)
        summary.remarks.insert(
            0,
            f"only the stress run got errors without a fault, and no measure judges them: "
            f"{errors.total():,}, mostly {error}",
        )
    if declared.notes.is_running_system and not has_passed:
        summary.because += "\nthe stress run had sent the same load to this system just before"
    return summary


def _withdraw(kind: ResultKind, stress: ScenarioSummary) -> None:
    """Drop a failure that the declared load causes too, and that its measures therefore judge."""
    rest = [each for each in stress.expectations if each.kind is not kind]
    if len(rest) < len(stress.expectations):
        stress.expectations = rest
        conclude_from_results(stress)


_Key = tuple[str, str, int]


def _numbered(results: Sequence[ExpectationSummary]) -> Iterator[tuple[_Key, ExpectationSummary]]:
    """Identify each result by its statement and its round, which both runs have in common."""
    rounds = Counter[tuple[str, str]]()
    for each in results:
        rounds[each.line, each.text] += 1
        yield (each.line, each.text, rounds[each.line, each.text]), each


def _borrow_evidence(
    declared: FinishedRun, found: dict[_Key, ExpectationSummary], stress: ScenarioSummary
) -> None:
    """Take the stress run's pass of an expectation for which the declared run saw too little."""
    summary = declared.summary
    before, summary.expectations = summary.expectations, []
    for key, each in _numbered(before):
        is_shown = key in found and found[key].result is Result.PASSED
        is_weaker = declared.lacks_evidence(each) or (
            each.result is Result.PASSED and OVERLAPS in each.data
        )
        summary.expectations.append(_moved(found[key], stress) if is_shown and is_weaker else each)
    results = [each.result for each in summary.expectations]
    if declared.has_verdict and results != [each.result for each in before]:
        conclude_from_results(summary)


def _with_other(
    summary: ScenarioSummary,
    own: dict[_Key, ExpectationSummary],
    other: ScenarioSummary,
    others: dict[_Key, ExpectationSummary],
) -> ScenarioSummary:
    results = {}
    for key in (others | own) if other.run is Run.DECLARED else (own | others):
        is_worse = key in others and (
            key not in own or _SEVERITY(others[key].result) > _SEVERITY(own[key].result)
        )
        results[key] = _moved(others[key], other) if is_worse else own[key]
    assert other.run is not None
    summary.expectations, summary.wall = list(results.values()), summary.wall + other.wall
    summary.added = Counter(summary.added) + Counter(other.added)
    summary.other_run = OtherRun(run=other.run, workloads=other.workloads)
    return summary


def _moved(result: ExpectationSummary, origin: ScenarioSummary) -> ExpectationSummary:
    data = {name: value for name, value in result.data.items() if name not in _OF_HISTORY}
    return result.model_copy(update={"run": result.run or origin.run, "data": data})
