"""The remainder of a recorded flow: the steps that can be run again without changing anything."""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from itertools import takewhile
from typing import Any

from planc_runtime.checkers.operation_formatting import value_text
from planc_runtime.clients.flows.flow_steps import FlowRun
from planc_runtime.clients.outcome import ACCEPTED
from planc_runtime.clients.spec import ClientSpec, FlowSpec
from planc_runtime.engine.clients.sent_operations import is_read, is_unauthorized
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import (
    CHECKPOINTS,
    FLOW_PROCESS,
    PASSED,
    REQUEST,
    STOPPED_AT,
    kind_of,
)
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import UNANSWERED, ReplyClass
from planc_runtime.plan.declarations.entities import Client, Workload
from planc_runtime.plan.declarations.flows import Flow, FlowCall, FlowExpect, FlowStep, FlowUntil
from planc_vocabulary.operation_verbs import VERBS


@dataclass(frozen=True, slots=True)
class Miss:
    """Why a remainder did not reach its end."""

    text: str
    is_answer: bool
    """False if the service has not said anything about the work."""
    lacks_session: bool = False
    """True if the service refused a new client, which shows no loss."""
    position: int = 0
    """The step at which it stopped."""


@dataclass(frozen=True, slots=True)
class Remainder:
    workload: Workload
    name: str
    declared: Flow
    start: int
    positions: Sequence[int]
    """The steps that lead to an `expect` without a change, in order."""

    @classmethod
    def of(cls, workload: Workload, name: str, stopped_at: int) -> Remainder | None:
        """Return the steps that are left of a flow that has stopped, if they check anything."""
        client, flow = workload.client, _flow_of(workload, name)
        start = _start_after_stop(client, flow, stopped_at)
        if (checkpoints := checkpoints_of(client, flow)) is not None and start not in checkpoints:
            return None
        reads = flow.reachable(start, partial(_is_read_only, client))
        positions = [each for each in reads if _next_check(client, flow, each)]
        return cls(workload, name, flow, start, positions) if positions else None

    def check(self, miss: Miss | None = None) -> FlowExpect:
        """Return the `expect` that gets the verdict. With blocks, that depends on the path."""
        position = self.start if miss is None or self.declared.is_plain else miss.position
        found = _next_check(self.workload.client, self.declared, position)
        assert found is not None
        return found

    @property
    def is_last(self) -> bool:
        """Whether a flow that completes leaves its result as these steps have last seen it."""
        later = (each for each in self.declared.reachable(self.start) if each > self.start)
        return all(_is_read_only(self.workload.client, self.declared.steps[e]) for e in later)

    def was_reached_by(self, flow: Operation) -> bool:
        """Return whether the path of a completed flow has led through these steps."""
        return self.declared.is_plain or self.start in flow.extra.get(PASSED, ())

    def is_superseded(self, flow: Operation, history: Sequence[Operation]) -> bool:
        """Return whether another operation may have changed the key that the flow reads."""
        steps = (self.declared.steps[each] for each in self.positions)
        calls = (each for each in steps if isinstance(each, FlowCall))
        used = self.declared.sources(each for call in calls for each in call.arguments)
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
        spec = client.operations[self.name]
        assert spec.flow is not None
        names = self._bound(flow, history, spec.flow)
        calls = {
            at: replace(each, poll=replace(each.poll, within=0.0)) if each.poll else each
            for at, each in spec.flow.calls.items()
        }
        once = replace(spec.flow, calls=calls, checkpoints=None)
        spec = replace(spec, parameters=tuple(names), returns=None)
        steps = FlowRun(spec, once, names, now, self.start).through(self.positions)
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
            elif not self.declared.is_plain:
                # Without its pauses, a `repeat until` might never reach its deadline.
                await asyncio.sleep(action)

    def _parameters(self, flow: Operation) -> dict[str, Any]:
        parameters = self.workload.client.operations[self.name].parameters
        return dict(zip(parameters, flow.args, strict=True))

    def _bound(
        self, flow: Operation, history: Sequence[Operation], spec: FlowSpec
    ) -> dict[str, Any]:
        """Return the names that a flow had bound before these steps."""
        if not self.declared.is_plain:
            return dict(flow.extra[CHECKPOINTS][self.start].names)
        names, requests = self._parameters(flow), requests_of(flow, history)
        value = None
        for step in (each for at, each in spec.calls.items() if at < self.start):
            # A poll also takes the requests of later steps that repeat it, which share its value.
            if requests and requests[0].f == step.operation:
                same = [(o.f, o.args) == (step.operation, requests[0].args) for o in requests]
                count = 1 if step.poll is None else [*same, False].index(False)
                value = next((o.value for o in reversed(requests[:count]) if o.succeeded), None)
                del requests[:count]
            if step.name is not None:
                reply = Reply(Outcome.OK, value)
                names[step.name] = step.use.named(step.name, reply, 0.0, is_error=False)
        return names


