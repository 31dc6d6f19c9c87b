"""Name resolution and type checking of `x.y`: a library member, a cluster's node or a field."""

from __future__ import annotations

from itertools import chain

from planc import model as m
from planc.analysis.builtin_function_resolver import check_status
from planc.analysis.mock_request_fields import check_request_field
from planc.analysis.name_hints import write_instead
from planc.analysis.name_resolution import is_another_node, name_span, resolve_qualified
from planc.analysis.resolver_base import ResolverBase
from planc.analysis.scope import Scope
from planc.analysis.type_compatibility import describe_type
from planc.syntax import nodes as n
from planc.syntax.traversal import written_name
from planc_vocabulary.phrases import available_names
from planc_vocabulary.scenario_facts import VALUE_FIELD
from planc_vocabulary.spellings import PREFERRED, Place

NODE_FIELDS = (
    "name", "ip", "ip6", "zone", "index", "cluster", "running", "role", "status", "data", "log",
    "spare", "restarts", "version", "exit", "killed",
)  # fmt: skip
HTTP_STATUS = frozenset(chain(*PREFERRED[Place.RESPONSE_FIELD].items()))
"""The names of the status of an HTTP response."""
MOCK_FIELDS = ("url", "requests")
_FORMS_FOR_FIELDS = {
    ("node", "ready"): "ready({})",
    ("node", "url"): "url({})",
    ("node", "metrics"): 'metric({}, "NAME")',
    ("mock", "calls"): "count({}.requests)",
    ("mock", "count"): "count({}.requests)",
}
WITH_FIELDS = ("any", "record", "list")
RESULT_FIELDS = ("outcome", "error", "latency", "status", "headers", "text", "json")
"""The fields of a call's result that exist even if the operation returns nothing."""


def attribute(resolver: ResolverBase, node: n.Attribute, scope: Scope) -> m.Expression:
    """Resolve `value.name`."""
    owner = node.value
    if isinstance(owner, n.Name):
        local = scope.find(owner.id)
        if local is None and owner.id in scope.file.aliases and not scope.owners(owner.id):
            symbol = resolve_qualified(resolver.problems, node, scope, "name")
            return (
                resolver.names.reference(symbol, node.span)
                if symbol
                else resolver.placeholder(node.span)
            )
        if owner.id == "env" and not (local or scope.owners("env") or scope.file.find("env")):
            name = m.Constant(span=name_span(node), type="text", value=node.name)
            return m.Apply(span=node.span, type="text", function="env", arguments=(name,))
        if local is not None and local.is_http_response and node.name in HTTP_STATUS:
            result = resolver.analyse(owner, scope)
            return m.Member(
                span=node.span, type="any", value=result, field=node.name, is_http_status=True
            )
        if local is not None and local.is_call_result and node.name == VALUE_FIELD:
            result = resolver.analyse(owner, scope)
            return m.Member(
                span=node.span, type="any", value=result, field=node.name, is_returned_value=True
            )
        if local is not None and node.name in local.types and local.type == "nothing":
            result = resolver.analyse(owner, scope)
            return m.Member(span=node.span, type="any", value=result, field=node.name)
        if local is not None and local.fields is not None and node.name not in local.fields:
            what = local.what or "field"
            message = f"there is no {what} `{node.name}`"
            resolver.problems.unknown(
                "unknown-field", name_span(node), message, node.name, local.fields
            )
            return resolver.placeholder(node.span)
    if isinstance(owner, n.Attribute) and owner.name == "metrics":
        inner = resolver.analyse(owner.value, scope)
        if inner.type in ("nodes", "cluster"):
            _report_metrics(resolver, node, owner)
            return resolver.placeholder(node.span)
        return _resolve_field(resolver, node, _resolve_field(resolver, owner, inner))
    return _resolve_field(resolver, node, resolver.analyse(owner, scope))


def _report_metrics(resolver: ResolverBase, node: n.Attribute, metrics: n.Attribute) -> None:
    nodes = written_name(metrics.value)
    hint = write_instead(node.span, f'metric({nodes or "NODE"}, "{node.name}")')
    message = "a node has no field `metrics`"
    fix = hint.fix if nodes else ()
    resolver.problems.report("unknown-field", name_span(metrics), message, help=hint.help, fix=fix)


def _resolve_field(resolver: ResolverBase, node: n.Attribute, owner: m.Expression) -> m.Expression:
    span, name = node.span, node.name
    if owner.type == "cluster" and isinstance(owner, m.Reference):
        return _resolve_cluster_member(resolver, node, owner)
    check_request_field(resolver.problems, node, owner)
    if owner.type == "nodes":
        _check_field_exists(resolver, node, "node", NODE_FIELDS)
        if name == "status" and (services := resolver.names.services(owner)):
            check_status(resolver.problems, span, services)
    elif owner.type == "mock":
        _check_field_exists(resolver, node, "mock", MOCK_FIELDS)
    elif owner.type not in WITH_FIELDS and not (owner.type == "nothing" and name in RESULT_FIELDS):
        resolver.problems.report(
            "no-such-field",
            span,
            f"{describe_type(owner.type)} has no fields",
            label=f"`.{name}` does not exist",
        )
    return m.Member(span=span, type="any", value=owner, field=name)


def _resolve_cluster_member(
    resolver: ResolverBase, node: n.Attribute, owner: m.Reference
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
        listed = available_names(cluster.node_names)
        resolver.problems.unknown(
            "unknown-node",
            name_span(node),
            f"the cluster `{cluster.name}` has no node `{node.name}`",
            node.name,
            (*misspelt, *NODE_FIELDS) if len(cluster.node_names) > 8 else misspelt,
            help=f"its nodes are {listed}{', ...' * (len(cluster.node_names) > 8)}",
        )
    return m.Member(span=node.span, type="any", value=owner, field=node.name)


def _check_field_exists(
    resolver: ResolverBase, node: n.Attribute, what: str, fields: tuple[str, ...]
) -> None:
    if node.name not in fields:
        form = _FORMS_FOR_FIELDS.get((what, node.name))
        help = f"write `{form.format(written_name(node.value) or what.upper())}`" if form else ""
        resolver.problems.unknown(
            "unknown-field",
            name_span(node),
            f"a {what} has no field `{node.name}`",
            node.name,
            () if form else fields,
            help,
        )
