"""What a record keeps of a response, and which of its values must be masked."""

from dataclasses import dataclass
from itertools import islice
from typing import Any

from planc_runtime.clients.exchange_text import content_of, value_text
from planc_runtime.clients.issued_tokens import note_tokens_in
from planc_runtime.history.operation_kinds import STOPPED_AT
from planc_runtime.interfaces.client import Reply
from planc_runtime.plan.values.excerpts import excerpt
from planc_runtime.races.record.answers import documents_in
from planc_runtime.races.record.changes import Change
from planc_runtime.races.record.flow_requests import FlowReply, FlowRequest

_HEADERS = ("content-type", "location")


@dataclass(frozen=True, slots=True)
class RequestText:
    """A live reply has a function that formats its request. A stored one has this instead."""

    text: str

    def __call__(self) -> str:
        return self.text


def stored_reply(reply: Reply) -> Reply:
    """Keep the status and the structured values, but only an excerpt of any text."""
    stopped_at = (reply.extra or {}).get(STOPPED_AT)
    kept = Reply(
        reply.outcome,
        error=reply.error and excerpt(reply.error),
        error_class=reply.error_class,
        extra=None if stopped_at is None else {STOPPED_AT: stopped_at},
        last_step=reply.last_step,
    )
    if reply.last_step is None:
        documents = dict(islice(documents_in(reply).items(), 1))
        kept.value = documents.pop("value", None)
        kept.fields = _status_and_excerpt(reply) | documents
        kept.request = RequestText(
            excerpt(reply.request() if reply.request else "", is_request=True)
        )
    return FlowReply.of(kept, reply.requests) if isinstance(reply, FlowReply) else kept


def _status_and_excerpt(reply: Reply) -> dict[str, Any]:
    fields, text = reply.fields, content_of(reply.fields)
    if "exit" in fields:
        return {"exit": fields["exit"], "errors": "", "output": excerpt(text)}
    kept: dict[str, Any] = {
        "text": excerpt(text or ("" if reply.value is None else value_text(reply.value)))
    }
    if (headers := fields.get("headers")) is not None:
        kept["headers"] = {name: headers[name] for name in _HEADERS if name in headers}
    return kept | ({"status": fields["status"]} if "status" in fields else {})


def note_secrets_in(value: object) -> None:
    """Have the tokens in rows, responses and forms masked, as those in a history are."""
    if isinstance(value, Change):
        note_tokens_in([list(value.rows), list(value.rows.values()), list(value.added.values())])
    elif isinstance(value, Reply):
        note_tokens_in([value.value, value.fields])
    elif isinstance(value, FlowRequest):
        note_tokens_in(value.values)
