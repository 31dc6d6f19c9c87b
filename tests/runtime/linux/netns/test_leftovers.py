"""No namespace, interface, mount, process or descriptor is leaked, however a run ends."""

import asyncio
import contextlib
import gc
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from planc_runtime.interfaces.fault_rules import LinkRule
from planc_runtime.linux.process import procfs
from planc_runtime.testing.cluster_fixture import ClusterFixture
lazy from planc_runtime.backends.local.backend import LocalBackend
lazy from planc_runtime.interfaces.backend import Settings

from .conftest import Play

pytestmark = pytest.mark.system

CYCLES = 10
LIMIT = 10.0
PAIRS = frozenset({("n1", "n2")})

VICTIM = """
import asyncio, sys, pathlib
from planc_runtime.backends.local.backend import LocalBackend
from planc_runtime.interfaces.backend import Settings
from planc_runtime.interfaces.fault_rules import LinkRule
from planc_runtime.testing.cluster_fixture import ClusterFixture

async def main(world):
    await ClusterFixture(world).start("n1", "n2")
    await world.impair(frozenset({("n1", "n2")}), LinkRule(delay=0.05))
    await world.impair(frozenset({("n2", "n1")}), LinkRule(cut=True))
    print(world._supervisor.supervisor_pid, flush=True)
    await asyncio.Event().wait()

LocalBackend().execute(Settings(1, pathlib.Path(sys.argv[1])), main)
"""


def spaces(pids: list[int]) -> set[str]:
    """The network namespaces that processes are in."""
    found = set()
    for pid in pids:
        with contextlib.suppress(OSError):
            found.add(os.readlink(f"/proc/{pid}/ns/net"))
    return found


@contextlib.contextmanager
def held(pids: list[int]) -> Iterator[None]:
    """Hold the network namespaces of processes open, so that their inode numbers are not reused."""
    with contextlib.ExitStack() as stack:
        for pid in pids:
            with contextlib.suppress(OSError):
                stack.callback(os.close, os.open(f"/proc/{pid}/ns/net", os.O_RDONLY))
        yield


def everybody() -> list[int]:
    return [int(name) for name in os.listdir("/proc") if name.isdigit()]


def alive(pids: list[int]) -> list[int]:
    """Return the processes that have not exited. Zombies count as exited."""
    entries = [procfs.read(pid) for pid in pids]
    return [entry.pid for entry in entries if entry is not None and entry.state not in procfs.GONE]


def state() -> dict[str, Any]:
    """Return the host resources in which a test network could leak something."""
    # Tests before this one may have left garbage that holds descriptors.
    gc.collect()
    return {
        "interfaces": sorted(os.listdir("/sys/class/net")),
        "mounts": Path("/proc/self/mounts").read_text().count("\n"),
        "descriptors": len(os.listdir("/proc/self/fd")),
        "children": len(procfs.descendants(os.getpid())),
        "space": os.readlink("/proc/self/ns/net"),
    }


def wait_until(done: Callable[[], bool], what: str) -> None:
    deadline = time.monotonic() + LIMIT
    while not done():
        assert time.monotonic() < deadline, what
        time.sleep(0.01)


@pytest.mark.nightly
def test_worlds_come_and_go_without_a_trace(mode: str, tmp_path: Path) -> None:
    async def main(world: Any) -> list[int]:
        scene = ClusterFixture(world)
        await scene.start("n1", "n2")
        await world.impair(PAIRS, LinkRule(cut=True))
        await world.impair(PAIRS, LinkRule(loss=0.1))
        return [p.pid for p in procfs.descendants(os.getpid())]

    def cycle(number: int) -> None:
        folder = tmp_path / str(number)
        pids = LocalBackend().execute(Settings(1, folder), main)
        assert len(pids) >= 6
        # This is immediate, unless the host is so busy that the supervisor is killed before it
        # finishes.
        wait_until(lambda: not alive(pids), "processes are left")

    cycle(0)
    before = state()
    for number in range(1, CYCLES + 1):
        cycle(number)
    assert state() == before


@pytest.mark.sampled(3)
@pytest.mark.parametrize("killed", ["test", "supervisor", "supervisor and test"])
def test_no_process_is_left_after_a_kill(mode: str, killed: str, tmp_path: Path) -> None:
    command = [sys.executable, "-c", VICTIM, str(tmp_path)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as victim:
        assert victim.stdout is not None
        supervisor = int(victim.stdout.readline())
        family = [p.pid for p in procfs.descendants(victim.pid)]
        with held(family):
            inside = spaces(family) - spaces([os.getpid()])
            # The bridge and two nodes. The hosts of the test process and the client have no
            # process.
            assert len(inside) == 3
            if "supervisor" in killed:
                os.kill(supervisor, signal.SIGKILL)
            if "test" in killed:
                victim.kill()
            try:
                wait_until(lambda: not alive(family), "processes are left")
            finally:
                victim.kill()
            assert not spaces(everybody()) & inside


@pytest.mark.usefixtures("lab")
def test_a_scenario_that_breaks_leaves_nothing(play: Play) -> None:
    async def main(scene: ClusterFixture) -> None:
        world: Any = scene.world
        await scene.start("n1", "n2")
        await world.impair(PAIRS, LinkRule(cut=True))
        raise ZeroDivisionError

    async def nothing(scene: ClusterFixture) -> None:
        await asyncio.sleep(0)

    play(nothing)
    before = state()
    with pytest.raises(ZeroDivisionError):
        play(main)
    assert state() == before
