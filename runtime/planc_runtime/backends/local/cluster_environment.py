"""Test cluster of one scenario on the `local` backend, which owns its node processes, network and
directories.
"""

import asyncio
import contextlib
import contextvars
import shutil
import time
from collections.abc import Collection, Mapping, Sequence
from contextlib import AbstractContextManager, ExitStack, nullcontext
from pathlib import Path
from random import Random
from typing import Any

from planc_host.file_view.hindrances import Interruption
from planc_host.file_view.stale_views import stale_readers
from planc_host.output_folders import JOURNALS
from planc_host.polling import poll_async
from planc_runtime.backend_support.data_path import make_folder, short_data_path
from planc_runtime.backend_support.io_steps.intercepted_world import InterceptedWorld
from planc_runtime.backend_support.launch import command_line, node_coverage
from planc_runtime.backend_support.tenancy import Tenancy, require_host
from planc_runtime.backends.local import pause_fault
from planc_runtime.backends.local.auxiliary_command_launcher import CommandLauncher
from planc_runtime.backends.local.host_faults import LocalHostFaults
from planc_runtime.backends.local.localhost_routes import LocalhostRoutes
from planc_runtime.backends.local.network_setup import Network, open_network
from planc_runtime.backends.local.node import LocalNode
from planc_runtime.backends.local.private_project import PrivateProject
from planc_runtime.errors import CannotRun, NotSupported, PlancError
from planc_runtime.interfaces.backend import (
    UNPREPARED,
    Damage,
    FaultHandle,
    HostCommand,
    RunningCommand,
    Settings,
)
from planc_runtime.interfaces.client_hosts import Capture
from planc_runtime.interfaces.fault_evidence import Evidence
from planc_runtime.interfaces.fault_rules import (
    ClockRule,
    DiskRule,
    LinkRule,
    Pairs,
    Ports,
    ResourceRule,
)
from planc_runtime.interfaces.node import Launch, Placement
from planc_runtime.linux.detection import network_mode
from planc_runtime.linux.host_faults import interception_needs, ring_refusals
from planc_runtime.linux.netns.network import TESTER, NetnsNetwork
from planc_runtime.linux.process import procfs
from planc_runtime.linux.process.child_crash_evidence import confirm_crash
from planc_runtime.linux.process.cpu_contention_meter import CpuWaitMeter
from planc_runtime.linux.process.server_children import ServerChildren
from planc_runtime.linux.proxy.network import RedirectNetwork
from planc_runtime.linux.proxy.route_resolver import PROXY_OCTET
from planc_runtime.linux.supervisor.client import SupervisorClient
from planc_vocabulary.disk_outcomes import ChosenOutcome
lazy from planc_runtime.backends.local.setups.shared_runner import SharedRunner
lazy from planc_runtime.interfaces.failed_connections import FailedConnection
lazy from planc_runtime.interfaces.sandboxes import Locate, SandboxHolder
lazy from planc_runtime.interfaces.setups import SharedSetup

ON_ANY_NETWORK = frozenset(
    {"crash", "stop", "restart", "pause", "signal", "crash_child", "probe", "hang_up"}
)
"""The capabilities that every host and network mode has."""


_SUPERVISOR_LOG = "supervisor.log"

_KILL_TIMEOUT = 3.0
"""Seconds allowed for killing the nodes."""
_KILL_TIMEOUT_PER_NODE = 0.25
"""Further seconds for each node, because hundreds of them end at once on a few cores."""
_CLOSE_TIMEOUT = 1.5
"""Seconds that the supervisor gets to clean up before it is killed, plus any time left over."""
_EXIT_TIMEOUT = 0.5
"""Seconds within which killed processes must be gone, plus any time left over."""


