"""Verdicts on the `expect` steps of the flows that a workload has run.

A flow that stops early never evaluates its `expect`, and the flows that stop are often the ones
that the defect has hit. A pass therefore needs an explanation for them.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Container, Iterable, Iterator, Sequence
from dataclasses import replace

from planc_runtime.checkers.operation_formatting import plural
from planc_runtime.checkers.verdicts import inconclusive, passed, violated
from planc_runtime.engine.clients.flow_remainder import can_be_examined
from planc_runtime.engine.state.fault_periods import Period, fault_periods, overlaps_any
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.http_not_found import erroneous_404s
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import (
    EXPECT,
    FLOW,
    FLOW_PROCESS,
    PASSED,
    STOPPED_AT,
    WITNESS,
    kind_of,
)
from planc_runtime.history.verdict import Verdict
from planc_runtime.interfaces.reply_class import DECLINED, UNANSWERED, ReplyClass
from planc_runtime.plan.entities import Workload
from planc_runtime.plan.expr import describe
from planc_runtime.plan.flows import Flow, FlowExpect, FlowWhen
from planc_vocabulary.excuses import DECLINED_FLOW, FLOW_UNDER_FAULT, LIMITED_ERRORS
from planc_vocabulary.result_kinds import ResultKind

_DECLINED = DECLINED | {ReplyClass.NOT_FOUND, ReplyClass.ABORTED, ReplyClass.SHED}
"""The ends of a flow that a healthy service causes."""
_JUDGED_ELSEWHERE = frozenset({ReplyClass.DROPPED, ReplyClass.VIOLATED})
"""The ends that the check of planc's own pace or another `expect` reports."""
_NOT_LISTENING = frozenset({ReplyClass.CONNECTION_REFUSED, ReplyClass.UNREACHABLE})
IsLimited = Callable[[Operation], bool]
"""Says whether a limit on errors judges a flow that has stopped."""
ALL_TOO_SLOW = "all_too_slow"
"""The key in a verdict's data that says that only slowness has stopped the flows."""


def sent_flows(workload: Workload) -> Iterator[tuple[str, Flow]]:
    """Yield each flow in a workload's mix, with its name."""
    for name, operation in workload.client.operations.items():
        if isinstance(operation.action, Flow) and (not workload.mix or workload.mix.get(name)):
            yield name, operation.action


def flow_checks(workload: Workload) -> Iterator[tuple[str, FlowExpect]]:
    """Yield each `expect` of the flows in a workload's mix, with the name of its flow."""
    for name, flow in sent_flows(workload):
        yield from ((name, step) for step in flow.steps if isinstance(step, FlowExpect))


def flows_of(
    workloads: Iterable[Workload], name: str, history: Iterable[Operation]
) -> list[Operation]:
    senders = {each.name for each in workloads}
    return [o for o in history if o.f == name and o.workload in senders and kind_of(o) == FLOW]


def with_same_flows(workload: Workload, workloads: Iterable[Workload]) -> list[Workload]:
    return [e for e in workloads if e.client is workload.client and e.on is workload.on]


def are_judged_later(workload: Workload, flows: Sequence[Operation], faults: ActiveFaults) -> bool:
    """Return whether a trigger has stopped all of a few flows, and their work can be examined."""
    if workload.operations is None or not flows or any(o.succeeded for o in flows):
        return False
    first, periods = flows[0], fault_periods(faults, only_at_steps=True)
    is_triggered = overlaps_any(first.invoked, first.completed or first.invoked, periods)
    return is_triggered and all(can_be_examined(workload, o) for o in flows)


