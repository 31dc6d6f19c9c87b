"""The `within` of the steps and blocks of the flows that a workload has run.

Such a step promises a deadline, as it does in a scenario. It has a result only after a miss.
"""

from collections.abc import Container, Iterator, Sequence
from dataclasses import replace
from typing import Any, NamedTuple

from planc_runtime.engine.loads.flow_expectations import faults_of_flows, sent_flows, stopped_flow
from planc_runtime.engine.record.claims import TimedFlows
from planc_runtime.engine.state.fault_periods import Period
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import MISSED_BLOCK, STOPPED_AT
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.plan.declarations.entities import Client, Workload
from planc_runtime.plan.declarations.flows import Flow, FlowCall, FlowExpect, FlowUntil, FlowWithin
from planc_runtime.plan.expressions.expr import describe

_MISSES = frozenset({ReplyClass.MISSED_DEADLINE, ReplyClass.NEVER_FOUND})
_COMPETING = frozenset({"dequeue", "pop", "acquire"})
"""The verbs whose clients compete for something that a healthy service may not have to give."""


class Deadline(NamedTuple):
    client: Client
    flow: str
    position: int
    step: FlowCall | FlowUntil | FlowWithin

    def describe(self) -> str:
        if isinstance(self.step, FlowWithin):
            return f"ends within {_time_text(self.step.value)}"
        condition = self.step.until if isinstance(self.step, FlowCall) else self.step.value
        return f"true within {_time_text(self.step.within)}: {describe(condition)}"

    def is_of(self, check: FlowExpect) -> bool:
        """Return whether this is the deadline of an `eventually`, which ends with that `expect`."""
        flow = self.client.operations[self.flow].action
        assert isinstance(flow, Flow)
        is_checked = isinstance(self.step, FlowCall) and self.step.is_checked
        return is_checked and check in flow.steps[self.position + 1 : self.position + 2]

    def is_missed_by(self, flow: Operation) -> bool:
        position = flow.extra.get(MISSED_BLOCK, flow.extra.get(STOPPED_AT))
        return position == self.position and flow.reply_class in _MISSES

    @property
    def is_competing(self) -> bool:
        if isinstance(self.step, FlowWithin):
            return False
        names = [self.flow, *([self.step.operation] if isinstance(self.step, FlowCall) else [])]
        return any(self.client.operations[name].meaning.verb in _COMPETING for name in names)


def _time_text(seconds: Any) -> str:
    return f"{seconds:g} s" if isinstance(seconds, int | float) else describe(seconds)


def flow_deadlines(workload: Workload) -> Iterator[Deadline]:
    for name, flow in sent_flows(workload):
        for position, step in enumerate(flow.steps):
            if isinstance(step, FlowUntil | FlowWithin) or (
                isinstance(step, FlowCall) and step.until is not None
            ):
                yield Deadline(workload.client, name, position, step)


def timed_flows(
    deadline: Deadline,
    flows: Sequence[Operation],
    faults: Sequence[Period],
    sharing: Container[int],
    rivalled: Container[int],
) -> TimedFlows:
    """Return the claim of a deadline that some flows have missed.

    `sharing` has the indices of the flows whose key another operation changed meanwhile, and
    `rivalled` has those for which that explains the miss.
    """
    completed = [o for o in flows if o.succeeded]
    return TimedFlows(
        wanted=deadline.describe(),
        name=deadline.flow,
        total=len(flows),
        completed=len(completed),
        stopped=tuple(
            replace(
                stopped_flow(o, may_lack_key=bool(o.args)),
                shares_key=o.index in sharing,
                has_rival=o.index in rivalled,
            )
            for o in filter(deadline.is_missed_by, flows)
        ),
        faults=faults_of_flows(faults, completed),
        is_competing=deadline.is_competing,
    )
