"""The evidence of faults that could not be verified or that came too late."""

import asyncio
import os
import signal
import sys
from pathlib import Path
from typing import Any

import pytest

from planc_runtime.backends.local.backend import LocalBackend
from planc_runtime.errors import CannotRun, StepFailed
from planc_runtime.interfaces.backend import Settings
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.node import NodeState
from planc_runtime.linux.process import procfs
from planc_runtime.linux.supervisor.client import Incarnation, SupervisorClient

from .conftest import Run, Stage, line_in, marked, wait_gone

pytestmark = pytest.mark.system


def _answering(monkeypatch: pytest.MonkeyPatch, op: str, answer: dict[str, Any] | None) -> None:
    """Replace the node supervisor's response to one kind of request."""
    original = SupervisorClient.request

    async def request(
        self: SupervisorClient, incarnation: Incarnation, asked: str, **more: Any
    ) -> Any:
        return answer if asked == op else await original(self, incarnation, asked, **more)

    monkeypatch.setattr(SupervisorClient, "request", request)


def test_a_pause_that_was_not_seen_is_indeterminate(
    run: Run, monkeypatch: pytest.MonkeyPatch
) -> None:
    _answering(monkeypatch, "pause", {"pids": [1], "done": False})

    async def main(stage: Stage) -> None:
        await stage.program("n1", "sleep", "1000")
        lease = await stage.world.pause("n1")
        assert lease.evidence.hold is InjectionStatus.INDETERMINATE

    run(main)


def test_a_pause_that_comes_too_late_is_skipped(run: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    _answering(monkeypatch, "pause", None)

    async def main(stage: Stage) -> None:
        await stage.program("n1", "sleep", "1000")
        lease = await stage.world.pause("n1")
        assert lease.evidence.hold is InjectionStatus.SKIPPED

    run(main)


def test_a_resume_that_was_not_seen_is_indeterminate(
    run: Run, monkeypatch: pytest.MonkeyPatch
) -> None:
    _answering(monkeypatch, "resume", {"pids": [1], "done": False})

    async def main(stage: Stage) -> None:
        await stage.program("n1", "sleep", "1000")
        lease = await stage.world.pause("n1")
        assert (await lease.heal()).hold is InjectionStatus.INDETERMINATE

    run(main)


def test_healing_the_pause_of_an_exited_node_is_skipped(run: Run) -> None:
    async def main(stage: Stage) -> None:
        node = await stage.program("n1", "sleep", "1000")
        lease = await stage.world.pause("n1")
        os.kill(node.incarnation.started.result().pid, signal.SIGKILL)
        assert await node.wait_exit() == -signal.SIGKILL
        assert (await lease.heal()).hold is InjectionStatus.SKIPPED
        assert node.state is NodeState.CRASHED

    run(main)


def test_a_kill_is_indeterminate_if_the_supervisor_dies(run: Run) -> None:
    async def main(stage: Stage) -> None:
        node = await stage.program("n1", "sleep", "1000")
        supervisor = stage.world._supervisor.supervisor_pid
        os.kill(supervisor, signal.SIGSTOP)
        killing = asyncio.ensure_future(node.kill())
        await asyncio.sleep(0)
        os.kill(supervisor, signal.SIGKILL)
        assert (await killing).hold is InjectionStatus.INDETERMINATE
        assert node.state is NodeState.CRASHED

    run(main)


def test_a_supervisor_that_cannot_start_is_reported(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def main(world: Any) -> None:
        raise AssertionError("must not begin")

    monkeypatch.setattr(sys, "executable", "/bin/false")
    with pytest.raises(CannotRun, match=r"exited during its start \(status 1\)") as refused:
        LocalBackend().execute(Settings(1, tmp_path), main)
    assert "supervisor.log" in refused.value.help


def test_waiting_for_a_node_that_was_never_started_is_an_error(run: Run) -> None:
    async def main(stage: Stage) -> None:
        with pytest.raises(StepFailed, match="'n1' was never started"):
            await stage.place("n1").wait_exit()

    run(main)


def test_the_measures_of_a_node_cover_all_of_its_processes(run: Run) -> None:
    async def main(stage: Stage) -> None:
        await stage.program("n1", "sleep", "1000")
        node = await stage.shell("n2", "sleep 1000 & setsid sleep 1000 & echo up; wait")
        await line_in(node.placement.log, "up")
        one, three = await stage.world.probe("n1"), await stage.world.probe("n2")
        assert one["processes"] == one["threads"] == 1
        assert three["processes"] == 3
        assert three["memory"] > one["memory"]
        assert three["files"] > one["files"]

    run(main)


@pytest.mark.parametrize("end", ["stop", "kill"])
def test_an_exit_before_the_request_counts_as_unexpected(run: Run, end: str) -> None:
    """The node dies while the supervisor is stopped and has not read the request."""

    async def main(stage: Stage) -> None:
        node = await stage.program("n1", "sleep", "1000")
        supervisor = stage.world._supervisor.supervisor_pid
        os.kill(supervisor, signal.SIGSTOP)
        ending = asyncio.ensure_future(getattr(node, end)())
        await asyncio.sleep(0)
        pid = node.incarnation.started.result().pid
        os.kill(pid, signal.SIGSEGV)
        wait_gone([pid, node.incarnation.started.result().node_supervisor], 5.0)
        os.kill(supervisor, signal.SIGCONT)
        evidence = await ending
        assert evidence.hold is InjectionStatus.SKIPPED
        assert "already exited with status -11" in evidence.proof
        assert node.state is NodeState.CRASHED

    run(main)


def test_of_two_starts_at_once_one_is_skipped(run: Run, mark: str) -> None:
    async def main(stage: Stage) -> None:
        node = stage.place("n1")
        launch = stage.launch("n1", "sleep", "1000")
        async with asyncio.timeout(30):
            both = await asyncio.gather(node.start(launch), node.start(launch))
        assert [evidence.hold for evidence in both] == [
            InjectionStatus.INSTALLED,
            InjectionStatus.SKIPPED,
        ]
        assert len([pid for pid in marked(mark) if "sleep 1000" in procfs.command_line(pid)]) == 1

    run(main)
