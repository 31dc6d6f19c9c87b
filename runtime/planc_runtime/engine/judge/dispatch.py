"""The judge: a pure function of a claim and the record.

It sends nothing, reads no file and has no clock, so it gives the same result on a stored record.
"""

from dataclasses import replace
from typing import Any

from planc_runtime.engine.judge.combinators import OPPOSITE, best, negated, worst
from planc_runtime.engine.judge.durability import DurabilityCheck
from planc_runtime.engine.judge.exposure import exposed
from planc_runtime.engine.judge.fault_evidence import with_unserved_faults
from planc_runtime.engine.judge.needs import Lacking, Need
from planc_runtime.engine.judge.properties import LOST, PropertyCheck
from planc_runtime.engine.judge.selection import shared_history, unless_silent
from planc_runtime.engine.record.claims import (
    AcrossServices,
    Awaited,
    Claim,
    Compound,
    Durability,
    Explored,
    InWindow,
    Limit,
    Looked,
    NoGrowth,
    NoRegression,
    Observed,
    OfFlows,
    Property,
    SearchedLogs,
    Seen,
    Watched,
)
from planc_runtime.engine.record.run_record import RunRecord
from planc_runtime.history.verdict import Result, Verdict
from planc_vocabulary.final_read_properties import OF_FINAL_STATE
from planc_vocabulary.result_kinds import ResultKind
lazy from planc_runtime.engine.judge.baseline_comparison import judge_regression
lazy from planc_runtime.engine.judge.conditions import judge_condition
lazy from planc_runtime.engine.judge.cross_service import judge_across_services
lazy from planc_runtime.engine.judge.explorations import judge_exploration
lazy from planc_runtime.engine.judge.flows import judge_flows
lazy from planc_runtime.engine.judge.growth import judge_growth
lazy from planc_runtime.engine.judge.logs import judge_markers, judge_matches
lazy from planc_runtime.engine.judge.measures import judge_limit


def judge(claim: Claim, record: RunRecord, earlier: Verdict | None = None) -> Verdict | Need[Any]:
    """Return the verdict on a claim, or the evidence without which there is none.

    A property that has an `earlier` verdict is judged on the requests that have been sent since.
    """
    try:
        if earlier is not None and isinstance(claim, Property | Durability):
            return _standing(claim, record, earlier)
        return _verdict(claim, record)
    except Lacking as lacking:
        return lacking.need


def judge_observed(claim: Observed) -> Verdict:
    """Return the verdict on a claim that contains all its evidence."""
    if isinstance(claim, Seen):
        return claim.verdict
    if isinstance(claim, Looked | Awaited | Watched):
        return judge_condition(claim)
    if isinstance(claim, OfFlows):
        return judge_flows(claim)
    if isinstance(claim, AcrossServices):
        return judge_across_services(claim)
    if isinstance(claim, Explored):
        return judge_exploration(claim)
    return judge_matches(claim) if isinstance(claim, SearchedLogs) else judge_markers(claim)


def _verdict(claim: Claim, record: RunRecord) -> Verdict:
    if isinstance(claim, Observed):
        return judge_observed(claim)
    match claim:
        case InWindow(observed, window):
            verdict = judge_observed(observed)
            return unless_silent(verdict, record.history, window, record.whole_run())
        case Property() | Durability():
            return _of_history(claim, record, gathers=True, measures_power=True)
        case Limit():
            return judge_limit(claim, record)
        case NoRegression():
            return judge_regression(claim, record)
        case NoGrowth():
            return judge_growth(claim)
        case Compound(connective="not"):
            return negated(_verdict(claim.parts[0], record))
        case Compound():
            combine = worst if claim.connective == "and" else best
            return combine(*(_verdict(part, record) for part in claim.parts))


def _of_history(
    claim: Property | Durability, record: RunRecord, *, gathers: bool, measures_power: bool
) -> Verdict:
    if isinstance(claim, Property):
        checks = PropertyCheck(claim, record, gathers, measures_power)
        verdict, opposite = checks.verdict(), f"not {claim.prop}"
    else:
        as_property = Property(claim.number, LOST, claim.asks_api)
        checks = PropertyCheck(as_property, record, gathers, measures_power)
        verdict, opposite = DurabilityCheck(checks, claim.text).verdict(), claim.text
    if not claim.holds:
        return replace(verdict, result=OPPOSITE[verdict.result], wanted=opposite)
    workload = checks.claim.workload
    verdict = exposed(verdict, workload, record)
    return with_unserved_faults(verdict, shared_history(workload, record), record)


def _standing(claim: Property | Durability, record: RunRecord, earlier: Verdict) -> Verdict:
    """Return the verdict that stands after planc has added requests for another check."""
    # More requests take nothing from the power of a check that has been decided.
    is_open = earlier.result is Result.INCONCLUSIVE
    later = _of_history(claim, record, gathers=False, measures_power=is_open)
    is_bad = later.result is on_violation(claim) or later.kind is ResultKind.OVERLOAD
    # A check of the final state has gathered its own evidence, and knows what kept it from that.
    # The probes after the body can refute a property, but support none.
    may_improve = not (is_of_final_state(claim) or record.progress.has_body_ended)
    if later.result is not earlier.result and (is_bad or may_improve):
        return later
    known = {each.name for each in earlier.excuses}
    return earlier.excused_by(*(each for each in later.excuses if each.name not in known))


def is_of_final_state(claim: Property | Durability) -> bool:
    return isinstance(claim, Durability) or claim.prop in OF_FINAL_STATE


def on_violation(claim: Property | Durability) -> Result:
    """Return the result if the checker finds a violation, which a plan may also expect."""
    return Result.FAILED if claim.holds else Result.PASSED
