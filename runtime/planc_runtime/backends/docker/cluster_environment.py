"""Test cluster of one scenario on the `docker` backend, which owns its containers, network and
directories.
"""

import asyncio
import contextlib
import contextvars
import functools
import itertools
import time
from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import AbstractContextManager
from random import Random
from typing import Any

from planc_runtime.backend_support.data_path import make_folder, short_data_path
from planc_runtime.backend_support.inspection_server import InspectionServer
from planc_runtime.backend_support.io_steps.intercepted_world import InterceptedWorld
from planc_runtime.backend_support.launch import node_coverage
from planc_runtime.backend_support.node_inspection import InspectedNode
from planc_runtime.backend_support.tenancy import require_host
from planc_runtime.backends.docker import (
    capabilities,
    host_command_server,
    host_commands,
    pause_fault,
)
from planc_runtime.backends.docker.config import DockerConfig
from planc_runtime.backends.docker.container import ContainerSpec
from planc_runtime.backends.docker.container_spec_builder import SpecBuilder
from planc_runtime.backends.docker.engine_client import EngineClient
from planc_runtime.backends.docker.exec_api import ExecApi
from planc_runtime.backends.docker.exit_events import ExitWatcher
from planc_runtime.backends.docker.host_faults import DockerHostFaults
from planc_runtime.backends.docker.host_image_builder import ensure_image
from planc_runtime.backends.docker.images.store import ImageStore
from planc_runtime.backends.docker.instrumentation import Instrumentation
from planc_runtime.backends.docker.netns_client import ContainerNetwork, open_network
from planc_runtime.backends.docker.netns_holder_containers import NetworkHolders
from planc_runtime.backends.docker.node import DockerNode, HostFaultCalls
from planc_runtime.backends.docker.node_commands import ContainerCommands
from planc_runtime.backends.docker.node_disk import FileAccess, remove_journals
from planc_runtime.backends.docker.ownership_labels import Labels
from planc_runtime.backends.docker.project_files import ProjectFiles
from planc_runtime.backends.docker.reaper_client import Reaper, remove_orphans
from planc_runtime.backends.docker.storage.bind_copies import BindCopies
from planc_runtime.backends.docker.storage.scratch import Scratch
from planc_runtime.backends.docker.storage.volumes import Volumes
from planc_runtime.errors import BackendMissing, CannotRun, NotSupported, PlancError
from planc_runtime.interfaces.backend import (
    UNPREPARED,
    Damage,
    FaultHandle,
    HostCommand,
    RunningCommand,
    Settings,
)
from planc_runtime.interfaces.client_hosts import Capture
from planc_runtime.interfaces.failed_connections import FailedConnection
from planc_runtime.interfaces.fault_evidence import Evidence
from planc_runtime.interfaces.fault_rules import (
    ClockRule,
    DiskRule,
    LinkRule,
    Pairs,
    Ports,
    ResourceRule,
)
from planc_runtime.interfaces.images import ProjectRun
from planc_runtime.interfaces.node import Launch, Placement
from planc_runtime.interfaces.node_commands import NODE_PROGRAMS, CommandResult, NodeCommand
from planc_runtime.interfaces.sandboxes import Locate
from planc_runtime.linux.host_faults import interception_needs, ring_refusals
from planc_runtime.linux.host_faults.fault_rule_merging import State
from planc_runtime.linux.netns import localhost_routes
from planc_runtime.linux.netns.network import TESTER
from planc_runtime.linux.process.child_crash_evidence import confirm_crash
from planc_runtime.linux.process.procfs import Process
from planc_vocabulary.disk_outcomes import ChosenOutcome

_FIRST_PORT = 20000
"""The first port to assign if a plan requests any port. Each node has its own port space."""
_STOP_TIMEOUT = 3.0
"""Seconds allowed for killing the nodes."""


