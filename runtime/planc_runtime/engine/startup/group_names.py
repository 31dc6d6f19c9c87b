"""Publisher of the DNS names of groups: clusters, their aliases, node labels and services."""

import contextlib
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.errors import CannotRun, NotSupported
from planc_runtime.faults.capability_checks import require
from planc_runtime.interfaces.backend import MovesNames, ReportsMissing, ServesNames
from planc_runtime.plan.declarations.entities import Cluster
lazy from planc_runtime.faults.moving_names import MovingName

DNS_PORT = 53


@dataclass(slots=True)
class GroupNames:
    topology: Topology
    _clusters: list[Cluster] = field(default_factory=list)
    _unlisted: set[ClusterNode] = field(default_factory=set)

    def publish(self, clusters: Sequence[Cluster]) -> None:
        """Add the names of clusters that have been placed. Raises NotSupported for aliases that
        the world cannot resolve.
        """
        world = self._world()
        if world is None:
            if any(cluster.aliases or cluster.node_aliases for cluster in clusters):
                raise self._not_supported()
            return
        self._clusters += clusters
        nodes = self.topology.nodes()
        groups: dict[str, dict[str, None]] = {}
        for rank in self._ranks():
            taken = set(groups)
            for name, node in rank:
                if name.lower() not in taken:
                    groups.setdefault(name.lower(), {})[node.placement.address] = None
        own_names = {name for each in self._clusters for name in (each.name, *each.aliases)}
        world.set_names(
            {name: list(addresses) for name, addresses in groups.items()},
            ipv4_only=[
                node.machine
                for node in nodes
                if node.machine in own_names and node.host == node.placement.address
            ],
            name_servers=[n.machine for n in nodes if DNS_PORT in n.placement.ports.values()],
        )
        for node in nodes:
            if node.spare and not node.starts:
                self.set_listed(node, False)
        for cluster in clusters:
            for name, target in cluster.node_aliases:
                self._add_moving_name(cluster, name.lower(), target)
        # Such a name takes precedence over a label or a service, which were just published.
        for moving in self.topology.moving_names.values():
            moving.publish()

    def follow_role(self, node: ClusterNode, role: str | None) -> None:
        """Move the names of a role to a node that reports it, before `last_role` is updated.

        A deposed leader that still claims the role does not get them back from its successor.
        """
        for name in self.topology.moving_names.values():
            if role is None or (name.role, name.home.cluster) != (role, node.cluster):
                continue
            home = self.topology.node_on(name.home.machine)
            is_vacant = home.last_role != role or not home.running
            if home is not node and (is_vacant or node.last_role != role):
                name.home = node
                with contextlib.suppress(CannotRun):
                    name.publish()

    def _add_moving_name(self, cluster: Cluster, name: str, target: str) -> None:
        world, nodes = self.topology.world, self.topology.nodes_of(cluster.name)
        require("move_name", world)
        assert isinstance(world, MovesNames)
        named = next((node for node in nodes if node.name == target), None)
        if named is None and not any(target in node.service.roles for node in nodes):
            raise CannotRun(
                f"`{target}` is neither a node nor a role of the cluster `{cluster.name}`",
                help=f'write `alias "{name}" to {nodes[0].name}`',
            )
        self.topology.moving_names[name] = MovingName(
            name,
            named or min(nodes, key=lambda node: node.spare),
            None if named else target,
            lambda to: world.point_name(name, self.topology.node_on(to.machine).placement.address),
        )

    def set_listed(self, node: ClusterNode, listed: bool) -> None:
        if node.declaration is not None and node.declaration.network_of is not None:
            return  # The address belongs to another node.
        if listed != (node in self._unlisted) or (world := self._world()) is None:
            return
        self._unlisted ^= {node}
        # The verdict reports a test network that has broken down.
        with contextlib.suppress(CannotRun):
            world.set_listed(node.placement.address, listed)

    def _ranks(self) -> Iterator[list[tuple[str, ClusterNode]]]:
        """Yield the names with their nodes, in the order of precedence."""
        nodes, nodes_of = self.topology.nodes(), self.topology.nodes_of
        yield [(node.machine, node) for node in nodes]
        yield [
            (name, node)
            for cluster in self._clusters
            for name in (cluster.name, *cluster.aliases)
            for node in nodes_of(cluster.name)
        ]
        yield [(node.label, node) for node in nodes if node.label]
        yield [(node.service.name, node) for node in nodes]

    def _world(self) -> ServesNames | None:
        world = self.topology.world
        resolves = not world.capabilities.isdisjoint({"fail_names", "names"})
        return world if resolves and isinstance(world, ServesNames) else None

    def _not_supported(self) -> NotSupported:
        world = self.topology.world
        reason = world.missing.get("fail_names") if isinstance(world, ReportsMissing) else None
        return NotSupported(world.name, "resolve aliases" + (f" here: {reason}" if reason else ""))
