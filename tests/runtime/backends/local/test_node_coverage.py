"""Coverage of the nodes' code, for every way in which they can exit."""

import os
import signal
import sys
from pathlib import Path
from typing import Any

import coverage
import pytest

from planc_runtime.backend_support.launch import node_coverage
from planc_runtime.interfaces.node import Launch

from .conftest import Run, Stage, eventually, line_in

pytestmark = pytest.mark.system

SERVICE = """\
import asyncio
import sys

def early():
    return "ran before the end"

def late():
    return "never called"

async def main(node):
    early()
    print("up", flush=True)
    await asyncio.sleep(1000)
"""

SCRIPT = SERVICE.replace("async def main(node):", "def main():").replace(
    "await asyncio.sleep(1000)", "import time; time.sleep(1000)"
)

EARLY, LATE = 5, 8


@pytest.fixture
def systems(tmp_path: Path) -> Path:
    folder = tmp_path / "systems"
    folder.mkdir()
    (folder / "service.py").write_text(SERVICE)
    (folder / "script.py").write_text(SCRIPT + "\nmain()\n")
    return folder


SELDOM = {"PLANC_COVERAGE_EVERY": "1000"}
"""Seconds between periodic saves. It is long, so that only requested saves count."""


def _entry(stage: Stage, systems: Path, **more: Any) -> Launch:
    return stage.launch("n1", entry="service:main", path=(systems,), coverage=True, **more)


def _lines(folder: Path, name: str) -> set[int]:
    """The lines of the file that were measured, over all data files of the scenario."""
    combined = coverage.CoverageData(no_disk=True)
    for file in (folder / "scenario" / "coverage").glob(".coverage.*"):
        data = coverage.CoverageData(str(file))
        data.read()
        combined.update(data)
    found = [file for file in combined.measured_files() if Path(file).name == name]
    return {line for file in found for line in combined.lines(file) or ()}


@pytest.mark.parametrize("end", ["kill", "stop"])
def test_a_service_that_planc_terminates_is_measured(
    run: Run, tmp_path: Path, systems: Path, end: str
) -> None:
    async def main(stage: Stage) -> None:
        node = stage.place("n1")
        await node.start(_entry(stage, systems, env=SELDOM))
        await line_in(node.placement.log, "up")
        await getattr(node, end)()

    run(main)
    assert EARLY in _lines(tmp_path, "service.py")
    assert LATE not in _lines(tmp_path, "service.py")


def test_closing_the_world_saves_as_well(run: Run, tmp_path: Path, systems: Path) -> None:
    async def main(stage: Stage) -> None:
        node = stage.place("n1")
        await node.start(_entry(stage, systems, env=SELDOM))
        await line_in(node.placement.log, "up")

    run(main)
    assert EARLY in _lines(tmp_path, "service.py")


def test_closing_the_world_awaits_no_shutdown_of_a_program_without_counters(run: Run) -> None:
    async def main(stage: Stage) -> Any:
        node = await stage.shell("n1", "echo up; exec sleep 1000", coverage=True)
        await line_in(node.placement.log, "up")
        return node

    assert run(main).exit_status == -signal.SIGKILL


def test_a_node_that_others_kill_was_measured_up_to_a_moment_ago(
    run: Run, tmp_path: Path, systems: Path
) -> None:
    async def main(stage: Stage) -> None:
        node = stage.place("n1")
        await node.start(_entry(stage, systems))
        await line_in(node.placement.log, "up")
        await eventually(lambda: _lines(tmp_path, "service.py"))
        os.kill(node.incarnation.started.result().pid, signal.SIGKILL)
        await node.wait_exit()

    run(main)
    assert EARLY in _lines(tmp_path, "service.py")


def test_python_programs_below_a_node_are_measured(run: Run, tmp_path: Path, systems: Path) -> None:
    """A shell starts Python twice, so planc starts neither interpreter directly."""

    async def main(stage: Stage) -> None:
        program = f"{sys.executable} {systems / 'script.py'}"
        node = await stage.shell("n1", f"{program} & {program} & wait", coverage=True, env=SELDOM)
        await line_in(node.placement.log, "up", times=2)
        await node.kill()

    run(main)
    assert EARLY in _lines(tmp_path, "script.py")
    assert len(list((tmp_path / "scenario" / "coverage").glob(".coverage.*"))) == 2


