"""What a reply says about a call, also if the service answers a refusal with 200 or a redirect."""

import re
from collections import defaultdict
from collections.abc import Hashable, Iterator, Mapping, Sequence
from functools import partial
from typing import Any
from urllib.parse import urlsplit

from planc_runtime.clients.exchange_text import exchange_of
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.reply_class import THROTTLED_STATUSES, UNANSWERED, ReplyClass
from planc_runtime.plan.expressions.expr import CallResult, Expr
from planc_runtime.races.cell_values import text_of

Path = tuple[str, ...]
Leaves = dict[Path, list[str]]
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


def result_of(reply: Reply, name: str | None = None) -> Expr:
    fields = reply.call_fields
    return CallResult(reply.value, name, None, fields, quotes=(partial(exchange_of, reply),))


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
    fields = (reply.last_step or reply).fields
    documents = (fields.get("json"), fields.get("rows"), None if is_page(reply) else reply.value)
    return next((each for each in documents if isinstance(each, _STRUCTURED)), {})


def _leaves(value: Any, path: Path) -> Iterator[tuple[Path, Any]]:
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
