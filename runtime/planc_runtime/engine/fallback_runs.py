"""The runs of a scenario with the tag `neighbouring-steps`, which a hunt gives to its findings.

A fix often removes the step that a trigger names. The scenario then runs again for each step that
came instead, and passes if each of them was tried and none of those runs fails.

The checks of such a scenario need no overlapping operations, because the fault may end the load at
its first request.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path

from planc_runtime.engine.scenario_folder import writing
from planc_runtime.faults.trigger_fallback import TriggerFallback
from planc_runtime.results.repetition_rule import Doubt, Finished, next_run
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from planc_vocabulary.result_kinds import ResultKind

_MAX_RUNS = 12
_PASSED, _INCONCLUSIVE = ScenarioVerdict.PASSED, ScenarioVerdict.INCONCLUSIVE


def run_with_fallback(
    run: Callable[[TriggerFallback], tuple[ScenarioSummary, Path]],
) -> tuple[ScenarioSummary, Path]:
    """Run a scenario, and return the summary and the folder of the run that decides its verdict."""
    summary, folder = run(first := TriggerFallback())
    if summary.is_unavailable:
        return summary, folder
    missed = first.neighbours
    lacks_fault = any(each.kind is ResultKind.FAULT_NOT_APPLIED for each in summary.reasons)
    if not (lacks_fault and missed and next_run(Finished(summary.verdict, {Doubt.MISSED_STEP}))):
        return summary, folder
    if stranded := [fault for fault, steps in missed.items() if not steps]:
        summary.remarks[:0] = (
            f"`{each.describe()}` has no neighbouring step to fall back on, because its own may "
            "only need more load: let the load run longer, or, if a fix has removed that step, "
            "name the one that replaces it"
            for each in stranded
        )
        with writing(folder):
            summary.write(folder)
        return summary, folder
    attempts, wall = list(_attempts(first)), summary.wall
    remarks = [
        f"the step of `{each.describe()}` never came, so the fault fell back on the neighbouring "
        "steps; name one of them to save these runs"
        for each in missed
    ]
    passed, is_complete = None, len(attempts) <= _MAX_RUNS
    for attempt in attempts[:_MAX_RUNS]:
        summary, folder = run(attempt)
        wall += summary.wall
        remarks.append(_describe(first, attempt, summary))
        if summary.verdict is _PASSED:
            passed = attempt
        elif summary.verdict is not _INCONCLUSIVE or summary.is_unavailable:
            break
        elif not _is_only_without_effect(summary):
            is_complete = False
    else:
        if omitted := len(attempts[_MAX_RUNS:]):
            remarks.append(f"not tried: {omitted} more of the neighbouring steps")
        if not is_complete and summary.verdict is _PASSED:
            # The bug may be at a step that was not tried, so the scenario as written decides.
            summary, folder = run(TriggerFallback())
            wall += summary.wall
        elif is_complete and passed is not None and summary.verdict is not _PASSED:
            # A fault may not suit each step, and the folder must hold a run with the verdict.
            summary, folder = run(passed)
            wall += summary.wall
    summary.remarks[:0] = remarks
    summary.wall = wall
    with writing(folder):
        summary.write(folder)
    return summary, folder


def _is_only_without_effect(summary: ScenarioSummary) -> bool:
    """Return whether a step came and the checks held, but the fault does not suit that step."""
    kinds = {each.kind for each in summary.reasons}
    have_held = all(each.result == "passed" for each in summary.expectations)
    return have_held and kinds == {ResultKind.FAULT_WITHOUT_EFFECT}


def _attempts(first: TriggerFallback) -> Iterator[TriggerFallback]:
    """Yield fallbacks that together give each fault each of its neighbours."""
    missed = first.neighbours
    for index in range(max(map(len, missed.values()))):
        yield TriggerFallback(
            {e.location: steps[index % len(steps)] for e, steps in missed.items()}
        )


def _describe(first: TriggerFallback, attempt: TriggerFallback, summary: ScenarioSummary) -> str:
    faults = ", ".join(
        f"`{each.describe()}`{'' if each.trigger else ' at the end of its block'}"
        for each in map(attempt.moved, first.neighbours)
    )
    reason = summary.because.partition("\n")[0] if summary.verdict is _INCONCLUSIVE else ""
    return ": ".join(filter(None, (f"{summary.verdict} with {faults}", reason)))
