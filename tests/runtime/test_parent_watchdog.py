"""Tests that a session ends with the process that started it, even if that was killed."""

import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = [pytest.mark.process, pytest.mark.realtime]

WAITING = """
import sys, time
def test_waits():
    try:
        print("begun", file=sys.__stderr__, flush=True)
        while True:  # a signal that comes just before one call is seen after it
            time.sleep(0.1)
    finally:
        open("tidied", "w").close()
"""
BUSY = """
import ctypes
def test_is_busy():
    # Like a long comparison, a call through PyDLL keeps the GIL.
    ctypes.PyDLL(None).system(b"echo begun; while kill -0 $PPID; do sleep 0.2; done 2>/dev/null")
"""
DEAF = """
import signal, sys
from planc_runtime.pytest_plugin import parent_watchdog
signal.signal(signal.SIGINT, signal.SIG_IGN)
parent_watchdog.start_watchdog(int(sys.argv[1]), grace_period=0.0).join()
"""


@pytest.fixture
def pipe() -> tuple[int, int]:
    return os.pipe()


def test_the_run_is_interrupted_and_cleans_up(tmp_path: Path, pipe: tuple[int, int]) -> None:
    (tmp_path / "test_waiting.py").write_text(WAITING)
    command = [
        sys.executable,
        "-m",
        "pytest",
        "-q",
        "-p",
        "planc_runtime.pytest_plugin.parent_watchdog",
        "-s",
    ]
    reading, writing = pipe
    run = subprocess.Popen(
        [*command, f"--planc-lifeline={reading}"],
        cwd=tmp_path,
        pass_fds=[reading],
        stdout=subprocess.DEVNULL,
        stderr=subprocess.PIPE,
    )
    assert run.stderr is not None
    while b"begun" not in run.stderr.readline():
        assert run.poll() is None
    os.close(writing)
    assert run.wait(30) == pytest.ExitCode.INTERRUPTED
    assert (tmp_path / "tidied").exists()


def test_a_run_that_ignores_the_interrupt_is_killed(pipe: tuple[int, int]) -> None:
    reading, writing = pipe
    run = subprocess.Popen([sys.executable, "-c", DEAF, str(reading)], pass_fds=[reading])
    os.close(writing)
    assert run.wait(30) == -signal.SIGKILL


def test_without_a_descriptor_nothing_happens(tmp_path: Path) -> None:
    (tmp_path / "test_fine.py").write_text("def test_fine(): pass\n")
    command = [
        sys.executable,
        "-m",
        "pytest",
        "-q",
        "-p",
        "planc_runtime.pytest_plugin.parent_watchdog",
    ]
    assert subprocess.run(command, cwd=tmp_path, capture_output=True, check=False).returncode == 0


@pytest.mark.only_on("Linux")
def test_a_run_that_holds_the_gil_is_ended(tmp_path: Path, pipe: tuple[int, int]) -> None:
    (tmp_path / "test_busy.py").write_text(BUSY)
    command = [
        sys.executable,
        "-m",
        "pytest",
        "-q",
        "-p",
        "planc_runtime.pytest_plugin.parent_watchdog",
        "-s",
    ]
    reading, writing = pipe
    run = subprocess.Popen(
        [*command, f"--planc-lifeline={reading}"],
        cwd=tmp_path,
        pass_fds=[reading],
        stdout=subprocess.PIPE,
    )
    try:
        assert run.stdout is not None
        assert run.stdout.readline() == b"begun\n"
        os.close(writing)
        assert run.wait(120) == -signal.SIGALRM
    finally:
        run.kill()