def test_overlapping_saves_are_harmless(run: Run, tmp_path: Path, systems: Path) -> None:
    source = "import os, signal\nfor _ in range(300): os.kill(os.getpid(), signal.SIGRTMIN + 13)\n"
    (systems / "script.py").write_text(source)

    async def main(stage: Stage) -> int:
        node = await stage.program("n1", sys.executable, str(systems / "script.py"), coverage=True)
        return int(await node.wait_exit())

    assert run(main) == 0
    assert _lines(tmp_path, "script.py") == {1, 2}
    assert not list((tmp_path / "scenario" / "coverage").glob(".partial*"))


@pytest.mark.parametrize("end", ["raise SystemExit", "os._exit(0)"])
def test_a_forked_child_is_measured_in_a_file_of_its_own(
    run: Run, tmp_path: Path, systems: Path, end: str
) -> None:
    source = f"""import os
if os.fork() == 0:
    only_in_the_child = 1
    {end}
os.wait()
"""
    (systems / "script.py").write_text(source)

    async def main(stage: Stage) -> int:
        node = await stage.program("n1", sys.executable, str(systems / "script.py"), coverage=True)
        return int(await node.wait_exit())

    assert run(main) == 0
    assert _lines(tmp_path, "script.py") == {1, 2, 3, 4, 5}
    assert len(list((tmp_path / "scenario" / "coverage").glob(".coverage.*"))) == 2


def test_a_forked_worker_is_saved_before_a_crash(run: Run, tmp_path: Path, systems: Path) -> None:
    source = """import os, time
if os.fork() == 0:
    print("up", flush=True)
time.sleep(1000)
"""
    (systems / "script.py").write_text(source)

    async def main(stage: Stage) -> None:
        argv = (sys.executable, str(systems / "script.py"))
        node = await stage.program("n1", *argv, coverage=True, env=SELDOM)
        await line_in(node.placement.log, "up")
        await node.kill()

    run(main)
    assert 3 in _lines(tmp_path, "script.py")


def test_a_measurement_that_cannot_be_saved_does_the_node_no_harm(
    run: Run, tmp_path: Path, systems: Path
) -> None:
    async def main(stage: Stage) -> None:
        node = stage.place("n1")
        await node.start(_entry(stage, systems, env=SELDOM))
        await line_in(node.placement.log, "up")
        coverage_folder = tmp_path / "scenario" / "coverage"
        coverage_folder.rename(coverage_folder.with_name("gone"))
        await node.stop()
        assert node.exit_status == 0
        assert "coverage was not saved" in node.placement.log.read_text()

    run(main)


def test_what_a_dying_process_was_writing_is_removed(tmp_path: Path) -> None:
    folder = tmp_path / "coverage"
    folder.mkdir()
    for name in (".partial.coverage.n1.abc.7", ".coverage.n1.abc.7"):
        (folder / name).write_text("data")
    node_coverage.tidy(tmp_path)
    assert [path.name for path in folder.iterdir()] == [".coverage.n1.abc.7"]


def test_a_go_program_without_counters_is_not_reported_as_uncovered(tmp_path: Path) -> None:
    folder = tmp_path / "coverage" / "nodes" / "n1" / "go"
    folder.mkdir(parents=True)
    for name in ("covmeta.aa", "covcounters.aa.7.1", "covmeta.bb"):
        (folder / name).write_text("data")
    node_coverage.tidy(tmp_path)
    gathered = {path.name for path in (tmp_path / "coverage" / "go").iterdir()}
    assert gathered == {"covmeta.aa", "covcounters.aa.7.1"}


@pytest.mark.parametrize(
    "waits",
    [
        "print('up')\nwhile True: pass",
        "signal.pthread_sigmask(signal.SIG_BLOCK, [47]); print('up'); signal.pause()",
    ],
)
def test_a_crash_saves_a_busy_program_and_one_that_blocks_signals(
    run: Run, tmp_path: Path, systems: Path, waits: str
) -> None:
    (systems / "script.py").write_text(f"import signal\n{waits}\n")

    async def main(stage: Stage) -> None:
        argv = (sys.executable, "-u", str(systems / "script.py"))
        node = await stage.program("n1", *argv, coverage=True, env=SELDOM)
        await line_in(node.placement.log, "up")
        await node.kill()

    run(main)
    assert 1 in _lines(tmp_path, "script.py")