def flow_verdict(
    workload: Workload,
    name: str,
    check: FlowExpect,
    flows: Sequence[Operation],
    operations: Sequence[Operation],
    faults: Sequence[Period],
    is_limited: IsLimited,
) -> Verdict:
    """Return the verdict on one `expect` of a flow, over some flows among the operations."""
    from planc_runtime.engine.overload.prompt_errors import prompt_errors

    wanted = describe(check.condition)
    flow = workload.client.operations[name].action
    assert isinstance(flow, Flow)
    position = flow.steps.index(check)
    # A missing value fails an `expect`, so it must also fail it if an earlier step names the value.
    deciding = flow.deciding_steps(check)
    if wrong := [o for o in flows if WITNESS in o.extra and o.extra[STOPPED_AT] in deciding]:
        first = wrong[0]
        measured = (
            f"false in {len(wrong):,} of {plural(len(flows), f'`{name}` flow')}; "
            f"in the first, {first.extra[WITNESS]}"
        )
        # The diagram has one lane for each client, in which a flow would cover its requests.
        proof = own_requests(first, operations) or [first]
        return violated(wanted, measured, proof, culprits={proof[-1].index}, mark="wrong")
    completed = sum(o.succeeded for o in flows)
    if not completed:
        reason = f"the first ended with {flows[0].error}" if flows else "run the load for longer"
        return inconclusive(wanted, f"no `{name}` flow was completed: {reason}")
    before = {each for each in range(len(flow.steps)) if position in flow.reachable(each)}
    reached = [o for o in flows if _has_passed(o, before)]
    stopped = [o for o in flows if not _has_passed(o, before)]
    lost = [o for o in stopped if o.reply_class not in _JUDGED_ELSEWHERE]
    undeclined = erroneous_404s(operations)
    errors = [o for o in lost if o.reply_class not in _DECLINED or id(o) in undeclined]
    unexplained = _unexplained(errors, reached, faults)
    data = {"reached": len(reached), "stopped": len(stopped), "unexplained": len(unexplained)}
    if unjudged := beyond_limits(unexplained, len(reached), is_limited):
        first = unjudged[0]
        measured = (
            f"{len(unjudged):,} of {plural(len(flows), f'`{name}` flow')} stopped before this "
            f"`expect` although no fault was active; the first ended with {first.error}"
        )
        advice = (
            "if the service may do that, raise the flow's `within` or the client's `timeout`, or "
            "state how often with `expect availability >= ...`"
        )
        if prompt_errors(list(operations)).isdisjoint(o.index for o in unjudged):
            data[ALL_TOO_SLOW] = True
        verdict = inconclusive(wanted, measured, **data)
        return replace(verdict, evidence=[advice], kind=ResultKind.FLOWS_STOPPED)
    if flow.heads_around(position):
        evaluated = sum(position in o.extra.get(PASSED, ()) for o in flows)
        measured = f"reached by {evaluated:,} of {plural(len(flows), f'`{name}` flow')}"
        if evaluated:
            measured += ", and true each time"
        elif not _may_be_skipped(flow, position, flows):
            advice = "give the load data for which this block runs, or check the other case too"
            return replace(inconclusive(wanted, measured, **data), evidence=[advice])
    else:
        measured = f"true in {plural(completed, f'completed `{name}` flow')}"
        if len(reached) > completed:
            measured += f" and {len(reached) - completed:,} more"
    if stopped:
        measured += f"; {len(stopped):,} stopped before it"
    return passed(wanted, measured, **data).excused_by(
        DECLINED_FLOW.used(len(lost) - len(errors)),
        FLOW_UNDER_FAULT.used(len(errors) - len(unexplained)),
        LIMITED_ERRORS.used(len(unexplained)),
    )


def beyond_limits(
    stopped: Sequence[Operation], through: int, is_limited: IsLimited
) -> Sequence[Operation]:
    """Return the stopped flows that no limit on errors excuses. It never excuses most flows."""
    return stopped if len(stopped) > through else [o for o in stopped if not is_limited(o)]


def _may_be_skipped(flow: Flow, position: int, flows: Sequence[Operation]) -> bool:
    """Return whether a `when` guards a step, and the flows have checked something else."""
    is_guarded = any(isinstance(flow.steps[each], FlowWhen) for each in flow.heads_around(position))
    ran = {each for o in flows for each in o.extra.get(PASSED, ())}
    ran |= {o.extra[STOPPED_AT] for o in flows if EXPECT in o.extra}
    return is_guarded and any(isinstance(flow.steps[each], FlowExpect) for each in ran)


def _has_passed(flow: Operation, before: Container[int]) -> bool:
    """Return whether a flow got beyond all positions from which a step can be reached."""
    if STOPPED_AT in flow.extra:
        return flow.extra[STOPPED_AT] not in before
    return flow.completed is not None and flow.reply_class not in UNANSWERED


def _unexplained(
    stopped: Sequence[Operation], reached: Sequence[Operation], faults: Sequence[Period]
) -> list[Operation]:
    """Return the flows whose end no fault explains.

    A fault explains errors until the system has recovered, which the next successful flow shows.
    Without such a flow, it explains only that a node is not listening yet.
    """
    starts = sorted(o.invoked for o in reached)
    periods, unrecovered = [], []
    for fault in faults:
        if (index := bisect_left(starts, fault.end)) < len(starts):
            periods.append(Period(fault.start, starts[index]))
        else:
            periods.append(fault)
            unrecovered.append(fault.start)
    return [
        o
        for o in stopped
        if not overlaps_any(o.invoked, o.completed or o.invoked, periods)
        and not (o.reply_class in _NOT_LISTENING and any(at <= o.invoked for at in unrecovered))
    ]


def own_requests(flow: Operation, operations: Sequence[Operation]) -> list[Operation]:
    return [
        o
        for o in operations
        if o.extra.get(FLOW_PROCESS) == flow.process and flow.began < o.began < flow.ended
    ]
