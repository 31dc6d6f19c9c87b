"""Simulated scenarios in lanes give the results and the output of a run in sequence."""

from __future__ import annotations

import json
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from planc.cli.main import main
from support.running_scenarios import running_files

pytestmark = [pytest.mark.process, pytest.mark.only_on("Linux")]

CPUS = """
import os
from planc_runtime.pytest_plugin import side_by_side
side_by_side.idle_cpus = lambda: int(os.environ["CPUS"])
side_by_side._WORTH_A_FORK = 0
"""
NO_RUN_IN_THE_SESSION = """
from planc_runtime.pytest_plugin import execution, simulation_lanes
def refuse(*_):
    raise AssertionError("ran in the session")
execution.run_item = refuse
"""
SIGN_OF_WAITING = """
from planc_runtime.pytest_plugin.simulation_lanes import SimulationLanes
receive = SimulationLanes._receive
def signing(self):
    if all(lane.running for lane in self._lanes.values()):
        open("waits", "w").close()
    receive(self)
SimulationLanes._receive = signing
"""
SERVICE = """
import asyncio, os, sys

async def main(node):
    (node.data / "own").write_text("data")
    with open("/proc/self/stat") as stat:
        open(os.environ["PLANC_FILES"] + "/process", "w").write(stat.read().split()[0])
    exec(os.environ["DEED"])
    await asyncio.Event().wait()
"""
SCENARIO = """
service s{0} {{
  python "service:main"
  env DEED = {1}
}}
scenario "number {0}" {{
  cluster c{0} {{
    nodes 1 of s{0}
  }}
  wait 1s
  expect n1.running
}}
"""
GUARDED = """
import ctypes, fcntl, os, sqlite3, subprocess, sys, tempfile
from pathlib import Path
from planc_runtime.backends.sim.host_guard import HostGuard

def is_allowed(deed):
    if not (child := os.fork()):
        HostGuard().confine_to([Path("own")])
        try:
            exec(deed)
        except BaseException:
            os._exit(2)
        os._exit(0)
    return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])

print([is_allowed(each) for each in sys.argv[1:]])
"""


def write_project(root: Path, *deeds: str, extra: str = "") -> None:
    (root / "plans").mkdir(parents=True)
    (root / "planc.yaml").write_text("pytest: isolated\n")
    (root / "cpus.py").write_text(CPUS)
    (root / "plans/service.py").write_text(SERVICE)
    scenarios = (SCENARIO.format(n, json.dumps(deed)) for n, deed in enumerate(deeds))
    (root / "plans/p.plan").write_text('plan "Lanes"\n' + "".join(scenarios) + extra)


