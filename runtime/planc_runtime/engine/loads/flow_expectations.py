"""The `expect` steps of the flows that a workload has run, and what those flows have shown."""

from bisect import bisect_left
from collections.abc import Container, Iterable, Iterator, Sequence

from planc_runtime.engine.record.claims import CheckedFlows, FaultOfFlows, StoppedFlow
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
    VACUOUS,
    WITNESS,
    kind_of,
)
from planc_runtime.interfaces.reply_class import UNANSWERED
from planc_runtime.plan.declarations.entities import Workload
from planc_runtime.plan.declarations.flows import Flow, FlowExpect, FlowWhen
from planc_runtime.plan.expressions.expr import describe
lazy from planc_runtime.engine.clients.flow_remainder import can_be_examined


def sent_flows(workload: Workload) -> Iterator[tuple[str, Flow]]:
    """Yield each flow in a workload's mix, with its name."""
    for name, operation in workload.sent.items():
        if isinstance(operation.action, Flow):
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


def checked_flows(
    workload: Workload,
    name: str,
    check: FlowExpect,
    flows: Sequence[Operation],
    operations: Sequence[Operation],
    faults: Sequence[Period],
    rivalled: int,
) -> CheckedFlows:
    """Return the claim of one `expect` of a flow, over some flows among the operations."""
    flow = workload.client.operations[name].action
    assert isinstance(flow, Flow)
    position = flow.steps.index(check)
    # A missing value fails an `expect`, so it must also fail it if an earlier step names the value.
    deciding = flow.deciding_steps(check)
    wrong = [o for o in flows if WITNESS in o.extra and o.extra[STOPPED_AT] in deciding]
    before = {each for each in range(len(flow.steps)) if position in flow.reachable(each)}
    undeclined = erroneous_404s(operations)
    evaluated = None
    if flow.heads_around(position):
        evaluated = sum(position in o.extra.get(PASSED, ()) for o in flows)
    return CheckedFlows(
        wanted=describe(check.condition),
        name=name,
        total=len(flows),
        completed=sum(o.succeeded for o in flows),
        stopped=tuple(
            stopped_flow(o, may_lack_key=id(o) not in undeclined)
            for o in flows
            if not _has_passed(o, before)
        ),
        faults=faults_of_flows(faults, (o for o in flows if _has_passed(o, before))),
        # The diagram has one lane for each client, in which a flow would cover its requests.
        requests=own_requests(wrong[0], operations) if wrong else (),
        wrong=len(wrong),
        witness=str(wrong[0].extra[WITNESS]) if wrong else "",
        first_error=flows[0].error if flows else None,
        evaluated=evaluated,
        has_checked_alternative=evaluated == 0 and _may_be_skipped(flow, position, flows),
        rivalled=rivalled,
        vacuous_part=_vacuous_part(position, (o for o in flows if _has_passed(o, before))),
    )


def stopped_flow(flow: Operation, *, may_lack_key: bool) -> StoppedFlow:
    ended = flow.completed or flow.invoked
    return StoppedFlow(flow.index, flow.invoked, ended, flow.reply_class, may_lack_key)


def faults_of_flows(
    faults: Sequence[Period], through: Iterable[Operation]
) -> tuple[FaultOfFlows, ...]:
    starts = sorted(o.invoked for o in through)
    following = (bisect_left(starts, fault.end) for fault in faults)
    return tuple(
        FaultOfFlows(fault.start, fault.end, starts[at] if at < len(starts) else None)
        for fault, at in zip(faults, following, strict=True)
    )


def _vacuous_part(position: int, flows: Iterable[Operation]) -> str:
    """Return the `all` or `any` of an `expect` if no flow has had an item for it."""
    part = ""
    for flow in (o for o in flows if position in o.extra.get(PASSED, (position,))):
        if not (part := dict(flow.extra.get(VACUOUS, ())).get(position, "")):
            break
    return part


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


def own_requests(flow: Operation, operations: Sequence[Operation]) -> tuple[Operation, ...]:
    """Return the requests of a flow, or the flow itself if it has none."""
    own = (o for o in operations if o.extra.get(FLOW_PROCESS) == flow.process)
    return tuple(o for o in own if flow.began < o.began < flow.ended) or (flow,)
