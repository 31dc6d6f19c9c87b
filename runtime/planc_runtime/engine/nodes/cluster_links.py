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