class LocalWorld(InterceptedWorld):
    """A `World` of real processes. Create it with `open()`."""

    name = "local"
    real_time = True

    def __init__(self, settings: Settings, network: Network, supervisor: SupervisorClient) -> None:
        self.capabilities = ON_ANY_NETWORK | network.capabilities | supervisor.capabilities
        self.missing = {**network.missing, **supervisor.missing}
        self._settings = settings
        self._network = network
        self._supervisor = supervisor
        supervisor.repairs_view = settings.repairs_view
        self._host_faults = LocalHostFaults(supervisor, settings.seed)
        self._private = PrivateProject()
        self._commands = CommandLauncher(supervisor, settings, self._private)
        self._children = ServerChildren()
        self._cpu_meter = CpuWaitMeter()
        self._nodes: dict[str, LocalNode] = {}
        self._routes = LocalhostRoutes(network, self._nodes)
        self._until_end = ExitStack()
        self._data = short_data_path(settings)
        self._loop = asyncio.get_running_loop()
        self._started_at = self._loop.time()
        self._faults = interception_needs.supported(settings.faults, self.capabilities)
        self._open_watches(self._faults, self.now, settings.directory)
        if self._steps or self._statements:
            self.host(TESTER)

    @classmethod
    async def open(cls, settings: Settings) -> LocalWorld:
        """Create the network and start the supervisor. Raises CannotRun if either fails."""
        logs = settings.directory / "logs"
        make_folder(settings.directory / "data")
        make_folder(logs)
        network, supervisor = await open_network(settings, logs / _SUPERVISOR_LOG)
        world = cls(settings, network, supervisor)
        try:
            world._keep_from_neighbours()
            await world._private.open(settings, network, lambda name: world._nodes[name].pid)
        except BaseException:
            await world.close()
            raise
        return world

    def _keep_from_neighbours(self) -> None:
        if not isinstance(self._network, NetnsNetwork):
            require_host("nodes have no network of their own on this host")
        elif "fill_disk" not in self.capabilities:
            require_host("this host does not let planc see which files a program writes")
        elif Tenancy.current is not None:
            temporary = command_line.temporary_variables().values()
            own = [str(self._settings.directory.resolve()), *temporary]
            self._supervisor.tenancy = {"folder": str(Tenancy.current.folder), "own": own}

    def now(self) -> float:
        return self._loop.time() - self._started_at

    @property
    def broken(self) -> str | None:
        """A description of the failure if the supervisor or the proxy was terminated externally."""
        if self._supervisor.lost:
            return (
                f"the supervisor of the nodes (pid {self._supervisor.supervisor_pid}) was "
                "terminated externally"
            )
        return self._network.broken

    def weakness(self) -> str | None:
        """See `HasWeakerModes`."""
        return network_mode.weakness(network_mode.select())

    def hindrances(self) -> Sequence[str]:
        """See `IsolatesFiles`."""
        found = list(self._supervisor.hindrances)
        if (view := self._private.view) is not None:
            pids = [*self._pids(node) for node in self._nodes.values()]
            found += stale_readers(view.layers, pids)
        return found

    @property
    def interruption(self) -> Interruption:
        """See `InterceptsFileCalls`."""
        return self._supervisor.interruption

    async def create_node(self, name: str, ports: dict[str, int]) -> LocalNode:
        return self.node(self.place(name, ports))

    def prepare_sandbox(self, withheld: str | None) -> SandboxHolder | None:
        """See `HasSandbox`."""
        return self._private.prepare_sandbox(withheld)

    async def private_files(self) -> Locate:
        """See `HasPrivateFiles`."""
        return self._private.locate

    async def _connect(self, host: str, launch: Launch | None) -> dict[str, Any] | None:
        """Prepare the network for a program, and return its proxy configuration, if any."""
        if launch is not None and launch.sandbox is not None:
            # An upgrade may bring the first service with that setting.
            self.prepare_sandbox(launch.sandbox.withheld)
            await self._routes.add(self._nodes[host], launch.sandbox)
        return self._network.proxy_config(host)

    def place(self, name: str, ports: dict[str, int]) -> Placement:
        """Reserve an address, ports and directories. Port 0 requests any free port."""
        if name in self._nodes:
            raise PlancError(f"a node {name!r} already exists")
        address = self._network.place(name)
        data = self._data / name
        make_folder(data)
        placement = Placement(
            name=name,
            address=address,
            ports={key: port or self._network.choose_port(name) for key, port in ports.items()},
            data=data,
            log=self._settings.directory.absolute() / "logs" / f"{name}.log",
            address6=self._network.address6(name),
            inspector=self._private.inspector_of(name),
        )
        self._name_host(name, address, placement.address6, is_node=True)
        self._nodes[name] = LocalNode(
            placement,
            self._supervisor,
            self._settings.directory,
            self._require_free,
            self._watched_files(placement),
            self._private,
            self._connect,
        )
        return placement

    def node(self, placement: Placement) -> LocalNode:
        return self._nodes[placement.name]

    def host(self, name: str) -> contextvars.Context:
        """Return a context of this process whose sockets belong to a separate host, if possible."""
        context, network = self._network.host(name), self._network
        if isinstance(network, NetnsNetwork | RedirectNetwork):
            self._name_host(name, network.address(name), network.address6(name))
        return context

    async def exec_command(self, host: str, command: HostCommand) -> RunningCommand:
        """Run a program on a host, with the same network, names and clock as the host's node."""
        self._network.host(host)
        node = self._nodes.get(host)
        clock = [node.host_rules.clock()] if node is not None and node.host_rules.clocks else []
        record_sync = node.record_sync if node is not None and node.is_journaled else None
        proxy = await self._connect(host, command.launch)
        return await self._commands.run(host, command, clock, proxy, record_sync)

    def reserve_addresses(self, hosts: Sequence[str]) -> None:
        """See `SharesSetups`."""
        if isinstance(self._network, NetnsNetwork):
            for host in hosts:
                self._network.place(host)

    async def share_setup(self, setup: SharedSetup) -> None:
        """See `SharesSetups`."""
        has_left_process = self._commands.has_left_process
        await SharedRunner(
            setup,
            self._settings,
            self._nodes,
            self._private.view,
            self.calls,
            has_left_process,
            self._until_end,
        ).run()

    def open_socket_channel(self) -> int | None:
        """See `CanExec`."""
        return self._network.open_socket_channel()

    async def impair(self, pairs: Pairs, rule: LinkRule) -> FaultHandle:
        if not isinstance(self._network, NetnsNetwork | RedirectNetwork):
            raise self._not_supported("partition")
        return await self._network.impair(pairs, rule)

    async def impair_port(self, pairs: Pairs, rule: LinkRule, ports: Ports) -> FaultHandle:
        if not isinstance(self._network, NetnsNetwork):
            raise self._not_supported("on_port")
        return await self._network.impair_port(pairs, rule, ports)

    async def pause(self, node: str) -> FaultHandle:
        return await pause_fault.pause(self._nodes[node], self._supervisor)

    async def send_signal(self, node: str, name: str) -> Evidence:
        return await self._nodes[node].signal(name)

    async def crash_child(self, node: str) -> Evidence:
        child = self._children.kill_oldest(self._processes(self._nodes[node]))
        return await confirm_crash(node, child, procfs.is_gone)

    async def count_children(self, node: str) -> int:
        return self._children.count(self._processes(self._nodes[node]))

    async def count_connections(self, node: str) -> int:
        return procfs.connection_count(self._pids(self._nodes[node]))

    @property
    def remarks(self) -> list[str]:
        return ring_refusals.remarks(self._settings.directory, self._nodes)

    async def set_clock(self, node: str, rule: ClockRule) -> FaultHandle:
        return await self._host_faults.set_clock(self._nodes[node], rule)

    async def set_disk(self, node: str, rule: DiskRule) -> FaultHandle:
        sees_syncs = bool(self._settings.faults & interception_needs.SYNCS)
        for capability in rule.capabilities:
            if capability in interception_needs.FILES or not sees_syncs:
                self._require(capability)
        return await self._host_faults.set_disk(self._nodes[node], rule)

    async def set_resources(self, node: str, rule: ResourceRule) -> FaultHandle:
        return await self._host_faults.set_resources(self._nodes[node], rule)

    async def prepare_ready_nodes(self, nodes: Sequence[str]) -> None:
        """See `PreparesReadyNodes`. A node has installed its code by now."""
        self._host_faults.ready |= dict.fromkeys(nodes, time.time())

    async def flip_bits(self, node: str, glob: str, count: int) -> Evidence:
        return await self._host_faults.flip_bits(self._nodes[node], glob, count)

    async def damage_files(self, node: str, glob: str, damage: Damage, draw: Random) -> Evidence:
        return await self._host_faults.damage_files(self._nodes[node], glob, damage, draw)

    async def lose_unsynced(self, node: str) -> Evidence:
        return await self.lose_unsynced_in(node, None)

    async def flush_disk(self, node: str) -> None:
        await self._nodes[node].record_sync(None)

    async def lose_unsynced_in(self, node: str, pattern: str | None) -> Evidence:
        return await self.lose_unsynced_partly(node, pattern, None)

    async def lose_unsynced_partly(
        self, node: str, pattern: str | None, chosen: ChosenOutcome | None
    ) -> Evidence:
        self._require("lose_unsynced")
        return await self._host_faults.cut_power(
            self._nodes[node], self._store(node), pattern, chosen
        )

    def _watched_files(self, placement: Placement) -> dict[str, Any] | None:
        """Return the calls that a node's supervisor must intercept, or None if no fault needs any.

        Interception costs a few microseconds per call and must start before the first instruction.
        """
        requested = self._faults
        seen = interception_needs.watched(requested, coverage=self._settings.coverage)
        if requested & interception_needs.SYNCS:
            seen["ring_note"] = ring_refusals.prepared_note(
                self._settings.directory, placement.name
            )
        if requested & interception_needs.FILES:
            store = str(self._store(placement.name)) if "lose_unsynced" in requested else None
            seen.update(data=str(placement.data.resolve()), store=store)
        seen |= self._watch_settings(placement)
        return seen or None

    def _store(self, node: str) -> Path:
        return self._settings.directory.absolute() / JOURNALS / node

    def _require(self, capability: str) -> None:
        if capability not in self.capabilities:
            raise self._not_supported(capability)
        if capability not in self._settings.faults:
            raise NotSupported(self.name, capability.replace("_", " "), help=UNPREPARED)

    def _not_supported(self, capability: str) -> NotSupported:
        reason = self.missing.get(capability, "")
        return NotSupported(self.name, capability.replace("_", " "), help=reason)

    async def probe(self, node: str) -> dict[str, Any]:
        """Measure all processes of a node together; see `HasProbes`."""
        return procfs.usage(self._pids(self._nodes[node]))

    def cpu_wait(self) -> float:
        """See `MeasuresCpuWait`."""
        starts = [
            node.incarnation.started
            for node in self._nodes.values()
            if node.incarnation is not None
        ]
        running = (s for s in starts if s.done() and not s.cancelled() and s.exception() is None)
        return self._cpu_meter.read(started.result().node_supervisor for started in running)

    def listeners(self, node: str) -> list[str]:
        """See `ReportsListeners`."""
        found = (procfs.listening(pid) for pid in self._pids(self._nodes[node]))
        return sorted({endpoint for endpoints in found for endpoint in endpoints})

    def calls(self) -> list[tuple[str, str]] | None:
        """See `ObservesCalls`."""
        return self._network.calls() if isinstance(self._network, NetnsNetwork) else None

    def watch_connections(self, hosts: Sequence[str]) -> bool:
        """See `WatchesConnections`."""
        return isinstance(self._network, NetnsNetwork) and self._network.watch_connections(hosts)

    def failed_connections(self) -> list[FailedConnection]:
        """See `WatchesConnections`."""
        return self._network.failed_connections() if isinstance(self._network, NetnsNetwork) else []

    def capture(self, host: str) -> Capture | None:
        """See `ControlsClientHosts`."""
        return self._network.capture(host) if isinstance(self._network, NetnsNetwork) else None

    def substitutes(
        self, host: str, addresses: Collection[str]
    ) -> AbstractContextManager[Mapping[str, str]]:
        """See `ControlsClientHosts`."""
        if isinstance(self._network, NetnsNetwork):
            return self._network.substitutes(host, addresses)
        # No host has this address of the range, and connections to it are not redirected.
        return nullcontext({e: f"{e.rpartition('.')[0]}.{PROXY_OCTET}" for e in addresses})

    def set_names(
        self,
        groups: Mapping[str, Sequence[str]],
        ipv4_only: Sequence[str],
        name_servers: Sequence[str],
    ) -> None:
        """See `ServesNames`."""
        if isinstance(self._network, NetnsNetwork):
            self._network.set_names(groups, ipv4_only, name_servers)

    def point_name(self, name: str, address: str) -> int:
        """See `MovesNames`."""
        if not isinstance(self._network, NetnsNetwork):
            raise self._not_supported("move_name")
        return self._network.point_name(name, address)

    def set_listed(self, address: str, listed: bool) -> None:
        """See `ServesNames`."""
        if isinstance(self._network, NetnsNetwork):
            self._network.set_listed(address, listed)

    async def fail_names(self, node: str) -> FaultHandle:
        if not isinstance(self._network, NetnsNetwork):
            raise self._not_supported("fail_names")
        return await self._network.fail_names(node)

    def _require_free(self, placement: Placement) -> None:
        self._network.require_free(placement, self._owner)

    def _owner(self, pid: int) -> str | None:
        """Return the name of the node that a process belongs to."""
        owners = (name for name, node in self._nodes.items() if pid in self._pids(node))
        return next(owners, None)

    def _pids(self, node: LocalNode) -> list[int]:
        return [process.pid for process in self._processes(node)]

    def _processes(self, node: LocalNode) -> list[procfs.Process]:
        if node.incarnation is None:
            return []
        return procfs.descendants(node.incarnation.started.result().node_supervisor)

    async def close(self) -> None:
        """Terminate all nodes and the supervisor, in bounded time.

        Raises CannotRun if a process survives, because that matters more than any verdict.
        """
        running = {name: self._pids(node) for name, node in self._nodes.items()}
        grace = max((node.shutdown_seconds for node in self._nodes.values()), default=0.0)
        grace += _KILL_TIMEOUT_PER_NODE * len(self._nodes)
        start = time.monotonic()
        try:
            await self._end_nodes(grace + _KILL_TIMEOUT)
            until = max(start + _KILL_TIMEOUT, time.monotonic()) + _CLOSE_TIMEOUT
            await self._supervisor.close(max(_CLOSE_TIMEOUT, until - time.monotonic()))
            await _require_ended(running, max(until, time.monotonic() + _EXIT_TIMEOUT))
        finally:
            # Without this, a second Ctrl-C would leave the nodes running until this process exits.
            self._supervisor.drop()
            self._network.close()
            self._close_watches()
            self._until_end.close()
            self._routes.close()
            self._private.close()
            node_coverage.tidy(self._settings.directory)
            shutil.rmtree(self._settings.directory / JOURNALS, ignore_errors=True)
            _remove_empty(self._settings.directory / "logs" / _SUPERVISOR_LOG)

    async def _end_nodes(self, seconds: float) -> None:
        ends = [node.shut_down() for node in self._nodes.values() if node.incarnation is not None]
        if ends:
            _, pending = await asyncio.wait(map(asyncio.ensure_future, ends), timeout=seconds)
            for task in pending:
                task.cancel()


async def _require_ended(running: dict[str, list[int]], deadline: float) -> None:
    """Wait for processes to exit. Raises CannotRun with those that miss the deadline."""
    await poll_async(
        lambda: not any(map(_alive, running.values())),
        deadline=deadline,
        every=0.01,
        clock=time.monotonic,
    )
    if left := {name: alive for name, pids in running.items() if (alive := _alive(pids))}:
        description = ", ".join(
            f"{name} (pid {', '.join(map(str, p))})" for name, p in left.items()
        )
        raise CannotRun(
            f"some processes could not be terminated: {description}",
            help="a process in uninterruptible sleep survives SIGKILL; check its disk",
        )


def _alive(pids: list[int]) -> list[int]:
    return [pid for pid in pids if not procfs.is_gone(pid)]


def _remove_empty(log: Path) -> None:
    """Remove the supervisor's log if it is empty, which it is unless the supervisor failed."""
    with contextlib.suppress(OSError):
        if log.stat().st_size == 0:
            log.unlink()
