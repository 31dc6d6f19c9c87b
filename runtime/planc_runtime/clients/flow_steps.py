"""The steps of a flow and the rules for its outcome, as a generator that does no I/O.

A flow ends `fail` only if none of its requests can have taken effect.
"""

from __future__ import annotations

from collections.abc import Callable, Generator
from dataclasses import dataclass
from typing import Any

from planc_runtime.clients.outcome import ACCEPTED, build_reply, class_of_unreadable
from planc_runtime.clients.spec import Arguments, OperationSpec, Scope
from planc_runtime.history.http_not_found import CREATING_VERBS
from planc_runtime.history.operation_kinds import EXPECT, STOPPED_AT, WITNESS
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import SUCCEEDED, ReplyClass
from planc_vocabulary.operation_verbs import VERBS

READ_ONLY = frozenset({"read", "read_all", "contains"})
"""The verbs whose requests change nothing."""
_CONTINUES = SUCCEEDED | {ReplyClass.REDIRECTED}
_NO_KEY = (ReplyClass.NOT_FOUND, ReplyClass.ABSENT)
_ACCEPTED = Reply(Outcome.UNKNOWN, error="202", error_class=ReplyClass.ACCEPTED)
_UNREADABLE = (LookupError, TypeError, ValueError, ArithmeticError)


@dataclass(frozen=True, slots=True)
class Poll:
    until: Callable[[Scope], Any]
    statuses: frozenset[int | str]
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
    has_arguments: bool = True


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
                return _at(position, _violated(step, values, reply.node))
            continue
        try:
            request = step, step.arguments(names)
        except _UNREADABLE as problem:
            error = f"cannot read the answer: {problem}, for `{step.operation}`"
            found = class_of_unreadable(problem)
            return _at(position, Reply(Outcome.UNKNOWN, None, error, reply.node, {}, found))
        if step.poll is not None:
            reply, held, effect = yield from _poll(request, step.poll, names, clock)
            changed = changed or effect
            if not held:
                return _at(position, _gave_up(operation, step, reply, changed))
            unconfirmed = None
        else:
            reply = yield request
            if reply.outcome is not Outcome.OK and reply.reply_class not in _CONTINUES:
                return _at(position, _stopped(operation, step, reply, changed, first=not position))
            if step.changes:
                changed = True
                unconfirmed = _unconfirmed(reply, flow) if reply.fields else None
            elif step.name is not None and operation.verb in READ_ONLY:
                # A response such as 304 has no value, which does not mean that the key has none.
                unconfirmed = None if reply.outcome is Outcome.OK else reply
        if step.name is not None:
            names[step.name] = reply.value
    return _completed(operation, names, reply.node, unconfirmed)


def _at(position: int, reply: Reply) -> Reply:
    reply.extra = {**(reply.extra or {}), STOPPED_AT: position}
    return reply


def _violated(step: CheckStep, values: str, node: str | None) -> Reply:
    error, extra = (
        f"expectation failed: {step.text}: {values}",
        {EXPECT: step.text, WITNESS: values},
    )
    return Reply(Outcome.UNKNOWN, None, error, node, {}, ReplyClass.VIOLATED, extra)


def _unconfirmed(reply: Reply, flow: FlowSpec) -> Reply | None:
    """Return a reply if it does not prove that its request has taken effect."""
    if reply.outcome is not Outcome.OK:
        return reply
    return _ACCEPTED if reply.fields.get("status") == ACCEPTED and not flow.accepts_202 else None


def _poll(
    request: tuple[CallStep, Arguments], poll: Poll, names: Scope, clock: Callable[[], float]
) -> Generator[Action, Any, tuple[Reply, bool, bool]]:
    """Return the last reply, whether the condition held, and whether data may have changed."""
    step, deadline, changed = request[0], clock() + poll.within, False
    while True:
        reply: Reply = yield request
        changed = changed or (step.changes and reply.outcome is not Outcome.FAIL)
        status = reply.fields.get("status")
        if reply.reply_class in _CONTINUES or status in poll.statuses:
            try:
                if poll.until({**reply.fields, **names, step.name or "": reply.value}):
                    return reply, True, changed
            except _UNREADABLE:
                pass  # A pending result often lacks the fields of a finished one.
        if (left := deadline - clock()) <= 0:
            return reply, False, changed
        yield min(poll.every, left)


def _gave_up(operation: OperationSpec, step: CallStep, last: Reply, changed: bool) -> Reply:
    assert step.poll is not None
    error = f"timeout: `{step.operation}` did not meet its condition within {step.poll.within:g} s"
    error += f" (last error: {last.error})" if last.error else ""
    found = ReplyClass.MISSED_DEADLINE
    is_missing = (last.error_class or last.reply_class) in _NO_KEY
    if is_missing and operation.verb == "read" and _concerns_key(operation, step):
        found = ReplyClass.NEVER_FOUND
    outcome = Outcome.UNKNOWN if changed else Outcome.FAIL
    return Reply(outcome, error=error, node=last.node, error_class=found)


def _stopped(
    operation: OperationSpec, step: CallStep, reply: Reply, changed: bool, *, first: bool
) -> Reply:
    """Return the reply of a flow that a request has stopped. It has the class of that request."""
    found = reply.reply_class
    bare = first and found is not ReplyClass.NOT_FOUND
    error = reply.error if bare else f"{reply.error}: in `{step.operation}`"
    if found is ReplyClass.NOT_FOUND and not _can_be_absent(operation, step, changed):
        found = ReplyClass.DENIED
    outcome = Outcome.UNKNOWN if changed else reply.outcome
    return Reply(outcome, None, error, reply.node, reply.fields, found, reply.extra)


def _can_be_absent(operation: OperationSpec, step: CallStep, changed: bool) -> bool:
    """Return whether a step that found nothing can mean that the flow's key does not exist."""
    if not _concerns_key(operation, step):
        return False
    if operation.verb in CREATING_VERBS:
        return step.changes
    # Any other flow that misses something after a change has probably lost its own data.
    return operation.verb in VERBS or not changed


def _concerns_key(operation: OperationSpec, step: CallStep) -> bool:
    return step.has_arguments or not operation.parameters


def _completed(
    operation: OperationSpec, names: Scope, node: str | None, unconfirmed: Reply | None
) -> Reply:
    reply = build_reply(operation, Outcome.OK, names, {})
    reply.node = node
    if unconfirmed and reply.outcome is Outcome.OK and operation.verb in VERBS:
        found = unconfirmed.reply_class
        if found is not ReplyClass.ACCEPTED or operation.verb != "enqueue":
            reply.outcome, reply.error = Outcome.UNKNOWN, unconfirmed.error
            reply.error_class = found
    return reply