def requests_of(flow: Operation, history: Sequence[Operation]) -> list[Operation]:
    """Return the requests of a flow that has ended, from the whole history."""
    later = (history[index] for index in range(flow.index + 1, len(history)))
    during = takewhile(lambda o: o.began < flow.ended, later)
    return [o for o in during if o.extra.get(FLOW_PROCESS) == flow.process]


def can_be_examined(workload: Workload, stopped: Operation) -> bool:
    """Return whether a stopped flow has no accepted work, or a remainder that reads it."""
    position = stopped.extra.get(STOPPED_AT)
    return position is not None and (
        not has_work(workload, stopped) or Remainder.of(workload, stopped.f, position) is not None
    )


def has_work(workload: Workload, stopped: Operation) -> bool:
    """Return whether the service had accepted a change of a flow when that stopped."""
    steps = _flow_of(workload, stopped.f).steps
    passed = stopped.extra.get(PASSED, range(stopped.extra[STOPPED_AT]))
    return any(_is_work(workload.client, steps[each]) for each in passed)


def checkpoints_of(client: Client, flow: Flow) -> frozenset[int] | None:
    """Return the positions at which a remainder can start. See `FlowSpec.checkpoints`."""
    if flow.is_plain:
        return None
    if not any(_is_work(client, each) for each in flow.steps):
        return frozenset()
    calls = (at for at, each in enumerate(flow.steps) if isinstance(each, FlowCall))
    starts = (_start_after_stop(client, flow, each) for each in calls)
    return frozenset(each for each in starts if _next_check(client, flow, each))


def _flow_of(workload: Workload, name: str) -> Flow:
    flow = workload.client.operations[name].action
    assert isinstance(flow, Flow)
    return flow


def _start_after_stop(client: Client, flow: Flow, position: int) -> int:
    """A `repeat until` that only reads begins again, because a cursor need not outlast a fault."""
    for start in flow.heads_around(position):
        if isinstance(head := flow.steps[start], FlowUntil):
            body = flow.steps[start : head.exit]
            if all(_is_read_only(client, each) for each in body):
                return start
    return position


def _next_check(client: Client, flow: Flow, start: int) -> FlowExpect | None:
    """Return the first `expect` that can follow a position without a change."""
    positions = flow.reachable(start, partial(_is_read_only, client))
    steps = (flow.steps[each] for each in sorted(positions, key=lambda each: each < start))
    return next((each for each in steps if isinstance(each, FlowExpect)), None)


def _is_work(client: Client, step: FlowStep) -> bool:
    return isinstance(step, FlowCall) and not is_read(client, step.operation)


def _is_read_only(client: Client, step: FlowStep) -> bool:
    if not isinstance(step, FlowCall) or is_read(client, step.operation):
        return True
    # The plan itself repeats a poll, but one that takes a message or a lock competes with others.
    return step.until is not None and client.operations[step.operation].meaning.verb not in VERBS


def _miss(result: Reply, asked: str, last: Reply) -> Miss | None:
    if (position := (result.extra or {}).get(STOPPED_AT)) is None:
        return None
    if is_unauthorized(last):
        return Miss("", is_answer=False, lacks_session=True)
    if result.reply_class is ReplyClass.VIOLATED:
        return Miss(f"after {asked}, {result.error}", is_answer=True, position=position)
    found = f"ends with {last.error}" if last.error else f"returns {value_text(last.value)}"
    if last.fields.get("status") == ACCEPTED:
        found = f"gets {ACCEPTED}"
    return Miss(
        f"{asked} still {found}", is_answer=last.reply_class not in UNANSWERED, position=position
    )
