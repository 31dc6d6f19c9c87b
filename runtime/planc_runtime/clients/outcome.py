"""What an answer, or the lack of one, means: ok, fail, unknown.

The rule is one-sided on purpose. `fail` is a promise that the operation did not and will not
happen, so only what never left the client, or what the server surely refused, may be called so;
whatever is not known to have failed is unknown.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from planc_runtime.clients.spec import ClientSpec, OperationSpec, Scope
from planc_runtime.history.absent import READING_VERBS
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_vocabulary.operations import VERBS

CALLED_UNKNOWN, CALLED_FAILED = "the plan calls it unknown", "the plan calls it failed"
PLANS_WORDS = frozenset({CALLED_UNKNOWN, CALLED_FAILED})
ACCEPTED, NOT_MODIFIED = 202, 304
REPEATS = frozenset({307, 308})
"""Statuses that ask for the same request at another location."""
REJECTIONS = REPEATS | {
    *range(400, 408), *range(409, 418), 421, 422, 423, 425, 426, 428, 429, 431, 451,
}  # fmt: skip
"""The statuses that prove that a request had no effect. Gateways use 408, 424 and 499 for upstream
calls that were cancelled or failed after they had been sent, so those are not listed."""
_LAST_WORDS = 200
_SAYS_NOTHING: Mapping[str, Any] = {
    "status": 200,
    "code": 200,
    "headers": {},
    "text": "",
    "json": {},
    "exit": 0,
    "output": "",
    "errors": "",
}
"""What a server or a program answers that has nothing to add."""


class NotSent(Exception):
    """The request never left: the connection was refused, or nobody answered at all."""

    lasting = False
    """Whether the same node would say the same again."""

    def __init__(self, reason: str, *, silence: bool = False) -> None:
        super().__init__(reason)
        self.word = "no connection" if silence else "connection refused"
        """What the history says of it; plans know both as `connection refused`."""


class NoAnswer(Exception):
    """The request may have arrived; what became of it is not known."""

    word = "connection lost"
    """What the history says of it; plans know all of them as `connection lost`."""


def of_trouble(spec: ClientSpec, word: str, *, sent: bool) -> Reply:
    """Return the outcome of "timeout", "connection lost" or "connection refused".

    The plan's `fail on` may call a lost connection a failure (a protocol that answers before it
    acts); without a word of the plan it depends on whether the request can have arrived.
    """
    if word in spec.fail_on:
        return Reply(Outcome.FAIL, error=word)
    if word in spec.unknown_on or sent:
        return Reply(Outcome.UNKNOWN, error=word)
    return Reply(Outcome.FAIL, error=word)


def of_status(spec: ClientSpec, status: int) -> Outcome:
    """Return the outcome of an HTTP status: what the plan says of it, or else the default."""
    if (declared := _declared(spec, status)) is not None:
        return declared
    if 200 <= status < 300:
        return Outcome.OK
    return Outcome.FAIL if status in REJECTIONS else Outcome.UNKNOWN


def of_answer(spec: ClientSpec, operation: OperationSpec, status: int) -> Outcome:
    """Return the outcome of an HTTP status in response to an operation.

    A status that `returns` asks for by number is ok, unless the client declares another outcome.
    """
    if (declared := _declared(spec, status)) is not None:
        return declared
    if status in operation.answers:
        return Outcome.OK
    if status == ACCEPTED and operation.verb in VERBS and operation.verb != "enqueue":
        # The work may happen later or never. To accept a message is all that enqueue promises.
        return Outcome.UNKNOWN
    if status == NOT_MODIFIED and operation.verb not in VERBS and operation.returns is None:
        return Outcome.OK
    return of_status(spec, status)


def is_named(spec: ClientSpec, status: int) -> bool:
    """Say whether the plan itself says what a status means."""
    return _declared(spec, status) is not None


def _declared(spec: ClientSpec, status: int) -> Outcome | None:
    """Return the outcome that the plan gives a status; a number takes precedence over a class."""
    for name in (str(status), f"{status // 100}xx"):
        if name in spec.unknown_on:
            return Outcome.UNKNOWN
        if name in spec.fail_on:
            return Outcome.FAIL
        if name in spec.ok_on:
            return Outcome.OK
    return None


def judged(
    operation: OperationSpec,
    outcome: Outcome,
    scope: Mapping[str, Any],
    fields: dict[str, Any],
    returned: Scope | None = None,
) -> Reply:
    """Return the reply to an answer that came, by the operation's own conditions.

    Where it is open whether the work was done, `fails when` has to find something in the answer
    that says it was not: `json.done != true` holds of any page of a server in trouble.

    An expression of the plan that cannot be evaluated over this answer (a field is missing) makes
    an ok answer unknown: the client cannot say what it was told. `returned` is the scope of
    `returns`, where that differs from the scope of the conditions.
    """
    if operation.absent_when and (absent := _absent(operation, outcome, fields)):
        return absent
    try:
        if operation.unknown_when and operation.unknown_when(scope):
            return Reply(Outcome.UNKNOWN, error=CALLED_UNKNOWN, fields=fields)
        fails = operation.fails_when
        if (
            fails
            and fails(scope)
            and (outcome is not Outcome.UNKNOWN or _told(fails, scope, fields))
        ):
            return Reply(Outcome.FAIL, error=CALLED_FAILED, fields=fields)
        if outcome is not Outcome.OK:
            value = _receipt(operation, scope) if fields.get("status") == ACCEPTED else None
            return Reply(outcome, value, _refusal(fields), fields=fields)
        value = operation.returns(returned or scope) if operation.returns else None
    except (KeyError, IndexError, TypeError, ValueError, LookupError) as problem:
        if outcome is not Outcome.OK:
            # Conditions are written for good responses. An error keeps its own meaning.
            return Reply(outcome, error=_refusal(fields), fields=fields)
        return Reply(Outcome.UNKNOWN, error=f"cannot read the answer: {problem}", fields=fields)
    return Reply(Outcome.OK, value=value, fields=fields)


def _absent(operation: OperationSpec, outcome: Outcome, fields: dict[str, Any]) -> Reply | None:
    """Return the reply to a response that the client declares to mean "absent"; else None."""
    condition, verb = operation.absent_when, operation.verb
    assert condition is not None
    try:
        # An error page lacks the value, too. It counts only for what it says.
        if not condition(fields) or not (outcome is Outcome.OK or _told(condition, fields, fields)):
            return None
    except (LookupError, TypeError, ValueError):
        return None
    if verb in READING_VERBS or (verb not in VERBS and operation.returns is not None):
        return Reply(Outcome.OK, False if verb == "contains" else None, fields=fields)
    # A change that succeeded may look the same, as a delete that gets 204 or returns no rows.
    return None if outcome is Outcome.OK else Reply(Outcome.FAIL, error="absent", fields=fields)


def _receipt(operation: OperationSpec, scope: Mapping[str, Any]) -> Any:
    """Return what `returns` finds in a 202 response, such as a job's id; it may find nothing."""
    try:
        return operation.returns(scope) if operation.returns else None
    except (LookupError, TypeError, ValueError):
        return None


def _refusal(fields: Mapping[str, Any]) -> str:
    """Return a server's status, or a program's with its last words."""
    if "exit" not in fields:
        return str(fields.get("status", "refused"))
    said = fields.get("errors", "").strip().rpartition("\n")[2][:_LAST_WORDS]
    return f"exit {fields['exit']}" + (f": {said}" if said else "")


def _told(
    condition: Callable[[Scope], bool], scope: Mapping[str, Any], fields: Mapping[str, Any]
) -> bool:
    """Say whether a condition holds for what an answer says, and not for what it leaves out."""
    seen = (name for name in _SAYS_NOTHING if name in fields and scope[name] is fields[name])
    try:
        return not condition({**scope, **{name: _SAYS_NOTHING[name] for name in seen}})
    except (KeyError, IndexError, TypeError, ValueError, LookupError):
        return True
