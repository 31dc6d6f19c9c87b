"""Static evaluation of `x.field` and `x[index]` on records, lists and sets of nodes."""

from planc.analysis.expressions.member_access_resolver import FETCHED_FIELDS, NODE_FIELDS
from planc.analysis.preflight.finding_collector import Findings
from planc.analysis.preflight.node_selector_evaluator import require_nodes, require_status
from planc.analysis.preflight.node_sets import Nodes, one, require_only_port
from planc.analysis.preflight.static_values import DATA, UNKNOWN, Record, Value
from planc.source.span import Span

_RUNTIME_NODE_FIELDS = (*NODE_FIELDS, "address", "state")
"""The fields that a node has at run time."""


def node_named(findings: Findings, cluster: Value, name: str, span: Span) -> Value:
    if not isinstance(cluster, Nodes) or not cluster.members:
        return UNKNOWN
    found = next(iter(cluster.called(name)), None)
    if found is None:
        message = f"the cluster `{cluster.members[0].cluster}` has no node `{name}` here"
        findings.failure("unknown-node", span, message, f"its nodes are {cluster}")
    return one(found) if found else UNKNOWN


def field_of(findings: Findings, owner: Value, field: str, span: Span) -> Value:
    if isinstance(owner, Record):
        if field not in owner.fields:
            message = f"the record has no field `{field}`"
            findings.unknown("unknown-field", span, message, field, owner.fields)
        return owner.fields.get(field, UNKNOWN)
    if not isinstance(owner, Nodes) or not require_nodes(findings, owner, span):
        return UNKNOWN
    if field not in _RUNTIME_NODE_FIELDS:
        if not owner.single:
            return node_named(findings, owner, field, span)
        message = f"a node has no field `{field}`"
        findings.unknown("unknown-field", span, message, field, NODE_FIELDS)
    elif field in FETCHED_FIELDS:
        message = f"`{field}` is a field only of a name that is known to be a node"
        findings.failure("unknown-field", span, message, f"write `{field}(NODE)`")
    elif field == "port":
        require_only_port(findings, owner, span, "name the port: NODE.ports.NAME")
        return DATA
    elif field == "status":
        require_status(findings, owner, span)
        return DATA if all(node.name != field for node in owner.members) else UNKNOWN
    elif owner.exact and owner.single and field in ("name", "cluster", "zone", "spare"):
        return getattr(owner.members[0], field)
    elif field != "name" and (owner.single or not owner.called(field)):
        return DATA
    return UNKNOWN


def item_of(findings: Findings, owner: Value, index: Value, span: Span) -> Value:
    if isinstance(index, str):
        return field_of(findings, owner, index, span)
    if isinstance(owner, Nodes) and not owner.exact:
        return owner.some(single=True)
    items = owner.members if isinstance(owner, Nodes) else owner
    if type(items) is not tuple or not isinstance(index, int):
        return UNKNOWN
    if not -len(items) <= index < len(items):
        message = f"the index {index} is out of range for {len(items)} items"
        findings.failure("unknown-field", span, message, "the first item has the index 0")
        return UNKNOWN
    return one(items[index]) if isinstance(owner, Nodes) else items[index]
