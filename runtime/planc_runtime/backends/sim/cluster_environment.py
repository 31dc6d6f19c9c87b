"""Test cluster of one scenario in the simulator, which owns its hosts, network and nodes."""

import contextvars
import os
import random
import sys
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from typing import Any

from planc_host.file_view import hindrances
from planc_host.file_view.entered_view import Entered
from planc_runtime.backend_support.io_steps.watched_world import WatchedWorld
from planc_runtime.backends.sim.faults.fault_handles import SimFaultHandle
from planc_runtime.backends.sim.faults.fault_injection import CAPABILITIES, FaultMixin
from planc_runtime.backends.sim.host import Host
from planc_runtime.backends.sim.networking import native_sockets
from planc_runtime.backends.sim.networking.network import Network
from planc_runtime.backends.sim.node import SimNode
from planc_runtime.backends.sim.processes.module_isolation import PrivateState
from planc_runtime.backends.sim.processes.native_execution import NativeExecution
from planc_runtime.backends.sim.processes.node_process_lifecycle import Incarnation
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.backends.sim.scheduling.event_loop import SimLoop
from planc_runtime.errors import NotSupported, PlancError
from planc_runtime.interfaces.backend import Settings, UserCodeLimit
from planc_runtime.interfaces.node import Launch, Placement
from planc_vocabulary.io_steps import AT_STEP
lazy from planc_runtime.backends.sim.budgets.user_code_timer import UserCodeTimer
lazy from planc_runtime.backends.sim.faults.node_steps import NodeSteps, SimStepWatch

CONTROLLER = "planc"
"""The name of the host that the scenario itself runs on."""
_FIRST_PID = 1000


