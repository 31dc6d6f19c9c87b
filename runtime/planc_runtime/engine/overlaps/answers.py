"""What a reply says about a call, also if the service answers a refusal with 200 or a redirect."""

from __future__ import annotations

import re
from collections.abc import Hashable, Iterator, Mapping
from urllib.parse import urlsplit

from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.reply_class import THROTTLED_STATUSES, UNANSWERED, ReplyClass


class Acknowledgement:
    """What the replies to one call have in common whenever it stores something."""

    def __init__(self, first: Reply) -> None:
        self._kind = _kind(first)
        self._traits = set(_traits(first))

    def learn(self, reply: Reply) -> None:
        if is_served(reply) and _kind(reply) == self._kind:
            self._traits &= set(_traits(reply))

    def matches(self, reply: Reply) -> bool:
        is_alike = _kind(reply) == self._kind and self._traits <= set(_traits(reply))
        return is_served(reply) and is_alike


def is_served(reply: Reply) -> bool:
    return reply.succeeded or reply.reply_class is ReplyClass.REDIRECTED


def is_broken(reply: Reply) -> bool:
    """Return whether a reply is a server error, or none at all."""
    reply = reply.last_step or reply
    if isinstance(status := reply.fields.get("status"), int) and status >= 300:
        return status >= 500
    is_error = status != 200 and reply.reply_class is ReplyClass.ERROR
    return is_error or reply.reply_class in UNANSWERED


def is_throttled(reply: Reply) -> bool:
    return (reply.last_step or reply).fields.get("status") in THROTTLED_STATUSES


def is_page(reply: Reply) -> bool:
    """Return whether a reply is for a browser, so that only its words may tell of an error."""
    headers = _headers(reply)
    return _kind(reply) == 3 or "html" in headers.get("content-type", "")


def _headers(reply: Reply) -> Mapping[str, str]:
    return (reply.last_step or reply).fields.get("headers") or {}


def _kind(reply: Reply) -> int | None:
    status = (reply.last_step or reply).fields.get("status")
    return status // 100 if isinstance(status, int) else None


def _traits(reply: Reply) -> Iterator[Hashable]:
    if _kind(reply) == 3:
        target = urlsplit(_headers(reply).get("location", "").replace("[", "").replace("]", ""))
        parts = re.sub(r"\d+", "*", target.path).split("/")
        yield len(parts)
        yield from enumerate(parts)
        yield frozenset(each.partition("=")[0] for each in target.query.split("&"))
    if isinstance(body := (reply.last_step or reply).fields.get("json"), Mapping):
        yield from ((name, value) for name, value in body.items() if isinstance(value, bool))
        # An error in a JSON-RPC or GraphQL response adds a field.
        yield frozenset(body)