class DockerWorld(InterceptedWorld):
    """A `World` of containers. Create it with `open()`."""

    name = "docker"
    real_time = True

    def __init__(
        self, settings: Settings, engine: EngineClient, reaper: Reaper, options: DockerConfig
    ) -> None:
        self._settings = settings
        self._engine = engine
        self._reaper = reaper
        self._options = options
        self._run_labels = reaper.run_labels
        self._images = ImageStore(engine, options)
        self._nodes: dict[str, DockerNode] = {}
        self._data = short_data_path(settings)
        self._project = ProjectFiles(settings)
        self._ports = itertools.count(_FIRST_PORT)
        self._faults = DockerHostFaults(self._send_state, settings.seed)
        self._watch = ExitWatcher(engine, self._run_labels, self._on_exit)
        self._exit_tasks: set[asyncio.Task[None]] = set()
        self._network: ContainerNetwork | None = None
        self._inspections = InspectionServer(settings.directory.absolute(), self._inspect)
        self._loop = asyncio.get_running_loop()
        self._began = self._loop.time()

    @classmethod
    async def open(cls, settings: Settings, options: DockerConfig) -> DockerWorld:
        """Connect to the engine and start the test network. Raises CannotRun if either fails."""
        try:
            engine = EngineClient.connect()
        except CannotRun as error:
            raise BackendMissing(error.message, help=error.help) from None
        try:
            run_labels = Labels.new(settings.directory.absolute() / "data")
            world = cls(settings, engine, Reaper(engine, run_labels), options)
        except BaseException:
            engine.close()
            raise
        try:
            await world._set_up()
        except BaseException:
            await world.close()
            raise
        return world

    async def _set_up(self) -> None:
        for name in ("data", "logs"):
            make_folder(self._settings.directory / name)
        scratch = Scratch(self._run_labels)
        copies = BindCopies(self._engine, scratch, self._run_labels, self._settings.faults)
        self._volumes = Volumes(self._engine, scratch, copies)
        image = await self._engine.request(ensure_image, self._engine)
        await self._engine.request(remove_orphans, self._engine)
        names = self._settings.directory.absolute() / "names"
        network = await open_network(
            self._engine, self._run_labels, image, names, self._settings.seed
        )
        self._network = network
        await self._inspections.start()
        self._holders = NetworkHolders(self._engine, self._run_labels, image, network, names)
        self._specs = SpecBuilder(
            self._settings,
            self._run_labels,
            image,
            names,
            self._images,
            self._volumes,
            self._project,
            network.host_of,
        )
        self.capabilities, self.missing = capabilities.detect(
            network.capabilities, network.missing, await self._engine.request(self._engine.info)
        )
        directory = self._settings.directory
        faults = interception_needs.supported(self._settings.faults, self.capabilities)
        self._open_watches(faults, self.now, directory)
        if self._steps or self._statements:
            self.host(TESTER)
        self._instrumentation = Instrumentation(
            self._engine,
            network.rpc,
            faults,
            directory,
            self._volumes.root,
            self._watch_settings,
            coverage=self._settings.coverage,
        )
        api = ExecApi(self._engine.socket, lambda pid: network.rpc.request("kill_command", pid=pid))
        self._commands = ContainerCommands(
            self._engine,
            api,
            self._instrumentation,
            self._nodes,
            image,
            self._has_image,
            self._spec,
        )
        NODE_PROGRAMS.set(self._commands.run_for_client)
        self._began = self._loop.time()

    @property
    def network(self) -> ContainerNetwork:
        assert self._network is not None
        return self._network

    def now(self) -> float:
        return self._loop.time() - self._began

    async def create_node(self, name: str, ports: dict[str, int]) -> DockerNode:
        return self.node(self.place(name, ports))

    def share_network(self, node: str, owner: str) -> None:
        """See `SharesNetworks`."""
        self.network.owners[node] = owner

    def place(self, name: str, ports: dict[str, int]) -> Placement:
        """Reserve an address, ports and directories. Port 0 requests any port."""
        if name in self._nodes:
            raise PlancError(f"a node {name!r} already exists")
        data = self._data / name
        make_folder(data)
        address, address6 = self.network.reserve(name)
        placement = Placement(
            name=name,
            address=address,
            ports={key: port or next(self._ports) for key, port in ports.items()},
            data=data,
            log=self._settings.directory.absolute() / "logs" / f"{name}.log",
            address6=address6,
            inspector=self._inspections.address_of(name),
        )
        self._name_host(name, address, address6, is_node=True)
        self._holders.add(name)
        fault_calls = HostFaultCalls(self._send_state, self._forget, self._kill)
        node = DockerNode(
            placement,
            self._engine,
            self._specs,
            self._holders,
            fault_calls,
            self._instrumentation,
            FileAccess(self.network.rpc),
            functools.partial(localhost_routes.translate, self.network.rpc, placement),
        )
        self._nodes[name] = node
        return placement

    def node(self, placement: Placement) -> DockerNode:
        return self._nodes[placement.name]

    async def prepare_containers(self, launches: Mapping[str, Launch], run: ProjectRun) -> None:
        """Provide the images, copies and networks of nodes; see `PreparesContainers`."""
        containers = {name: launch.container for name, launch in launches.items()}
        self._holders.begin(containers)
        await self._images.prepare(launches.values(), run)
        mounts = (mount for each in containers.values() if each for mount in each.mounts)
        await self._volumes.prepare(mounts, run.outputs)
        for name, launch in launches.items():
            image, ports = await self._images.of(launch), self._nodes[name].placement.ports
            if image is not None and isinstance(ports, dict):
                ports |= {str(port): port for port in image.tcp_ports if port not in ports.values()}
        # A server such as nginx resolves the names of its peers only when it starts.
        await self._holders.ready(set(launches))

    async def image_id(self, launch: Launch) -> str | None:
        """See `IdentifiesImages`."""
        image = await self._images.of(launch)
        return None if image is None else image.id

    def uses_image(self, service: str) -> bool:
        """Return whether the programs of a service come from an image instead of this host."""
        return self._options.image_of(service) is not None

    def host(self, name: str) -> contextvars.Context:
        """Return a context of this process whose sockets are on a host of the test network."""
        name = self.network.host_of(name)
        context = self.network.host(name)
        self._name_host(name, self.network.address(name), self.network.address6(name))
        return context

    async def exec_command(self, host: str, command: HostCommand) -> RunningCommand:
        """Run a program of this host on a host of the test network; see `CanExec`."""
        if command.launch is not None:
            require_host(f"`{command.argv[0]}` runs on this host, where it may write any file")
            has_image = self._has_image(command.launch)
            command = await self._project.for_command(command, has_image=has_image)
        elif command.is_private:
            command = self._project.confined(command)
        host = self.network.host_of(host)
        await self._holders.ready({host})
        self.network.place(host)
        return await host_commands.start(self._settings.directory, host, command)

    async def private_files(self) -> Locate:
        """See `HasPrivateFiles`."""
        return await self._project.private_files()

    def hindrances(self) -> Sequence[str]:
        """See `IsolatesFiles`."""
        return self._project.refusals()

    def open_socket_channel(self) -> int:
        return self.network.open_socket_channel()

    async def run_in_node(self, node: str, command: NodeCommand) -> CommandResult | None:
        return await self._commands.run(node, command)

    @property
    def remarks(self) -> list[str]:
        refusals = ring_refusals.remarks(self._settings.directory, self._nodes)
        return [*self._commands.remarks, *refusals]

    def _has_image(self, launch: Launch) -> bool:
        return launch.container is not None or self.uses_image(launch.service)

    async def _spec(self, node: DockerNode, launch: Launch) -> ContainerSpec:
        """Return the settings of a node's container, which may not have been created yet."""
        if node.container is not None:
            return node.container.spec
        holder = await self._holders.of(node.placement.name, launch.container)
        return await self._specs.make(launch, node.placement, holder)

    async def impair(self, pairs: Pairs, rule: LinkRule) -> FaultHandle:
        await self._holders.ready({name for pair in pairs for name in pair})
        return await self.network.impair(self.network.links(pairs), rule)

    async def impair_port(self, pairs: Pairs, rule: LinkRule, ports: Ports) -> FaultHandle:
        await self._holders.ready({name for pair in pairs for name in pair})
        ports = {self.network.host_of(name): port for name, port in ports.items()}
        return await self.network.impair_port(self.network.links(pairs), rule, ports)

    async def pause(self, node: str) -> FaultHandle:
        return await pause_fault.pause(self._nodes[node])

    async def send_signal(self, node: str, name: str) -> Evidence:
        return await self._nodes[node].signal(name)

    async def crash_child(self, node: str) -> Evidence:
        def is_gone(pid: int, started: int) -> bool:
            return bool(self.network.rpc.request("is_gone", pid=pid, started=started))

        child = self._on_processes("crash_child", node)
        return await confirm_crash(node, Process(*child) if child else None, is_gone)

    async def count_children(self, node: str) -> int:
        return int(self._on_processes("count_children", node))

    async def count_connections(self, node: str) -> int:
        return int(self._on_processes("count_connections", node))

    def _kill(self, pid: int) -> bool:
        # At the end of a scenario the server may be gone, and the engine's signal suffices.
        with contextlib.suppress(CannotRun):
            return pid > 0 and bool(self.network.rpc.request("kill", pid=pid))
        return False

    def _on_processes(self, request: str, node: str) -> Any:
        """Send the netns server a request about a node's processes."""
        incarnation = self._nodes[node].incarnation
        # An incarnation without a pid must not select the descendants of 0, which is the host.
        return self.network.rpc.request(request, pid=(incarnation and incarnation.pid) or -1)

    async def set_clock(self, node: str, rule: ClockRule) -> FaultHandle:
        return await self._faults.set_clock(self._nodes[node], rule)

    async def set_resources(self, node: str, rule: ResourceRule) -> FaultHandle:
        return await self._faults.set_resources(self._nodes[node], rule)

    async def prepare_ready_nodes(self, nodes: Sequence[str]) -> None:
        """See `PreparesReadyNodes`. A node has installed its code by now."""
        self._faults.ready |= dict.fromkeys(nodes, time.time())

    async def flip_bits(self, node: str, glob: str, count: int) -> Evidence:
        return await self._faults.flip_bits(self._nodes[node], glob, count)

    async def damage_files(self, node: str, glob: str, damage: Damage, draw: Random) -> Evidence:
        return await self._faults.damage_files(self._nodes[node], glob, damage, draw)

    async def set_disk(self, node: str, rule: DiskRule) -> FaultHandle:
        self._require(*rule.capabilities)
        return await self._faults.set_disk(self._nodes[node], rule)

    async def lose_unsynced(self, node: str) -> Evidence:
        return await self.lose_unsynced_in(node, None)

    async def flush_disk(self, node: str) -> None:
        self._instrumentation.flush(node)

    async def lose_unsynced_in(self, node: str, pattern: str | None) -> Evidence:
        return await self.lose_unsynced_partly(node, pattern, None)

    async def lose_unsynced_partly(
        self, node: str, pattern: str | None, chosen: ChosenOutcome | None
    ) -> Evidence:
        self._require("lose_unsynced")
        running = [other for other in self._nodes.values() if other.incarnation is not None]
        in_use = [folder.resolve() for other in running for folder in other.volumes().values()]
        stores = self._instrumentation.stores(node)
        return await self._faults.cut_power(self._nodes[node], stores, in_use, pattern, chosen)

    def calls(self) -> list[tuple[str, str]] | None:
        """See `ObservesCalls`."""
        return self.network.calls()

    def watch_connections(self, hosts: Sequence[str]) -> bool:
        """See `WatchesConnections`."""
        return self.network.watch_connections(hosts)

    def failed_connections(self) -> list[FailedConnection]:
        """See `WatchesConnections`."""
        return self.network.failed_connections()

    def capture(self, host: str) -> Capture:
        """See `ControlsClientHosts`."""
        return self.network.capture(host)

    def substitutes(
        self, host: str, addresses: Collection[str]
    ) -> AbstractContextManager[Mapping[str, str]]:
        """See `ControlsClientHosts`."""
        return self.network.substitutes(host, addresses)

    def set_names(
        self,
        groups: Mapping[str, Sequence[str]],
        ipv4_only: Sequence[str],
        name_servers: Sequence[str],
    ) -> None:
        """See `ServesNames`."""
        self.network.set_names(groups, ipv4_only, list(map(self.network.host_of, name_servers)))

    def point_name(self, name: str, address: str) -> int:
        """See `MovesNames`."""
        return self.network.point_name(name, address)

    def set_listed(self, address: str, listed: bool) -> None:
        """See `ServesNames`."""
        self.network.set_listed(address, listed)

    async def fail_names(self, node: str) -> FaultHandle:
        await self._holders.of(node)
        return await self.network.fail_names(self.network.host_of(node))

    async def probe(self, node: str) -> dict[str, Any]:
        """Measure all processes of a node together; see `HasProbes`."""
        found: dict[str, Any] = self._on_processes("measure", node)
        return found

    def listeners(self, node: str) -> list[str]:
        """See `ReportsListeners`."""
        found: list[str] = self._on_processes("listeners", node)
        return found

    def cpu_wait(self) -> float:
        """See `MeasuresCpuWait`."""
        pids = [
            node.incarnation.pid
            for node in self._nodes.values()
            if node.incarnation and node.incarnation.pid
        ]
        return float(self.network.rpc.request("cpu_wait", pids=pids)["seconds"])

    def _require(self, *wanted: str) -> None:
        """Raise NotSupported unless programs were started with their system calls intercepted."""
        for capability in wanted:
            reason = self.missing.get(capability, "")
            if capability not in self._settings.faults:
                reason = UNPREPARED
            if reason:
                raise NotSupported(self.name, f"{capability.replace('_', ' ')} here: {reason}")

    async def _forget(self, pid: int) -> State:
        """Report a container's exit to the netns server, unless the server has exited too."""
        with contextlib.suppress(CannotRun):
            found: State = self.network.rpc.request("ended", pid=pid)
            return found
        return {}

    async def _send_state(self, pid: int, state: State) -> State:
        found: State = self.network.rpc.request("host_fault", pid=pid, state=state)
        return found

    def _on_exit(self, container: str, code: int) -> None:
        for node in self._nodes.values():
            if node.container is not None and node.container.id == container:
                exit_task = asyncio.ensure_future(node.on_exit(code))
                self._exit_tasks.add(exit_task)
                exit_task.add_done_callback(self._exit_tasks.discard)

    async def _inspect(self, name: str, operation: Callable[..., Any], arguments: list[Any]) -> Any:
        node = self._nodes[name]
        data = node.placement.data
        subject = InspectedNode(node.pid, {str(data): data.resolve(), **node.volumes()})
        return await node.files.access.in_thread(operation, subject, *arguments)

    async def close(self) -> None:
        """Terminate all nodes and remove all containers, in bounded time."""
        try:
            await self._images.close()
            await self._end_nodes()
            if self._network is not None:
                await self._holders.close()
                self._remove_journals()
                await self._collect_coverage()
            await self._reaper.finish()
        finally:
            # Without this, a second Ctrl-C would leave the containers running until this process
            # exits.
            self._reaper.disconnect()
            self._watch.close()
            self._inspections.close()
            self._close_watches()
            self._project.close()
            if self._network is not None:
                self._network.close()
            self._engine.close()
            (self._settings.directory / host_command_server.SOCKET).unlink(missing_ok=True)
            node_coverage.tidy(self._settings.directory)

    async def _collect_coverage(self) -> None:
        for node in self._nodes.values():
            if node.container is not None:
                await node.coverage.collect(node.container)

    def _remove_journals(self) -> None:
        with contextlib.suppress(CannotRun, OSError):
            FileAccess(self.network.rpc)(remove_journals, self._settings.directory.absolute())

    async def _end_nodes(self) -> None:
        running = [node for node in self._nodes.values() if node.incarnation is not None]
        if running:
            seconds = _STOP_TIMEOUT + max(node.shutdown_seconds for node in running)
            shutdowns = [asyncio.ensure_future(node.shut_down()) for node in running]
            _, unfinished = await asyncio.wait(shutdowns, timeout=seconds)
            for task in unfinished:
                task.cancel()
        with contextlib.suppress(asyncio.TimeoutError):
            async with asyncio.timeout(_STOP_TIMEOUT):
                await asyncio.gather(*self._exit_tasks)
