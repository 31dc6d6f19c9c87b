"""Simulated world of one scenario: its hosts, its network and its nodes."""

from __future__ import annotations

import contextvars
import random
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from planc_runtime.backends.sim.behaviour import Behaviour
from planc_runtime.backends.sim.leases import SimLease
from planc_runtime.backends.sim.life import Life
from planc_runtime.backends.sim.loop import SimLoop
from planc_runtime.backends.sim.machine import Machine
from planc_runtime.backends.sim.modules import PrivateState
from planc_runtime.backends.sim.network import Network
from planc_runtime.backends.sim.node import SimNode
from planc_runtime.backends.sim.process import Process
from planc_runtime.backends.sim.troubles import ABILITIES, Troubles
from planc_runtime.errors import NotSupported, PlancError
from planc_runtime.interfaces.backend import Settings
from planc_runtime.interfaces.node import Launch, Placement

CONTROLLER = "planc"
"""The name of the host that the scenario itself runs on."""
_FIRST_PID = 1000


class SimWorld(Troubles):
    """See `World` for the contract."""

    name = "sim"
    real_time = False
    capabilities = ABILITIES

    def __init__(self, settings: Settings, loop: SimLoop) -> None:
        self.settings = settings
        self.loop = loop
        loop.behaviour = Behaviour.of(settings.simulator)
        self.seed = f"{settings.seed}"
        self.network = loop.network = Network(loop, self.seed)
        self.lives: list[Life] = []
        self.on_event: Callable[[float, str, Mapping[str, Any]], None] | None = None
        """Called for node and link events with (seconds, kind, fields)."""
        self.on_output: Callable[[str, int, float], None] | None = None
        self._nodes: dict[str, SimNode] = {}
        self._leases: list[SimLease] = []
        self._hosts: dict[str, Process] = {}
        self._pids = 0
        loop.kernel = self._process("kernel", Machine("kernel", "10.77.255.254", 0.0))
        loop.controller = self._host_process(CONTROLLER, "10.77.255.1")
        loop.processes = [loop.controller]

    @property
    def remarks(self) -> Sequence[str]:
        for life in self.lives:
            self.loop.background.tell(life, self.now())
        return [*self.loop.background.told, *self.loop.behaviour.remarks]

    @property
    def refused(self) -> Sequence[NotSupported]:
        return self.loop.refused

    def messages(self) -> Iterator[Mapping[str, Any]]:
        return self.network.messages.rows()

    def prepare_user_code(self) -> None:
        self.loop.modules.host_authors()

    def now(self) -> float:
        return self.loop.now

    async def create_node(self, name: str, ports: dict[str, int]) -> SimNode:
        return self.node(self.place(name, ports))

    def place(self, name: str, ports: dict[str, int]) -> Placement:
        """Reserve an address, ports and directories. Port 0 selects any free port."""
        if name in self.network.machines:
            raise PlancError(f"there is already a node or host {name!r}")
        index = len(self._nodes)
        machine = self._machine(name, f"10.77.{index // 250}.{index % 250 + 1}")
        directory = self.settings.directory.absolute()
        placement = Placement(
            name=name,
            address=machine.address,
            ports={key: port or machine.ports.ephemeral("tcp") for key, port in ports.items()},
            data=directory / "data" / name,
            log=directory / "logs" / f"{name}.log",
        )
        placement.data.mkdir(parents=True, exist_ok=True)
        machine.disk.mount(placement.data)
        (directory / "logs").mkdir(parents=True, exist_ok=True)
        self._nodes[name] = SimNode(self, placement, machine)
        self.network.messages.nodes.add(name)
        return placement

    def node(self, placement: Placement) -> SimNode:
        return self._nodes[placement.name]

    def host(self, name: str) -> contextvars.Context:
        """Return a context that runs on the named host, which is created on first use."""
        if name == CONTROLLER:
            return self.loop.controller.context.copy()
        if name in self._nodes and name not in self._hosts:
            self._hosts[name] = self._process(f"beside-{name}", self._nodes[name].machine)
            self.loop.processes.append(self._hosts[name])
        if name not in self._hosts:
            index = len(self._hosts)
            address = f"10.77.{200 + index // 250}.{index % 250 + 1}"
            self._hosts[name] = self._host_process(name, address)
            self.loop.processes.append(self._hosts[name])
        process = self._hosts[name]
        context = contextvars.copy_context()
        context.run(process.enter)
        return context

    async def close(self) -> None:
        """Heal all faults and kill all nodes."""
        for lease in self._leases:
            await lease.heal()
        for node in self._nodes.values():
            await node.kill()

    def bury(self) -> None:
        """Dispose of the leftovers of killed processes after the loop has stopped."""
        before, sys.unraisablehook = sys.unraisablehook, lambda _: None
        try:
            for life in self.lives:
                life.bury()
        finally:
            sys.unraisablehook = before

    # The following methods are used by SimNode.

    def new_life(self, node: SimNode, number: int, launch: Launch) -> Life:
        placement = node.placement
        placement.data.mkdir(parents=True, exist_ok=True)
        node.machine.disk.node_starts()
        log = node.log.path.open("ab", buffering=0)
        seed = f"{self.seed}/{placement.name}/{number}"
        life = Life(placement.name, node.machine, self.loop, seed, self._next_pid(), log)
        if (told := self.on_output) is not None:
            # Run outside the node, so that files that the callback opens do not close with it.
            outside = self.loop.kernel.context
            life.wrote = lambda size, now: outside.copy().run(told, node.log.path.name, size, now)
        life.space = PrivateState(launch.path, launch.env)
        self.lives.append(life)
        self.loop.processes.append(life)
        if node.machine.cost:
            life.throttle(node.machine.cost)
        life.exited.add_done_callback(lambda _: self._life_ended(life))
        return life

    def report(self, kind: str, name: str, **fields: Any) -> None:
        if self.on_event is not None:
            self.on_event(self.now(), kind, {"node": name, **fields})

    def _life_ended(self, life: Life) -> None:
        self.loop.processes.remove(life)
        self.report("ended", life.name, pid=life.pid, status=life.exited.result())

    def _machine(self, name: str, address: str) -> Machine:
        boot = random.Random(f"{self.seed}/{name}/boot").uniform(1_000.0, 100_000.0)
        machine = Machine(name, address, boot)
        self.network.add(machine)
        return machine

    def _host_process(self, name: str, address: str) -> Process:
        machine = Machine(name, address, 0.0)
        self.network.add(machine)
        return self._process(name, machine)

    def _process(self, name: str, machine: Machine) -> Process:
        return Process(name, machine, self.loop, f"{self.seed}/{name}", self._next_pid())

    def _next_pid(self) -> int:
        self._pids += 1
        return _FIRST_PID + self._pids
