"""The verdicts on the deadlines and the `expect` steps of flows.

A flow that stops early never evaluates its `expect`, and the flows that stop are often the ones
that the defect has hit. A pass therefore needs an excuse for each of them.
"""

from collections import Counter
from dataclasses import replace
from math import inf

from planc_runtime.checkers.operation_formatting import plural
from planc_runtime.checkers.verdicts import inconclusive, passed, vacuous, violated
from planc_runtime.engine.record.claims import (
    CheckedFlows,
    Flows,
    OfFlows,
    PerishedFlows,
    ResumedFlow,
    StoppedFlow,
    TimedFlows,
    Unexcused,
)
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.interfaces.reply_class import DECLINED, ReplyClass
from planc_vocabulary.allowances import STOPPED_FLOWS, Allowance
from planc_vocabulary.excuses import (
    ALLOWED_STOPS,
    DECLINED_FLOW,
    FLOW_UNDER_FAULT,
    NOTHING_TO_TAKE,
    RIVAL_FLOW,
    ExcuseRule,
)
from planc_vocabulary.result_kinds import LATE, LOST, ResultKind
lazy from planc_runtime.plan.expressions.empty_lists import checked_nothing

_DECLINED = DECLINED | {ReplyClass.NOT_FOUND, ReplyClass.ABORTED, ReplyClass.SHED}
"""The ends of a flow that a healthy service causes."""
_JUDGED_ELSEWHERE = frozenset({ReplyClass.DROPPED, ReplyClass.VIOLATED})
"""The ends that the check of planc's own pace or another `expect` reports."""
_NOT_LISTENING = frozenset({ReplyClass.CONNECTION_REFUSED, ReplyClass.UNREACHABLE})
_ALL_TOO_SLOW = "all_too_slow"
"""The key in a verdict's data that says that only slowness has stopped the flows."""


def judge_flows(claim: OfFlows) -> Verdict:
    match claim:
        case TimedFlows():
            return _of_deadline(claim)
        case CheckedFlows():
            return _of_expect(claim)
        case ResumedFlow():
            return _of_resumed(claim)
        case PerishedFlows():
            return _of_perished(claim)


def unexplained_flows(claim: TimedFlows | CheckedFlows) -> list[StoppedFlow]:
    """Return the stopped flows that only `allow stopped-flows` can accept."""
    if isinstance(claim, TimedFlows):
        late = (each for each in claim.stopped if _excuse_of_miss(each, claim) is None)
        # The first one is the evidence, so it should leave no doubt.
        return sorted(late, key=lambda each: each.shares_key or _may_find_nothing(each, claim))
    return [each for each in _lost(claim) if _excuse_of_stop(each, claim) is None]


def unexcused_flows(claim: TimedFlows | CheckedFlows) -> list[StoppedFlow]:
    """Return those that no such line accepts either. It never accepts most flows."""
    stopped, allowed = unexplained_flows(claim), set(claim.limited)
    through = claim.completed if isinstance(claim, TimedFlows) else _reached(claim)
    return stopped if len(stopped) > through else [e for e in stopped if e.index not in allowed]


def _of_deadline(claim: TimedFlows) -> Verdict:
    if not (late := unexcused_flows(claim)):
        uses = Counter(_excuse_of_miss(each, claim) for each in claim.stopped)
        allowed = uses.pop(None, 0)
        verdict = passed(claim.wanted, f"missed by {len(claim.stopped):,} of {_total(claim)}")
        used = (rule.used(count) for rule, count in uses.items() if rule is not None)
        return verdict.excused_by(*used, ALLOWED_STOPS.used(allowed))
    assert claim.unexcused is not None
    measured = (
        f"missed by {len(late):,} of {_total(claim)} although no fault was active; "
        f"the first ended with {claim.unexcused.first_error}"
    )
    if all(_may_find_nothing(each, claim) for each in late):
        advice = "no flow found anything: make the scenario produce what the flows poll for"
        verdict = replace(vacuous(claim.wanted, measured), evidence=[advice])
    elif doubt := _doubt_about_miss(late[0], claim):
        advice = f"{doubt}, or {_how_to_allow(claim)}"
        verdict = inconclusive(claim.wanted, measured)
        verdict = replace(verdict, evidence=[advice], kind=ResultKind.FLOWS_STOPPED)
    else:
        proof = claim.requests
        verdict = violated(claim.wanted, measured, proof, culprits={proof[-1].index}, mark=LATE)
        evidence = [*verdict.evidence, f"if some flows may miss it, {_how_to_allow(claim)}"]
        verdict = replace(verdict, evidence=evidence, kind=ResultKind.MISSED_DEADLINE)
    return _unless_busy(verdict, claim.unexcused)


def _doubt_about_miss(flow: StoppedFlow, claim: TimedFlows) -> str:
    if any(fault.start <= flow.invoked for fault in claim.faults):
        return "a part of the system may still have been recovering: raise the `within`"
    if flow.shares_key:
        return "other operations changed the same keys meanwhile: give the workload more `keys`"
    return ""


def _how_to_allow(claim: Flows) -> str:
    return f'write `{Allowance(STOPPED_FLOWS, claim.name)} "REASON"`'


def _excuse_of_miss(flow: StoppedFlow, claim: TimedFlows) -> ExcuseRule | None:
    """A fault lasts until the next flow that completed.

    Without one, the check of the recovery decides whether the service comes back.
    """
    for fault in claim.faults:
        end = inf if fault.next_through is None else fault.next_through
        if _overlaps(flow, fault.start, end):
            return FLOW_UNDER_FAULT
    if flow.has_rival:
        return RIVAL_FLOW
    # A service that never gives anything must not pass as one that had too little to give.
    return NOTHING_TO_TAKE if claim.completed and _may_find_nothing(flow, claim) else None


