"""One cycle of the soak test: a three-node cluster with faults, stopped in one of many ways."""

import asyncio
import contextlib
import gc
import json
import os
import random
import signal
import subprocess
import sys
import time
import uuid
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from tests.acceptance.soak.counting import Counts, counts, marked
from tests.runtime.backends.local.victim import NODES

from planc_runtime.backends.local.backend import LocalBackend
from planc_runtime.interfaces.backend import Settings
from planc_runtime.interfaces.fault_rules import ClockRule, DiskRule, LinkRule, ResourceRule
from planc_runtime.interfaces.node import Launch, NodeInfo

MARK = "PLANC_SOAK"
LIMIT = 5.0
"""Seconds after which every process of a world must be gone."""
ENDS = (
    ("test",), ("reaper",), ("supervisor",), ("node-supervisor",), ("test", "supervisor"),
    ("supervisor", "node-supervisor"), ("reaper", "node-supervisor"), ("reaper", "supervisor"),
    ("test", "supervisor", "node-supervisor"), ("node",),
)  # fmt: skip
"""The sets of processes that are killed together."""


@dataclass
class Result:
    before: Counts
    after: Counts
    leftovers: list[str]
    slowest: float


def soak(cycles: int, seed: int, folder: Path, tell: Callable[[str], object]) -> Result:
    """Run the cycles, and return the resource counts before and after, and the leftovers."""
    draw = random.Random(seed)
    mark = os.environ[MARK] = uuid.uuid4().hex
    _within(folder, draw)
    gc.collect()
    before, leftovers, slowest = counts(folder, mark), list[str](), 0.0
    for number in range(cycles):
        began = time.monotonic()
        end = _within(folder, draw) if number % 2 else _killed(folder, draw)
        took = _wait_gone(mark)
        slowest = max(slowest, took)
        if left := marked(mark):
            leftovers += [f"cycle {number} ({end}): pid {pid} {_command(pid)}" for pid in left]
            for pid in left:
                os.kill(pid, signal.SIGKILL)
        tell(f"{number + 1:4} {end:28} {time.monotonic() - began:5.2f} s, gone after {took:.2f} s")
    gc.collect()
    after = counts(folder, mark)
    leftovers += [
        f"{name}: {before[name]} before, {after[name]} after"
        for name in before
        if after[name] > before[name]
    ]
    return Result(before, after, leftovers, slowest)


async def cluster(world: Any, faults: random.Random) -> list[int]:
    """Start three nodes, one of them a daemon, inject faults, and return the node supervisors."""
    node_supervisors = []
    for name, (source, _) in NODES.items():
        place = world.place(name, {})
        info = NodeInfo(name, place.address, place.ports, place.data, "c", 1, ())
        node = world.node(place)
        await node.start(Launch(info, argv=(sys.executable, "-S", "-c", source)))
        node_supervisors.append(node.incarnation.started.result().node_supervisor)
    leases: dict[str, Callable[[], Any]] = {
        "partition": lambda: world.impair(frozenset({("plain", "family")}), LinkRule(cut=True)),
        "slow": lambda: world.impair(frozenset({("plain", "daemon")}), LinkRule(delay=0.05)),
        "pause": lambda: world.pause("family"),
        "skew": lambda: world.set_clock("plain", ClockRule(offset=3600)),
        "slow_disk": lambda: world.set_disk("plain", DiskRule(delay=0.1)),
        "fill_disk": lambda: world.set_disk("plain", DiskRule(full=True)),
        "throttle_cpu": lambda: world.set_resources("plain", ResourceRule(cpu=0.2)),
    }
    for fault in faults.sample(sorted(leases), 3):
        if fault in world.capabilities:
            await leases[fault]()
    return node_supervisors


def _settings(folder: Path) -> Settings:
    return Settings(1, folder, faults=frozenset({"fill_disk", "lose_unsynced", "pause"}))


class _Failed(Exception):
    """A deliberate failure of the scenario."""


def _within(folder: Path, draw: random.Random) -> str:
    """Run a cycle in this process. It passes, fails, or stops its own nodes."""
    end = draw.choice(["passes", "fails", "kills its nodes", "cuts the power"])

    async def main(world: Any) -> None:
        await cluster(world, draw)
        if end == "fails":
            raise _Failed
        if end == "kills its nodes":
            await asyncio.gather(*(world._nodes[name].kill() for name in NODES))
        if end == "cuts the power":
            await world._nodes["daemon"].kill()
            await world.lose_unsynced("daemon")

    with contextlib.suppress(_Failed):
        LocalBackend().execute(_settings(folder / "in"), main)
    return end


def _killed(folder: Path, draw: random.Random) -> str:
    """Run a cycle in a child process, and kill part of its process tree at a random moment."""
    victims = draw.choice(ENDS)
    command = [
        sys.executable,
        "-m",
        "tests.acceptance.soak.victim",
        str(folder / "out"),
        str(draw.random()),
    ]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as test:
        assert test.stdout is not None
        if victims == ("test",) and draw.random() < 0.5:
            time.sleep(draw.uniform(0.0, 0.6))
        elif line := test.stdout.readline():
            who = {"test": test.pid, **json.loads(line)}
            time.sleep(draw.uniform(0.0, 0.1))
            for victim in victims:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(who[victim], signal.SIGKILL)
        time.sleep(0.05)
        test.kill()
    return f"SIGKILL {'+'.join(victims)}"


def _wait_gone(mark: str) -> float:
    began = time.monotonic()
    while marked(mark) and time.monotonic() - began < LIMIT:
        time.sleep(0.01)
    return time.monotonic() - began


def _command(pid: int) -> str:
    try:
        return Path(f"/proc/{pid}/cmdline").read_bytes().replace(b"\0", b" ").decode()[:80]
    except OSError:
        return "(gone meanwhile)"
