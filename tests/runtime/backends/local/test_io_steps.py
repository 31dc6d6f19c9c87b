"""Steps of real processes that block in reads, get signals, map files or cannot be started."""

import asyncio
import sys
from collections.abc import Awaitable, Callable
from pathlib import Path

import pytest

from planc_runtime.engine.startup.backend_registry import find_backend
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.backend import Settings, World
from planc_runtime.interfaces.io_steps import StepPattern, Trigger
from planc_runtime.testing.cluster_fixture import ClusterFixture
from planc_vocabulary.io_steps import AT_STEP, Moment, Verb

pytestmark = pytest.mark.system

SERVER = """
import mmap, os, signal, socket, struct
signal.signal(signal.SIGUSR1, lambda *_: None)
with open("table", "w+b") as table:
    table.truncate(4096)
    mapped = mmap.mmap(table.fileno(), 0)
server = socket.create_server(("", 7101))
while True:
    with server.accept()[0] as client:
        line = client.recv(1)
        while not line.endswith(b"\\n"):
            line += client.recv(1)
        if b"/timeout" in line:
            client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 0, 1000))
            try:
                client.recv(1)
            except BlockingIOError:
                line = b"GET /expired"
        with open("log", "ab", buffering=0) as log:
            log.write(line[:1])
        client.sendall(b"ok " + line.split()[1] + b"\\n")
"""


def run(directory: Path, test: Callable[[ClusterFixture], Awaitable[None]]) -> None:
    async def main(world: World) -> bool:
        if AT_STEP in world.capabilities:
            async with asyncio.timeout(60):
                await test(ClusterFixture(world, directory))
        return AT_STEP in world.capabilities

    if not find_backend("local").execute(Settings(1, directory, faults=frozenset({AT_STEP})), main):
        pytest.skip("this host cannot intercept steps")


async def start(cluster: ClusterFixture) -> None:
    await cluster.start("n1", argv=(sys.executable, "-S", "-c", SERVER), entry=None)


def test_blocking_reads_name_the_answers_and_keep_their_timeout(tmp_path: Path) -> None:
    async def test(cluster: ClusterFixture) -> None:
        await start(cluster)
        trace = await cluster.world.trace_steps()

        assert await cluster.request("n1", "GET /timeout HTTP/1.1\r") == "/expired"

        found = await trace.read()
        assert [str(step.pattern) for step in found.steps] == [
            'n1 writes "log"',
            'n1 answers "GET /timeout"',
        ]
        assert list(map(str, found.blind_spots)) == ["mapped file table of n1"]

    run(tmp_path, test)


def test_signals_neither_release_a_held_call_nor_repeat_its_step(tmp_path: Path) -> None:
    async def test(cluster: ClusterFixture) -> None:
        await start(cluster)
        world, log = cluster.world, cluster.data("n1") / "log"
        before, pattern = log.read_bytes(), StepPattern("n1", Verb.WRITES, "log")
        trace = await world.trace_steps()
        armed = [await world.arm(Trigger(moment, pattern)) for moment in Moment]
        request = asyncio.ensure_future(cluster.request("n1", "x y"))

        await armed[0].reached()
        for _ in range(20):
            await world.send_signal("n1", "USR1")
        assert log.read_bytes() == before
        await armed[0].release()
        await armed[1].reached()
        assert log.read_bytes() == before + b"x"
        assert not request.done()
        await armed[1].release()

        assert await request == "y"
        assert [step.verb for step in (await trace.read()).steps] == [Verb.WRITES, Verb.ANSWERS]

    run(tmp_path, test)


def test_a_program_that_cannot_be_executed_is_reported(tmp_path: Path) -> None:
    async def test(cluster: ClusterFixture) -> None:
        program = tmp_path / "broken"
        program.write_bytes(b"\0")
        program.chmod(0o755)

        with pytest.raises(CannotRun, match="cannot execute"):
            await cluster.start("n1", argv=(str(program),), entry=None)

    run(tmp_path, test)
