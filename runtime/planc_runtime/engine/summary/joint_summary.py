"""The one result of a scenario that has a stress run and a declared run."""

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace

from planc_runtime.engine.judge.exposure import OVERLAPS
from planc_runtime.engine.judge.stress_excuses import excuses_of_stress_run
from planc_runtime.engine.record.recovery import UNRECOVERED
from planc_runtime.engine.state.run_notes import UNMEASURED, RunNotes
from planc_runtime.engine.summary.finished_run import FinishedRun
from planc_runtime.engine.summary.verdict_text import explain_results
from planc_runtime.history.verdict import Result
from planc_runtime.results.reported_stories import failures_of
from planc_runtime.results.summary import (
    ExpectationSummary,
    OtherRun,
    PartSummary,
    ScenarioSummary,
    ScenarioVerdict,
)
from planc_runtime.results.verdict_rule import AS_EXPECTED, Ending, is_judged, set_verdict
from planc_vocabulary.result_kinds import Excused, ResultKind
from planc_vocabulary.scenario_runs import Run

_SEVERITY = (Result.PASSED, Result.INCONCLUSIVE, Result.XFAILED, Result.FAILED).index
_OF_HISTORY = ("operations", "evidence")
"""The entries of a result's data that point into the history of its own run."""


def join(stress: FinishedRun, declared: FinishedRun) -> ScenarioSummary:
    """Return the summary of the run that decides, with what only the other run has found.

    Neither run is changed.
    """
    stress, declared = _without_expected_outages(stress, declared)
    if declared.notes.errors:
        races = [e for e in stress.summary.expectations if e.kind is ResultKind.RACE_ERRORS]
        stress = _without(races, stress)
    overloaded = stress.notes.turned_away > 2 * declared.notes.turned_away
    binding = {
        key: each
        for key, each in _numbered(stress.summary.expectations)
        if each.result is Result.PASSED or stress.binds(each, overloaded=overloaded)
    }
    declared = _with_borrowed_evidence(declared, binding, stress.summary)
    own = dict(_numbered(declared.summary.expectations))
    fails_alone = any(
        each.result is Result.FAILED and (key not in own or own[key].result is not Result.FAILED)
        for key, each in binding.items()
    )
    doubts_pass = (
        stress.binding_verdict(overloaded=overloaded) is ScenarioVerdict.INCONCLUSIVE
        and declared.summary.verdict in AS_EXPECTED
    )
    if fails_alone or doubts_pass:
        summary = _with_other(stress.summary, binding, declared.summary, own)
        is_whole = len(binding) == len(stress.summary.expectations)
        is_whole = is_whole and not _gains_known_bug(summary)
        return summary if is_whole else _judged_again(summary, summary.expectations)
    summary = _with_other(declared.summary, own, stress.summary, binding)
    if _gains_known_bug(summary):
        summary = _judged_again(summary, summary.expectations)
    _mention_stress_run(summary, stress, declared.notes, overloaded=overloaded)
    return summary


def _gains_known_bug(joint: ScenarioSummary) -> bool:
    """Return whether a known bug that only the other run has shown may change the verdict."""
    is_open = is_judged(joint) and joint.verdict is not ScenarioVerdict.FAILED
    return is_open and any(
        each.result is Result.XFAILED and each.run for each in joint.expectations
    )


def _mention_stress_run(
    summary: ScenarioSummary, stress: FinishedRun, declared: RunNotes, *, overloaded: bool
) -> None:
    """Add what the stress run has seen to a joint summary that the declared run has decided."""
    has_passed = summary.verdict in AS_EXPECTED
    if stress.summary.verdict in AS_EXPECTED:
        # Its counts and remarks say which races a pass has been exposed to.
        counted = {each.condition for each in stress.summary.reach}
        summary.reach = stress.summary.reach + [
            e for e in summary.reach if e.condition not in counted
        ]
        summary.remarks = list(dict.fromkeys((*summary.remarks, *stress.notes.remarks)))
    for excuse in excuses_of_stress_run(
        summary.verdict,
        stress.summary,
        turned_away=stress.notes.turned_away if overloaded else 0,
        errors=stress.notes.errors,
        declared_errors=declared.errors.total(),
    ):
        summary.add_excuse(excuse)
    if declared.is_running_system and not has_passed:
        summary.because += "\nthe stress run had sent the same load to this system just before"


def _without_expected_outages(
    stress: FinishedRun, declared: FinishedRun
) -> tuple[FinishedRun, FinishedRun]:
    """Drop the outages that only the declared run can know to be exempt, and say so."""
    outages, exempt, excuses = declared.notes.outages, [], []
    for each in (e for e in stress.summary.expectations if UNRECOVERED in e.data):
        workload, operation = each.data[UNRECOVERED]
        if excused := outages.get((workload, None)) or outages.get((workload, operation)):
            exempt.append(each)
            excuses.append(excused)

    def remarked(run: FinishedRun) -> FinishedRun:
        merged = list(dict.fromkeys([*run.summary.excuses, *excuses]))
        return replace(run, summary=run.summary.model_copy(update={"excuses": merged}))

    return (
        (remarked(_without(exempt, stress)), remarked(declared)) if exempt else (stress, declared)
    )


