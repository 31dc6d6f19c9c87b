"""Requests of the plan, with their expressions evaluated, ready to be sent."""

from __future__ import annotations

from typing import Any

from planc_runtime.clients.spec import HttpRequest
from planc_runtime.engine.nodes.texts import filled, filled_all, plain
from planc_runtime.plan.requests import NOTHING, Http
from planc_runtime.plan.responses import Undecodable
from planc_runtime.plan.scope import Scope
from planc_runtime.plan.show import show

_SHOWN = 120
"""Characters of an answer that are quoted."""


def question_of(request: Http, scope: Scope) -> HttpRequest:
    """Return a request of the plan with its expressions evaluated."""
    return HttpRequest(
        filled(request.method, scope).upper(),
        filled(request.path, scope),
        filled_all(request.headers, scope),
        json=None if request.json is NOTHING else plain(request.json, scope),
        body=None if request.body is None else filled(request.body, scope),
        has_json=request.json is not NOTHING,
    )


def words_of(request: Http, scope: Scope) -> str:
    """Return a request as a reader of the plan knows it: `GET /status on http`."""
    port = f" on {request.port}" if request.port else ""
    return f"{filled(request.method, scope)} {filled(request.path, scope)}{port}"


def quoted(said: Any) -> str:
    """Return the beginning of an answer, on one line."""
    text = " ".join((str(said) if isinstance(said, str | Undecodable) else show(said)).split())
    return text if len(text) <= _SHOWN else f"{text[:_SHOWN]}…"
