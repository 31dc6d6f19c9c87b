"""The world of one scenario on the `kubernetes` backend."""

import asyncio
import contextvars
from collections.abc import Iterable, Mapping, Sequence
from contextlib import AsyncExitStack, suppress
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from tempfile import TemporaryDirectory

from planc_runtime.backend_support.data_path import make_folder
from planc_runtime.backends.kubernetes.api_thread import ApiThread, Connect
from planc_runtime.backends.kubernetes.commands import PodCommands, RunnerCommand
from planc_runtime.backends.kubernetes.container_observer import ContainerObserver
from planc_runtime.backends.kubernetes.deployer import Deployer
from planc_runtime.backends.kubernetes.event_log import write_event_log
from planc_runtime.backends.kubernetes.faults import PodFaults
from planc_runtime.backends.kubernetes.faults.disruptions import Disruptions
from planc_runtime.backends.kubernetes.image_nodes.factory import ImageNodes
from planc_runtime.backends.kubernetes.image_nodes.node import ImageNode
from planc_runtime.backends.kubernetes.mock_host import MockHost
from planc_runtime.backends.kubernetes.pod_files import data_directory
from planc_runtime.backends.kubernetes.pod_tracker import PodTracker
from planc_runtime.backends.kubernetes.release_node import ReleaseNode, Removals
from planc_runtime.backends.kubernetes.releases import AttachedCluster, Releases
from planc_runtime.backends.kubernetes.rollouts import Rollouts
from planc_runtime.backends.kubernetes.services import find_entrances, service_ports
from planc_runtime.errors import CannotRun, NotSupported, PlancError
from planc_runtime.interfaces.backend import HOST, FaultHandle, HostCommand, Settings
from planc_runtime.interfaces.external_nodes import HandBack, OtherLog
from planc_runtime.interfaces.fault_evidence import Evidence
from planc_runtime.interfaces.fault_rules import LinkRule, Pairs, Ports
from planc_runtime.interfaces.images import ProjectRun
from planc_runtime.interfaces.node import Launch, Node, Placement
from planc_runtime.interfaces.node_commands import NODE_PROGRAMS, CommandResult, NodeCommand
from planc_runtime.interfaces.targets import ClusterTarget, PodChange
from planc_runtime.kubernetes_api.agent_container import faults_on
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.errors import ApiError
from planc_runtime.kubernetes_api.journal import Journal
from planc_runtime.kubernetes_api.resources import EVENTS, SERVICES
from planc_runtime.kubernetes_api.settings import RunSettings
from planc_vocabulary.faults import FAULTS, ON_PORT

RECOVERY_TIMEOUT = 120.0
"""Seconds for an adopted release to get ready after a scenario."""
_BACK_OFF_TIMEOUT = 330.0
"""The same, if the scenario has made kubelet delay a restart."""
_OWN_CAPABILITIES = frozenset({"delete_pod", "evict", "rollout", "names"})
_NO_DRAIN = "draining a Kubernetes node needs the option --allow-drain"


