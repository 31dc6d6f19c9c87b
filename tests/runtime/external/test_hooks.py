"""Faults that the plan defines as commands or requests."""

import asyncio
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

import pytest

from planc.cli.main import main
from planc_runtime.engine.probes import hook_runner
from support import launch

from .conftest import NAMED, SERVER, UNNAMED, Project

pytestmark = [pytest.mark.process, pytest.mark.realtime]

UNDONE = ["POST maintenance", "DELETE maintenance"]


def wait_until(holds: Callable[[], object]) -> None:
    deadline = time.monotonic() + 60
    while not holds():
        assert time.monotonic() < deadline
        time.sleep(0.02)


def test_a_request_injects_a_fault_and_its_undo_heals_it(project: Project) -> None:
    state = 'http GET "{url(n1)}/" has json.value.maintenance'
    project.write(f"inject maintenance into n1; expect {state}; heal; expect {state} == false")
    summary = project.run()
    assert summary.verdict == "passed", summary.because
    assert [each.name for each in summary.faults] == ["inject maintenance into n1"]
    assert project.server.request()["log"] == UNDONE


def test_a_failed_hook_is_undone_and_inconclusive(project: Project) -> None:
    hook = 'extend staging { hook broken exec "false" undo exec "touch undone" }'
    project.write("inject broken into n1; expect ready(n1)", hook)
    summary = project.run()
    assert summary.verdict == "inconclusive"
    assert "exited with 1" in summary.because
    assert Path("undone").exists()


def test_a_relative_command_is_a_script_of_the_project(project: Project) -> None:
    Path("bin").mkdir()
    Path("bin/mode").write_text('#!/bin/sh\necho "$1" >>calls\n')
    Path("bin/mode").chmod(0o755)
    hook = 'extend staging { hook mode exec "./bin/mode on" undo exec "bin/mode off" }'
    project.write("inject mode into n1; expect ready(n1)", hook)
    summary = project.run()
    assert summary.verdict == "passed", summary.because
    assert Path("calls").read_text() == "on\noff\n"


def test_a_failed_undo_is_an_error(project: Project) -> None:
    hook = 'extend staging { hook sticky exec "true" undo exec "false" }'
    project.write("inject sticky into n1; expect ready(n1)", hook)
    summary = project.run()
    assert summary.verdict == "error"
    assert "may still be active on n1" in summary.because


def test_the_wait_for_an_outage_ends_if_it_is_cancelled_as_a_probe_returns() -> None:
    async def is_cancelled() -> bool:
        answers = iter([True, False])

        class Readiness:
            async def is_ready(self, node: object) -> bool:
                asyncio.get_running_loop().call_soon(outage.cancel)
                return next(answers)

        runner = hook_runner.HookRunner(None, None, Readiness())
        outage = asyncio.create_task(runner._wait_for_outage(None))
        await asyncio.wait([outage])
        return outage.cancelled()

    assert asyncio.run(is_cancelled())


