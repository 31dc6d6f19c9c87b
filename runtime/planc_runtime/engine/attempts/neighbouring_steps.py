"""The runs of a scenario whose fault may move to another I/O step, as in a saved finding.

A fix often removes the step that a trigger names. The scenario then runs again for each step that
came instead, and passes if each of them was tried and none of those runs fails.
"""

from collections.abc import Callable, Iterator
from dataclasses import replace

from planc_runtime.engine.attempts import Decision, ScenarioOutcome
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.faults.trigger_fallback import TriggerFallback
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from planc_vocabulary.result_kinds import ResultKind

_MAX_RUNS = 12
_PASSED, _INCONCLUSIVE = ScenarioVerdict.PASSED, ScenarioVerdict.INCONCLUSIVE


def with_neighbouring_steps(
    config: ScenarioConfig, with_fixed_faults: Callable[[ScenarioConfig], Decision[ScenarioOutcome]]
) -> Decision[ScenarioOutcome]:
    first = TriggerFallback()
    as_written = yield from with_fixed_faults(replace(config, fallback=first))
    if not (_lacks_fault(as_written.summary) and (missed := first.misses.values())):
        return as_written
    if stranded := [each for each in missed if not each.moves]:
        advice = (
            f"`{each.text}` has no neighbouring step to fall back on, because its own may "
            "only need more load: let the load run longer, or, if a fix has removed that step, "
            "name the one that replaces it"
            for each in stranded
        )
        return as_written.amended(remarks=[*advice, *as_written.summary.remarks])
    remarks = [
        f"the step of `{each.text}` never came, so the fault fell back on the neighbouring "
        "steps; name one of them to save these runs"
        for each in missed
    ]
    fallbacks, outcomes = list(_fallbacks(first)), []
    for fallback in fallbacks[:_MAX_RUNS]:
        outcome = yield from with_fixed_faults(replace(config, fallback=fallback))
        outcomes.append(outcome)
        remarks.append(_describe(fallback, outcome.summary))
        if (
            outcome.summary.verdict not in (_PASSED, _INCONCLUSIVE)
            or outcome.summary.is_unavailable
        ):
            break
    else:
        if omitted := len(fallbacks[_MAX_RUNS:]):
            remarks.append(f"not tried: {omitted} more of the neighbouring steps")
        outcome = _without_failure(as_written, outcomes, has_omitted=bool(omitted))
    return outcome.amended(remarks=[*remarks, *outcome.summary.remarks])


def _lacks_fault(summary: ScenarioSummary) -> bool:
    is_open = summary.verdict is _INCONCLUSIVE and not summary.is_unavailable
    return is_open and any(each.kind is ResultKind.FAULT_NOT_APPLIED for each in summary.reasons)


def _without_failure(
    as_written: ScenarioOutcome, moved: list[ScenarioOutcome], *, has_omitted: bool
) -> ScenarioOutcome:
    """Return the outcome that decides if the fault has broken nothing at any step."""
    passed = [each for each in moved if each.summary.verdict is _PASSED]
    unsuited = [each for each in moved if _is_only_without_effect(each.summary)]
    if passed and not has_omitted and len(passed) + len(unsuited) == len(moved):
        return passed[-1]
    # The bug may be at a step that was not tested, so no pass decides.
    return as_written if moved[-1].summary.verdict is _PASSED else moved[-1]


def _is_only_without_effect(summary: ScenarioSummary) -> bool:
    """Return whether a step came and the checks held, but the fault does not suit that step."""
    kinds = {each.kind for each in summary.reasons}
    have_held = all(each.result == "passed" for each in summary.expectations)
    return have_held and kinds == {ResultKind.FAULT_WITHOUT_EFFECT}


def _fallbacks(first: TriggerFallback) -> Iterator[TriggerFallback]:
    """Yield fallbacks that together give each fault each of its neighbours."""
    missed = {location: each.moves for location, each in first.misses.items()}
    for index in range(max(map(len, missed.values()))):
        yield TriggerFallback({key: moves[index % len(moves)] for key, moves in missed.items()})


def _describe(fallback: TriggerFallback, summary: ScenarioSummary) -> str:
    faults = ", ".join(
        f"`{each.text}`{'' if each.step else ' at the end of its block'}"
        for each in fallback.moves.values()
    )
    reason = summary.because.partition("\n")[0] if summary.verdict is _INCONCLUSIVE else ""
    return ": ".join(filter(None, (f"{summary.verdict} with {faults}", reason)))
