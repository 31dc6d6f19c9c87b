"""The headers of a client that use `cookie(NAME)`, and so are rendered for each request."""

from collections.abc import Callable, Mapping
from dataclasses import replace
from typing import Any

from planc_runtime.clients import spec as clients
from planc_runtime.clients.http.redirects import is_unsafe
from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.engine.nodes.template_rendering import render_headers
from planc_runtime.plan.declarations.entities import Client
from planc_runtime.plan.functions.builtin_functions import reads_cookie
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.scope import Scope


def with_cookie_headers(
    client: Client, operation: clients.OperationSpec, scope: Scope
) -> clients.OperationSpec:
    varying = {name: value for name, value in client.headers.items() if reads_cookie(value)}
    if not varying or operation.build is None:
        return operation
    return replace(operation, build=_builder(operation.build, varying, scope), template=None)


def _builder(
    build: Callable[[clients.Scope], clients.BuiltRequest], varying: Mapping[Any, Any], scope: Scope
) -> Callable[[clients.Scope], clients.BuiltRequest]:
    def with_headers(names: clients.Scope) -> clients.BuiltRequest:
        request = build(names)
        headers: dict[str, str] = {}
        assert isinstance(request, HttpRequest)
        for name, value in varying.items():
            try:
                headers |= render_headers({name: value}, Scope(names, scope.view))
            except Missing:
                # A read needs no CSRF token, and it is how a client gets the cookie.
                if is_unsafe(request):
                    raise
        return replace(request, headers={**headers, **request.headers})

    return with_headers
