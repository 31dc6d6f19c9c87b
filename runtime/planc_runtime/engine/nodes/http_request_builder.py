"""Builder of concrete HTTP requests, and their descriptions, from a plan's request templates."""

from typing import Any

from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.engine.nodes.template_rendering import plain, render_headers, render_template
from planc_runtime.plan.declarations.requests import NOTHING, Http
from planc_runtime.plan.expressions.undecodable_body import Undecodable
from planc_runtime.plan.values.excerpts import EXAMINED, redacted
from planc_runtime.plan.values.scope import Scope
from planc_runtime.plan.values.value_formatting import show
from planc_vocabulary.phrases import shorten

_SHOWN = 120
"""The number of characters of a response that are quoted."""


def build_request(request: Http, scope: Scope) -> HttpRequest:
    """Return a request of the plan with its expressions evaluated."""
    return HttpRequest(
        render_template(request.method, scope).upper(),
        render_template(request.path, scope),
        render_headers(request.headers, scope),
        json=None if request.json is NOTHING else plain(request.json, scope),
        body=None if request.body is None else render_template(request.body, scope),
        has_json=request.json is not NOTHING,
    )


def describe_request(request: Http, scope: Scope) -> str:
    """Describe a request in the plan's syntax: `GET /status on http`."""
    port = f" on {request.port}" if request.port else ""
    return f"{render_template(request.method, scope)} {render_template(request.path, scope)}{port}"


def quoted(response: Any) -> str:
    """Return the beginning of a response on one line."""
    text = str(response) if isinstance(response, str | Undecodable) else show(response)
    text = " ".join(redacted(text.lstrip()[:EXAMINED]).split())
    return shorten(text, _SHOWN)
