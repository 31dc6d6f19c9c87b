"""Construction of the components that start nodes and replace them with other versions."""

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

from planc_runtime.engine.nodes.certificates import Certificates
from planc_runtime.engine.nodes.node import ClusterNode, NodeListener
from planc_runtime.engine.probes.hook_runner import HookRunner
from planc_runtime.engine.startup.cluster_initializer import ClusterStarter
from planc_runtime.engine.startup.cluster_launcher import ClusterLauncher
from planc_runtime.engine.startup.earlier_data_reader import EarlierDataReader
from planc_runtime.engine.startup.group_names import GroupNames
from planc_runtime.engine.startup.image_preparation import progress_reporter
from planc_runtime.engine.startup.launch_settings import LaunchBuilder
from planc_runtime.engine.startup.node_placement import NodePlacer
from planc_runtime.engine.startup.node_starter import NodeStarter
from planc_runtime.engine.startup.start_waiter import StartWaiter
from planc_runtime.engine.upgrades.rollouts import Rollouts
from planc_runtime.engine.upgrades.upgrader import Upgrader
from planc_runtime.engine.upgrades.version_builder import VersionBuilder
from planc_runtime.engine.wiring.monitoring import Monitoring
from planc_runtime.engine.wiring.requests import Requests
from planc_runtime.engine.wiring.state import RunState
from planc_runtime.faults.injector import FaultInjector
lazy from planc_runtime.engine.startup.setup_sharing import SetupSharing


@dataclass(frozen=True, slots=True)
class Startup:
    launch_builder: LaunchBuilder
    waiter: StartWaiter
    upgrader: Upgrader


def build_startup(run: RunState, monitoring: Monitoring, requests: Requests) -> Startup:
    config, topology, context, faults = run.config, run.topology, run.context, run.faults
    launch_builder = LaunchBuilder(
        config, run.world, context, requests.certificates, run.time_limit, topology.clusters
    )
    waiter = StartWaiter(
        topology,
        context,
        monitoring.readiness,
        monitoring.supervisor,
        monitoring.exits,
        progress_reporter(config),
    )
    versions = VersionBuilder(config, run.world, context, monitoring.user_code, launch_builder)
    on_injected = requests.controls.fault_injected
    rollouts = Rollouts(config, topology, context, faults, waiter, on_injected)
    upgrader = Upgrader(topology, context, faults, versions, waiter, on_injected, rollouts)
    return Startup(launch_builder, waiter, upgrader)


def build_launcher(
    run: RunState,
    monitoring: Monitoring,
    requests: Requests,
    startup: Startup,
    injectors: Callable[..., FaultInjector],
) -> ClusterLauncher:
    config, topology, context = run.config, run.topology, run.context
    group_names = GroupNames(topology)
    listener = _node_listener(run, monitoring, requests.certificates, group_names)
    placer = NodePlacer(topology, context, listener, config.folder.absolute() / "logs", config)
    waiter, sharing = startup.waiter, None
    if config.options.setup_copies is not None:
        sharing = SetupSharing(
            config, topology, monitoring.user_code, monitoring.observer, requests.executor, waiter
        )
    node_starter = NodeStarter(config, topology, context, monitoring.commands, waiter, sharing)
    return ClusterLauncher(
        topology,
        context,
        run.recorder,
        monitoring.user_code,
        monitoring.observer,
        monitoring.scraper,
        requests.controls,
        placer,
        startup.launch_builder,
        ClusterStarter(topology, monitoring.observer, injectors, node_starter),
        waiter,
        group_names,
        EarlierDataReader(config, topology, run.oplog, requests.client_factory),
    )


def _node_listener(
    run: RunState, monitoring: Monitoring, certificates: Certificates, group_names: GroupNames
) -> NodeListener:
    def watch(node: ClusterNode) -> None:
        monitoring.observer.watch(node)
        monitoring.supervisor.watch(node)

    return NodeListener(
        run.recorder.emit,
        partial(monitoring.exits.check, is_starting=True),
        watch,
        run.observations.unknown_reason,
        certificates.for_probes,
        group_names.set_listed,
        HookRunner(run.context, monitoring.commands, monitoring.readiness).run,
        run.observations.changed,
        group_names.follow_role,
        run.config.strategy.restores_files,
    )