class KubernetesWorld:
    """A `World` of pods. All clients, mocks and probes share the runner pod's address."""

    name = "kubernetes"
    real_time = True
    shares_client_address = True

    def __init__(
        self, settings: Settings, run: RunSettings, client: Client, connect: Connect
    ) -> None:
        self._settings = settings
        self._run = run
        self._client = client
        self._logs = settings.directory.absolute() / "logs"
        self._links = TemporaryDirectory(prefix="planc-addresses-")
        self._thread = ApiThread(connect)
        self._tracker = tracker = PodTracker(client)
        self._loop = asyncio.get_running_loop()
        self._began, self._began_at = self._loop.time(), datetime.now(UTC)
        self._containers = containers = ContainerObserver(
            client, run, tracker, self._logs, self.now
        )
        self._event_log: OtherLog | None = None
        self._removals = Removals()
        self._nodes: dict[str, ReleaseNode | ImageNode] = {}
        self._release_nodes: dict[str, ReleaseNode] = {}
        self._service_remarks: list[str] = []
        self._has_started = False
        self.running_systems: set[str] = set()
        self._hosts: set[str] = set()
        self._runner_commands: list[RunnerCommand] = []
        journal = Journal(client, run.run_id)
        self._deployer = deployer = Deployer(client, run, journal, containers)
        self._releases = releases = Releases(client, run, tracker, deployer, containers)
        self._images = ImageNodes(settings, run, client, self._thread, tracker, deployer)
        self._faults = PodFaults(client, run, tracker, settings.seed)
        self._disruptions = Disruptions(
            client, journal, tracker, self._release_nodes, self._removals, containers
        )
        self._rollouts = Rollouts(
            client, journal, tracker, releases, deployer, self._removals, containers
        )
        self._commands = PodCommands(client, tracker, self._nodes)
        drain = frozenset({"drain"} if run.allow_drain else ())
        self.capabilities = self._faults.capabilities | _OWN_CAPABILITIES | drain
        self.missing = {**self._faults.missing, **({} if drain else {"drain": _NO_DRAIN})}
        NODE_PROGRAMS.set(self._commands.run_for_client)

    def now(self) -> float:
        return self._loop.time() - self._began

    @property
    def deploys(self) -> bool:
        return not self._run.adopt

    @property
    def shares_data(self) -> bool:
        """See `SharesData`. The engine asks before any cluster is attached."""
        return self._run.adopt or (self._settings.may_adopt and not self._run.owns_namespace)

    @property
    def broken(self) -> str | None:
        errors = [self._tracker.error, *(node.copier.error for node in self._nodes.values())]
        return next(
            (each.message for each in errors if each), self._faults.broken or self._images.broken
        )

    @property
    def remarks(self) -> list[str]:
        parts = (self._containers, self._images.shared, self._faults)
        return [*self._service_remarks, *(remark for each in parts for remark in each.remarks)]

    @property
    def other_logs(self) -> list[OtherLog]:
        return [*self._containers.logs, *filter(None, [self._event_log])]

    # --- nodes and hosts

    async def attach(self, target: ClusterTarget) -> Sequence[Node] | None:
        """See `AttachesClusters`."""
        if target.pods is None:
            return None
        make_folder(self._logs)
        cluster = await self._releases.attach(target, target.pods)
        if cluster.installation is None:
            # Pods get new names, and different selectors can choose the pods of one controller.
            self.running_systems.update(
                str(each or cluster.pods.name) for each in cluster.workloads
            )
        return [await self._release_node(name, cluster) for name in target.nodes]

    async def prepare_ready_nodes(self, nodes: Sequence[str]) -> None:
        """See `PreparesReadyNodes`. A program that is still starting would seem to leave room."""
        clusters = [each for each in self._releases.clusters if each.target.nodes[0] in nodes]
        await asyncio.gather(*map(self._open_services, clusters))
        targets = [each.target for each in clusters]
        needs = {
            # The host of a node has the cluster's name as a prefix if its own name is taken.
            host: _capabilities(
                faults_on(
                    each.cluster,
                    host.removeprefix(f"{each.cluster}-"),
                    self._settings.faults,
                    each.fault_targets,
                )
            )
            for each in targets
            for host in each.nodes
        }
        await self._faults.prepare_each(needs)
        self._has_started = True

    async def _open_services(self, cluster: AttachedCluster) -> None:
        """Make clients use the Services of a Deployment. The pods of a StatefulSet have roles."""
        if not all(each and each.kind == "deployment" for each in cluster.workloads):
            return
        nodes = [self._release_nodes[name] for name in cluster.target.nodes]
        pod, ports = nodes[0].pod, nodes[0].placement.ports
        if pod.address:
            services = await self._client.list(SERVICES)
            offered = service_ports(services, pod.body, self._run.namespace)
            entrances = await find_entrances(cluster.target.cluster, offered, pod.address, ports)
            self._service_remarks += entrances.remarks
            for node in nodes:
                node.placement = replace(node.placement, balancers=entrances.balancers)

    async def _release_node(self, name: str, cluster: AttachedCluster) -> ReleaseNode:
        pod = self._tracker[name]
        named = {each.get("name"): each for each in pod.container_spec.get("ports") or []}
        ports = dict(cluster.target.ports)
        for key in (key for key, number in cluster.target.ports.items() if not number):
            if key not in named:
                raise CannotRun(
                    f"the port `{key}` has no number, and pod {pod.pod} has no port of that name",
                    help="give the port its number in the service",
                )
            ports[key] = named[key]["containerPort"]
        log, link = self._logs / f"{name}.log", Path(self._links.name, name)
        placement = Placement(name, pod.address, ports, data_directory(pod), log, None, link)
        node = ReleaseNode(
            placement,
            self._client,
            self._thread,
            self._tracker,
            self._faults,
            self._removals,
            self._containers,
        )
        self._nodes[name] = self._release_nodes[name] = node
        await node.open(adopted=cluster.installation is None)
        return node

    async def create_node(self, name: str, ports: dict[str, int]) -> Node:
        make_folder(self._logs)
        if name in self._hosts:
            return MockHost(name, self._run.runner_address, ports, self._logs)
        if self._run.adopt:
            raise CannotRun(
                f"the node {name} is not a pod of a running release, and --adopt deploys nothing",
                help="name its cluster's pods with `statefulset`, `deployment` or `selector`",
            )
        node = self._nodes[name] = await self._images.create(name, ports)
        on_links = {each.capability for each in FAULTS.values() if each.category == "link"}
        await self._faults.prepare(
            [name], _capabilities(self._settings.faults) & {*on_links, ON_PORT}
        )
        return node

    async def prepare_containers(self, launches: Mapping[str, Launch], run: ProjectRun) -> None:
        """Probe the images and fill the volumes of nodes; see `PreparesContainers`."""
        work = (self._images.nodes[name].spec_of(each) for name, each in launches.items())
        for result in await asyncio.gather(*work, return_exceptions=True):
            if isinstance(result, BaseException):
                raise result

    def host(self, name: str) -> contextvars.Context:
        if name in self._nodes or name.startswith("caller-"):
            raise NotSupported(self.name, "give a caller an address of its own")
        self._hosts.add(name)
        context = contextvars.copy_context()
        context.run(HOST.set, name)
        return context

    def set_names(
        self,
        groups: Mapping[str, Sequence[str]],
        ipv4_only: Sequence[str],
        name_servers: Sequence[str],
    ) -> None:
        """See `ServesNames`. Only nodes that planc starts resolve these names."""
        self._images.set_names(groups)

    def set_listed(self, address: str, listed: bool) -> None:
        self._images.set_listed(address, listed)

    # --- commands

    async def run_in_node(self, node: str, command: NodeCommand) -> CommandResult:
        return await self._commands.run(node, command)

    async def exec_command(self, host: str, command: HostCommand) -> RunnerCommand:
        """See `CanExec`. The engine uses it only for the hosts of clients."""
        make_folder(command.output.parent)
        self._runner_commands.append(running := await RunnerCommand.start(command))
        return running

    def open_socket_channel(self) -> None:
        return None

    # --- faults

    async def impair(self, pairs: Pairs, rule: LinkRule) -> FaultHandle:
        return await self._faults.impair(pairs, rule)

    async def impair_port(self, pairs: Pairs, rule: LinkRule, ports: Ports) -> FaultHandle:
        return await self._faults.impair_port(pairs, rule, ports)

    async def pause(self, node: str) -> FaultHandle:
        return await self._nodes[node].pause()

    async def send_signal(self, node: str, name: str) -> Evidence:
        return await self._nodes[node].send_signal(name)

    async def delete_pod(self, node: str) -> FaultHandle:
        return await self._disruptions.delete_pod(self._of_release(node))

    async def evict(self, node: str) -> FaultHandle:
        return await self._disruptions.evict(self._of_release(node))

    async def drain(self, node: str) -> FaultHandle:
        if not self._run.allow_drain:
            raise NotSupported(self.name, f"drain here: {_NO_DRAIN}")
        return await self._disruptions.drain(self._of_release(node))

    def colocated(self, node: str) -> Sequence[str]:
        return self._disruptions.colocated(self._of_release(node))

    async def roll_out(self, nodes: Sequence[str], change: PodChange) -> Evidence:
        return await self._rollouts.roll_out([self._of_release(each) for each in nodes], change)

    def _of_release(self, node: str) -> str:
        if node not in self._release_nodes:
            raise NotSupported(
                self.name,
                f"replace the pod of {node}, because no controller manages it",
                help="deploy its cluster from `manifests` or a `chart`, or use `restart`",
            )
        return node

    # --- the end of the scenario

    async def hand_back(self) -> HandBack:
        """See `HandsBack`."""
        unhealthy: list[str] = []
        try:
            await self._disruptions.close()
            for cluster in self._releases.clusters:
                if cluster.installation is None:
                    unhealthy += await self._recover(cluster)
        except PlancError as error:
            unhealthy.append(f"its state is unknown: {error.message}")
        sidecars = await self._containers.watch_sidecars() if self._has_started else []
        await self._containers.flush()
        with suppress(ApiError):
            events = await self._client.list(EVENTS)
            make_folder(self._logs)
            runner = self._run.runner_pod
            self._event_log = write_event_log(events, self._began_at, runner, self._logs)
        return HandBack(unhealthy, list(self._removals.foreign.values()), sidecars)

    async def _recover(self, cluster: AttachedCluster) -> list[str]:
        """Undo what outlasts the scenario's faults, and return what keeps the cluster unhealthy."""
        nodes = [self._release_nodes[name] for name in cluster.target.nodes]
        for name in cluster.target.nodes:
            await self._faults.release(name)
        if problem := await self._rollouts.restore(cluster):
            return [problem]
        limit = _BACK_OFF_TIMEOUT if any(each.was_ended for each in nodes) else RECOVERY_TIMEOUT
        with suppress(TimeoutError):
            async with asyncio.timeout(limit):
                await self._tracker.until(lambda: all(each.healthy for each in nodes))
        unwell = [each for each in nodes if not each.healthy]
        return [f"{each.placement.name}: {each.pod.obstacle()}" for each in unwell]

    async def close(self) -> None:
        """Heal the faults, leave adopted releases running, and remove everything else."""
        async with AsyncExitStack() as stack:
            stack.callback(self._links.cleanup)
            stack.push_async_callback(self._client.close)
            stack.push_async_callback(self._thread.close)
            stack.push_async_callback(self._deployer.remove)
            stack.push_async_callback(self._containers.close)
            stack.push_async_callback(self._tracker.close)
            for node in self._nodes.values():
                stack.push_async_callback(node.close)
            stack.push_async_callback(self._rollouts.close)
            stack.push_async_callback(self._disruptions.close)
            stack.push_async_callback(self._faults.close)
            for command in self._runner_commands:
                stack.push_async_callback(command.kill)


def _capabilities(faults: Iterable[str]) -> frozenset[str]:
    return frozenset(FAULTS[each].capability if each in FAULTS else each for each in faults)
