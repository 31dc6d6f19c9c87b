"""Resolver for `x.y`, which is a library's declaration, a cluster's node or a value's field."""

from __future__ import annotations

from typing import TYPE_CHECKING

from planc import model as m
from planc.analysis.scope import Scope
from planc.analysis.symbols import Symbol
from planc.analysis.types import describe_type
from planc.source.span import Span
from planc.syntax import nodes as n

if TYPE_CHECKING:
    from planc.analysis.expressions import ExpressionResolver

NODE_FIELDS = (
    "name", "ip", "ip6", "zone", "index", "cluster", "running", "role", "status", "data", "log",
    "spare",
)  # fmt: skip
MOCK_FIELDS = ("url", "requests")
WITH_FIELDS = ("any", "record", "list")
RESULT_FIELDS = ("outcome", "error", "status", "headers", "text", "json")
"""The fields of a call's result that exist even if the operation returns nothing."""


def attribute(resolver: ExpressionResolver, node: n.Attribute, scope: Scope) -> m.Expression:
    """Resolve `value.name`."""
    owner = node.value
    if isinstance(owner, n.Name):
        local = scope.find(owner.id)
        if local is None and owner.id in scope.file.aliases and not scope.owners(owner.id):
            symbol = of_alias(resolver, node, scope, "name")
            return (
                resolver.names.reference(symbol, node.span)
                if symbol
                else resolver.placeholder(node.span)
            )
        if local is not None and local.fields is not None and node.name not in local.fields:
            what = local.what or "field"
            message = f"there is no {what} `{node.name}`"
            resolver.problems.unknown(
                "unknown-field", name_span(node), message, node.name, local.fields
            )
            return resolver.placeholder(node.span)
    return _field(resolver, node, resolver.analyse(owner, scope))


def _field(resolver: ExpressionResolver, node: n.Attribute, owner: m.Expression) -> m.Expression:
    span, name = node.span, node.name
    if owner.type == "cluster" and isinstance(owner, m.Reference):
        return _of_cluster(resolver, node, owner)
    if owner.type == "nodes":
        _known(resolver, node, "node", NODE_FIELDS)
        if name == "status" and (services := resolver.names.services(owner)):
            resolver.functions.check_status(span, services)
    elif owner.type == "mock":
        _known(resolver, node, "mock", MOCK_FIELDS)
    elif owner.type not in WITH_FIELDS and not (owner.type == "nothing" and name in RESULT_FIELDS):
        resolver.problems.report(
            "no-such-field",
            span,
            f"{describe_type(owner.type)} has no fields",
            label=f"`.{name}` does not exist",
        )
    return m.Member(span=span, type="any", value=owner, field=name)


def _of_cluster(
    resolver: ExpressionResolver, node: n.Attribute, owner: m.Reference
) -> m.Expression:
    cluster = resolver.names.model(owner.key)
    if not isinstance(cluster, m.Cluster):
        return resolver.placeholder(node.span)
    if node.name in cluster.node_names or (
        not cluster.counted and resolver.names.may_be_node(node.name)
    ):
        return m.NodeReference(span=node.span, type="nodes", cluster=owner, name=node.name)
    if node.name in ("url", "endpoint"):
        return m.Apply(span=node.span, type="text", function=node.name, arguments=(owner,))
    if node.name not in NODE_FIELDS:
        misspelt = [each for each in cluster.node_names if not is_another_node(node.name, each)]
        listed = ", ".join(f"`{each}`" for each in cluster.node_names[:8])
        resolver.problems.unknown(
            "unknown-node",
            name_span(node),
            f"the cluster `{cluster.name}` has no node `{node.name}`",
            node.name,
            (*misspelt, *NODE_FIELDS) if len(cluster.node_names) > 8 else misspelt,
            help=f"its nodes are {listed}{', ...' * (len(cluster.node_names) > 8)}",
        )
    return m.Member(span=node.span, type="any", value=owner, field=node.name)


def is_another_node(word: str, node: str) -> bool:
    """Return whether a word names another node instead of misspelling this one, as `lb` and `db`.

    Suggesting this node would send a fault to the wrong place.
    """
    return len(word) <= 3 or word.rstrip("0123456789") == node.rstrip("0123456789")


def _known(
    resolver: ExpressionResolver, node: n.Attribute, what: str, fields: tuple[str, ...]
) -> None:
    if node.name not in fields:
        help = "write `ready(NODE)`" if (what, node.name) == ("node", "ready") else ""
        resolver.problems.unknown(
            "unknown-field",
            name_span(node),
            f"a {what} has no field `{node.name}`",
            node.name,
            fields,
            help,
        )


def of_alias(
    resolver: ExpressionResolver, node: n.Attribute, scope: Scope, kind: str
) -> Symbol | None:
    """Resolve `alias.name`, where `alias` comes from `use "path" as alias`."""
    library = scope.file.aliases.get(node.value.id) if isinstance(node.value, n.Name) else None
    if library is None:
        if not scope.file.incomplete:
            resolver.problems.report(
                f"unknown-{kind}" if kind != "name" else "unknown-name",
                node.span,
                f"the expression before `.{node.name}` is not a library",
                help='name a library with `use "path" as name`',
            )
        return None
    symbol = library.symbols.get(node.name)
    if symbol is None and not library.incomplete:
        resolver.problems.unknown(
            "unknown-name",
            name_span(node),
            f"`{library.path}` does not declare `{node.name}`",
            node.name,
            library.symbols,
        )
    return symbol


def name_span(node: n.Attribute) -> Span:
    """Return the span of the name after the dot."""
    span = node.span
    width = len(node.name)
    if span.line != span.end_line or span.end - span.start < width:
        return span
    return span._replace(start=span.end - width, column=span.end_column - width)
