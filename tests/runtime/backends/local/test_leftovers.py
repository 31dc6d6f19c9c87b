"""No node survives a SIGKILL of any planc process at any time, and other runs are not affected."""

import asyncio
import contextlib
import json
import os
import random
import signal
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

import pytest

from planc_host.network_mode_variable import REDIRECT
from planc_runtime.backends.local.backend import LocalBackend
from planc_runtime.backends.local.cluster_environment import LocalWorld
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.backend import Settings
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.node import NodeState
from planc_runtime.linux.loopback.address_ranges import _try
from planc_runtime.linux.process import procfs
from planc_runtime.linux.supervisor.client import SupervisorClient

from .conftest import MARK, Run, Stage, marked, none_left, wait_gone

pytestmark = pytest.mark.system

VICTIM = Path(__file__).with_name("victim.py")
LIMIT = 5.0
"""The documented number of seconds that a node may outlive its test."""


def _victim(mark: str, folder: Path) -> subprocess.Popen[bytes]:
    return subprocess.Popen(
        [sys.executable, str(VICTIM), str(folder)],
        env={**os.environ, MARK: mark},
        stdout=subprocess.PIPE,
    )


def _end(victim: subprocess.Popen[bytes]) -> None:
    with contextlib.suppress(ProcessLookupError):
        victim.kill()
    victim.wait()
    if victim.stdout:
        victim.stdout.close()


@pytest.mark.sampled(6)
@pytest.mark.parametrize(
    "killed",
    [
        ("test",),
        ("supervisor",),
        ("node supervisor",),
        ("test", "supervisor"),
        ("supervisor", "test"),
        ("test", "node supervisor"),
        ("supervisor", "plain node supervisor", "test"),
        ("supervisor", "node supervisor"),
        ("reaper",),
        ("reaper", "node supervisor"),
        ("reaper", "supervisor"),
    ],
    ids="+".join,
)
def test_no_node_survives(mark: str, tmp_path: Path, killed: tuple[str, ...]) -> None:
    victim = _victim(mark, tmp_path)
    assert victim.stdout
    report = json.loads(victim.stdout.readline())
    expected = 1 + 2 + 3 + (1 + 4 + 1)
    more = report["rung"] == REDIRECT
    assert len(marked(mark)) == expected + more, "test, reaper, supervisors, nodes, proxy"
    nodes = [pid for pid in marked(mark) if _is_node(pid)]
    if killed == ("node supervisor",):
        nodes = [entry.pid for entry in procfs.descendants(report["node supervisor"])]
    assert nodes
    for role in killed:
        os.kill(report[role], signal.SIGKILL)
    wait_gone(nodes, LIMIT)
    _end(victim)
    none_left(mark, LIMIT)
    if report["prefix"]:
        _wait_free(report["prefix"])


def _wait_free(prefix: str) -> None:
    """Wait for the address range, because a dying process releases descriptors after its memory."""
    deadline = time.monotonic() + LIMIT
    while (lock := _try(prefix)) is None:
        assert time.monotonic() < deadline, f"{prefix} is still leased"
        time.sleep(0.01)
    lock.close()


def _is_node(pid: int) -> bool:
    return "time.sleep(1000)" in procfs.command_line(pid)


def test_a_frozen_test_process_keeps_its_nodes(mark: str, tmp_path: Path) -> None:
    victim = _victim(mark, tmp_path)
    assert victim.stdout
    report = json.loads(victim.stdout.readline())
    before = sorted(marked(mark))
    os.kill(report["test"], signal.SIGSTOP)
    time.sleep(0.3)
    assert sorted(marked(mark)) == before
    os.kill(report["test"], signal.SIGCONT)
    _end(victim)
    none_left(mark, LIMIT)


def test_interrupting_the_whole_terminal_ends_the_nodes(mark: str, tmp_path: Path) -> None:
    """Ctrl-C goes to every process of the group; the test process must be the one to act on it."""
    victim = subprocess.Popen(
        [sys.executable, str(VICTIM), str(tmp_path)],
        env={**os.environ, MARK: mark},
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        start_new_session=True,
    )
    assert victim.stdout
    victim.stdout.readline()
    os.killpg(victim.pid, signal.SIGINT)
    assert victim.wait(LIMIT * 2) != 0
    assert marked(mark) == [], "the world was closed before the process ended"
    victim.stdout.close()


