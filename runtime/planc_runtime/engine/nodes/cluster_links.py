"""The pairs of clusters of which one uses the other, as the plan declares or the backend saw."""

from __future__ import annotations

from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.interfaces.backend import ObservesCalls


def cluster_links(topology: Topology) -> set[tuple[str, str]]:
    """Return each pair of clusters of which the first uses the second."""
    clusters = {node.machine: node.cluster for node in topology.nodes()}
    calls = topology.world.calls() if isinstance(topology.world, ObservesCalls) else ()
    seen = {(clusters[a], clusters[b]) for a, b in calls or () if a in clusters and b in clusters}
    return topology.dependencies | seen


def lone_nodes(topology: Topology) -> list[str]:
    """Return the display names of the nodes whose data no other node can hold.

    Such a node is the only one of its cluster, and that cluster has no link to another.
    """
    world, clusters = topology.world, topology.clusters
    sees_traffic = isinstance(world, ObservesCalls) and world.calls() is not None
    # No backend sees a call over a localhost that two clusters share.
    declared = (each.declaration for each in topology.nodes())
    is_shared = any(each is not None and each.network_of for each in declared)
    if len(clusters) > 1 and (is_shared or not sees_traffic):
        return []
    linked = {name for pair in cluster_links(topology) if pair[0] != pair[1] for name in pair}
    unlinked = (nodes for name, nodes in clusters.items() if name not in linked)
    return [nodes[0].display_name for nodes in unlinked if len(nodes) == 1]
