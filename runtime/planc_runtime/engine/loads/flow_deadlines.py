"""Verdicts on the `within` of the steps and blocks of the flows that a workload has run.

Such a step promises a deadline, as it does in a scenario. It has a result only after a miss.
"""

from __future__ import annotations

from collections.abc import Container, Iterator, Sequence
from dataclasses import replace
from math import inf
from typing import Any, NamedTuple

from planc_runtime.checkers.operation_formatting import plural
from planc_runtime.checkers.verdicts import inconclusive, passed, violated
from planc_runtime.engine.loads.flow_expectations import (
    ALL_TOO_SLOW,
    IsLimited,
    beyond_limits,
    own_requests,
    sent_flows,
)
from planc_runtime.engine.overload.prompt_errors import prompt_errors
from planc_runtime.engine.state.fault_periods import Period, overlaps_any
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import MISSED_BLOCK, STOPPED_AT
from planc_runtime.history.verdict import Verdict
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.plan.entities import Client, Workload
from planc_runtime.plan.expr import describe
from planc_runtime.plan.flows import Flow, FlowCall, FlowExpect, FlowUntil, FlowWithin
from planc_vocabulary import excuses
from planc_vocabulary.result_kinds import LATE, ResultKind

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


def deadline_verdict(
    deadline: Deadline,
    flows: Sequence[Operation],
    operations: Sequence[Operation],
    faults: Sequence[Period],
    rivalled: Container[int],
    is_limited: IsLimited,
) -> Verdict:
    """Return the verdict on a deadline that some flows have missed.

    `rivalled` has the indices of the flows whose key another operation changed meanwhile.
    """
    missed, periods = list(filter(deadline.is_missed_by, flows)), _until_recovered(faults, flows)
    covered: dict[excuses.ExcuseRule | None, list[Operation]] = {}
    for each in missed:
        covered.setdefault(_excuse_of(each, deadline, periods, rivalled), []).append(each)
    unexplained, total = covered.pop(None, []), plural(len(flows), f"`{deadline.flow}` flow")
    used = [rule.used(len(found)) for rule, found in covered.items() if rule is not None]
    if not (late := beyond_limits(unexplained, sum(o.succeeded for o in flows), is_limited)):
        verdict = passed(deadline.describe(), f"missed by {len(missed):,} of {total}")
        return verdict.excused_by(*used, excuses.LIMITED_ERRORS.used(len(unexplained)))
    first = late[0]
    measured = (
        f"missed by {len(late):,} of {total} although no fault was active; "
        f"the first ended with {first.error}"
    )
    if any(fault.start <= first.invoked for fault in faults):
        advice = (
            "a part of the system may still have been recovering: raise the `within`, or state "
            "how often it may be missed with `expect availability >= ...`"
        )
        verdict = inconclusive(deadline.describe(), measured)
        verdict = replace(verdict, evidence=[advice], kind=ResultKind.FLOWS_STOPPED)
    else:
        verdict = _violation(deadline, measured, own_requests(first, operations) or [first])
    if prompt_errors(list(operations)).isdisjoint(o.index for o in late):
        verdict.data[ALL_TOO_SLOW] = True
    return verdict


def _violation(deadline: Deadline, measured: str, requests: Sequence[Operation]) -> Verdict:
    # A poll repeats its request many times, and the last answer says the most.
    proof = [*requests[:-1][:1], requests[-1]]
    verdict = violated(deadline.describe(), measured, proof, culprits={proof[-1].index}, mark=LATE)
    return replace(verdict, kind=ResultKind.MISSED_DEADLINE)


def _excuse_of(
    flow: Operation, deadline: Deadline, periods: Sequence[Period], rivalled: Container[int]
) -> excuses.ExcuseRule | None:
    if overlaps_any(flow.invoked, flow.completed or flow.invoked, periods):
        return excuses.FLOW_UNDER_FAULT
    if flow.index in rivalled:
        return excuses.RIVAL_FLOW
    finds_no_key = flow.reply_class is ReplyClass.NEVER_FOUND and bool(flow.args)
    return excuses.NOTHING_TO_TAKE if finds_no_key or deadline.is_competing else None


def _until_recovered(faults: Sequence[Period], flows: Sequence[Operation]) -> list[Period]:
    """Extend each fault to the next flow that completed.

    Without one, the check of the recovery decides whether the service comes back.
    """
    starts = [o.invoked for o in flows if o.succeeded]
    return [
        Period(fault.start, min((at for at in starts if at >= fault.end), default=inf))
        for fault in faults
    ]
