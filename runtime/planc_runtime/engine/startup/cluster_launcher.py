"""Launcher that allocates the nodes of all of a scenario's clusters and then starts the clusters.

Clusters start concurrently, except that a cluster waits for its dependencies.
"""

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass

from planc_runtime.engine.control_hooks import ControlHooks
from planc_runtime.engine.monitor.metrics_scraper import MetricsScraper
from planc_runtime.engine.monitor.status_poller import Observer
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.startup.cluster_initializer import ClusterStarter
from planc_runtime.engine.startup.earlier_data_reader import EarlierDataReader
from planc_runtime.engine.startup.group_names import GroupNames
from planc_runtime.engine.startup.launch_settings import LaunchBuilder
from planc_runtime.engine.startup.node_placement import NodePlacer
from planc_runtime.engine.startup.start_order import dependencies_of
from planc_runtime.engine.startup.start_waiter import StartWaiter
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.task_groups import run_concurrently
from planc_runtime.engine.usercode.dispatcher import UserCode
from planc_runtime.interfaces.external_nodes import PreparesReadyNodes
from planc_runtime.plan.declarations.entities import Cluster
lazy from planc_runtime.engine.startup.baseline_network_setup import apply_normal_links


@dataclass(frozen=True, slots=True)
class ClusterLauncher:
    """Launcher that takes clusters from their declarations to ready nodes."""

    topology: Topology
    context: EvalContext
    recorder: Recorder
    user_code: UserCode
    observer: Observer
    scraper: MetricsScraper
    controls: ControlHooks
    placer: NodePlacer
    launch_builder: LaunchBuilder
    cluster_starter: ClusterStarter
    waiter: StartWaiter
    group_names: GroupNames
    earlier_data: EarlierDataReader

    async def launch(
        self, clusters: Sequence[Cluster], before_start: Callable[[], Awaitable[None]] | None = None
    ) -> None:
        """Start clusters concurrently. Raises CannotRun or NotSupported.

        `before_start` arms the faults or the trace of a scenario that tests the first start.
        """
        world, placed = self.topology.world, self.topology.clusters
        depends = dependencies_of(clusters)
        self.topology.dependencies |= {(n, e.cluster) for n in depends for e in depends[n]}
        await self.placer.place(clusters)
        for cluster in clusters:
            self.launch_builder.prepare_launches(cluster, placed[cluster.name])
        nodes = [node for cluster in clusters for node in placed[cluster.name]]
        self.group_names.publish(clusters)
        # An error in a user module is reported before any node has started.
        await self.user_code.import_all(node.service for node in nodes)
        await self.launch_builder.prepare_images((node, node.launch) for node in nodes)
        for cluster in (e for e in clusters if e.links is not None or e.retransmit is not None):
            await apply_normal_links(
                cluster, placed[cluster.name], world, self.context, self.recorder
            )
        if before_start is not None:
            await before_start()
        with self.controls.setup(), self.waiter.reporting_slow_start(nodes):
            start, is_tested = self.cluster_starter.start_cluster, before_start is not None
            starts = (start(e, depends[e.name], is_under_test=is_tested) for e in clusters)
            await self.waiter.unless_stranded(nodes, run_concurrently(starts))
            await self.waiter.wait_settled(nodes)
        if isinstance(world, PreparesReadyNodes):
            await world.prepare_ready_nodes([node.machine for node in nodes])
        self.topology.ready_at |= dict.fromkeys(depends, world.now())
        for cluster in clusters:
            await self.observer.wait_for_first_status(placed[cluster.name])
            self.scraper.watch(placed[cluster.name])
        with self.controls.setup():
            await self.earlier_data.read(clusters)
        await self.controls.nodes_ready(nodes)
