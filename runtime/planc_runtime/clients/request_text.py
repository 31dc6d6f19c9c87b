"""The text of a request in every protocol. Headers are never shown."""

from collections.abc import Iterable, Mapping
from contextlib import suppress
from typing import Any

from planc_runtime.clients import spec
from planc_runtime.clients.exchange_text import (
    exchange_of_fields,
    value_json,
    value_text,
)
from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.errors import PlancError
from planc_runtime.interfaces.exchange import Exchange
from planc_runtime.plan.values.excerpts import redacted

SHORTEST_CREDENTIAL = 8
_UNBUILDABLE = (PlancError, LookupError, TypeError, ValueError, ArithmeticError)
"""The arguments may be the reason why a request failed."""


def step_exchange(request: spec.BuiltRequest, node: str, fields: Mapping[str, Any]) -> Exchange:
    """Quote an `http` or `exec` step."""
    return exchange_of_fields(request_text(request), node, fields)


def operation_text(operation: spec.OperationSpec, scope: spec.Scope, at: spec.Endpoint) -> str:
    """Build the request of an operation again, which spares the fast path from keeping it."""
    arguments = (f"{name}={value_json(scope[name])}" for name in operation.parameters)
    text = built_text(operation, {**at.names, **scope})
    return text or f"{operation.name}({', '.join(arguments)})"


def credentials_among(operation: spec.OperationSpec, arguments: spec.Scope) -> list[str]:
    """Return the arguments that the name of a parameter, a header or a field marks as secret."""
    lines = [f"{name}={value_json(arguments.get(name))}" for name in operation.parameters]
    with suppress(*_UNBUILDABLE):
        request = operation.build(arguments) if operation.build else None
        if isinstance(request, HttpRequest):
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


def request_text(request: spec.BuiltRequest | spec.Statement | None) -> str:
    match request:
        case HttpRequest():
            body = value_json(request.json) if request.has_json else request.body or ""
            return f"{request.method} {request.path} {body}"
        case spec.RedisCommand(words) | spec.Command(words):
            return _words(words)
        case spec.Statement(pieces, values):
            return "?".join(pieces) + (
                f" with {', '.join(map(value_json, values))}" if values else ""
            )
        case spec.Line(text):
            return text
        case spec.ProtocolRequest(_, arguments):
            # What follows the method and its message is metadata, which carries credentials.
            return " ".join(value_text(each) for each in arguments[:2] if each is not None)
    return ""


def _words(words: Iterable[Any]) -> str:
    return " ".join(
        each if each.split() == [each] else value_json(each) for each in map(value_text, words)
    )
