"""Static evaluation of node selectors such as `leader(C)` and `any 2 of T`."""

from dataclasses import replace

from planc import model as m
from planc.analysis.preflight.finding_collector import Findings
from planc.analysis.preflight.node_sets import Nodes
from planc.analysis.preflight.static_values import DATA, SCALARS, UNKNOWN, Record, Value, as_nodes
from planc.source.span import Span


def select_nodes(findings: Findings, apply: m.Apply, first: Value, nodes: Nodes) -> Value:
    """Apply a selector to nodes. `first` is its first argument."""
    match apply.function:
        case "each" | "all_of":
            return Nodes(nodes.members, nodes.exact)
        case "nodes":
            return Nodes(nodes.members, nodes.exact and not any(n.spare for n in nodes.members))
        case "spares":
            return nodes.where(lambda node: node.spare)
        case "zone":
            return nodes.where(lambda node: node.zone == first)
        case "any_of":
            chosen = nodes.some(single=first == 1 and apply.arguments[0].type != "percent")
            return replace(chosen, several=isinstance(first, int) and first > 1)
        case "leaving_out":
            removed = as_nodes(first)
            if removed is None or not removed.exact:
                return Nodes(nodes.members, exact=False)
            return nodes.where(lambda node: node not in removed.members)
        case "running" | "minority" | "majority" | "changed" | "owners":
            return nodes.some()
        case "leader" | "leaders" | "followers":
            return _nodes_in_role(findings, apply, nodes)
        case "status":
            require_status(findings, nodes, apply.span)
    return UNKNOWN


def _nodes_in_role(findings: Findings, apply: m.Apply, nodes: Nodes) -> Value:
    """Return those of some nodes that may have a role."""
    if not nodes.members:
        return UNKNOWN
    roles = {"leader", "follower"} if apply.function == "followers" else {"leader"}
    eligible = nodes.where(lambda node: not roles.isdisjoint(node.service.role_names()))
    if not eligible.members:
        findings.failure(
            "no-such-role",
            apply.span,
            f"`{nodes.members[0].service.name}` does not declare how to recognise a leader",
            'declare it in the service: role leader when status.role == "leader"',
        )
        return UNKNOWN
    return nodes.some() if len(roles) > 1 else eligible.some(single=apply.function == "leader")


def require_status(findings: Findings, nodes: Nodes, span: Span) -> None:
    without_status = nodes.where(lambda node: node.service.status is None).members
    if without_status and (nodes.exact or without_status == nodes.members) and findings.strict:
        findings.failure(
            "no-status",
            span,
            f"`{without_status[0].service.name}` does not declare a status request",
            'declare it in the service: status GET "/status" on PORT',
        )


def require_nodes(findings: Findings, target: Value, span: Span) -> bool:
    """Report a target that is definitely empty or not a node, and return False for it."""
    if isinstance(target, str):
        return True  # A parameter or a cell can hold the name of a node.
    if target is DATA or isinstance(target, (*SCALARS, Record)):
        help = "select nodes, for example n1, any 2 of store, or leader(store)"
        findings.failure("not-nodes", span, "this value is not a node", help)
    elif isinstance(target, Nodes) and not target.members:
        help = "check the zone, and that the cluster has `spare` nodes if it selects spares"
        findings.failure("empty-target", span, "this selects no node", help)
    else:
        return True
    return False
