"""A minimal backend, which runs each node as a child process."""

import asyncio
import contextvars
import signal
import time

from planc_runtime.backend_support.launch import command_line
from planc_runtime.backend_support.launch.config_files import write_files
from planc_runtime.backend_support.local_storage import LocalFiles, LocalLog
from planc_runtime.interfaces.fault_evidence import installed, skipped
from planc_runtime.interfaces.node import NodeState, Placement
from planc_runtime.linux.loopback.address_ranges import AddressRange


class ChildNode:
    def __init__(self, placement, directory):
        self.placement = placement
        self.log = LocalLog(placement)
        self.files = LocalFiles(placement)
        self._directory = directory
        self._process = None

    @property
    def exit_status(self):
        return self._process.returncode if self._process else None

    @property
    def state(self):
        if self._process is None:
            return NodeState.CREATED
        return NodeState.RUNNING if self.exit_status is None else self._state_after_exit

    async def start(self, launch):
        if self.state is NodeState.RUNNING:
            return skipped("the node is already running")
        argv = command_line.command(launch, self.placement)
        write_files(launch, self.placement)
        with self.log.path.open("ab") as log:
            self._process = await asyncio.create_subprocess_exec(
                *argv,
                cwd=launch.cwd or self.placement.data,
                env=command_line.environment(launch, self._directory),
                stdout=log,
                stderr=log,
            )
        self._policy, self._state_after_exit = launch.stop, NodeState.CRASHED
        return installed(f"pid {self._process.pid} started")

    async def stop(self):
        if self.state is not NodeState.RUNNING:
            return skipped("the node is not running")
        self._state_after_exit = NodeState.STOPPED
        self._process.send_signal(signal.Signals[self._policy.signal])
        try:
            await asyncio.wait_for(self._process.wait(), self._policy.kill_after)
        except TimeoutError:
            return await self.kill()
        return installed(f"pid {self._process.pid} exited with {self.exit_status}")

    async def kill(self):
        if self.state is not NodeState.RUNNING:
            return skipped("the node is not running")
        self._process.kill()
        return installed(f"pid {self._process.pid} exited with {await self._process.wait()}")

    async def wait_exit(self):
        return await self._process.wait()


class ChildWorld:
    name = "child"
    capabilities = frozenset({"crash", "stop", "restart"})
    real_time = True

    def __init__(self, settings):
        self._directory = settings.directory.absolute()
        self._addresses = AddressRange.take()
        self._started = time.monotonic()
        self._nodes = []

    def now(self):
        return time.monotonic() - self._started

    async def create_node(self, name, ports):
        data, logs = self._directory / "data" / name, self._directory / "logs"
        data.mkdir(parents=True)
        logs.mkdir(exist_ok=True)
        # Port 0 requests any port. Each node has its own address, so all ports are free.
        ports = {key: port or 20000 + i for i, (key, port) in enumerate(ports.items())}
        address = self._addresses.next_address()
        placement = Placement(name, address, ports, data, logs / f"{name}.log")
        self._nodes.append(ChildNode(placement, self._directory))
        return self._nodes[-1]

    def host(self, name):
        # Without link faults, all clients can share the test process' own address.
        return contextvars.copy_context()

    async def close(self):
        for node in self._nodes:
            await node.kill()
        self._addresses.release()


class ChildBackend:
    name = "child"

    def execute(self, settings, main):
        async def run():
            world = ChildWorld(settings)
            try:
                return await main(world)
            finally:
                await world.close()

        return asyncio.run(run())
