"""Registry of a running scenario's clusters, nodes, mock servers and client hosts."""

import asyncio
import os
from collections.abc import Callable, Sequence
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.faults.reply_cuts import ReplyCuts
from planc_runtime.interfaces.backend import World
from planc_runtime.interfaces.node import NodeState
from planc_runtime.interfaces.targets import shares_data
from planc_vocabulary.cluster_tag import ClusterTag

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.faults.hang_up_switches import Switches
    from planc_runtime.faults.moving_names import MovingName

OBSERVER = "planc"
"""The host that probes come from. Link faults never affect it."""
TESTER = "tester"
"""The host that steps come from. Link faults affect it like any other client."""

_BLOCKED: ContextVar[tuple[object, ...]] = ContextVar("planc_blocked_branches", default=())
"""The branches that cannot go on before the current statement has ended."""


@dataclass(slots=True)
class Topology:
    world: World
    clusters: dict[str, list[ClusterNode]] = field(default_factory=dict)
    mocks: dict[str, object] = field(default_factory=dict)
    node_hosts: set[str] = field(default_factory=set)
    """The host names that nodes have taken."""
    sandbox_holder: int | None = None
    """The pid of the `SandboxHolder`, if a node has a sandbox."""
    hosts: dict[str, None] = field(default_factory=dict)
    """The hosts of clients, callers and mocks, in the order of their first use."""
    ready_at: dict[str, float] = field(default_factory=dict)
    """For each cluster, the time at which it and the clusters launched with it were ready."""
    dependencies: set[tuple[str, str]] = field(default_factory=set, kw_only=True)
    """The pairs of clusters of which the first waits for the second to start."""
    has_earlier_data: bool = False
    has_several_clusters: bool = False
    """It includes clusters that start later, because a node's display name must never change."""
    hang_up_switches: Switches = field(init=False, default_factory=dict)
    reply_cuts: ReplyCuts = field(init=False, default_factory=ReplyCuts)
    moving_names: dict[str, MovingName] = field(init=False, default_factory=dict)
    ambiguous_names: set[str] = field(init=False, default_factory=set)
    """The names that nodes of several clusters have."""
    key_suffix: str = field(init=False, default="")
    """The end of every key's name, if the nodes may hold the data of earlier runs."""
    _starters: dict[object, asyncio.Task[None]] = field(init=False, default_factory=dict)
    """The branches of the scenario that have a statement which may start a node."""

    def __post_init__(self) -> None:
        if self.has_earlier_data or shares_data(self.world):
            # It must not depend on the seed, because a replay needs fresh keys too.
            self.key_suffix = f"-{os.urandom(4).hex()}"

    def nodes(self) -> Sequence[ClusterNode]:
        return [*nodes for nodes in self.clusters.values()]

    def nodes_of(self, cluster: str) -> Sequence[ClusterNode]:
        return self.clusters.get(cluster, ())

    @property
    def may_be_sharded(self) -> bool:
        """Two shards need two nodes of a cluster, or a third node that routes to them."""
        sizes = list(map(len, self.clusters.values()))
        return sum(sizes) > 2 or 2 in sizes

    def branch(
        self, spawn: Callable[[], asyncio.Task[None]], *, may_start: bool, is_awaited: bool = True
    ) -> None:
        """See `FaultTopology`."""
        branch = object()
        token = _BLOCKED.set((*(_BLOCKED.get() if is_awaited else ()), branch))
        try:
            task = spawn()
        finally:
            _BLOCKED.reset(token)
        if may_start:
            self._starters[branch] = task
            task.add_done_callback(lambda _: self._starters.pop(branch))

    def dead_nodes(self) -> list[ClusterNode]:
        """Return the nodes that have exited by themselves, and that nothing starts in a wait."""
        if self._starters.keys() - _BLOCKED.get():
            return []
        crashed = (each for each in self.nodes() if each.state is NodeState.CRASHED)
        return [each for each in crashed if not (each.killed or each.external or each.restarting)]

    def all_dead(self, nodes: Sequence[ClusterNode]) -> str:
        """Return why a wait for any of some nodes is in vain, or "" if it may still succeed."""
        dead, started = self.dead_nodes(), list(dict.fromkeys(e for e in nodes if e.starts))
        if not started or any(each not in dead for each in started):
            return ""
        names = ", ".join(each.display_name for each in started)
        if started[1:]:
            return f"{names} have exited, and nothing restarts them"
        return f"{names} has exited, and nothing restarts it"

    def dependants_of(self, cluster: str) -> set[str]:
        """Return a cluster with those that wait for its start, also indirectly."""
        direct = (first for first, second in self.dependencies if second == cluster)
        return {cluster}.union(*map(self.dependants_of, direct))

    def dependencies_of(self, cluster: str) -> Sequence[ClusterNode]:
        """Return the nodes of the clusters that one `depends on`, also indirectly, without jobs."""
        declaration = next((each.declaration for each in self.nodes_of(cluster)), None)
        names = [each.cluster for each in declaration.depends] if declaration is not None else []
        nodes = (e for name in names for e in (*self.nodes_of(name), *self.dependencies_of(name)))
        return [each for each in dict.fromkeys(nodes) if not each.service.job]

    def tag_of(self, cluster: str) -> ClusterTag:
        nodes = self.nodes_of(cluster)
        return nodes[0].cluster_tag if nodes else ClusterTag(cluster, self.has_several_clusters)

    def watched_cuts(self) -> ReplyCuts:
        """Return the record of cut replies, for a client that may run in a forked process."""
        for node in self.nodes():
            self.reply_cuts.register(node.host, node.placement.ports.values())
        return self.reply_cuts

    def node_on(self, host: str) -> ClusterNode:
        return next(node for node in self.nodes() if node.machine == host)

    def has_unprobed(self, besides: ClusterNode) -> bool:
        """Return whether another node may have been counted as ready long before it was."""
        others = (node for node in self.nodes() if node is not besides and node.starts)
        return any(not node.service.job and not node.service.ready for node in others)

    def client_hosts(self) -> Sequence[str]:
        return list(self.hosts)

    def mock_hosts(self) -> Sequence[str]:
        return [mock_host(name) for name in self.mocks]


def mock_host(name: str) -> str:
    return f"mock-{name}"
