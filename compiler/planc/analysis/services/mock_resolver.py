"""Semantic analysis of `mock` declarations, which define fake HTTP servers and their responses."""

import re
from itertools import pairwise

from planc import model as m
from planc.analysis.calls.call_resolver import CallResolver
from planc.analysis.calls.http_methods import is_http_method
from planc.analysis.expressions.constant_folding import number_of
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.names.hidden_field_checks import FieldScope
from planc.analysis.names.scope import Local, Scope
from planc.analysis.names.symbol_tables import Symbol
from planc.analysis.settings_reader import SettingsBlock
from planc.syntax import nodes as n
from planc.vocabulary.keywords import HTTP_METHODS
from planc_vocabulary.route_paths import covers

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
    fallback = body.only(n.Forwarding, "else to")
    if not lines and fallback is None:
        body.missing(
            "no-routes", node.name.span, f"{body.what} has no routes", 'add `GET "/path" -> 200`'
        )
    port = body.setting("port")
    number = (
        resolver.number(port, scope, "number", "the port", least=1, most=65535) if port else None
    )
    routes = tuple(_route(resolver, line, scope) for line in lines)
    _check_reachable(resolver, routes)
    return m.Mock(
        span=node.span,
        key=symbol.key,
        name=symbol.name,
        port=int(number) if number else None,
        routes=routes,
        fallback=_forwarding(resolver, fallback, scope) if fallback else None,
    )


def own_mock(resolver: ExpressionResolver, symbol: Symbol) -> m.Mock:
    """Resolve a scenario's mock. It keeps the port of the plan's mock that it replaces."""
    file, name = symbol.file, symbol.name
    if (other := file.find(name)) is not None and other.kind != "mock":
        message = f"`{name}` is already the name of a {other.kind}"
        help = "rename the mock; it can replace only a mock of the plan"
        resolver.problems.report(
            "duplicate-name", symbol.span, message, first=other.span, help=help
        )
    resolved = mock(resolver, symbol)
    for label in (name, *(f"{alias}.{name}" for alias in file.aliases)):
        original = file.exactly(label, "mock")
        if original and isinstance(replaced := original.model, m.Mock):
            return resolved.changed(port=resolved.port or replaced.port)
    return resolved


def _check_reachable(resolver: ExpressionResolver, routes: tuple[m.MockRoute, ...]) -> None:
    """Report each route that no request can match."""
    for position, route in enumerate(routes):
        path = str(route.path.value)
        earlier = (each for each in routes[:position] if each.method == route.method)
        first = next((each.span for each in earlier if covers(str(each.path.value), path)), None)
        if first is not None:
            reason = "an earlier route takes all of its requests"
            help = "move it above that route; for a sequence, write `-> 503 then 201` in one route"
        elif "#" in path:
            reason = "a client does not send the part after `#`"
            help = "remove that part, or write the character as `%23`"
        else:
            continue
        message = f"this route never matches, because {reason}"
        resolver.problems.report(
            "unreachable-route",
            route.path.span,
            message,
            help=help,
            first=first,
        )


def _check_sequence(resolver: ExpressionResolver, replies: tuple[n.MockReply, ...]) -> None:
    for reply, following in pairwise((*replies, None)):
        assert reply is not None
        is_continued = following is not None and following.follows_then
        if reply.probability and (reply.times or reply.follows_then or is_continued):
            message = "a response with a probability cannot be part of a sequence"
            help = "put it after the sequence: `-> 503 2 times then 201; 10% -> 500`"
        elif reply.times and not is_continued:
            message = "the route does not say what it answers afterwards"
            help = "add a response, such as `then 200`; the last one repeats without `times`"
        else:
            continue
        resolver.problems.report("bad-sequence", reply.span, message, help=help)


def _forwarding(
    resolver: ExpressionResolver, node: n.Forwarding, scope: Scope
) -> m.Forwarding | None:
    reference = resolver.names.declared(node.cluster, scope, "cluster")
    cluster = resolver.names.model(reference.key) if reference else None
    if reference is None or not isinstance(cluster, m.Cluster):
        return None
    services, report = resolver.names.services(reference), resolver.problems.report
    ports = tuple(dict.fromkeys(port for each in services for port in each.port_names()))
    if cluster.addresses:
        message = f"`{cluster.name}` has `addresses`, but a mock stays in the test network"
        report("wrong-kind", node.cluster.span, message, help="name a cluster that planc starts")
    elif node.port is not None:
        CallResolver(resolver).check_port(node.port, ports)
    elif not all(each.has_default_port() for each in services):
        listed = ", ".join(ports) or "none"
        message = f"no port is specified, and the ports of `{cluster.name}` are: {listed}"
        report("missing-port", node.span, message, help="add `on port NAME` after the cluster")
    return m.Forwarding(span=node.span, cluster=reference, port=node.port.id if node.port else None)


