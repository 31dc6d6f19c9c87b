"""Analysis of whether the nodes and roles that a condition depends on were actually observed."""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.node_observation_history import Observations, VisibleTime
from planc_runtime.plan.declarations.entities import Cluster
from planc_runtime.plan.expressions.compound_expr import Call
from planc_runtime.plan.expressions.expr import (
    Binary,
    Expr,
    Field,
    NamedValue,
    subexpressions,
    value_of,
)
from planc_runtime.plan.expressions.node_targets import InRole, NamedNode, OneNode, nodes_in
from planc_runtime.plan.functions.builtin_functions import CountBy
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.nodeset import NodeSet
from planc_runtime.plan.values.scope import Scope


def visible_times(
    condition: Any,
    topology: Topology,
    context: EvalContext,
    observations: Observations,
    since: float,
) -> dict[str, VisibleTime]:
    """Return the visibility of each node whose state a condition depends on, by name."""
    if not any(map(_reads_state, subexpressions(condition))):
        return {}
    named = {(node.cluster, node.name) for node in _named_nodes(condition, context.scope())}
    watched = [node for node in topology.nodes() if (node.cluster, node.name) in named]
    return {node.display_name: observations.share(node, since) for node in watched if node.starts}


def describe_visibility(found: Mapping[str, VisibleTime]) -> str:
    """Describe for how much of the time the nodes were known, naming the least known one."""
    if not found:
        return ""
    name, least_visible = min(found.items(), key=lambda pair: pair[1].of_time)
    down_seconds = sum(share.away for share in found.values())
    down = (
        f", {down_seconds:.1f} s not counted in which nodes were down or starting"
        if down_seconds >= 0.1
        else ""
    )
    if least_visible.of_time >= 0.9995:
        return f"the nodes' state was known all the time{down}"
    return (
        f"the nodes' state was known {least_visible.of_time:.1%} of the time or more ({name}){down}"
    )


def unseen_role(
    condition: Any,
    asked: Iterable[tuple[str, str]],
    context: EvalContext,
    observations: Observations,
) -> str | None:
    """Describe a role in the condition that no node was ever seen in, or return None.

    If no node was ever a leader, the run does not show that a leader would have been recognized.
    """
    for cluster, role in dict.fromkeys([*asked, *compared_roles(condition, context.scope())]):
        if not observations.role_seen(cluster, role):
            return f"no node of {cluster} was ever seen as {role}"
    return None


def _reads_state(expr: Expr) -> bool:
    match expr:
        case InRole() | CountBy() | Call(name="role"):
            return True
        case Field(key=str() as key):
            return key in ("role", "status")
    return False


def _named_nodes(expression: Any, scope: Scope) -> Iterator[Any]:
    """Yield the nodes that a condition names, individually or as a cluster."""
    match expression:
        case OneNode() | NamedNode() | Cluster():
            try:
                yield from nodes_in(expression, scope)
            except Missing:
                return
        case NamedValue(known=NodeSet() as nodes):
            yield from nodes
        case Expr():
            for part in expression.parts():
                yield from _named_nodes(part, scope)


def compared_roles(condition: Any, scope: Scope) -> Iterator[tuple[str, str]]:
    """Yield the roles that nodes are compared with: `n1.role == "leader"`."""
    for expr in subexpressions(condition):
        if isinstance(expr, Binary) and expr.symbol in ("==", "!="):
            for asked, other_side in ((expr.left, expr.right), (expr.right, expr.left)):
                if _is_role(asked) and isinstance(role := _value(other_side, scope), str):
                    yield from ((node.cluster, role) for node in _named_nodes(asked, scope))


def _is_role(expression: Any) -> bool:
    """Return whether an expression is a declared role, rather than a status field named `role`."""
    match expression:
        case Call(name="role"):
            return True
        case Field(owner=owner, key=str("role")):
            return not any(map(_is_status, subexpressions(owner)))
    return False


def _is_status(expr: Expr) -> bool:
    match expr:
        case Call(name="status") | Field(key=str("status")):
            return True
    return False


def _value(expression: Any, scope: Scope) -> Any:
    try:
        return value_of(expression, scope)
    except Missing:
        return None
