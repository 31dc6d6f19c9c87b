"""Detection of the waits that cannot succeed, because they need a node that has exited for good.

Such a wait ends at once, with the result that it would have had at its bound.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

from planc_runtime.engine.calls.default_cluster import DefaultCluster
from planc_runtime.engine.clients.factory import served_by
from planc_runtime.engine.monitor.condition_sampler import is_plain
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.plan.declarations.entities import Cluster
from planc_runtime.plan.expressions.call_conditions import CallCondition
from planc_runtime.plan.expressions.compound_expr import Both, Either
from planc_runtime.plan.expressions.expr import Expr, NamedValue, Probe, value_of
from planc_runtime.plan.expressions.node_targets import AsNodes, NodeGroup, OneNode, nodes_in
from planc_runtime.plan.statements.actions import Step
from planc_runtime.plan.values.evaluation_errors import Missing


@dataclass(frozen=True, slots=True)
class DeadNodes:
    """Each method returns the reason why a wait is in vain, or "" if it may still succeed."""

    topology: Topology
    context: EvalContext
    default_cluster: DefaultCluster

    def of_condition(self, condition: Any) -> str:
        """The answer applies to a condition that a later sample shows to be false."""
        match condition:
            case _ if is_plain(condition):
                return self.topology.all_dead(self._nodes_read_by(condition))
            case Either(left=left, right=right):
                return self.of_condition(left) and self.of_condition(right)
            case Both(left=left, right=right):
                return self._of_part(left) or self._of_part(right)
            case Probe(what="ready", arguments=(target,)):
                return self._any_dead(self._named(target))
            case CallCondition(step=step):
                return self.of_call(step)
        return ""

    def of_call(self, step: Step) -> str:
        """A call on a cluster needs any of its nodes, and a call on several nodes needs each."""
        if not self.topology.dead_nodes():
            return ""
        if step.kind == "http":
            return self.topology.all_dead(self._hosts_of(step.arguments[1]))
        target = step.options.get("on")
        nodes = self._named(target)
        if step.kind == "call":
            client = step.arguments[0]
            if client.over in ("python", "exec") or client.program is not None:
                return ""  # A program may use other nodes than the one that it is given.
            if target is None:
                return self.topology.all_dead(self.default_cluster.nodes_for(client))
            nodes = list(served_by(client, nodes))
            if not isinstance(target, NodeGroup):
                return self.topology.all_dead(nodes)
        return self._any_dead(nodes)

    def _any_dead(self, nodes: Sequence[ClusterNode]) -> str:
        return self.topology.all_dead([e for e in self.topology.dead_nodes() if e in nodes])

    def _of_part(self, part: Any) -> str:
        """A sample does not say which part of an `and` is false, so this one must be for sure."""
        is_call = isinstance(part, CallCondition) and part.wanted == "ok"
        is_certain = is_call or type(part) in (Both, Probe)
        return self.of_condition(part) if is_certain else ""

    def _nodes_read_by(self, expression: Any) -> list[ClusterNode]:
        if _is_fixed(expression):
            return self._named(expression)
        parts = expression.parts() if isinstance(expression, Expr) else ()
        return [*self._nodes_read_by(each) for each in parts]

    def _named(self, target: Any) -> list[ClusterNode]:
        """Return nothing for a target that depends on roles or on chance."""
        if not _is_fixed(target):
            return []
        try:
            found = nodes_in(target, self.context.scope())
        except Missing:
            return []
        return [self.topology.node_on(each.placement.name) for each in found]

    def _hosts_of(self, url: Any) -> list[ClusterNode]:
        try:
            address = urlsplit(str(value_of(url, self.context.scope())))
            host, port = address.hostname, address.port
        except Missing, ValueError:
            return []
        nodes = self.topology.nodes()
        return [
            each for each in nodes if each.host == host and port in each.placement.ports.values()
        ]


def _is_fixed(target: Any) -> bool:
    if isinstance(target, NodeGroup | AsNodes):
        return all(map(_is_fixed, target.parts()))
    return isinstance(target, Cluster | OneNode | NamedValue)