def start(root: Path, cpus: int, *arguments: str) -> subprocess.Popen[str]:
    variables = {"CPUS": str(cpus), "PYTHONPATH": str(root), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    variables["PYTEST_ADDOPTS"] = "-p planc_runtime.pytest_plugin -p cpus"
    command = [sys.executable, "-m", "planc", "run", *arguments]
    environment = os.environ | variables
    return subprocess.Popen(command, cwd=root, env=environment, stdout=subprocess.PIPE, text=True)


def run(root: Path, cpus: int, *arguments: str) -> str:
    output = start(root, cpus, *arguments).communicate()[0]
    return re.sub(r" +", " ", re.sub(r"[\d.]+ m?s\b", "TIME", output))


def folder(root: Path, number: int) -> Path:
    return root / f"reports/p/scenarios/test_number_{number}"


def processes(root: Path, count: int) -> list[str]:
    return [(folder(root, number) / "files/process").read_text() for number in range(count)]


def test_lanes_give_way_to_the_session_before_what_the_view_does_not_cover(tmp_path: Path) -> None:
    shared = tmp_path / "shared"
    native = "import ctypes; ctypes.CDLL(None).getpid"
    write_project(tmp_path, f"open('{shared}', 'a').write('x')", "sys.exit(3)", native, "pass")
    in_sequence = run(tmp_path, 1)
    events = [(folder(tmp_path, n) / "events.jsonl").read_bytes() for n in range(4)]
    assert len({*processes(tmp_path, 4)}) == 1

    assert run(tmp_path, 3) == in_sequence
    assert "3 passed" in in_sequence
    assert not shared.exists()
    assert [(folder(tmp_path, n) / "events.jsonl").read_bytes() for n in range(4)] == events
    first, second, third, fourth = processes(tmp_path, 4)
    assert third == fourth
    assert third not in (first, second)


def test_a_violation_of_safety_stays_in_its_lane(tmp_path: Path) -> None:
    assert main(["init", str(tmp_path)]) == 0
    (tmp_path / "cpus.py").write_text(CPUS + NO_RUN_IN_THE_SESSION)
    output = run(tmp_path, 2, "--plant", "stale_read", "--repeat", "2")
    assert "2 failed" in output
    assert "linearizable" in output
    assert "ran in the session" not in output


def test_scenarios_after_a_limit_on_failures_have_not_run(tmp_path: Path) -> None:
    write_project(tmp_path, "sys.exit(3)", "pass", "pass")
    assert run(tmp_path, 1, "-x") == run(tmp_path, 3, "-x")
    assert [folder(tmp_path, n).exists() for n in range(3)] == [True, False, False]


def test_the_plans_python_keeps_its_state_between_scenarios(tmp_path: Path) -> None:
    counting = '\nscenario "count {0}" {{\n  expect python "counter:is_call"({0})\n}}\n'
    write_project(tmp_path, extra="".join(map(counting.format, (1, 2, 3))))
    (tmp_path / "plans/counter.py").write_text(
        "calls = []\ndef is_call(n):\n    calls.append(n)\n    return len(calls) == n\n"
    )
    assert "3 passed" in run(tmp_path, 3)


def test_an_interrupt_stops_the_awaited_scenario_and_discards_later_ones(tmp_path: Path) -> None:
    endless = "[0 for _ in iter(int, 1) if False]"
    write_project(tmp_path, endless, endless)
    (tmp_path / "cpus.py").write_text(CPUS + SIGN_OF_WAITING)
    waits, reports = tmp_path / "waits", tmp_path / "reports"
    with start(tmp_path, 3) as command:
        while not (waits.exists() and len(running_files(reports, "files/process")) == 2):
            assert command.poll() is None
        command.send_signal(signal.SIGINT)
        command.communicate()
    summary = json.loads((folder(tmp_path, 0) / "summary.json").read_text())
    assert summary["verdict"] == "interrupted"
    assert not folder(tmp_path, 1).exists()


def test_the_guard_ends_a_process_before_it_reaches_beyond_its_folder(tmp_path: Path) -> None:
    (tmp_path / "own").mkdir()
    (tmp_path / "file").write_text("data")
    harmless = [
        "open('file').read()", "open(os.devnull, 'w')", "os.makedirs('own/a/b')",
        "open('own/x', 'w'); os.rename('own/x', 'own/y'); os.symlink('y', 'own/z')",
        "import shutil; shutil.rmtree('own/a')", "sqlite3.connect(':memory:')",
    ]  # fmt: skip
    shared = [
        "open('file', 'w')", "open('own/../file', 'r+')", "open('owner', 'x')", "os.mkdir('new')",
        "os.remove('file')", "os.remove('file', dir_fd=os.open('.', os.O_RDONLY))",
        "os.rename('file', 'own/file')", "os.link('file', 'own/link')", "os.truncate('file', 0)",
        "os.symlink('../file', 'own/link')", "os.symlink(os.path.abspath('file'), 'own/link')",
        "os.chmod('file', 0)", "fcntl.flock(open('file'), fcntl.LOCK_EX)", "open('/dev/tty', 'w')",
        "tempfile.mkstemp(dir='.')", "sqlite3.connect('db')", "subprocess.run(['true'])",
        "ctypes.CDLL(None).creat", "import multiprocessing.shared_memory", "breakpoint()",
    ]  # fmt: skip
    command = [sys.executable, "-c", GUARDED, *harmless, *shared]
    statuses = json.loads(subprocess.check_output(command, cwd=tmp_path, stdin=subprocess.DEVNULL))
    expected = dict.fromkeys(harmless, 0) | dict.fromkeys(shared, 1)
    assert dict(zip(expected, statuses, strict=True)) == expected
    assert sorted(os.listdir(tmp_path)) == ["file", "own"]
    assert (tmp_path / "file").read_text() == "data"
