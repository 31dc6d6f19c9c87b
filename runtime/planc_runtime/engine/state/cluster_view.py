"""Read-only access to the running clusters' nodes and roles, for evaluating plan expressions."""

from collections.abc import Awaitable, Callable, Iterable, Iterator, Mapping
from typing import Any, cast

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.state.node_observation_history import Observations
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.nodeset import NodeSet, field_of

Reader = Callable[..., Awaitable[Any]]
"""A function that fetches a value which is not observed continuously, such as a metric."""


class ClusterView:
    """The engine's implementation of `SystemView`."""

    def __init__(
        self,
        topology: Topology,
        observations: Observations,
        values: Iterator[int],
        failed: Callable[[], bool],
        require_declared_load: Callable[[], None],
        readers: Mapping[str, Reader] | None = None,
    ) -> None:
        self._topology = topology
        self._observations = observations
        self._values = values
        self._failed = failed
        self.require_declared_load = require_declared_load
        self._readers = dict(readers or {})

    def with_readers(self, readers: Mapping[str, Reader]) -> ClusterView:
        merged = {**self._readers, **readers}
        callbacks = self._failed, self.require_declared_load
        return ClusterView(self._topology, self._observations, self._values, *callbacks, merged)

    async def read(self, what: str, arguments: tuple[Any, ...]) -> Any:
        if what not in self._readers:
            raise Missing(f"planc cannot read {what} here")
        return await self._readers[what](*arguments)

    def cluster(self, name: str) -> NodeSet:
        nodes = tuple(self._topology.nodes_of(name))
        if not nodes:
            raise Missing(f"the cluster {name} is not running")
        return NodeSet(nodes, how="cluster")

    def dependencies(self, cluster: str) -> NodeSet:
        return NodeSet(tuple(self._topology.dependencies_of(cluster)))

    def nodes(self) -> NodeSet:
        return NodeSet(tuple(self._topology.nodes()))

    def with_role(self, among: NodeSet, role: str) -> NodeSet:
        return NodeSet(tuple(node for node in _as_nodes(among) if node.read_role() == role))

    def uncertain_nodes(
        self, among: NodeSet, role: str, by: str | None = None
    ) -> dict[ClusterNode, str]:
        """Return the nodes that may have a role without being seen in it, each with the reason.

        With `by`, also return the nodes that have the role but do not report that field.
        """
        observations, reasons = self._observations, {}
        for node in _as_nodes(among):
            why = observations.unknown_reason(node, role)
            if why is None and by is not None and node.role == role:
                why = _missing_field(node, by)
            if why is not None:
                reasons[node] = f"{node.display_name}: {why}"
        return reasons

    def most_seen(self, among: NodeSet, role: str, by: str, since: float) -> tuple[Any, NodeSet]:
        of_clusters = (
            self._observations.most_seen(self._topology.nodes_of(name), among, role, by, since)
            for name in among.clusters
        )
        return max(of_clusters, key=lambda found: len(found[1]), default=(None, NodeSet()))

    def unique_key(self, name: str) -> str:
        return name + self._topology.key_suffix

    def failed(self) -> bool:
        return self._failed()

    def unique_number(self) -> int:
        return next(self._values)

    def mock(self, name: str) -> Any:
        if name not in self._topology.mocks:
            raise Missing(f"the mock {name} is not running")
        return self._topology.mocks[name]


def _as_nodes(among: NodeSet) -> Iterable[ClusterNode]:
    return cast("Iterable[ClusterNode]", among)


def _missing_field(node: ClusterNode, name: str) -> str | None:
    """Describe a field that is missing from a node's status, or return None."""
    try:
        field_of(node.status, name)
    except Missing as missing:
        return f"its status has no {name!r}: {missing.message}"
    return None
