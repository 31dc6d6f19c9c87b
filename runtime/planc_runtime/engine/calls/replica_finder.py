"""Finder of the nodes that could each have answered a call on a whole cluster."""

from dataclasses import dataclass, replace

from planc_runtime.engine.calls.default_cluster import DefaultCluster
from planc_runtime.engine.clients.factory import ClientFactory, may_choose_node, served_by
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.plan.expressions.expr import NamedValue
from planc_runtime.plan.expressions.node_targets import nodes_in
from planc_runtime.plan.statements.actions import Step
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.nodeset import NodeSet
lazy from planc_runtime.engine.calls.target_node_resolver import DEFAULT_NODES


@dataclass(frozen=True, slots=True)
class ReplicaFinder:
    topology: Topology
    context: EvalContext
    faults: ActiveFaults
    client_factory: ClientFactory
    default_cluster: DefaultCluster

    def calls(self, step: Step) -> dict[str, Step]:
        """Return a call for each running node that the client may choose, if it has a choice."""
        if step.kind != "call":
            return {}
        client = step.arguments[0]
        if not may_choose_node(client):
            return {}
        if len(nodes := served_by(client, self._cluster(step))) < 2:
            return {}
        endpoints = self.client_factory.endpoints(client, nodes)
        return {
            node.display_name: replace(
                step, options={**step.options, "on": NamedValue(NodeSet((node,), single=True))}
            )
            for node, endpoint in zip(nodes, endpoints, strict=True)
            if node.running and not (endpoint.is_replica and endpoint.is_replica())
        }

    def were_disturbed(self, since: float) -> bool:
        """Return whether a fault may have kept data from a running node since a time."""
        nodes = self.topology.nodes()
        down = {each.display_name for each in nodes if not each.running}
        return any(
            not (each.targets and down.issuperset(each.targets))
            for each in self.faults.windows()
            if each.end is None or each.end > since
        )

    def _cluster(self, step: Step) -> list[ClusterNode]:
        if (target := step.options["on"]) is None:
            return list(DEFAULT_NODES.get() or self.default_cluster.nodes_for(step.arguments[0]))
        try:
            found = nodes_in(target, self.context.scope(self.context.rng("replicas")))
        except Missing:
            return []  # A role or a variable of `for each` names particular nodes.
        return [self.topology.node_on(e.placement.name) for e in found if found.how == "cluster"]
