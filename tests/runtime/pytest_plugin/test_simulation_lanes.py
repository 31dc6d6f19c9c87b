"""Simulated scenarios in lanes give the results and the output of a run in sequence."""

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
        open(os.environ["PLANC_FILES"] + "/process", "w").write(stat.read().split()[3])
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
    return subprocess.Popen(
        command,
        cwd=root,
        env=environment,
        stdout=subprocess.PIPE,
        text=True,
        start_new_session=True,
    )


def run(root: Path, cpus: int, *arguments: str) -> str:
    output = start(root, cpus, *arguments).communicate()[0]
    return re.sub(r" +", " ", re.sub(r"[\d.]+ m?s\b", "TIME", output))


def folder(root: Path, number: int) -> Path:
    return root / f"reports/p/scenarios/test_number_{number}"


def parents(root: Path, count: int) -> list[str]:
    return [(folder(root, number) / "files/process").read_text() for number in range(count)]


def test_lanes_give_way_to_the_session_before_what_private_files_do_not_cover(
    tmp_path: Path,
) -> None:
    shared = tmp_path / "shared"
    native = f"import ctypes; ctypes.CDLL(None).creat(b'{shared}', 0o644)"
    write_project(tmp_path, native, "sys.exit(3)", "breakpoint()", "pass")
    in_sequence = run(tmp_path, 1)
    events = [(folder(tmp_path, n) / "events.jsonl").read_bytes() for n in range(4)]
    assert len({*parents(tmp_path, 4)}) == 1

    assert run(tmp_path, 3) == in_sequence
    assert "3 passed" in in_sequence
    assert not shared.exists()
    assert [(folder(tmp_path, n) / "events.jsonl").read_bytes() for n in range(4)] == events
    first, second, third, fourth = parents(tmp_path, 4)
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


@pytest.mark.parametrize("cpus", [1, 3])
def test_the_plans_python_begins_each_scenario_afresh(tmp_path: Path, cpus: int) -> None:
    counting = '\nscenario "count {0}" {{\n  expect python "counter:is_first"()\n}}\n'
    write_project(tmp_path, extra="".join(map(counting.format, (1, 2, 3))))
    (tmp_path / "plans/counter.py").write_text(
        "calls = []\ndef is_first():\n    calls.append(1)\n    return len(calls) == 1\n"
    )
    assert "3 passed" in run(tmp_path, cpus)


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


def test_an_interrupt_keeps_a_failure_that_was_judged_ahead(tmp_path: Path) -> None:
    write_project(tmp_path, "[0 for _ in iter(int, 1) if False]", "1 / 0")
    (tmp_path / "cpus.py").write_text(CPUS + SIGN_OF_WAITING)
    with start(tmp_path, 3) as command:
        while (
            not (tmp_path / "waits").exists() or not (folder(tmp_path, 1) / "record.jsonl").exists()
        ):
            assert command.poll() is None
        command.send_signal(signal.SIGINT)
        command.communicate()
    assert json.loads((folder(tmp_path, 1) / "summary.json").read_text())["verdict"] == "failed"
