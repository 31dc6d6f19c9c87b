"""Verdicts on the `expect` steps of the flows that a workload has run."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from planc_runtime.checkers.operation_formatting import plural
from planc_runtime.checkers.verdicts import inconclusive, passed, violated
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import EXPECT, FLOW, FLOW_PROCESS, WITNESS, kind_of
from planc_runtime.history.verdict import Verdict
from planc_runtime.plan.entities import Workload
from planc_runtime.plan.expr import describe
from planc_runtime.plan.flows import Flow, FlowExpect


def flow_checks(workload: Workload) -> Iterator[tuple[str, FlowExpect]]:
    """Yield each `expect` of the flows in a workload's mix, with the name of its flow."""
    for name, operation in workload.client.operations.items():
        if isinstance(operation.action, Flow) and (not workload.mix or workload.mix.get(name)):
            yield from ((name, s) for s in operation.action.steps if isinstance(s, FlowExpect))


def flow_verdict(
    workload: Workload, name: str, check: FlowExpect, operations: Sequence[Operation]
) -> Verdict:
    """Return the verdict on one `expect` of a flow, over the operations of a `run` block."""
    wanted = describe(check.condition)
    flows = [
        o for o in operations if o.f == name and o.workload == workload.name and kind_of(o) == FLOW
    ]
    if wrong := [o for o in flows if o.extra.get(EXPECT) == wanted]:
        first = wrong[0]
        measured = (
            f"false in {len(wrong):,} of {plural(len(flows), f'`{name}` flow')}; "
            f"in the first, {first.extra[WITNESS]}"
        )
        # The diagram has one lane for each client, in which a flow would cover its requests.
        proof = _requests_of(first, operations) or [first]
        return violated(wanted, measured, proof, culprits={proof[-1].index}, mark="wrong")
    if completed := sum(o.succeeded for o in flows):
        return passed(wanted, f"true in {plural(completed, f'completed `{name}` flow')}")
    reason = f"the first ended with {flows[0].error}" if flows else "run the load for longer"
    return inconclusive(wanted, f"no `{name}` flow was completed: {reason}")


def _requests_of(flow: Operation, operations: Sequence[Operation]) -> list[Operation]:
    return [
        o
        for o in operations
        if o.extra.get(FLOW_PROCESS) == flow.process and flow.began < o.began < flow.ended
    ]