def test_a_program_can_save_its_own_data_before_a_kill(run: Run, tmp_path: Path) -> None:
    """This is the protocol of PLANC_SAVER. `-I` keeps planc's own hook out of the process."""
    source = f"""import os, signal, socket, time
planc = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
planc.connect("\\0" + os.environ["PLANC_SAVER"])
def save(*_):
    open({str(tmp_path / "saved")!r}, "w").close()
    planc.send(b"saved %d" % os.getpid())
signal.signal(47, save)
planc.send(b"hello %d" % os.getpid())
print("up", flush=True)
time.sleep(1000)
"""

    async def main(stage: Stage) -> None:
        node = await stage.program("n1", sys.executable, "-I", "-c", source, coverage=True)
        await line_in(node.placement.log, "up")
        await node.kill()

    run(main)
    assert (tmp_path / "saved").exists()


def test_no_thread_works_on_while_a_crashed_process_is_saved(
    run: Run, tmp_path: Path, systems: Path
) -> None:
    """Otherwise a service that flushes in the background would survive its crash by being measured.

    Here the save waits for the thread, so the thread would certainly run if it could.
    """
    source = f"""import coverage, threading, time
saving, flushed = threading.Event(), threading.Event()
def flush():
    saving.wait()
    open({str(tmp_path / "flushed")!r}, "w").close()
    flushed.set()
def slow_update(self, other, update=coverage.CoverageData.add_arcs):
    saving.set()
    end = time.monotonic() + 0.3
    while not flushed.is_set() and time.monotonic() < end: pass
    update(self, other)
coverage.CoverageData.add_arcs = slow_update
threading.Thread(target=flush).start()
while not saving._cond._waiters: pass
print("up", flush=True)
time.sleep(1000)
"""
    (systems / "script.py").write_text(source)

    async def main(stage: Stage) -> None:
        argv = (sys.executable, str(systems / "script.py"))
        node = await stage.program("n1", *argv, coverage=True, env=SELDOM)
        await line_in(node.placement.log, "up")
        await node.kill()

    run(main)
    assert 14 in _lines(tmp_path, "script.py")
    assert not (tmp_path / "flushed").exists()


def test_contexts_identify_scenario_and_node(run: Run, tmp_path: Path, systems: Path) -> None:
    async def main(stage: Stage) -> None:
        node = stage.place("n1")
        await node.start(_entry(stage, systems))
        await line_in(node.placement.log, "up")

    run(main)
    (file,) = (tmp_path / "scenario" / "coverage").glob(".coverage.*")
    data = coverage.CoverageData(str(file))
    data.read()
    assert data.measured_contexts() == {"scenario|n1"}
    assert [Path(name).name for name in data.measured_files()] == ["service.py"]


def test_without_coverage_nothing_is_measured(run: Run, tmp_path: Path, systems: Path) -> None:
    async def main(stage: Stage) -> None:
        node = stage.place("n1")
        await node.start(stage.launch("n1", entry="service:main", path=(systems,)))
        await line_in(node.placement.log, "up")

    run(main)
    assert not (tmp_path / "scenario" / "coverage").exists()


def test_the_environments_own_sitecustomize_still_runs(
    run: Run, tmp_path: Path, systems: Path
) -> None:
    (systems / "sitecustomize.py").write_text("print('customized', flush=True)\n")

    async def main(stage: Stage) -> Any:
        node = stage.place("n1")
        await node.start(_entry(stage, systems))
        await line_in(node.placement.log, "up")
        return node.placement.log.read_text()

    assert "customized" in run(main)


def test_an_interpreter_without_coverage_runs_all_the_same(run: Run, systems: Path) -> None:
    (systems / "coverage.py").write_text("raise ImportError\n")

    async def main(stage: Stage) -> Any:
        node = stage.place("n1")
        await node.start(_entry(stage, systems))
        await line_in(node.placement.log, "up")
        await node.kill()
        return node.placement.log.read_text()

    assert "has no coverage; not measured" in run(main)


def test_a_program_that_is_not_python_is_killed_without_delay(run: Run) -> None:
    async def main(stage: Stage) -> None:
        node = await stage.shell("n1", "echo up; exec sleep 1000", coverage=True)
        await line_in(node.placement.log, "up")
        await node.kill()
        assert node.exit_status == -signal.SIGKILL

    run(main)
