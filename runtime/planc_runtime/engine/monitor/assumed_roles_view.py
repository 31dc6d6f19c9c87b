"""Cluster state that assumes roles for unresponsive nodes, to test whether a condition depends on
them.

A condition on roles is certain only if it holds whichever roles the unresponsive nodes have. It is
therefore evaluated once as observed, and once for each number of additional nodes. Thus
`count(leaders(C)) <= 1` never passes merely because no node responded, and three leaders are too
many whatever a fourth node is.
"""

from typing import Any

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.state.cluster_view import ClusterView
from planc_runtime.plan.values.nodeset import NodeSet


class HypotheticalView:
    """A `SystemView` that adds `others` unresponsive nodes to each requested role."""

    def __init__(self, view: ClusterView) -> None:
        self._view = view
        self.others = 0
        self.max_others = 0
        """The largest number of unresponsive nodes that could have a requested role."""
        self.unknowns: dict[ClusterNode, str] = {}
        """These nodes, each with the reason why its role is unknown."""
        self.asked: dict[tuple[str, str], None] = {}
        """The requested (cluster, role) pairs."""

    def cluster(self, name: str) -> NodeSet:
        return self._view.cluster(name)

    def dependencies(self, cluster: str) -> NodeSet:
        return self._view.dependencies(cluster)

    def nodes(self) -> NodeSet:
        return self._view.nodes()

    def with_role(self, among: NodeSet, role: str) -> NodeSet:
        seen = self._view.with_role(among, role)
        return self._with_others(seen, self._view.uncertain_nodes(among, role), among, role)

    def most_seen(self, among: NodeSet, role: str, by: str, since: float) -> tuple[Any, NodeSet]:
        value, seen = self._view.most_seen(among, role, by, since)
        uncertain_nodes = self._view.uncertain_nodes(among, role, by)
        return value, self._with_others(seen, uncertain_nodes, among, role)

    def unique_key(self, name: str) -> str:
        return self._view.unique_key(name)

    def failed(self) -> bool:
        return self._view.failed()

    def require_declared_load(self) -> None:
        self._view.require_declared_load()

    def unique_number(self) -> int:
        return self._view.unique_number()

    def mock(self, name: str) -> Any:
        return self._view.mock(name)

    async def read(self, what: str, arguments: tuple[Any, ...]) -> Any:
        return await self._view.read(what, arguments)

    def _with_others(
        self, seen: NodeSet, uncertain_nodes: dict[ClusterNode, str], among: NodeSet, role: str
    ) -> NodeSet:
        for cluster in among.clusters:
            self.asked[cluster, role] = None
        others = {node: why for node, why in uncertain_nodes.items() if node not in seen.nodes}
        self.unknowns.update(others)
        self.max_others = max(self.max_others, len(others))
        return NodeSet((*seen.nodes, *list(others)[: self.others])) if self.others else seen
