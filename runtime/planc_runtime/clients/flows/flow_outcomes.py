"""The reply of a whole flow, which is its outcome in the history.

A flow ends `fail` only if none of its requests can have taken effect.
"""

from typing import Any

from planc_runtime.clients.outcome import ACCEPTED, build_reply, class_of_unreadable
from planc_runtime.clients.spec import CallStep, FlowSpec, OperationSpec, Scope
from planc_runtime.history.http_not_found import CREATING_VERBS
from planc_runtime.history.operation_kinds import EXPECT, WITNESS
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_vocabulary.operation_verbs import VERBS

_NO_KEY = (ReplyClass.NOT_FOUND, ReplyClass.ABSENT)
_ACCEPTED = Reply(Outcome.UNKNOWN, error="202", error_class=ReplyClass.ACCEPTED)


def with_extra(reply: Reply, extra: dict[str, Any]) -> Reply:
    reply.extra = {**(reply.extra or {}), **extra}
    return reply


def unreadable(problem: Exception, reader: str, node: str | None) -> Reply:
    error = f"cannot read the answer: {problem}, for `{reader}`"
    return Reply(Outcome.UNKNOWN, None, error, node, {}, class_of_unreadable(problem))


def missed(text: str, node: str | None, changed: bool) -> Reply:
    outcome = Outcome.UNKNOWN if changed else Outcome.FAIL
    return Reply(outcome, None, f"timeout: {text}", node, {}, ReplyClass.MISSED_DEADLINE)


def violated(text: str, values: str, node: str | None) -> Reply:
    error, extra = (
        f"expectation failed: {text}: {values}",
        {EXPECT: text, WITNESS: values},
    )
    return Reply(Outcome.UNKNOWN, None, error, node, {}, ReplyClass.VIOLATED, extra)


def unconfirmed(reply: Reply, flow: FlowSpec) -> Reply | None:
    """Return a reply if it does not prove that its request has taken effect."""
    if reply.outcome is not Outcome.OK:
        return reply
    return _ACCEPTED if reply.fields.get("status") == ACCEPTED and not flow.accepts_202 else None


def gave_up(
    operation: OperationSpec, step: CallStep, within: float, last: Reply, changed: bool
) -> Reply:
    error = f"timeout: `{step.operation}` did not meet its condition within {within:g} s"
    error += f" (last error: {last.error})" if last.error else ""
    found = ReplyClass.MISSED_DEADLINE
    is_missing = (last.error_class or last.reply_class) in _NO_KEY
    if is_missing and operation.verb == "read" and _concerns_key(operation, step):
        found = ReplyClass.NEVER_FOUND
    outcome = Outcome.UNKNOWN if changed else Outcome.FAIL
    return Reply(outcome, error=error, node=last.node, error_class=found)


def stopped(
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


def completed(
    operation: OperationSpec, names: Scope, node: str | None, unproven: Reply | None
) -> Reply:
    reply = build_reply(operation, Outcome.OK, names, {})
    reply.node = node
    if unproven and reply.outcome is Outcome.OK and operation.verb in VERBS:
        found = unproven.reply_class
        if found is not ReplyClass.ACCEPTED or operation.verb != "enqueue":
            reply.outcome, reply.error = Outcome.UNKNOWN, unproven.error
            reply.error_class = found
    return reply
