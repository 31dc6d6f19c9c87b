"""Semantic analysis of `mock` declarations, which define fake HTTP servers and their responses."""

from __future__ import annotations

import re

from planc import model as m
from planc.analysis.call_resolver import CallResolver
from planc.analysis.expression_resolver import ExpressionResolver
from planc.analysis.hidden_field_checks import FieldScope
from planc.analysis.scope import Local, Scope
from planc.analysis.settings_reader import SettingsBlock
from planc.analysis.symbol_tables import Symbol
from planc.syntax import nodes as n
from planc.vocabulary.keywords import HTTP_METHODS

_COLON_OR_BACKSLASH = re.compile(r"(?P<kept>/:\w+(?:[.-]:\w+)*)|:(?=[A-Za-z_])|\\")
"""A segment such as `/:id` or `/:name.:format` is another spelling of parameters."""
_REQUEST_FIELDS = ("method", "path", "query", "headers", "text", "json")
"""The request fields that a response can use. The plan's own names take precedence."""


def mock(resolver: ExpressionResolver, symbol: Symbol) -> m.Mock:
    """Resolve a mock, with its routes and their responses."""
    node = symbol.node
    assert isinstance(node, n.Mock)
    body = SettingsBlock(resolver, f"the mock `{symbol.name}`", node.body)
    scope = Scope(symbol.file, {}, incomplete=body.broken)
    lines = body.every(n.MockRoute)
    if not lines:
        body.missing(
            "no-routes", node.name.span, f"{body.what} has no routes", 'add `GET "/path" -> 200`'
        )
    port = body.setting("port")
    number = (
        resolver.number(port, scope, "number", "the port", least=1, most=65535) if port else None
    )
    return m.Mock(
        span=node.span,
        key=symbol.key,
        name=symbol.name,
        port=int(number) if number else None,
        routes=tuple(_route(resolver, line, scope) for line in lines),
    )


def _route(resolver: ExpressionResolver, line: n.MockRoute, scope: Scope) -> m.MockRoute:
    if line.method not in HTTP_METHODS:
        resolver.problems.unknown(
            "unknown-method",
            line.span,
            f"there is no HTTP method `{line.method}`",
            line.method,
            HTTP_METHODS,
        )
    path, names = _path(resolver, line.path)
    if path and not path.startswith("/"):
        resolver.problems.report(
            "relative-path", line.path.span, "the path of a route must begin with `/`"
        )
    path_scope = scope.inner({name.id: Local("word", "text", name.span) for name in names})
    visible = {field: Local("word") for field in _REQUEST_FIELDS if not path_scope.declares(field)}
    route_scope = FieldScope(
        scope.file, visible, path_scope, fields=_REQUEST_FIELDS, subject="request"
    )
    replies = tuple(_reply(resolver, reply, route_scope) for reply in line.replies)
    total_probability = sum(reply.probability or 0.0 for reply in replies)
    if total_probability > 1 + 1e-6:
        resolver.problems.report(
            "mix-not-whole",
            line.span,
            f"the probabilities of the responses add up to {total_probability * 100:g}%, "
            "which is more than 100%",
        )
    return m.MockRoute(
        span=line.span,
        method=line.method,
        path=m.Constant(span=line.path.span, type="text", value=path),
        replies=replies,
    )


def _path(resolver: ExpressionResolver, node: n.Text) -> tuple[str, list[n.Name]]:
    """Return a route's path in the runtime's form, `/orders/:id`, and its parameters."""
    pieces: list[str] = []
    names = []
    for part in node.parts:
        if isinstance(part, n.Name):
            names.append(part)
            pieces.append(f":{part.id}")
        elif isinstance(part, str):
            pieces.append(_escaped(part, follows_name=bool(pieces)))
        else:
            return resolver.plain(node, "the path of a route"), []
    SettingsBlock(resolver, "the path", ()).unique(names, "the path has the parameter")
    return "".join(pieces), names


def _escaped(text: str, *, follows_name: bool) -> str:
    """Put a backslash before text that the runtime would take for a part of a parameter."""
    text = _COLON_OR_BACKSLASH.sub(lambda found: found["kept"] or f"\\{found[0]}", text)
    return f"\\{text}" if follows_name and re.match(r"\w", text) else text


def _reply(resolver: ExpressionResolver, reply: n.MockReply, scope: Scope) -> m.MockReply:
    chance, after, cut = reply.probability, reply.after, reply.cut
    return m.MockReply(
        span=reply.span,
        probability=resolver.number(chance, scope, "percent", "a probability") if chance else None,
        status=m.Constant(span=reply.status.span, type="nothing", value=None)
        if isinstance(reply.status, n.NoneLiteral)
        else resolver.amount(reply.status, scope, "number", "a status", least=100, most=599),
        json_body=resolver.analyse(reply.json, scope) if reply.json else None,
        text=resolver.text(reply.text, scope, "the body") if reply.text else None,
        headers=CallResolver(resolver).headers(reply.headers, scope),
        after=resolver.amount(after, scope, "duration", "the delay", least=0) if after else None,
        cut=resolver.number(cut, scope, "percent", "the share of the body") if cut else None,
    )
