"""The address to which a step sends a path, as in `http GET "/health" on n1`.

It is the call of `url` that a user would write, so the usual resolvers analyse it.
"""

from planc import model as m
from planc.analysis.calls.request_targets import check_one_or_each
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.names.implied_declarations import HTTP_PORT, clusters_for_paths
from planc.analysis.names.scope import Scope
from planc.model.expressions import ON_CLUSTER, ON_NODES
from planc.syntax import nodes as n
from planc_vocabulary.phrases import backquoted, join_words


def address_for(
    resolver: ExpressionResolver, node: n.HttpCall, scope: Scope
) -> m.Expression | None:
    """Return the scheme, host and port of a request with a path. None follows an error."""
    target = node.on or _default_target(resolver, node, scope)
    if target is None:
        return None
    if isinstance(target, n.EachOf):
        message = "`http` cannot go to nodes one after another"
        help = "write `on all of`, or a loop: for n in nodes(CLUSTER) { http ... on n }"
        resolver.problems.report("which-target", target.span, message, help=help)
        return None
    resolved = resolver.analyse(target, scope)
    check_one_or_each(resolver, target, resolved)
    services = resolver.names.services(resolved)
    ports = list(dict.fromkeys(port for each in services for port in each.port_names()))
    port = node.port or (n.Name(node.span, HTTP_PORT) if HTTP_PORT in ports else None)
    if port is None and len(ports) > 1:
        message = f"the request could use the port {join_words(backquoted(ports), 'or')}"
        help = f"choose one, as in `on port {ports[0]}`"
        resolver.problems.report("which-port", node.url.span, message, help=help)
        return None
    if resolved.type == "cluster":
        target = _one_node_of(target)
    url = resolver.analyse(_call("url", target, *([port] if port else [])), scope)
    written = ON_CLUSTER if resolved.type == "cluster" else ON_NODES
    return url.changed(written=written) if isinstance(url, m.Apply) else url


def _default_target(resolver: ExpressionResolver, node: n.HttpCall, scope: Scope) -> n.Expr | None:
    span = node.url.span
    if any(each.in_after_ready for each in scope.chain()):
        return n.Name(span, "node")
    names = clusters_for_paths(scope.file, node.port.id if node.port else None)
    if len(names) == 1:
        first, *members = names[0].split(".")
        target: n.Expr = n.Name(span, first)
        for member in members:
            target = n.Attribute(span, target, member)
        return target
    if not scope.is_incomplete() and not scope.file.incomplete:
        choices = join_words(backquoted(names), "or")
        message = f"the request could go to {choices}" if names else "no cluster can get this path"
        help = f"choose one, as in `on {names[0]}`" if names else "add `on NODE`, or a whole URL"
        resolver.problems.report("which-target", span, message, help=help)
    return None


def _one_node_of(cluster: n.Expr) -> n.Expr:
    """Choose the first running node. If all are down, the request must still be sent, and fail."""
    both = n.Binary(cluster.span, "+", _call("running", cluster), _call("nodes", cluster))
    return _call("first", both)


def _call(function: str, *arguments: n.Expr) -> n.Call:
    span = arguments[0].span
    return n.Call(span, n.Name(span, function), arguments)
