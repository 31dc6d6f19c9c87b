"""The remainder of a recorded flow: the steps that can be run again without changing anything."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, replace
from itertools import takewhile
from typing import Any

from planc_runtime.checkers.operation_formatting import value_text
from planc_runtime.clients.flow_steps import CallStep, FlowSpec, flow_steps
from planc_runtime.clients.outcome import ACCEPTED
from planc_runtime.clients.spec import ClientSpec
from planc_runtime.engine.clients.sent_operations import is_read, is_unauthorized
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import FLOW_PROCESS, REQUEST, STOPPED_AT, kind_of
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.reply_class import UNANSWERED, ReplyClass
from planc_runtime.plan.entities import Client, Workload
from planc_runtime.plan.expr import Var, subexpressions
from planc_runtime.plan.flows import Flow, FlowCall, FlowExpect, FlowWait
from planc_vocabulary.operation_verbs import VERBS

_Step = FlowCall | FlowExpect | FlowWait


@dataclass(frozen=True, slots=True)
class Miss:
    """Why a remainder did not reach its end."""

    text: str
    is_answer: bool
    """False if the service has not said anything about the work."""
    lacks_session: bool = False
    """True if the service refused a new client, which shows no loss."""


@dataclass(frozen=True, slots=True)
class Remainder:
    workload: Workload
    name: str
    steps: Sequence[_Step]
    """All steps of the flow."""
    start: int
    end: int

    @classmethod
    def of(cls, workload: Workload, name: str, start: int) -> Remainder | None:
        """Return the steps from a position up to an `expect`, if they read earlier work."""
        client, flow = workload.client, workload.client.operations[name].action
        assert isinstance(flow, Flow)
        reads = takewhile(lambda step: _is_read_only(client, step), flow.steps[start:])
        ends = [end for end, step in enumerate(reads, start + 1) if isinstance(step, FlowExpect)]
        has_work = _has_work(client, flow.steps[:start])
        return cls(workload, name, flow.steps, start, ends[-1]) if ends and has_work else None

    @property
    def check(self) -> FlowExpect:
        return next(each for each in self.steps[self.start :] if isinstance(each, FlowExpect))

    @property
    def is_last(self) -> bool:
        """Whether a flow that completes leaves its result as these steps have seen it."""
        return all(_is_read_only(self.workload.client, each) for each in self.steps[self.end :])

    def is_superseded(self, flow: Operation, history: Sequence[Operation]) -> bool:
        """Return whether another operation may have changed the key that the flow reads."""
        calls = (each for each in self.steps[self.start : self.end] if isinstance(each, FlowCall))
        parts = (part for call in calls for e in call.arguments for part in subexpressions(e))
        used = {part.name for part in parts if isinstance(part, Var)}
        given = self._parameters(flow)
        keys = [given[name] for name in used] if used <= given.keys() else []
        return bool(keys) and any(
            all(key in o.args for key in keys) and not is_read(self.workload.client, o.f)
            for o in history
            if o is not flow and kind_of(o) != REQUEST and o.f != "final_read"
            if o.completed is None or o.completed >= flow.invoked
        )

    async def run(
        self,
        flow: Operation,
        history: Sequence[Operation],
        client: ClientSpec,
        send: Callable[[str, Sequence[Any]], Awaitable[Reply]],
        now: Callable[[], float],
    ) -> Miss | None:
        """Run each step once, with the values that a flow had bound."""
        names, spec = self._bound(flow, history), client.operations[self.name]
        assert spec.flow is not None
        once = [
            replace(e, poll=replace(e.poll, within=0.0))
            if isinstance(e, CallStep) and e.poll
            else e
            for e in spec.flow.steps[self.start : self.end]
        ]
        spec = replace(spec, parameters=tuple(names), returns=None)
        steps = flow_steps(spec, FlowSpec(tuple(once)), tuple(names.values()), now)
        last: Reply | None = None
        asked = ""
        while True:
            try:
                action = steps.send(last)
            except StopIteration as end:
                return _miss(end.value, asked, last or end.value)
            if isinstance(action, tuple):
                operation, args = action[0].operation, action[1]
                asked = f"`{operation}({', '.join(map(value_text, args))})`"
                last = await send(operation, args)

    def _parameters(self, flow: Operation) -> dict[str, Any]:
        parameters = self.workload.client.operations[self.name].parameters
        return dict(zip(parameters, flow.args, strict=True))

    def _bound(self, flow: Operation, history: Sequence[Operation]) -> dict[str, Any]:
        """Return the names that a flow had bound before these steps."""
        names, requests = self._parameters(flow), requests_of(flow, history)
        value = None
        for step in (each for each in self.steps[: self.start] if isinstance(each, FlowCall)):
            # A poll also takes the requests of later steps that repeat it, which share its value.
            if requests and requests[0].f == step.operation:
                same = [(o.f, o.args) == (step.operation, requests[0].args) for o in requests]
                count = 1 if step.until is None else [*same, False].index(False)
                value = next((o.value for o in reversed(requests[:count]) if o.succeeded), None)
                del requests[:count]
            if step.name is not None:
                names[step.name] = value
        return names


def requests_of(flow: Operation, history: Sequence[Operation]) -> list[Operation]:
    """Return the requests of a flow that has ended, from the whole history."""
    later = (history[index] for index in range(flow.index + 1, len(history)))
    during = takewhile(lambda o: o.began < flow.ended, later)
    return [o for o in during if o.extra.get(FLOW_PROCESS) == flow.process]


def can_be_examined(workload: Workload, stopped: Operation) -> bool:
    """Return whether a stopped flow has no accepted work, or a remainder that reads it."""
    flow, position = workload.client.operations[stopped.f].action, stopped.extra.get(STOPPED_AT)
    assert isinstance(flow, Flow)
    return position is not None and (
        not _has_work(workload.client, flow.steps[:position])
        or Remainder.of(workload, stopped.f, position) is not None
    )


def _has_work(client: Client, steps: Sequence[_Step]) -> bool:
    return any(isinstance(each, FlowCall) and not is_read(client, each.operation) for each in steps)


def _is_read_only(client: Client, step: _Step) -> bool:
    if not isinstance(step, FlowCall) or is_read(client, step.operation):
        return True
    # The plan itself repeats a poll, but one that takes a message or a lock competes with others.
    return step.until is not None and client.operations[step.operation].meaning.verb not in VERBS


def _miss(result: Reply, asked: str, last: Reply) -> Miss | None:
    if STOPPED_AT not in (result.extra or {}):
        return None
    if is_unauthorized(last):
        return Miss("", is_answer=False, lacks_session=True)
    if result.reply_class is ReplyClass.VIOLATED:
        return Miss(f"after {asked}, {result.error}", is_answer=True)
    found = f"ends with {last.error}" if last.error else f"returns {value_text(last.value)}"
    if last.fields.get("status") == ACCEPTED:
        found = f"gets {ACCEPTED}"
    return Miss(f"{asked} still {found}", is_answer=last.reply_class not in UNANSWERED)
