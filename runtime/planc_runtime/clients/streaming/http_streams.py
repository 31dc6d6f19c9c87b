"""The parts that server-sent events and WebSocket share: the opening request, and text messages."""

from collections.abc import Mapping
from typing import Any

from planc_runtime.clients.http.cookies import site_name
from planc_runtime.clients.http.encoder import InvalidRequest
from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.clients.http.urls import is_url
from planc_runtime.clients.spec import ClientSpec, Endpoint, OperationSpec, Scope
from planc_runtime.interfaces.exact_json import parse_json


def opening_request(operation: OperationSpec, scope: Scope) -> HttpRequest:
    """Return the request that opens a stream. Raises InvalidRequest."""
    assert operation.build is not None
    request = operation.build(scope)
    assert isinstance(request, HttpRequest)
    if is_url(request.path):
        raise InvalidRequest("a stream takes a path on the node, not a URL")
    return request


def with_cookies(request: HttpRequest, spec: ClientSpec, endpoint: Endpoint) -> HttpRequest:
    if spec.jar is None:
        return request
    return spec.jar.added_to(request, spec.headers, secure=endpoint.tls is not None)


def store_cookies(headers: Mapping[str, str], request: HttpRequest, spec: ClientSpec) -> None:
    if spec.jar is not None:
        spec.jar.store(headers, request.path, site=site_name(spec.headers))


def message_fields(text: str) -> dict[str, Any]:
    """Return `text` and `json` of a message. `json` is None if the message is not JSON."""
    try:
        return {"text": text, "json": parse_json(text)}
    except ValueError, RecursionError:
        return {"text": text, "json": None}
