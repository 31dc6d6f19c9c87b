"""What a reply says about a call, also if the service answers a refusal with 200 or a redirect."""

import re
from collections import defaultdict
from collections.abc import Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.reply_class import THROTTLED_STATUSES, UNANSWERED, ReplyClass
from planc_runtime.races.record.cells import text_of

FieldPath = tuple[str, ...]
Leaves = dict[FieldPath, list[str]]
_LENGTH = "<length>"
_MAX_DEPTH = 16
_STRUCTURED = (Mapping, list, tuple, int, float)


class _Sorted(list[str]):
    """The values at one path. Their order is not compared, but evidence shows it."""

    def __init__(self, values: Sequence[str] = ()) -> None:
        super().__init__(sorted(values))
        self.in_order = values


def in_order(values: Sequence[str]) -> Sequence[str]:
    """Return some values of `leaves_of` in the order of their response."""
    return values.in_order if isinstance(values, _Sorted) else values


@dataclass(frozen=True, slots=True)
class Acknowledgement:
    """What the replies to one call have in common whenever it stores something."""

    status_class: int | None
    traits: frozenset[Hashable]

    @classmethod
    def of(cls, first: Reply) -> Acknowledgement:
        return cls(_kind(first), frozenset(_traits(first)))

    def including(self, reply: Reply) -> Acknowledgement:
        """Return what it has in common with the reply to a call that has stored something."""
        if self.matches(reply) or not (is_served(reply) and _kind(reply) == self.status_class):
            return self
        return Acknowledgement(self.status_class, self.traits.intersection(_traits(reply)))

    def matches(self, reply: Reply) -> bool:
        is_alike = _kind(reply) == self.status_class and self.traits <= set(_traits(reply))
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


def is_refusal(reply: Reply) -> bool:
    """Return whether a server has declined a request, which shows no fault of that server."""
    last = reply.last_step or reply
    return _kind(reply) is not None and not (is_served(last) or is_broken(reply))


def is_throttled(reply: Reply) -> bool:
    return (reply.last_step or reply).fields.get("status") in THROTTLED_STATUSES


def is_page(reply: Reply) -> bool:
    """Return whether a reply is for a browser, so that only its words may tell of an error."""
    headers = _headers(reply)
    return _kind(reply) == 3 or "html" in headers.get("content-type", "")


def only_confirms(reply: Reply) -> bool:
    """Return whether a reply is like that of a write: a redirect, followed or not, or a receipt."""
    leads_to_page = "location" in _headers(reply) and not leaves_of(reply)
    return leads_to_page or reply.fields.get("status") in (201, 202, 204)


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


def leaves_of(reply: Reply) -> Leaves:
    """Return the values of a structured response by their paths, without the order of lists."""
    leaves = defaultdict(list)
    if is_served(reply):
        for path, value in _leaves(_document(reply), ()):
            leaves[path].append(text_of(value))
    return {path: _Sorted(values) for path, values in leaves.items()}


def values_in(reply: Reply) -> set[str]:
    """Return what a response tells its client: the values in its body and in its redirect."""
    values = {str(value) for path, value in _leaves(_document(reply), ()) if _LENGTH not in path}
    return values.union(re.findall(r"[\w-]+", _headers(reply).get("location", "")))


def _document(reply: Reply) -> Any:
    return next(iter(documents_in(reply.last_step or reply).values()), {})


def documents_in(reply: Reply) -> dict[str, Any]:
    """Return the structured parts of one response: its `json`, its `rows` and its `value`."""
    parts = {name: reply.fields.get(name) for name in ("json", "rows")}
    parts["value"] = None if is_page(reply) else reply.value
    return {name: each for name, each in parts.items() if isinstance(each, _STRUCTURED)}


def _leaves(value: Any, path: FieldPath) -> Iterator[tuple[FieldPath, Any]]:
    if len(path) > _MAX_DEPTH or not isinstance(value, Mapping | list | tuple):
        yield path, value
    elif isinstance(value, Mapping):
        for key, item in value.items():
            yield from _leaves(item, (*path, str(key)))
    else:
        yield (*path, _LENGTH), len(value)
        for item in value:
            # A list inside a list is a row, whose columns have a meaning.
            is_row = isinstance(item, list | tuple)
            yield from _leaves(dict(enumerate(item)) if is_row else item, (*path, "*"))
