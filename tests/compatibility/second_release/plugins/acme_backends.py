"""Backend plug-ins: one built from the protocols alone, and one that extends the simulator."""

import asyncio
import contextvars
import os
import signal
import socket
import sys
import time

from planc_runtime.clusters.sim import SimBackend
from planc_runtime.protocols.backend import CanPause, Errand, Lease, RunsErrands, Settings
from planc_runtime.protocols.evidence import Effect, Evidence, Hold, installed, skipped
from planc_runtime.protocols.node import Launch, NodeState, Placement

BOOTSTRAP = """
import asyncio, importlib, sys
from planc_runtime.protocols.node import NodeInfo
module, _, name = sys.argv[1].partition(":")
asyncio.run(getattr(importlib.import_module(module), name)(NodeInfo.from_json(sys.argv[2])))
"""


class PlainNode:
    def __init__(self, placement: Placement):
        self.placement = placement
        self.state = NodeState.CREATED
        self.process = None

    @property
    def exit_status(self):
        return self.process.returncode if self.process else None

    async def start(self, launch: Launch):
        argv = launch.argv or (sys.executable, "-c", BOOTSTRAP, launch.entry, launch.info.to_json())
        path = os.pathsep.join(map(str, launch.path))
        with self.placement.log.open("ab") as log:
            self.process = await asyncio.create_subprocess_exec(
                *argv,
                cwd=self.placement.data,
                env={**os.environ, **launch.env, "PYTHONPATH": path},
                stdout=log,
                stderr=log,
            )
        self.state = NodeState.RUNNING
        return Evidence(hold=Hold.INSTALLED, proof=f"pid {self.process.pid} started")

    async def stop(self):
        return await self._end(signal.SIGTERM, NodeState.STOPPED)

    async def kill(self):
        return await self._end(signal.SIGKILL, NodeState.CRASHED)

    async def wait_exit(self):
        return await self.process.wait()

    async def _end(self, number, state):
        if self.process is None or self.process.returncode is not None:
            return skipped("the node is not running")
        self.state = state
        self.process.send_signal(number)
        await self.process.wait()
        return installed(f"pid {self.process.pid} exited")


class Pause(Lease):
    def __init__(self, node):
        self.node = node
        node.process.send_signal(signal.SIGSTOP)
        node.state = NodeState.PAUSED

    @property
    def evidence(self):
        return installed("SIGSTOP was sent")

    async def heal(self):
        if self.node.state is NodeState.PAUSED:
            self.node.process.send_signal(signal.SIGCONT)
            self.node.state = NodeState.RUNNING
        effect = Effect(met={"pauses": 1}, unmet="the node was not paused")
        return Evidence(Hold.INSTALLED, effect.told, effect=effect)


class Program:
    def __init__(self, process):
        self.process = process

    async def wait(self):
        return await self.process.wait()

    async def kill(self):
        if self.process.returncode is None:
            self.process.kill()
        await self.process.wait()


class PlainWorld:
    name = "plain"
    abilities = frozenset({"crash", "stop", "start", "restart", "pause"})

    def __init__(self, settings: Settings):
        self.settings = settings
        self.nodes = {}
        self.began = time.monotonic()

    def now(self):
        return time.monotonic() - self.began

    def place(self, name, ports):
        data = self.settings.directory / "data" / name
        log = self.settings.directory / "logs" / f"{name}.log"
        data.mkdir(parents=True)
        log.parent.mkdir(exist_ok=True)
        log.touch()
        free = {port: _free_port() for port in ports}
        return Placement(name=name, address="127.0.0.1", ports=free, data=data, log=log)

    def node(self, placement):
        self.nodes[placement.name] = PlainNode(placement)
        return self.nodes[placement.name]

    def host(self, name):
        return contextvars.copy_context()

    async def pause(self, node):
        assert "pause" in self.settings.troubles
        return Pause(self.nodes[node])

    async def run_errand(self, host, errand: Errand):
        with errand.output.open("ab") as output:
            return Program(
                await asyncio.create_subprocess_exec(
                    *errand.argv, env={**os.environ, **errand.env}, stdout=output, stderr=output
                )
            )

    def seats(self):
        return None

    async def close(self):
        for node in self.nodes.values():
            await node.kill()


def _free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


class PlainBackend:
    """Runs each node as a child process on loopback."""

    name = "plain"

    def execute(self, settings, main):
        async def run():
            world = PlainWorld(settings)
            assert isinstance(world, CanPause) and isinstance(world, RunsErrands)
            try:
                return await main(world)
            finally:
                await world.close()

        return asyncio.run(run())


class CountingBackend(SimBackend):
    """The simulator without partitions, which lists the nodes that it places."""

    name = "counting"

    def execute(self, settings, main):
        async def wrapped(world):
            place = world.place

            def counted(name, ports):
                placement = place(name, ports)
                with (settings.directory / "placed.txt").open("a") as placed:
                    print(placement.name, placement.data.name, file=placed)
                return placement

            world.name = self.name
            world.abilities = world.abilities - {"partition"}
            world.place = counted
            return await main(world)

        copy = Settings(settings.seed, settings.directory, troubles=settings.troubles)
        return super().execute(copy, wrapped)
