"""Name resolution and type checking of `x.y`: a library member, a cluster's node or a field."""

from itertools import chain

from planc import model as m
from planc.analysis.expressions.builtin_function_resolver import check_status
from planc.analysis.expressions.mock_request_fields import check_request_field
from planc.analysis.expressions.name_resolution import is_another_node, name_span, resolve_qualified
from planc.analysis.expressions.node_types import NODE_TYPES, is_per_node, observed_type
from planc.analysis.expressions.resolver_base import ResolverBase
from planc.analysis.expressions.type_compatibility import describe_type
from planc.analysis.names.scope import Scope
from planc.model.expressions import AS_FIELD
from planc.syntax import nodes as n
from planc.syntax.traversal import written_name
from planc.vocabulary import FUNCTIONS
from planc_vocabulary.phrases import available_names
from planc_vocabulary.port_selection import ADDRESS_FIELDS
from planc_vocabulary.scenario_facts import VALUE_FIELD
from planc_vocabulary.spellings import PREFERRED, Place
lazy from planc.analysis.names.name_hints import write_instead

FETCHED_FIELDS = ("ready", "cpu", "memory", "open_files", "connections", "children")
"""The facts for which planc asks the node. Each is read by the function of its name."""
NODE_FIELDS = (
    "name", *ADDRESS_FIELDS, "ip", "ip6", "zone", "index", "cluster", "running", "role", "status",
    "data", "log", "spare", "restarts", "version", "exit", "killed", *FETCHED_FIELDS,
)  # fmt: skip
HTTP_STATUS = frozenset(chain(*PREFERRED[Place.RESPONSE_FIELD].items()))
"""The names of the status of an HTTP response."""
MOCK_FIELDS = (*ADDRESS_FIELDS, "requests")
_FORMS_FOR_FIELDS = {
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
    if node.name == "requests" and (requests := _requests_of_workload(resolver, node, scope)):
        return requests
    if isinstance(owner, n.Attribute) and owner.name == "metrics":
        inner = resolver.analyse(owner.value, scope)
        if inner.type in NODE_TYPES:
            _report_metrics(resolver, node, owner)
            return resolver.placeholder(node.span)
        return _resolve_field(resolver, node, _resolve_field(resolver, owner, inner))
    return _resolve_field(resolver, node, resolver.analyse(owner, scope))


def _requests_of_workload(
    resolver: ResolverBase, node: n.Attribute, scope: Scope
) -> m.Expression | None:
    if not isinstance(owner := node.value, n.Name | n.Attribute):
        return None
    name = written_name(owner)
    symbol = None if scope.find(name) else scope.file.find(name, "workload")
    if symbol is None or symbol.kind != "workload":
        return None
    if workload := resolver.names.declared(owner, scope, "workload"):
        return m.Apply(span=node.span, type="any", function="requests_of", arguments=(workload,))
    return resolver.placeholder(node.span)


def _report_metrics(resolver: ResolverBase, node: n.Attribute, metrics: n.Attribute) -> None:
    nodes = written_name(metrics.value)
    hint = write_instead(node.span, f'metric({nodes or "NODE"}, "{node.name}")')
    message = "a node has no field `metrics`"
    fix = hint.fix if nodes else ()
    resolver.problems.report("unknown-field", name_span(metrics), message, help=hint.help, fix=fix)


def _resolve_field(resolver: ResolverBase, node: n.Attribute, owner: m.Expression) -> m.Expression:
    span, name = node.span, node.name
    if owner.type in NODE_TYPES:
        return _resolve_node_member(resolver, node, owner)
    check_request_field(resolver.problems, node, owner)
    if owner.type == "mock":
        _check_field_exists(resolver, node, "mock", MOCK_FIELDS)
    elif owner.type not in WITH_FIELDS and not (owner.type == "nothing" and name in RESULT_FIELDS):
        resolver.problems.report(
            "no-such-field",
            span,
            f"{describe_type(owner.type)} has no fields",
            label=f"`.{name}` does not exist",
        )
    return m.Member(span=span, type="any", value=owner, field=name)


def _resolve_node_member(
    resolver: ResolverBase, node: n.Attribute, owner: m.Expression
) -> m.Expression:
    """Resolve a node of a cluster, or a field of one node or of each."""
    names, span, name = resolver.names, node.span, node.name
    cluster = names.cluster(owner)
    if cluster and (cluster.node_called(name) or (not cluster.counted and names.may_be_node(name))):
        if isinstance(owner, m.Reference) and owner.means == "cluster":
            called = cluster.node_called(name) or name
            return m.NodeReference(span=span, type="nodes", cluster=owner, name=called)
        return m.Member(span=span, type="nodes", value=owner, field=name)
    if name in (*FETCHED_FIELDS, "url", "endpoint"):
        of_one = FUNCTIONS[name].returns
        kind = observed_type(names, owner, of_one) if is_per_node(name) else of_one
        return m.Apply(span=span, type=kind, function=name, arguments=(owner,), written=AS_FIELD)
    if cluster and name not in NODE_FIELDS:
        _report_unknown_node(resolver, node, cluster)
    elif owner.type == "nodes":
        _check_field_exists(resolver, node, "node", NODE_FIELDS)
        if name == "status" and (services := names.services(owner)):
            check_status(resolver.problems, span, services)
    return m.Member(span=span, type="any", value=owner, field=name)


def _report_unknown_node(resolver: ResolverBase, node: n.Attribute, cluster: m.Cluster) -> None:
    misspelt = [each for each in cluster.node_names if not is_another_node(node.name, each)]
    is_numbered = node.name[-1].isdigit()
    fields = "" if is_numbered else f"; their fields are {', '.join(NODE_FIELDS)}"
    resolver.problems.unknown(
        "unknown-node",
        name_span(node),
        f"the cluster `{cluster.name}` has no node `{node.name}`",
        node.name,
        misspelt if is_numbered else (*misspelt, *NODE_FIELDS),
        help=f"its nodes are {available_names(cluster.node_names)}{fields}",
    )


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
