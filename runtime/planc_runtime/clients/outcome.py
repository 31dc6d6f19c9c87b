"""Classification of responses and errors into the operation outcomes ok, fail and unknown.

The rule is deliberately asymmetric. `fail` guarantees that the operation did not and will not take
effect. It therefore applies only to a request that was never sent or that the server definitely
rejected. Every other error is unknown.
"""

from collections.abc import Callable, Mapping
from typing import Any

from planc_runtime.clients.spec import ClientSpec, OperationSpec, Scope
from planc_runtime.history.http_not_found import READING_VERBS
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import DECLARED_FAILURE, DECLARED_UNKNOWN, ReplyClass
from planc_runtime.plan.values.evaluation_errors import (
    BodyCut,
    BodyTruncated,
    BodyUndecodable,
    NoColumn,
)
from planc_vocabulary.operation_verbs import VERBS
lazy from planc_runtime.clients.status_classes import class_of_declared_failure, class_of_status

ACCEPTED, NOT_MODIFIED = 202, 304
REPEATS = frozenset({307, 308})
"""Statuses that ask for the same request at another location."""
REJECTIONS = REPEATS | {
    *range(400, 408), *range(409, 418), 421, 422, 423, 425, 426, 428, 429, 431, 451,
}  # fmt: skip
"""The statuses that prove that a request had no effect. Gateways use 408, 424 and 499 for upstream
calls that were cancelled or failed after they had been sent, so those are not listed."""
_NETWORK_ERRORS = {
    "timeout": ReplyClass.TIMEOUT,
    "connection lost": ReplyClass.CONNECTION_LOST,
    "connection refused": ReplyClass.CONNECTION_REFUSED,
}
"""The keys are the words of `fail on` and `unknown on`."""
_MAX_STDERR_CHARS = 200
_NEUTRAL_FIELDS: Mapping[str, Any] = {
    "status": 200,
    "code": 200,
    "headers": {},
    "text": "",
    "json": {},
    "exit": 0,
    "output": "",
    "errors": "",
    "details": "",
}
"""The fields of a successful response that carries no information."""
_UNASSIGNED = 499
_ANY_ERROR: Mapping[str, Any] = {
    **_NEUTRAL_FIELDS,
    **dict.fromkeys(("status", "code", "exit"), _UNASSIGNED),
}
"""The fields of an error that carries no information, and that no plan names."""


class DeclaredReply(Reply):
    """A reply whose outcome comes from the plan's `fails when` or `unknown when`."""

    __slots__ = ()


def reply_for_error(spec: ClientSpec, word: str, *, sent: bool) -> Reply:
    """Return the reply for "timeout", "connection lost" or "connection refused".

    The plan's `fail on` can declare a lost connection a failure, for a protocol that responds
    before it acts. By default, the outcome depends on whether the request may have arrived.
    """
    is_unknown = word not in spec.fail_on and (word in spec.unknown_on or sent)
    outcome = Outcome.UNKNOWN if is_unknown else Outcome.FAIL
    return Reply(outcome, error=word, error_class=_NETWORK_ERRORS.get(word))


def outcome_of_status(spec: ClientSpec, status: int) -> Outcome:
    """Return the outcome that the plan declares for an HTTP status, or else the default."""
    if (declared := _declared(spec, status)) is not None:
        return declared
    if 200 <= status < 300:
        return Outcome.OK
    return Outcome.FAIL if status in REJECTIONS else Outcome.UNKNOWN


def outcome_of_response(spec: ClientSpec, operation: OperationSpec, status: int) -> Outcome:
    """Return the outcome of an HTTP status in response to an operation.

    A status that `returns` tests by number is ok, unless the client declares another outcome
    for that number. As there, it takes precedence over a class of errors.
    """
    is_tested = status >= 400 and status in operation.value_statuses
    if (declared := _declared(spec, status, by_class=not is_tested)) is not None:
        return declared
    if status in operation.value_statuses:
        return Outcome.OK
    if status == ACCEPTED and operation.verb in VERBS and operation.verb != "enqueue":
        # The work may happen later or never. An enqueue guarantees only acceptance.
        return Outcome.UNKNOWN
    if status == NOT_MODIFIED and operation.verb not in VERBS and operation.returns is None:
        return Outcome.OK
    return outcome_of_status(spec, status)


def is_declared(spec: ClientSpec, status: int) -> bool:
    """Return whether the plan declares the outcome of a status."""
    return _declared(spec, status) is not None


def _declared(spec: ClientSpec, status: int, *, by_class: bool = True) -> Outcome | None:
    """Return the outcome that the plan gives a status; a number takes precedence over a class."""
    for name in (str(status), f"{status // 100}xx") if by_class else (str(status),):
        if name in spec.unknown_on:
            return Outcome.UNKNOWN
        if name in spec.fail_on:
            return Outcome.FAIL
        if name in spec.ok_on:
            return Outcome.OK
    return None