def test_a_fork_that_keeps_the_control_socket_open_does_not_keep_the_nodes(
    mark: str, tmp_path: Path
) -> None:
    """A fork of the test process inherits the control socket, which then never closes."""
    source = VICTIM.read_text().replace(
        "    print(json.dumps(report), flush=True)",
        "    import signal\n"
        "    report['fork'] = os.fork() or signal.pause()\n"
        "    print(json.dumps(report), flush=True)",
    )
    script = tmp_path / "forking.py"
    script.write_text(source)
    victim = subprocess.Popen(
        [sys.executable, str(script), str(tmp_path / "world")],
        env={**os.environ, MARK: mark},
        stdout=subprocess.PIPE,
    )
    assert victim.stdout
    fork = json.loads(victim.stdout.readline())["fork"]
    nodes = [pid for pid in marked(mark) if _is_node(pid)]
    _end(victim)
    try:
        wait_gone(nodes, LIMIT)
    finally:
        os.kill(fork, signal.SIGKILL)


def test_the_scenario_learns_that_its_supervisor_died(run: Run, mark: str) -> None:
    async def main(stage: Stage) -> None:
        node = await stage.program("n1", "sleep", "1000")
        waiting = asyncio.ensure_future(node.wait_exit())
        os.kill(stage.world._supervisor.supervisor_pid, signal.SIGKILL)
        assert await asyncio.wait_for(waiting, LIMIT) == -9
        assert node.state is NodeState.CRASHED
        assert (await node.kill()).hold is InjectionStatus.SKIPPED
        with pytest.raises(CannotRun, match="'n1': its supervisor process was terminated"):
            await node.start(stage.launch("n1", "sleep", "1000"))

    run(main)


def test_the_scenario_learns_that_a_node_supervisor_died(run: Run, mark: str) -> None:
    async def main(stage: Stage) -> None:
        node = await stage.shell("n1", "sleep 1000 & setsid sleep 1000 & wait")
        other = await stage.program("n2", "sleep", "1000")
        os.kill(node.incarnation.started.result().node_supervisor, signal.SIGKILL)
        assert await asyncio.wait_for(node.wait_exit(), LIMIT) == -9
        assert len(marked(mark)) == 1, "only the other node is left"
        assert other.state is NodeState.RUNNING
        await node.start(stage.launch("n1", "sleep", "1000"))
        assert node.state is NodeState.RUNNING

    run(main)


def test_soak_random_kills_leave_nothing(mark: str, tmp_path: Path) -> None:
    """Kill many test processes at random times, some of them concurrently."""
    moments = random.Random(20)
    for cycle in range(8):
        pair = [_victim(mark, tmp_path / f"{cycle}-{which}") for which in "ab"]
        time.sleep(moments.uniform(0.0, 0.5))
        for victim in pair:
            _end(victim)
    none_left(mark, LIMIT)


def test_the_next_run_in_the_same_folder_is_not_disturbed(mark: str, tmp_path: Path) -> None:
    for _ in range(2):
        victim = _victim(mark, tmp_path)
        assert victim.stdout
        assert json.loads(victim.stdout.readline())
        _end(victim)

    async def main(world: Any) -> NodeState:
        stage = Stage(world, mark)
        return (await stage.program("plain", "sleep", "1000")).state

    state = LocalBackend().execute(Settings(1, tmp_path), main)
    assert state is NodeState.RUNNING


def test_a_process_that_survives_teardown_is_named_in_an_error(
    run: Run, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Simulate an unkillable process with a supervisor client that does not try to kill it."""
    close = SupervisorClient.close

    async def idle(*arguments: object) -> None:
        await asyncio.sleep(0)

    kept = []

    async def main(stage: Stage) -> int:
        await stage.program("n1", "sleep", "1000")
        monkeypatch.setattr(LocalWorld, "_end_nodes", idle)
        monkeypatch.setattr(SupervisorClient, "close", idle)
        monkeypatch.setattr(SupervisorClient, "drop", lambda control: kept.append(control))
        return int(stage.world._nodes["n1"]._pid())

    async def disconnect(control: SupervisorClient) -> None:
        # It belongs to another loop, so only its descriptors still matter.
        control._connection.close()
        control._process.wait(LIMIT)

    with pytest.raises(CannotRun, match=r"could not be terminated: n1 \(pid \d+"):
        run(main)
    monkeypatch.setattr(SupervisorClient, "close", close)
    asyncio.run(disconnect(kept[0]))