def _may_find_nothing(flow: StoppedFlow, claim: TimedFlows) -> bool:
    return claim.is_competing or (flow.reply_class is ReplyClass.NEVER_FOUND and flow.may_lack_key)


def _of_expect(claim: CheckedFlows) -> Verdict:
    wanted, proof = claim.wanted, claim.requests
    if claim.wrong:
        measured = f"false in {claim.wrong:,} of {_total(claim)}; in the first, {claim.witness}"
        return violated(wanted, measured, proof, culprits={proof[-1].index}, mark="wrong")
    if not claim.completed:
        reason = f"the first ended with {claim.first_error}"
        reason = reason if claim.total else "run the load for longer"
        return inconclusive(wanted, f"no `{claim.name}` flow was completed: {reason}")
    uses = Counter(_excuse_of_stop(each, claim) for each in _lost(claim))
    reached, stopped = _reached(claim), len(claim.stopped)
    data = {"reached": reached, "stopped": stopped, "unexplained": uses[None]}
    if unexcused := unexcused_flows(claim):
        assert claim.unexcused is not None
        measured = (
            f"{len(unexcused):,} of {_total(claim)} stopped before this `expect` although no "
            f"fault was active; the first ended with {claim.unexcused.first_error}"
        )
        advice = (
            "if the service may do that, raise the flow's `within` or the client's `timeout`, or "
            + _how_to_allow(claim)
        )
        verdict = inconclusive(wanted, measured, **data)
        verdict = replace(verdict, evidence=[advice], kind=ResultKind.FLOWS_STOPPED)
        return _unless_busy(verdict, claim.unexcused)
    if claim.vacuous_part:
        return vacuous(wanted, checked_nothing(claim.vacuous_part), **data)
    if claim.evaluated is not None:
        measured = f"reached by {claim.evaluated:,} of {_total(claim)}"
        if claim.evaluated:
            measured += ", and true each time"
        elif not claim.has_checked_alternative:
            advice = "give the load data for which this block runs, or check the other case too"
            return replace(inconclusive(wanted, measured, **data), evidence=[advice])
    else:
        measured = f"true in {plural(claim.completed, f'completed `{claim.name}` flow')}"
        if reached > claim.completed:
            measured += f" and {reached - claim.completed:,} more"
    if stopped:
        measured += f"; {stopped:,} stopped before it"
    return passed(wanted, measured, **data).excused_by(
        DECLINED_FLOW.used(uses[DECLINED_FLOW]),
        FLOW_UNDER_FAULT.used(uses[FLOW_UNDER_FAULT]),
        ALLOWED_STOPS.used(uses[None]),
        RIVAL_FLOW.used(claim.rivalled),
    )


def _excuse_of_stop(flow: StoppedFlow, claim: CheckedFlows) -> ExcuseRule | None:
    """A fault explains errors until the system has recovered, which the next flow through shows.

    Without such a flow, it explains only that a node is not listening yet.
    """
    if flow.reply_class in _DECLINED and flow.may_lack_key:
        return DECLINED_FLOW
    for fault in claim.faults:
        end = fault.next_through
        if end is None:
            end = fault.end
            if flow.reply_class in _NOT_LISTENING and fault.start <= flow.invoked:
                return FLOW_UNDER_FAULT
        if _overlaps(flow, fault.start, end):
            return FLOW_UNDER_FAULT
    return None


def _unless_busy(verdict: Verdict, unexcused: Unexcused) -> Verdict:
    """Leave a verdict open if only slowness has stopped its flows, and the host was busy."""
    if not unexcused.are_only_slow:
        return verdict
    verdict = replace(verdict, data={**verdict.data, _ALL_TOO_SLOW: True})
    if not unexcused.host_delay:
        return verdict
    measured = f"{verdict.measured}, but {unexcused.host_delay}"
    return replace(verdict, result=Result.INCONCLUSIVE, measured=measured, kind=ResultKind.OVERLOAD)


def _of_resumed(claim: ResumedFlow) -> Verdict:
    """A fault excuses a delay, but not a loss, which only an answer can show."""
    wanted, proof = claim.wanted, claim.requests
    measured = (
        f"a fault stopped {plural(claim.interrupted, f'`{claim.name}` flow')} whose work was "
        f"accepted; {claim.age:.0f} s after one of them began, {claim.miss}"
    )
    if claim.is_answer:
        return violated(wanted, measured, proof, culprits={proof[0].index}, mark=LOST, symptom=LOST)
    if claim.is_known_outage:
        measured += "; the wait ended early, because the service has not recovered"
    return replace(inconclusive(wanted, measured), kind=ResultKind.FLOWS_STOPPED)


def _of_perished(claim: PerishedFlows) -> Verdict:
    measured = (
        f"the results of `{claim.name}` do not last, so planc cannot tell whether "
        f"{plural(claim.interrupted, 'interrupted flow')} lost accepted work; "
        f"`{claim.last_request}` of one ended with {claim.error}"
    )
    return replace(inconclusive(claim.wanted, measured), kind=ResultKind.FLOWS_STOPPED)


def _lost(claim: CheckedFlows) -> list[StoppedFlow]:
    return [each for each in claim.stopped if each.reply_class not in _JUDGED_ELSEWHERE]


def _reached(claim: CheckedFlows) -> int:
    return claim.total - len(claim.stopped)


def _total(claim: Flows) -> str:
    return plural(claim.total, f"`{claim.name}` flow")


def _overlaps(flow: StoppedFlow, start: float, end: float) -> bool:
    return start <= flow.ended and flow.invoked <= end
