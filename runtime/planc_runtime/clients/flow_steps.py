"""The steps of a flow and the rules for its outcome, as a generator that does no I/O.

A flow ends `fail` only if none of its requests can have taken effect.
"""

from __future__ import annotations

from collections.abc import Callable, Generator
from dataclasses import dataclass
from typing import Any

from planc_runtime.clients.outcome import ACCEPTED, build_reply
from planc_runtime.clients.spec import Arguments, OperationSpec, Scope
from planc_runtime.history.http_not_found import NOT_FOUND
from planc_runtime.history.operation import REDIRECTS
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import UNCONFIRMED, Outcome
from planc_vocabulary.operation_verbs import VERBS

READ_ONLY = frozenset({"read", "read_all", "contains"})
"""The verbs whose requests change nothing."""
VIOLATED = "expectation failed: "
"""The beginning of the error of a flow in which an `expect` was false."""
_CONTINUES = UNCONFIRMED | REDIRECTS
_UNREADABLE = (LookupError, TypeError, ValueError, ArithmeticError)


@dataclass(frozen=True, slots=True)
class Poll:
    until: Callable[[Scope], Any]
    statuses: frozenset[int]
    """The statuses that the condition tests for. Other errors never satisfy it."""
    every: float
    within: float


@dataclass(frozen=True, slots=True)
class CallStep:
    operation: str
    arguments: Callable[[Scope], Arguments]
    name: str | None
    changes: bool
    poll: Poll | None = None
    needs_fields: bool = False
    """True if the step reads more of the response than the operation's value."""


@dataclass(frozen=True, slots=True)
class CheckStep:
    text: str
    violation: Callable[[Scope], str | None]
    """Returns the values that make the condition false, or None if it holds."""


@dataclass(frozen=True, slots=True)
class FlowSpec:
    steps: tuple[CallStep | CheckStep | float, ...]
    """A number is a pause in seconds."""
    accepts_202: bool = False


Action = tuple[CallStep, Arguments] | float
"""A request to send, whose reply the generator expects, or a pause in seconds."""
Steps = Generator[Action, Any, Reply]


def flow_steps(
    operation: OperationSpec, flow: FlowSpec, args: Arguments, clock: Callable[[], float]
) -> Steps:
    """Yield the actions of one run of a flow, and return its reply."""
    names = dict(zip(operation.parameters, args, strict=True))
    changed, unconfirmed = False, None
    reply = Reply(Outcome.OK)
    for position, step in enumerate(flow.steps):
        if not isinstance(step, CallStep):
            if not isinstance(step, CheckStep):
                yield step
            elif (values := step.violation(names)) is not None:
                error = f"{VIOLATED}{step.text}: {values}"
                return Reply(Outcome.UNKNOWN, error=error, node=reply.node)
            continue
        try:
            request = step, step.arguments(names)
        except _UNREADABLE as problem:
            error = f"cannot read the answer: {problem}, for `{step.operation}`"
            return Reply(Outcome.UNKNOWN, error=error, node=reply.node)
        if step.poll is not None:
            reply, held, effect = yield from _poll(request, step.poll, names, clock)
            changed = changed or effect
            if not held:
                return _gave_up(step, step.poll, reply, changed)
            unconfirmed = None
        else:
            reply = yield request
            if reply.outcome is not Outcome.OK and not _continues(reply):
                return _stopped(step, reply, changed, first=not position)
            if step.changes:
                changed = True
                unconfirmed = _unconfirmed(reply, flow) if reply.fields else None
        if step.name is not None:
            names[step.name] = reply.value
    return _completed(operation, names, reply.node, unconfirmed)


def _continues(reply: Reply) -> bool:
    return reply.outcome is Outcome.UNKNOWN and reply.error in _CONTINUES


def _unconfirmed(reply: Reply, flow: FlowSpec) -> str | None:
    """Return the status of a response which does not prove that its request has taken effect."""
    if reply.outcome is not Outcome.OK:
        return reply.error
    return "202" if reply.fields.get("status") == ACCEPTED and not flow.accepts_202 else None


def _poll(
    request: tuple[CallStep, Arguments], poll: Poll, names: Scope, clock: Callable[[], float]
) -> Generator[Action, Any, tuple[Reply, bool, bool]]:
    """Return the last reply, whether the condition held, and whether data may have changed."""
    step, deadline, changed = request[0], clock() + poll.within, False
    while True:
        reply: Reply = yield request
        changed = changed or (step.changes and reply.outcome is not Outcome.FAIL)
        status = reply.fields.get("status")
        if reply.outcome is Outcome.OK or _continues(reply) or status in poll.statuses:
            try:
                if poll.until({**reply.fields, **names, step.name or "": reply.value}):
                    return reply, True, changed
            except _UNREADABLE:
                pass  # A pending result often lacks the fields of a finished one.
        if (left := deadline - clock()) <= 0:
            return reply, False, changed
        yield min(poll.every, left)


def _gave_up(step: CallStep, poll: Poll, last: Reply, changed: bool) -> Reply:
    error = f"timeout: `{step.operation}` did not meet its condition within {poll.within:g} s"
    error += f" (last error: {last.error})" if last.error else ""
    return Reply(Outcome.UNKNOWN if changed else Outcome.FAIL, error=error, node=last.node)


def _stopped(step: CallStep, reply: Reply, changed: bool, *, first: bool) -> Reply:
    # A bare error says that the flow as a whole was refused, or for 404 that its key is absent.
    bare = first and reply.error not in NOT_FOUND
    error = reply.error if bare else f"{reply.error}: in `{step.operation}`"
    outcome = Outcome.UNKNOWN if changed else reply.outcome
    return Reply(outcome, error=error, node=reply.node, fields=reply.fields)


def _completed(
    operation: OperationSpec, names: Scope, node: str | None, unconfirmed: str | None
) -> Reply:
    reply = build_reply(operation, Outcome.OK, names, {})
    reply.node = node
    if unconfirmed and reply.outcome is Outcome.OK and operation.verb in VERBS:
        accepted = unconfirmed == "202" and operation.verb == "enqueue"
        if not accepted:
            reply.outcome, reply.error = Outcome.UNKNOWN, unconfirmed
    return reply
