"""The choice of a cluster for a call that names no nodes."""

from collections import defaultdict
from collections.abc import Callable, Sequence

from planc_runtime.engine.clients.factory import program_of, served_by
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.plan.declarations.entities import Client, Workload
from planc_runtime.plan.modules.library_loader import declared


class DefaultCluster:
    """Finds the service that a client is meant for, since a name such as `http` fits many."""

    def __init__(
        self, config: ScenarioConfig, topology: Topology, remark: Callable[[str], None]
    ) -> None:
        self._config, self._topology, self._add_remark = config, topology, remark
        self._called: dict[Client, set[object]] = defaultdict(set)

    def note(self, client: Client, nodes: Sequence[ClusterNode]) -> None:
        """Record that a call has named these nodes."""
        self._called[client].update(program_of(node.service) for node in nodes)

    def nodes_for(self, client: Client) -> Sequence[ClusterNode]:
        """Return the nodes of the first cluster that fits, or none.

        The programs that the client's workloads use come first, and then those that it has called.
        """
        clusters = self._topology.clusters.items()
        fitting = {name: found for name, nodes in clusters if (found := served_by(client, nodes))}
        programs = {name: program_of(nodes[0].service) for name, nodes in fitting.items()}
        if len(fitting) < 2:
            return next(iter(fitting.values()), ())
        workloads = declared(self._config.declaration.body.__globals__, Workload)
        loaded = [each.on.name for each in workloads if each.client is client]
        first, *others = fitting
        if len(set(programs.values())) < 2:
            if loaded and first not in loaded and loaded[0] in others:
                self._remark(client, first, loaded[0])
            return fitting[first]
        for known in ({programs.get(each) for each in loaded}, self._called[client]):
            if chosen := next((name for name in fitting if programs[name] in known), None):
                return fitting[chosen]
        self._remark(client, first, others[0])
        return fitting[first]

    def _remark(self, client: Client, chosen: str, other: str) -> None:
        self._add_remark(
            f"a call of {client.name} without `on` went to {chosen}, but {other} has such a "
            f"port too; write `on {chosen}` or `on {other}`"
        )
