"""The nodes to which a plan's client could have sent a request that planc adds.

A follower may be stale by design if the plan keeps its clients away from it. planc sometimes asks
such a node anyway, and must not hold the answer against a property.
"""

from collections.abc import Collection, Sequence
from dataclasses import dataclass

from planc_runtime.clients.spec import Endpoint
from planc_runtime.engine.clients.factory import may_choose_node
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.plan.declarations.entities import Client, Workload


@dataclass(frozen=True, slots=True)
class Route:
    client: Client
    endpoints: Sequence[Endpoint]
    nodes: Collection[str] = ()
    """The nodes that the loads could choose from. Empty stands for all."""
    is_unused: bool = False
    """True if the loads read with another operation than planc does, which may promise less."""
    replaced: Collection[str] = ()
    """The old primaries that have not rejoined since another node took over."""

    def avoids(self, node: str | None) -> bool:
        """Return whether the client would now pass over a node that planc has chosen for it."""
        endpoint = next((each for each in self.endpoints if each.node == node), None)
        if endpoint is None:
            return False
        if self.client.route == "leader":
            return endpoint.leads is not None and not endpoint.leads()
        is_replica = endpoint.is_replica is not None and endpoint.is_replica()
        return is_replica or not may_choose_node(self.client)

    @property
    def has_shared_data(self) -> bool:
        """A visitor's session may exist on one node only."""
        return not (self.client.cookies and self.client.token is None)

    def shares_data(self, node: str | None) -> bool:
        """Return whether a node must get the client's data."""
        return self.has_shared_data and not self.leaves_out(node)

    def omits(self, node: str | None) -> bool:
        """Return whether no load could have sent such a request to the node that has answered."""
        return self.is_unused or self.leaves_out(node) or node in self.replaced

    def leaves_out(self, node: str | None) -> bool:
        return bool(node and self.nodes) and node not in self.nodes


def nodes_of_loads(workload: Workload, phases: RunPhases) -> set[str]:
    """Return the nodes to which the loads on a workload's keys were limited, or an empty set."""
    sharing = [
        each
        for each in phases.workloads
        if each.key_name == workload.key_name and each.on.name == workload.on.name
    ]
    if any(each.nodes is None for each in sharing):
        return set()
    names = {each.name for each in sharing}
    loads = (load for block in phases.blocks for load in block.loads if load.name in names)
    return {node for load in loads for node in load.nodes}