def _route(resolver: ExpressionResolver, line: n.MockRoute, scope: Scope) -> m.MockRoute:
    if not is_http_method(line.method):
        resolver.problems.unknown(
            "unknown-method",
            line.span,
            f"there is no HTTP method `{line.method}`",
            line.method,
            HTTP_METHODS,
        )
    path, names = _path(resolver, line.path, scope)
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
    _check_sequence(resolver, line.replies)
    if line.per and not any(each.follows_then for each in line.replies):
        message = "`per` keeps the place in a sequence, but the route has none"
        help = "write a sequence, as in `-> 503 then 200 per id`, or remove `per`"
        resolver.problems.report("bad-sequence", line.per.span, message, help=help)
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
        per=resolver.json(line.per, route_scope) if line.per else None,
    )


def _path(resolver: ExpressionResolver, node: n.Expr, scope: Scope) -> tuple[str, list[n.Name]]:
    """Return a route's path in the runtime's form, `/orders/:id`, and its parameters."""
    pieces: list[str] = []
    names = []
    for part in _path_parts(resolver, node, scope):
        if isinstance(part, n.Name):
            names.append(part)
            pieces.append(f":{part.id}")
        else:
            pieces.append(_escaped(part, follows_name=bool(names) and pieces[-1][:1] == ":"))
    SettingsBlock(resolver, "the path", ()).unique(names, "the path has the parameter")
    return "".join(pieces), names


def _path_parts(resolver: ExpressionResolver, node: n.Expr, scope: Scope) -> list[str | n.Name]:
    """Return the texts and the parameters of a path. A name in braces declares a parameter."""
    what = "the path of a route"
    match node:
        case n.Binary(op="+", left=left, right=right):
            return [*_path_parts(resolver, left, scope), *_path_parts(resolver, right, scope)]
        case n.Text(parts=parts):
            return [
                each if isinstance(each, str | n.Name) else resolver.known_text(each, scope, what)
                for each in parts
            ]
    return [resolver.known_text(node, scope, what)]


def _escaped(text: str, *, follows_name: bool) -> str:
    """Put a backslash before text that the runtime would take for a part of a parameter."""
    text = _COLON_OR_BACKSLASH.sub(lambda found: found["kept"] or f"\\{found[0]}", text)
    return f"\\{text}" if follows_name and re.match(r"\w", text) else text


def _reply(resolver: ExpressionResolver, reply: n.MockReply, scope: Scope) -> m.MockReply:
    chance, after, cut = reply.probability, reply.after, reply.cut
    return m.MockReply(
        span=reply.span,
        probability=resolver.number(chance, scope, "percent", "a probability") if chance else None,
        status=_status(resolver, reply.status, scope),
        json_body=resolver.json(reply.json, scope) if reply.json else None,
        text=resolver.inserted(reply.text, scope) if reply.text else None,
        headers=CallResolver(resolver).headers(reply.headers, scope),
        after=resolver.amount(after, scope, "duration", "the delay", least=0, is_drawn=True)
        if after
        else None,
        cut=resolver.number(cut, scope, "percent", "the share of the body") if cut else None,
        times=_times(resolver, reply.times, scope) if reply.times else None,
    )


def _status(
    resolver: ExpressionResolver, node: n.Expr | n.Forwarding, scope: Scope
) -> m.Expression | m.Forwarding:
    if isinstance(node, n.Forwarding):
        return _forwarding(resolver, node, Scope(scope.file)) or resolver.placeholder(node.span)
    if isinstance(node, n.NoneLiteral):
        return m.Constant(span=node.span, type="nothing", value=None)
    return resolver.amount(node, scope, "number", "a status", least=100, most=599)


def _times(resolver: ExpressionResolver, node: n.Expr, scope: Scope) -> m.Expression | None:
    times = resolver.amount(node, scope, "number", "the number of responses", least=1)
    count = number_of(times)
    if count is not None and count % 1:
        message = "`times` counts responses, so it needs a whole number"
        resolver.problems.report("bad-sequence", node.span, message, help="write 1, 2, 3, ...")
    return None if count == 1 else times
