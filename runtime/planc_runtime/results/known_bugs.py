"""The rules for what `xfail` on a whole scenario excuses.

A mark on one check needs no rule here, because its failure is stored as a result of its own.
"""

from planc_runtime.history.verdict import Concern, Result
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.results.summary import ScenarioSummary
from planc_vocabulary.hunt_faults import HUNTED
from planc_vocabulary.io_steps import NEIGHBOURING_STEPS
from planc_vocabulary.result_kinds import IS_CHECK, ResultKind

_STEPS = frozenset({ResultKind.STEP, ResultKind.USER_CODE})
_NEVER_CHECKED = _STEPS | {
    ResultKind.ABORTED,
    ResultKind.SUITE_UNDECIDED,
    ResultKind.SUITE_UNUSABLE,
    ResultKind.UNKNOWN,
}
"""The inconclusive results of a check that did not run, unlike one that a bug has starved."""
_AFTER_A_BUG = frozenset(
    {
        ResultKind.FAULT_UNSUPPORTED,
        ResultKind.FAULT_WITHOUT_EFFECT,
        ResultKind.FAULT_WITHOUT_LOAD,
        ResultKind.NODE_NOT_ASKED,
        ResultKind.OVERLOAD,
        ResultKind.SESSION_LOST,
        ResultKind.UNCONFIRMED_FINDING,
    }
)
"""The reasons that only weaken a pass. Any other says that a part of the scenario did not run."""
_AFTER_AN_OUTAGE = frozenset(
    {
        ResultKind.FAULT_NOT_APPLIED,
        ResultKind.KEY_NEVER_FOUND,
        ResultKind.NOT_EXECUTED,
        ResultKind.NOTHING_EVALUATED,
        ResultKind.STEP,
        ResultKind.SUITE_UNDECIDED,
        ResultKind.WORKLOAD_IDLE,
        ResultKind.WORKLOAD_REJECTED,
        ResultKind.WORKLOAD_UNANSWERED,
    }
)
"""What becomes of the rest of a scenario once its service is down."""


def missed_checks(summary: ScenarioSummary, *, has_expectations: bool) -> str:
    """Return what kept a failed run from reaching its checks, or "" if it has reached them."""
    failed = [each for each in summary.expectations if each.result is Result.FAILED]
    # A plan without expectations, such as the finding of a crash, has only planc's own checks.
    has_own_violation = not has_expectations and any(
        each.kind is ResultKind.RUNAWAY or (summary.faults and each.kind not in _STEPS)
        for each in failed
    )
    if has_own_violation:
        return ""
    explained = _AFTER_AN_OUTAGE if _has_fault_caused_outage(summary) else frozenset[ResultKind]()
    for each in summary.expectations:
        if each.kind in explained:
            continue
        is_ending = each.kind in _STEPS or each.kind is ResultKind.RUNAWAY
        if each.result is Result.FAILED and is_ending and not each.data.get(IS_CHECK):
            return f"it ended at {each.line}"
        is_unchecked = each.kind in _NEVER_CHECKED or each.concern is Concern.STEP
        if each.result is Result.INCONCLUSIVE and is_unchecked:
            return f"{each.line}: {each.measured}"
    harmless = _AFTER_A_BUG | explained
    return next((str(each) for each in summary.reasons if each.kind not in harmless), "")


def _has_fault_caused_outage(summary: ScenarioSummary) -> bool:
    """Return whether a check has shown that the service was up until a fault, and not after it."""
    starts = [each.start for each in summary.faults if each.hold is not InjectionStatus.SKIPPED]
    exits = [each.at for each in summary.exits if not each.cause]
    if not starts or any(each < min(starts) for each in exits):
        return False
    outages = {ResultKind.UNEXPECTED_EXIT, ResultKind.CRASH_LOOP, ResultKind.NOT_SERVING}
    if not {HUNTED, NEIGHBOURING_STEPS}.isdisjoint(summary.tags):
        # A hunt states the recovery as an `eventually`. Elsewhere, one may wait for anything.
        outages.add(ResultKind.MISSED_DEADLINE)
    return any(e.result is Result.FAILED and e.kind in outages for e in summary.expectations)


def narrowing_advice(summary: ScenarioSummary) -> str:
    """Return how a mark on the whole scenario could excuse less, or "" if it cannot."""
    stated = [e for e in summary.expectations if e.line != summary.line and e.kind not in _STEPS]
    failed = [each for each in summary.expectations if each.result is Result.FAILED]
    if stated and (own := next((each for each in failed if each.line == summary.line), None)):
        return (
            f"`xfail` on the scenario has excused planc's own check `{own.text}`; if that is not "
            "the known bug, move the mark to the end of the expectation that shows it"
        )
    if lines := dict.fromkeys(each.line for each in stated if each.result is Result.FAILED):
        return f"to excuse no other failure, move `xfail` to the check at {', '.join(lines)}"
    return ""