def test_a_crash_that_leaves_the_server_ready_is_inconclusive(
    project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(hook_runner, "OUTAGE_TIMEOUT", 0.1)
    hook = 'extend staging { hook crash exec "true" undo exec "true" }'
    project.write("crash n1 for 10ms; expect ready(n1)", hook)
    summary = project.run()
    assert summary.verdict == "inconclusive"
    assert "was still ready" in summary.because


@pytest.mark.nightly
def test_hooks_pause_a_server(project: Project) -> None:
    pid = project.server.process.pid
    hook = f'extend staging {{ hook pause exec "kill -STOP {pid}" undo exec "kill -CONT {pid}" }}'
    project.write("pause n1; expect not n1.running; resume n1; expect ready(n1)", hook)
    summary = project.run()
    assert summary.verdict == "passed", summary.because


@pytest.mark.nightly
def test_a_crash_loses_data_and_the_restarted_server_outlives_planc(project: Project) -> None:
    # After planc has exited, the new process proves that the guard no longer confines it.
    Path("restart.py").write_text(
        "import os, runpy, socket, sys, threading, time\n"
        "def connect():\n"
        "    while not os.path.exists('go'): time.sleep(0.02)\n"
        f"    with socket.create_server(('{UNNAMED}', 0)) as own:\n"
        "        socket.create_connection(own.getsockname()).close()\n"
        "    open('connected', 'w').close()\n"
        "if pid := os.fork():\n"
        "    open('pid', 'w').write(str(pid))\n"
        "else:\n"
        "    threading.Thread(target=connect).start()\n"
        f"    runpy.run_path('{SERVER}', run_name='__main__')\n"
    )
    start = f"{sys.executable} -S restart.py {{node.ip}} {{port.http}}"
    kill = f"kill -KILL {project.server.process.pid}"
    project.write(
        "run registers; crash n1 for 100ms; wait until ready(n1) within 30s; "
        "expect no acknowledged write is lost",
        f'extend staging {{ hook crash exec "{kill}" undo exec "{start}" }}',
    )
    done = launch.planc("run", "--on", "external", "--allow-host", NAMED, timeout=120)
    project.stack.callback(os.kill, int(Path("pid").read_text()), signal.SIGKILL)
    assert done.returncode == 1, done.stdout + done.stderr
    assert "lost" in done.stdout
    Path("go").touch()
    wait_until(Path("connected").exists)


@pytest.mark.parametrize(
    "number",
    [
        signal.SIGINT,
        pytest.param(signal.SIGTERM, marks=pytest.mark.nightly),
        pytest.param(signal.SIGKILL, marks=pytest.mark.nightly),
    ],
)
def test_an_interrupted_run_undoes_its_faults(project: Project, number: int) -> None:
    project.write("over 5min { inject maintenance into n1 }; expect ready(n1)")
    argv = (sys.executable, "-m", "planc", "run", "--on", "external", "--allow-host", NAMED)
    planc = project.start(*argv, stdout=subprocess.DEVNULL, start_new_session=True)
    wait_until(lambda: project.server.request()["maintenance"] or planc.poll())
    # A terminal sends Ctrl-C to the whole process group.
    (os.killpg if number == signal.SIGINT else os.kill)(planc.pid, number)
    assert planc.wait(60) != 0
    wait_until(lambda: not project.server.request()["maintenance"])
    assert project.server.request()["log"] == UNDONE


def test_an_abort_undoes_the_faults(project: Project) -> None:
    project.write(
        'abort when http GET "{url(n1)}/" has json.value.maintenance; '
        "over 5min { inject maintenance into n1 }; expect ready(n1)"
    )
    summary = project.run()
    assert summary.verdict == "inconclusive"
    assert "aborted" in summary.because
    assert project.server.request()["log"] == UNDONE


@pytest.mark.parametrize(
    ("statement", "message", "skip"),
    [
        ("crash n1", "without a hook `crash`", "unavailable"),
        ("isolate n1", "lacks the capability `partition`", "unavailable"),
        ("evict n1", "lacks the capability `evict`", "unavailable"),
        ('expect no log line matches "panic"', "cannot read the logs", None),
    ],
)
def test_what_needs_access_to_the_server_is_reported(
    project: Project,
    capsys: pytest.CaptureFixture[str],
    statement: str,
    message: str,
    skip: str | None,
) -> None:
    project.write(f"expect ready(n1); {statement}")
    assert main(["check", "--on", "external"]) == 1
    assert message in "".join(capsys.readouterr())
    summary = project.run()
    assert (summary.verdict, summary.skip) == ("inconclusive", skip)


def test_a_bug_cannot_be_planted_in_a_running_server(project: Project) -> None:
    bug = 'extend staging { plant lossy "loses writes" { env LOSSY = "1" } }'
    project.write("run registers; expect history is linearizable", bug)
    summary = project.run(plant="lossy")
    assert (summary.skip, "already running" in summary.because) == ("unavailable", True)
