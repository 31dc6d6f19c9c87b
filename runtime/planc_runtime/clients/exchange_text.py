"""The text of a request and of its response in every protocol. Headers are never shown."""

from __future__ import annotations

import html
import re
from collections.abc import Iterable, Mapping
from contextlib import suppress
from typing import Any

from planc_runtime.clients import spec
from planc_runtime.errors import PlancError
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.exact_json import json_text
from planc_runtime.interfaces.exchange import Exchange
from planc_runtime.interfaces.text_conversion import bytes_text
from planc_runtime.plan.excerpts import EXAMINED, WIDTH, excerpt, long_excerpt, redacted
from planc_runtime.plan.undecodable_body import Undecodable

SHORTEST_CREDENTIAL = 8
_UNBUILDABLE = (PlancError, LookupError, TypeError, ValueError, ArithmeticError)
"""The arguments may be the reason why a request failed."""
_CONTENT = ("text", "details", "reply", "rows", "message")
"""The fields that hold the content of a response. The first one that is set is quoted."""
_PAGE = re.compile(r"\s*<(!doctype html|html)", re.I)
_MARKUP = re.compile(r"<(style|script)\b.*?(</\1>|\Z)|<[^<>]*>", re.I | re.S)


def exchange_of(reply: Reply) -> Exchange:
    """Quote the reply of a client."""
    reply = reply.last_step or reply
    status, error, content = _status(reply.fields), reply.error or "", content_of(reply.fields)
    if not content and reply.fields.get("reply", "") is None and not error:
        content = "(nil)"
    elif not content and reply.value is not None:
        content = _text(reply.value)
    response = _joined(status, content) if content else error or status or "ok"
    request = reply.request() if reply.request else ""
    return _exchange(request, response, reply.display_node or "", reply.fields)


def error_text(reply: Reply) -> str:
    """Return the error of a reply with the start of its response, for use inside a sentence."""
    error, content = reply.error or "", excerpt(content_of(reply.fields))
    return error if content in error else f"{error}: {content}"


def step_exchange(request: spec.Request, node: str, fields: Mapping[str, Any]) -> Exchange:
    """Quote an `http` or `exec` step."""
    return _exchange(
        request_text(request), _joined(_status(fields), content_of(fields)), node, fields
    )


def _exchange(request: str, response: str, node: str, fields: Mapping[str, Any]) -> Exchange:
    streams = _streams(fields) if "exit" in fields else []
    is_cut = len(response) > WIDTH or any(len(each) > WIDTH // len(streams) for each in streams)
    output = "\n".join(map(long_excerpt, streams)) if is_cut else ""
    return Exchange(excerpt(request, is_request=True), excerpt(response), node, output=output)


def _streams(fields: Mapping[str, Any]) -> list[str]:
    return [each for name in ("errors", "output") if (each := fields[name].strip())]


def _status(fields: Mapping[str, Any]) -> str:
    return f"exit {fields['exit']}" if "exit" in fields else str(fields.get("status", ""))


def _joined(status: str, content: str) -> str:
    return content if content.startswith(status) else f"{status} {content}"


def content_of(fields: Mapping[str, Any]) -> str:
    if "exit" in fields:
        streams = _streams(fields)
        return " | ".join(_first_and_last_line(each, WIDTH // len(streams)) for each in streams)
    for name in _CONTENT:
        # An undecodable body raises an error if it is compared.
        if (value := fields.get(name)) is not None and (text := _text(value)):
            is_page = _PAGE.match(text)
            return (
                html.unescape(_MARKUP.sub(" ", text[: 8 * EXAMINED])).strip() if is_page else text
            )
    return ""


def _first_and_last_line(output: str, width: int) -> str:
    """A program states its error before its usage, or after its traceback."""
    if len(output) <= width or output.count("\n") < 2:
        return output
    return " … ".join((output.partition("\n")[0], output.rpartition("\n")[2]))


def operation_text(operation: spec.OperationSpec, scope: spec.Scope, at: spec.Endpoint) -> str:
    """Build the request of an operation again, which spares the fast path from keeping it."""
    arguments = (f"{name}={_json(scope[name])}" for name in operation.parameters)
    text = built_text(operation, {**at.names, **scope})
    return text or f"{operation.name}({', '.join(arguments)})"


def credentials_among(operation: spec.OperationSpec, arguments: spec.Scope) -> list[str]:
    """Return the arguments that the name of a parameter, a header or a field marks as secret."""
    lines = [f"{name}={_json(arguments.get(name))}" for name in operation.parameters]
    with suppress(*_UNBUILDABLE):
        request = operation.build(arguments) if operation.build else None
        if isinstance(request, spec.HttpRequest):
            lines += [request_text(request), *map(": ".join, request.headers.items())]
    text = "\n".join(lines)
    shown = redacted(text)
    texts = (each for each in arguments.values() if isinstance(each, str))
    # A short value such as "a" also occurs inside other arguments.
    return [e for e in texts if len(e) >= SHORTEST_CREDENTIAL and shown.count(e) < text.count(e)]


def built_text(operation: spec.OperationSpec, scope: spec.Scope) -> str:
    with suppress(*_UNBUILDABLE):
        request = operation.build(scope) if operation.build else None
        if isinstance(request, spec.Queries):
            return "; ".join(request_text(each(scope)) for each in request.statements)
        return request_text(request)
    return ""


def request_text(request: spec.Request | spec.Statement | None) -> str:
    match request:
        case spec.HttpRequest():
            body = _json(request.json) if request.has_json else request.body or ""
            return f"{request.method} {request.path} {body}"
        case spec.RedisCommand(words) | spec.Command(words):
            return _words(words)
        case spec.Statement(pieces, values):
            return "?".join(pieces) + (f" with {', '.join(map(_json, values))}" if values else "")
        case spec.Line(text):
            return text
        case spec.ProtocolRequest(_, arguments):
            # What follows the method and its message is metadata, which carries credentials.
            return " ".join(_text(each) for each in arguments[:2] if each is not None)
    return ""


def _words(words: Iterable[Any]) -> str:
    return " ".join(each if each.split() == [each] else _json(each) for each in map(_text, words))


def _text(value: Any) -> str:
    if isinstance(value, Undecodable):
        return f"({value.describe()})"
    if isinstance(value, bytes):
        return bytes_text(value)
    return value if isinstance(value, str) else _json(value)


def _json(value: Any) -> str:
    try:
        return json_text(value, ensure_ascii=False, default=str)
    except TypeError, ValueError, RecursionError:
        return f"({type(value).__name__})"