def build_reply(
    operation: OperationSpec,
    outcome: Outcome,
    scope: Mapping[str, Any],
    fields: dict[str, Any],
    returned: Scope | None = None,
) -> Reply:
    """Build the reply to a response by applying the operation's conditions and `returns`.

    If the outcome is unknown, `fails when` must match positive evidence in the response, because
    `json.done != true` also holds for any error page. If an expression cannot be evaluated on an ok
    response, for example because a field is missing, the outcome becomes unknown. `returned` is the
    scope of `returns`, if it differs from the scope of the conditions. If the plan does not
    decide the class of an error, the transport sets it.
    """
    if operation.absent_when and (absent := _absent(operation, outcome, fields)):
        return absent
    try:
        if operation.unknown_when and operation.unknown_when(scope):
            return DeclaredReply(
                Outcome.UNKNOWN, None, DECLARED_UNKNOWN, None, fields, ReplyClass.ERROR
            )
        fails = operation.fails_when
        if (
            fails
            and fails(scope)
            and (outcome is not Outcome.UNKNOWN or _has_evidence(fails, scope, fields))
        ):
            if outcome is not Outcome.OK and _holds_for(_ANY_ERROR, fails, scope, fields):
                return _plain_failure(fields)
            return _declared_failure(fields)
        if outcome is not Outcome.OK:
            value = _receipt(operation, scope) if fields.get("status") == ACCEPTED else None
            return Reply(outcome, value, _error_text(fields), fields=fields)
        value = operation.returns(returned or scope) if operation.returns else None
    except (KeyError, IndexError, TypeError, ValueError, LookupError) as error:
        if outcome is not Outcome.OK:
            # Conditions are written for good responses. An error keeps its own meaning.
            return Reply(outcome, error=_error_text(fields), fields=fields)
        text = f"cannot read the answer: {error}"
        return Reply(Outcome.UNKNOWN, None, text, None, fields, class_of_unreadable(error))
    return Reply(Outcome.OK, value=value, fields=fields)


def class_of_unreadable(error: Exception) -> ReplyClass:
    """Return the class of a response on which an expression of the plan raised an error."""
    if isinstance(error, BodyCut):
        return ReplyClass.CONNECTION_LOST
    if isinstance(error, BodyUndecodable) and not isinstance(error, BodyTruncated):
        return ReplyClass.UNDECODABLE
    return ReplyClass.MISSING_COLUMN if isinstance(error, NoColumn) else ReplyClass.ERROR


def absent_reply(operation: OperationSpec, fields: dict[str, Any]) -> Reply:
    """Return the ok reply to a read that found no key. A flow that polls needs its class."""
    value = False if operation.verb == "contains" else None
    return Reply(Outcome.OK, value, fields=fields, error_class=ReplyClass.ABSENT)


def _declared_failure(fields: dict[str, Any]) -> Reply:
    status = fields.get("status", "")
    found = class_of_declared_failure(status)
    error = DECLARED_FAILURE if found is ReplyClass.REJECTED else f"{status}, {DECLARED_FAILURE}"
    return DeclaredReply(Outcome.FAIL, None, error, None, fields, found, is_singled_out=True)


def _plain_failure(fields: dict[str, Any]) -> Reply:
    """Return the reply to an error under a condition that holds for any, such as `code != 200`.

    Like `fail on`, that says only that the request had no effect, so the status decides the class.
    """
    status = fields.get("status")
    found = ReplyClass.ERROR if status is None else class_of_status(status, Outcome.FAIL)
    return DeclaredReply(Outcome.FAIL, None, _error_text(fields), None, fields, found)


def _absent(operation: OperationSpec, outcome: Outcome, fields: dict[str, Any]) -> Reply | None:
    """Return the reply to a response that the client declares to mean "absent"; else None."""
    condition = operation.absent_when
    assert condition is not None
    try:
        # An error page also lacks the value, so it counts only if it has positive evidence.
        if not condition(fields) or not (
            outcome is Outcome.OK or _has_evidence(condition, fields, fields)
        ):
            return None
    except LookupError, TypeError, ValueError:
        return None
    # A condition for any error, such as `code != 200`, must not turn a 500 into an answer.
    if outcome is not Outcome.OK and (status := fields.get("status")) is not None:
        may_be_absent = class_of_status(status, Outcome.FAIL) is ReplyClass.NOT_FOUND
        if not may_be_absent and _holds_for(_ANY_ERROR, condition, fields, fields):
            return None
    return declared_absence(operation, outcome, fields)


def declared_absence(
    operation: OperationSpec, outcome: Outcome, fields: dict[str, Any]
) -> Reply | None:
    """Return the reply to a response that matches `absent when`, or None if it keeps its own."""
    verb = operation.verb
    if verb in READING_VERBS or (verb not in VERBS and operation.returns is not None):
        return absent_reply(operation, fields)
    # A change that succeeded may look the same, as a delete that gets 204 or returns no rows.
    if outcome is Outcome.OK:
        return None
    return Reply(Outcome.FAIL, error="absent", fields=fields, error_class=ReplyClass.ABSENT)


def _receipt(operation: OperationSpec, scope: Mapping[str, Any]) -> Any:
    """Return what `returns` finds in a 202 response, such as a job's id; it may find nothing."""
    try:
        return operation.returns(scope) if operation.returns else None
    except LookupError, TypeError, ValueError:
        return None


def _error_text(fields: Mapping[str, Any]) -> str:
    """Return a server's status, or a program's exit code with its last line of error output."""
    if "exit" not in fields:
        return str(fields.get("status", "refused"))
    message = fields.get("errors", "").strip().rpartition("\n")[2][:_MAX_STDERR_CHARS]
    return f"exit {fields['exit']}" + (f": {message}" if message else "")


def _has_evidence(
    condition: Callable[[Scope], bool], scope: Mapping[str, Any], fields: Mapping[str, Any]
) -> bool:
    """Return whether a condition holds because of a response's content, not its omissions."""
    return not _holds_for(_NEUTRAL_FIELDS, condition, scope, fields)


def _holds_for(
    other: Mapping[str, Any],
    condition: Callable[[Scope], bool],
    scope: Mapping[str, Any],
    fields: Mapping[str, Any],
) -> bool:
    """Return whether a condition holds with another response in place of the one in `fields`."""
    seen = (name for name in other if name in fields and scope[name] is fields[name])
    try:
        return bool(condition({**scope, **{name: other[name] for name in seen}}))
    except LookupError, TypeError, ValueError:
        return False
