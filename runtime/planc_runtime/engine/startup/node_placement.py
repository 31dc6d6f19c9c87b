"""Creation of a cluster's nodes, with a name, network address and directory reserved for each."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from planc_runtime.engine.nodes.node import ClusterNode, NodeListener
from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.nodes.topology import OBSERVER, TESTER, Topology
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.task_groups import run_concurrently
from planc_runtime.errors import NotSupported
from planc_runtime.interfaces.backend import ReportsMissing, World
from planc_runtime.interfaces.external_nodes import AttachesClusters, DeploysReleases
from planc_runtime.interfaces.images import SharesNetworks
from planc_runtime.interfaces.node import Node, Placement
from planc_runtime.interfaces.targets import InjectsThroughHooks
from planc_runtime.plan.declarations.entities import Cluster, Nodes
from planc_runtime.plan.expressions.expr import ErrorExpr
from planc_runtime.plan.values.scope import Scope
from planc_runtime.plan.values.value_range_checks import check_limit
from planc_vocabulary import limits
lazy from planc_runtime.backend_support.sandbox_request import Gaps
lazy from planc_runtime.engine.startup.target_rendering import render_target, unplanted_reason
lazy from planc_runtime.interfaces.sandboxes import HasSandbox
lazy from planc_runtime.interfaces.setups import SharesSetups


@dataclass(frozen=True, slots=True)
class NodePlacer:
    """Factory of a cluster's nodes."""

    topology: Topology
    context: EvalContext
    listener: NodeListener
    log_folder: Path
    config: ScenarioConfig
    _node_names: set[str] = field(init=False, default_factory=set)

    async def place(self, clusters: Sequence[Cluster]) -> None:
        """Add clusters to the topology, with an address and directories for every node."""
        # Hand-written code may compute the name of a cluster, which its declaration then lacks.
        names = {*self.topology.clusters, *(each.name for each in clusters)}
        self.topology.has_several_clusters = len(names | self.config.declaration.cluster_names) > 1
        if self.config.options.setup_copies is not None:
            self._reserve_addresses(clusters)
        if not isinstance(self.topology.world, AttachesClusters):
            for cluster in sorted(clusters, key=lambda each: each.network_of is not None):
                self.topology.clusters[cluster.name] = await self._place_cluster(cluster)
            return
        placed: dict[str, list[ClusterNode]] = {}

        async def place_one(cluster: Cluster) -> None:
            placed[cluster.name] = await self._place_cluster(cluster)

        # A release may need another one in order to start.
        await run_concurrently(map(place_one, clusters))
        self.topology.clusters |= {cluster.name: placed[cluster.name] for cluster in clusters}

    def _reserve_addresses(self, clusters: Sequence[Cluster]) -> None:
        """Scenarios share a `setup` only at equal addresses, but name clusters in any order."""
        if isinstance(world := self.topology.world, SharesSetups):
            scope = self.context.scope()
            names = {name for cluster in clusters for name, _ in _node_names(cluster, scope)}
            world.reserve_addresses(sorted(names))

    async def _place_cluster(self, cluster: Cluster) -> list[ClusterNode]:
        named = list(_node_names(cluster, self.context.scope()))
        machines = {self._reserve_host(name, cluster): members for name, members in named}
        placed: list[ClusterNode] = []
        for (name, members), machine, created in zip(
            named, machines, await self._create(cluster, machines), strict=True
        ):
            node = ClusterNode(
                name,
                cluster.name,
                len(placed) + 1,
                members.service,
                created,
                self.listener,
                self.log_folder / f"{machine}.log",
                zone=members.zone,
                spare=members.spare,
                label=members.name,
                displays_cluster=self.topology.has_several_clusters,
            )
            node.ip6 = _ip6(created.placement, self.topology.world)
            node.declaration, node.settings = cluster, cluster.settings
            placed.append(node)
        return placed

    def _reserve_host(self, name: str, cluster: Cluster) -> str:
        taken = (
            name in self.topology.node_hosts
            or name in self.topology.hosts
            or name in (OBSERVER, TESTER)
        )
        if name in self._node_names:
            self.topology.ambiguous_names.add(name)
        self._node_names.add(name)
        machine = f"{cluster.name}-{name}" if taken else name
        self.topology.node_hosts.add(machine)
        return machine

    async def _create(self, cluster: Cluster, machines: Mapping[str, Nodes]) -> Sequence[Node]:
        world = self.topology.world
        created: dict[str, Node] = {}

        async def create(machine: str) -> None:
            if machines[machine].service.sandbox:
                self._prepare_sandbox(machine)
            created[machine] = await world.create_node(
                machine, dict(machines[machine].service.ports)
            )

        if not isinstance(world, AttachesClusters):
            for machine in machines:
                if cluster.network_of is not None:
                    self._share_network(machine, cluster.network_of)
                await create(machine)
            return list(created.values())
        if cluster.pods is not None and isinstance(world, DeploysReleases):
            deployed, scope = world.deploys and cluster.release is not None, self.context.scope()
            if reason := unplanted_reason(cluster, self.config, scope, deployed=deployed):
                raise NotSupported(world.name, f"plant a bug in {cluster.name}: {reason}")
        is_running = cluster.addresses and isinstance(world, InjectsThroughHooks)
        scope = self.context.scope()
        if is_running and (reason := unplanted_reason(cluster, self.config, scope, deployed=False)):
            raise NotSupported(world.name, f"plant a bug in {cluster.name}: {reason}")
        if cluster.pods is not None or cluster.addresses:
            target = render_target(cluster, list(machines), self.config, self.context.scope())
            if (attached := await world.attach(target)) is not None:
                return attached
        await run_concurrently(map(create, machines))
        return [created[machine] for machine in machines]

    def _prepare_sandbox(self, machine: str) -> None:
        if not isinstance(world := self.topology.world, HasSandbox):
            return
        gaps = Gaps(sandbox="this host allows only a copy of the project")
        if (holder := world.prepare_sandbox(self.config.builds.withheld)) is not None:
            self.topology.sandbox_holder, gaps = holder.pid, Gaps(processes=holder.gap)
        if warning := gaps.warning(machine):
            self.config.announce(f"warning: {warning}")

    def _share_network(self, machine: str, owner: str) -> None:
        world = self.topology.world
        if not isinstance(world, SharesNetworks):
            raise NotSupported(world.name, f"put {machine} into the network of {owner}")
        world.share_network(machine, self.topology.clusters[owner][0].machine)


def _ip6(placement: Placement, world: World) -> Any:
    """Return a node's IPv6 address, or an expression that raises the reason why it has none."""
    if placement.address6 is not None:
        return placement.address6
    reason = world.missing.get("ipv6") if isinstance(world, ReportsMissing) else None
    feature = "give nodes an IPv6 address"
    return ErrorExpr(
        "ip6", NotSupported(world.name, f"{feature} here: {reason}" if reason else feature)
    )


def _node_names(cluster: Cluster, scope: Scope) -> Iterator[tuple[str, Nodes]]:
    """Yield names in order: n1, n2, ... without `as`; gw, or gw1, gw2, ... with `as gw`."""
    numbered = 0
    for members in cluster.members:
        count = int(check_limit(limits.NODES, number(members.count, scope)))
        for position in range(1, count + 1):
            if members.name is None:
                numbered += 1
                yield f"n{numbered}", members
            else:
                yield members.name if count == 1 else f"{members.name}{position}", members