class SimWorld(FaultMixin, WatchedWorld):
    """See `World` for the contract."""

    name = "sim"
    real_time = False
    capabilities = CAPABILITIES

    def __init__(self, settings: Settings, loop: SimLoop) -> None:
        self.settings = settings
        self.loop = loop
        if settings.project is not None:
            loop.project = os.path.realpath(settings.project)
        loop.set_budget(settings.budget)
        self.seed = f"{settings.seed}"
        self.network = loop.network = Network(loop, self.seed)
        self.incarnations: list[Incarnation] = []
        self.on_event: Callable[[float, str, Mapping[str, Any]], None] | None = None
        """Called for node and link events with (seconds, kind, fields)."""
        self.on_output: Callable[[str, int, float], None] | None = None
        self._nodes: dict[str, SimNode] = {}
        self._fault_handles: list[SimFaultHandle] = []
        self._host_processes: dict[str, Process] = {}
        self._pids = 0
        if AT_STEP in settings.faults:
            self._steps = SimStepWatch(loop)
        self.real_sockets = native_sockets.real_sockets()
        """The sockets of this interpreter that existed before the run."""
        native_sockets.take_address_error()
        loop.native_execution = NativeExecution()
        loop.kernel = self._process("kernel", Host("kernel", "10.77.255.254", 0.0))
        loop.controller = self._host_process(CONTROLLER, "10.77.255.1")
        loop.processes = [loop.controller]

    @property
    def remarks(self) -> Sequence[str]:
        for incarnation in self.incarnations:
            self.loop.background.report(incarnation, self.now())
        return list(self.loop.background.remarks)

    @property
    def refused(self) -> Sequence[NotSupported]:
        self._refuse_unowned(None)
        return self.loop.refused

    def hindrances(self) -> Sequence[str]:
        """See `IsolatesFiles`."""
        return hindrances.noted() + (Entered.view.stale_readers() if Entered.view else [])

    def _refuse_unowned(self, node: str | None) -> None:
        """Refuse the run if C code has created anything that the end of a node would not end."""
        if not self.incarnations:
            return
        if native_sockets.real_sockets() - self.real_sockets:
            self.loop.refused.append(native_sockets.refusal(node))
        elif refusal := self.loop.native_execution.refusal():
            self.loop.refused.append(refusal)

    def messages(self, focus: Sequence[Collection[float]] = ()) -> Iterator[Mapping[str, Any]]:
        return self.network.messages.rows(focus)

    def calls(self) -> list[tuple[str, str]]:
        """See `ObservesCalls`."""
        # Sorted, because the order of a set of strings differs between runs.
        return sorted(pair for pair in self.network.calls if pair[0] != pair[1])

    def count_connection(self, subscriber: int) -> None:
        self.loop.budget.deliveries.connect(subscriber)

    def count_delivery(self, subscriber: int, node: str, message: Any) -> None:
        self.loop.budget.deliver(subscriber, node, message)

    def prepare_user_code(self) -> None:
        self.loop.modules.enable_user_code()

    def limit_user_code(self, limit: UserCodeLimit, module: str) -> None:
        self.loop.user_code_timer = UserCodeTimer(self.loop, limit, module)

    def now(self) -> float:
        return self.loop.now

    async def create_node(self, name: str, ports: dict[str, int]) -> SimNode:
        return self.node(self.place(name, ports))

    def place(self, name: str, ports: dict[str, int]) -> Placement:
        """Reserve an address, ports and directories. Port 0 selects any free port."""
        if name in self.network.hosts:
            raise PlancError(f"there is already a node or host {name!r}")
        index = len(self._nodes)
        host = self._add_host(name, f"10.77.{index // 250}.{index % 250 + 1}")
        directory = self.settings.directory.absolute()
        placement = Placement(
            name=name,
            address=host.address,
            ports={key: port or host.ports.ephemeral("tcp") for key, port in ports.items()},
            data=directory / "data" / name,
            log=directory / "logs" / f"{name}.log",
        )
        placement.data.mkdir(parents=True, exist_ok=True)
        host.disk.mount(placement.data)
        (directory / "logs").mkdir(parents=True, exist_ok=True)
        self._nodes[name] = SimNode(self, placement, host)
        self.network.messages.nodes.add(name)
        self._name_host(name, host.address, is_node=True)
        return placement

    def node(self, placement: Placement) -> SimNode:
        return self._nodes[placement.name]

    def seed_host(self, name: str, stream: str) -> None:
        """See `SeedsHosts`."""
        self.network.seed_names[name] = stream

    def host(self, name: str) -> contextvars.Context:
        """Return a context that runs on the named host, which is created on first use."""
        if name == CONTROLLER:
            return self.loop.controller.context.copy()
        if name in self._nodes and name not in self._host_processes:
            self._host_processes[name] = self._process(f"beside-{name}", self._nodes[name].host)
            self.loop.processes.append(self._host_processes[name])
        if name not in self._host_processes:
            index = len(self._host_processes)
            address = f"10.77.{200 + index // 250}.{index % 250 + 1}"
            self._host_processes[name] = self._host_process(name, address)
            self.loop.processes.append(self._host_processes[name])
        process = self._host_processes[name]
        context = contextvars.copy_context()
        context.run(process.enter)
        return context

    def set_names(
        self,
        groups: Mapping[str, Sequence[str]],
        ipv4_only: Sequence[str],
        name_servers: Sequence[str],
    ) -> None:
        """See `ServesNames`."""
        self.network.names.groups.update(groups)

    def point_name(self, name: str, address: str) -> int:
        """See `MovesNames`."""
        return self.network.names.point(name, address)

    def set_listed(self, address: str, listed: bool) -> None:
        """See `ServesNames`."""
        self.network.names.set_listed(address, listed)

    async def close(self) -> None:
        """Heal all faults and kill all nodes."""
        for handle in self._fault_handles:
            await handle.heal()
        for node in self._nodes.values():
            await node.kill()

    def dispose_leftovers(self) -> None:
        """Dispose of the leftovers of killed processes after the loop has stopped."""
        before, sys.unraisablehook = sys.unraisablehook, lambda _: None
        try:
            for incarnation in self.incarnations:
                incarnation.dispose_leftovers()
        finally:
            sys.unraisablehook = before
            self.loop.native_execution.close()

    # The following methods are used by SimNode.

    def new_incarnation(self, node: SimNode, number: int, launch: Launch) -> Incarnation:
        placement = node.placement
        placement.data.mkdir(parents=True, exist_ok=True)
        node.host.disk.node_starts()
        log = node.log.path.open("ab", buffering=0)
        seed = f"{self.seed}/{placement.name}/{number}"
        incarnation = Incarnation(placement.name, node.host, self.loop, seed, self._next_pid(), log)
        if (remarks := self.on_output) is not None:
            # Run outside the node, so that files that the callback opens do not close with it.
            outside = self.loop.kernel
            incarnation.wrote = lambda size, now: outside.run(
                remarks, node.log.path.name, size, now
            )
        incarnation.private_state = PrivateState(launch.path, launch.env)
        if launch.sandbox is not None:
            incarnation.cwd = os.path.realpath(launch.cwd or launch.sandbox.project)
            routes = launch.sandbox.routes.items()
            node.host.localhost = {port: self.network.hosts[to].address for port, to in routes}
        if self._steps is not None:
            incarnation.steps = NodeSteps(incarnation, self._steps)
        self.incarnations.append(incarnation)
        self.loop.processes.append(incarnation)
        if node.host.cost:
            incarnation.throttle(node.host.cost)
        incarnation.exited.add_done_callback(lambda _: self._incarnation_ended(incarnation))
        return incarnation

    def report(self, kind: str, name: str, **fields: Any) -> None:
        if self.on_event is not None:
            self.on_event(self.now(), kind, {"node": name, **fields})

    def _incarnation_ended(self, incarnation: Incarnation) -> None:
        self.loop.processes.remove(incarnation)
        self._refuse_unowned(incarnation.name)
        self.report(
            "ended", incarnation.name, pid=incarnation.pid, status=incarnation.exited.result()
        )

    def _add_host(self, name: str, address: str) -> Host:
        boot = random.Random(f"{self.seed}/{name}/boot").uniform(1_000.0, 100_000.0)
        host = Host(name, address, boot)
        self.network.add(host)
        return host

    def _host_process(self, name: str, address: str) -> Process:
        host = Host(name, address, 0.0)
        self._name_host(name, address)
        self.network.add(host)
        return self._process(name, host)

    def _process(self, name: str, host: Host) -> Process:
        return Process(name, host, self.loop, f"{self.seed}/{name}", self._next_pid())

    def _next_pid(self) -> int:
        self._pids += 1
        return _FIRST_PID + self._pids
