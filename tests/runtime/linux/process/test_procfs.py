import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from planc_runtime.linux.process import procfs


@pytest.mark.system
def test_a_program_with_parentheses_in_its_name_is_read_right(tmp_path: Path) -> None:
    program = tmp_path / "a) S (b 1"
    program.symlink_to("/bin/sleep")
    child = subprocess.Popen([str(program), "100"])
    try:
        found = procfs.read(child.pid)
        assert found is not None
        assert (found.pid, found.parent) == (child.pid, os.getpid())
    finally:
        child.kill()
        child.wait()


@pytest.mark.system
def test_descendants_are_found_generation_by_generation() -> None:
    nested = "sh -c 'sleep 100 & echo $!; wait'"
    child = subprocess.Popen(
        ["sh", "-c", f"{nested}; true"], stdout=subprocess.PIPE, start_new_session=True
    )
    assert child.stdout is not None
    grandchild = int(child.stdout.readline())
    pids = [process.pid for process in procfs.descendants(child.pid)]
    assert pids[-1] == grandchild
    mine = [process.pid for process in procfs.descendants(os.getpid())]
    assert mine.index(child.pid) < mine.index(grandchild)
    os.killpg(child.pid, signal.SIGKILL)
    child.wait()
    child.stdout.close()


@pytest.mark.system
def test_an_exited_process_is_not_a_descendant() -> None:
    child = subprocess.Popen([sys.executable, "-c", ""])
    os.waitid(os.P_PID, child.pid, os.WEXITED | os.WNOWAIT)
    zombie = procfs.read(child.pid)
    assert zombie is not None
    assert zombie.state == "Z"
    assert child.pid not in [process.pid for process in procfs.descendants(os.getpid())]
    child.wait()
    assert procfs.read(child.pid) is None


def test_measures_of_this_process() -> None:
    before = procfs.open_files(os.getpid())
    with open(os.devnull):
        assert procfs.open_files(os.getpid()) == before + 1
    assert procfs.resident_bytes(os.getpid()) > 1_000_000
    assert "python" in procfs.command_line(os.getpid())


def test_measures_of_a_missing_process_are_zero() -> None:
    nobody = 2**22 + 1
    assert (
        procfs.open_files(nobody)
        == procfs.resident_bytes(nobody)
        == procfs.thread_count(nobody)
        == 0
    )
    assert procfs.command_line(nobody) == ""
    assert procfs.is_stopped(nobody)
