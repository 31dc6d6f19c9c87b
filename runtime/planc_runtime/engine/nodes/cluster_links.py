"""The pairs of clusters of which one uses the other, as the plan declares or the backend saw."""

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.interfaces.backend import ObservesCalls


def observed_calls(topology: Topology) -> list[tuple[ClusterNode, ClusterNode]] | None:
    """Return each pair of nodes of which the first has called the second, or None if unknown."""
    calls = topology.world.calls() if isinstance(topology.world, ObservesCalls) else None
    if calls is None:
        return None
    nodes = {each.machine: each for each in topology.nodes()}
    return [(nodes[a], nodes[b]) for a, b in calls if a in nodes and b in nodes]


def cluster_links(topology: Topology) -> set[tuple[str, str]]:
    """Return each pair of clusters of which the first uses the second."""
    seen = {(a.cluster, b.cluster) for a, b in observed_calls(topology) or ()}
    return topology.dependencies | seen


def linked_clusters(topology: Topology, names: set[str]) -> set[str]:
    """Return some clusters and all that links lead to. If no link can be known, return all."""
    links = cluster_links(topology)
    if not links and observed_calls(topology) is None:
        return set(topology.clusters)
    while more := {name for pair in links if not names.isdisjoint(pair) for name in pair} - names:
        names = names | more
    return names


def lone_nodes(topology: Topology) -> list[str]:
    """Return the display names of the nodes whose data no other node can hold.

    Such a node is the only one of its cluster, and that cluster has no link to another.
    """
    clusters, sees_traffic = topology.clusters, observed_calls(topology) is not None
    # No backend sees a call over a localhost that two clusters share.
    declared = (each.declaration for each in topology.nodes())
    is_shared = any(each is not None and each.network_of for each in declared)
    if len(clusters) > 1 and (is_shared or not sees_traffic):
        return []
    linked = {name for pair in cluster_links(topology) if pair[0] != pair[1] for name in pair}
    unlinked = (nodes for name, nodes in clusters.items() if name not in linked)
    return [nodes[0].display_name for nodes in unlinked if len(nodes) == 1]