def _without(dropped: Sequence[ExpectationSummary], stress: FinishedRun) -> FinishedRun:
    """Drop failures that the declared load causes too, and that its measures therefore judge."""
    rest = [each for each in stress.summary.expectations if each not in dropped]
    if len(rest) == len(stress.summary.expectations):
        return stress
    return replace(stress, summary=_judged_again(stress.summary, rest))


def _judged_again(summary: ScenarioSummary, results: list[ExpectationSummary]) -> ScenarioSummary:
    """Return a copy with other results. A step that ended the run counts only as one of them."""
    copy = summary.model_copy(update={"expectations": results})
    set_verdict(copy, Ending.COMPLETED, explain_results(copy))
    return copy


_Key = tuple[str, str, int]


def _numbered(results: Sequence[ExpectationSummary]) -> Iterator[tuple[_Key, ExpectationSummary]]:
    """Identify each result by its statement and its round, which both runs have in common."""
    rounds = Counter[tuple[str, str]]()
    for each in results:
        rounds[each.line, each.text] += 1
        yield (each.line, each.text, rounds[each.line, each.text]), each


def _with_borrowed_evidence(
    declared: FinishedRun, found: dict[_Key, ExpectationSummary], stress: ScenarioSummary
) -> FinishedRun:
    """Take the stress run's pass of an expectation for which the declared run saw too little."""
    summary, results = declared.summary, []
    for key, each in _numbered(summary.expectations):
        is_shown = key in found and found[key].result is Result.PASSED
        is_weaker = declared.lacks_evidence(each) or (
            each.result is Result.PASSED and OVERLAPS in each.data
        )
        results.append(_moved(found[key], stress) if is_shown and is_weaker else each)
    differs = [each.result for each in results] != [each.result for each in summary.expectations]
    if declared.has_verdict and differs:
        return replace(declared, summary=_judged_again(summary, results))
    return replace(declared, summary=summary.model_copy(update={"expectations": results}))


def _with_other(
    summary: ScenarioSummary,
    own: dict[_Key, ExpectationSummary],
    other: ScenarioSummary,
    others: dict[_Key, ExpectationSummary],
) -> ScenarioSummary:
    """Return a copy of a summary that has the worse of both runs' results for each statement."""
    results = {}
    for key in (others | own) if other.run is Run.DECLARED else (own | others):
        is_worse = key in others and (
            key not in own or _SEVERITY(others[key].result) > _SEVERITY(own[key].result)
        )
        results[key] = _moved(others[key], other) if is_worse else own[key]
        if not is_worse and key in others and own[key].result is Result.PASSED:
            excuses = _joint_excuses(own[key].excuses, others[key].excuses, other)
            results[key] = own[key].model_copy(update={"excuses": excuses})
    assert other.run is not None
    joint = summary.model_copy()
    joint.expectations, joint.wall = list(results.values()), summary.wall + other.wall
    joint.remarks = list(summary.remarks)
    joint.excuses = _joint_excuses(summary.excuses, other.excuses, other)
    joint.parts = list(_joint_parts(summary, other))
    joint.clean_up = [*other.clean_up, *summary.clean_up]
    if not summary.stacks and any(each.run is other.run for each in failures_of(joint)):
        joint.stacks = other.stacks
    joint.killed_nodes = sorted({*summary.killed_nodes, *other.killed_nodes})
    joint.added = Counter(summary.added) + Counter(other.added)
    joint.other_run = OtherRun(run=other.run, workloads=other.workloads)
    return joint


def _joint_excuses(
    own: Sequence[Excused], others: Sequence[Excused], other: ScenarioSummary
) -> list[Excused]:
    """Add the excuses that only the other run has needed, because a pass rests on both runs."""
    names, where = {each.name for each in own}, f" (in the {other.run} run)"
    return [*own, *(replace(e, text=e.text + where) for e in others if e.name not in names)]


def _joint_parts(deciding: ScenarioSummary, other: ScenarioSummary) -> Iterator[PartSummary]:
    """Yield the parts of the run that decides. A stress run alone does not let a part pass."""
    twins = {each.title: each for each in other.parts}
    for part in deciding.parts:
        twin = twins.get(part.title, part)
        joint = part.model_copy(update={"wall": part.wall + twin.wall})
        if not part.line:
            joint.line, joint.statements = twin.line, twin.statements
        if other.run is Run.DECLARED:
            joint.has_ended &= twin.has_ended and twin.is_judged
            doubts = dict.fromkeys((*part.doubts, *twin.doubts))
            joint.doubts = [each for each in doubts if each != UNMEASURED]
        yield joint


def _moved(result: ExpectationSummary, origin: ScenarioSummary) -> ExpectationSummary:
    data = {name: value for name, value in result.data.items() if name not in _OF_HISTORY}
    return result.model_copy(update={"run": result.run or origin.run, "data": data})
