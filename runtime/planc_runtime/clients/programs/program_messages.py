"""The JSON lines that planc exchanges with the program of a client.

The protocol is documented in docs/how-to/write-a-client.md. Answers are checked strictly, because a
misspelled field or a doubtful `fail` would otherwise become a wrong verdict.
"""

from typing import Any

from planc_runtime.clients.errors import NotSent, Unsendable
from planc_runtime.clients.outcome import absent_reply
from planc_runtime.clients.spec import OperationSpec, Scope
from planc_runtime.history.http_not_found import READING_VERBS
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.exact_json import json_text, parse_json
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass

Message = dict[str, Any]

_FIELDS = {
    Outcome.OK: ("id", "outcome", "value"),
    Outcome.FAIL: ("id", "outcome", "class", "error"),
    Outcome.UNKNOWN: ("id", "outcome", "class", "error"),
}
_CLASSES = {
    Outcome.FAIL: (
        ReplyClass.ERROR, ReplyClass.REJECTED, ReplyClass.ABSENT, ReplyClass.DENIED,
        ReplyClass.ABORTED, ReplyClass.CONNECTION_REFUSED,
    ),
    Outcome.UNKNOWN: (ReplyClass.ERROR, ReplyClass.TIMEOUT, ReplyClass.CONNECTION_LOST),
}  # fmt: skip
_MAX_ERROR = 200


class BadAnswer(Exception):
    """A program violated the protocol. The message completes "its program ..."."""


def encode_request(number: int, operation: OperationSpec, scope: Scope) -> bytes:
    """Return the line of a request. Raises Unsendable."""
    arguments = {name: scope[name] for name in operation.parameters}
    request = {"id": number, "operation": operation.name, "arguments": arguments}
    try:
        return json_text(request, allow_nan=False).encode() + b"\n"
    except (TypeError, ValueError) as error:
        raise Unsendable(str(error)) from None


def decode(line: bytes) -> Message | None:
    """Return the object on a line, or None for other output, such as that of a library."""
    try:
        message = parse_json(line)
    except ValueError, RecursionError:
        return None
    return message if isinstance(message, dict) else None


def is_answer(message: Message) -> bool:
    return "outcome" in message


def reply_to(operation: OperationSpec, answer: Message) -> Reply:
    """Return the reply for an answer. Raises BadAnswer, or NotSent to try another node."""
    if answer["outcome"] not in list(_FIELDS):
        raise BadAnswer(f"answered with an outcome other than {', '.join(_FIELDS)}")
    outcome = Outcome(answer["outcome"])
    # Many encoders write every field of a structure, so an empty one counts as absent.
    given = {name for name, value in answer.items() if value not in (None, "")}
    if unknown := sorted(given.difference(_FIELDS[outcome])):
        raise BadAnswer(f"answered {outcome} with the field {unknown[0]!r}")
    if outcome is Outcome.OK:
        return Reply(outcome, answer.get("value"))
    name = answer.get("class") or ReplyClass.ERROR
    if name not in _CLASSES[outcome]:
        classes = ", ".join(_CLASSES[outcome])
        raise BadAnswer(f"answered {outcome} with a class other than {classes}")
    found, error = ReplyClass(name), str(answer.get("error") or name)[:_MAX_ERROR]
    if found is ReplyClass.CONNECTION_REFUSED:
        raise NotSent(error)
    if found is ReplyClass.ABSENT and operation.verb in READING_VERBS:
        # Checkers ignore a read that failed, and this one may show a lost write.
        return absent_reply(operation, {})
    return Reply(outcome, error=error, error_class=found)
