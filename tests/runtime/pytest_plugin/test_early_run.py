"""Tests of a declared run that goes ahead of its stress run, on a host whose load is scripted.

The project's conftest.py replaces each run with a simulation, and then acts out a script.
"""

import json
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest

from planc_runtime.results.summary import ScenarioSummary

pytestmark = [pytest.mark.process, pytest.mark.cold, pytest.mark.only_on("Linux")]

STARTER = Path(__file__).parents[3] / "compiler/planc/init/demo/plans/systems"
CONFTEST = """
import json, os, time
from dataclasses import replace
from pathlib import Path
from planc_host import held_stops, host_admission, host_load
from planc_runtime.backend_support.tenancy import Tenancy
from planc_runtime.engine import run
from planc_runtime.pytest_plugin.load_demand import LoadDemand

SESSION, MARKS = os.getpid(), Path(__file__).with_name("marks")
host_admission.SPACING, host_admission.PERIOD = 0, 0.01
host_load.HostLoad.read = lambda _: host_load.Reading(time.monotonic(), 0, 1e12)
host_admission.HostAdmission.had_idle_time = lambda *_: False
LoadDemand.is_exceeded = property(lambda _: (MARKS / "full").exists())
simulate = run.run_once

def await_mark(name):
    with held_stops.allowing_stops():  # The wait stands for a run that is under way.
        while not (MARKS / name).exists():
            time.sleep(0.01)

def run_once(config, parameters, summary):
    options = config.options
    name = "ahead" if options.is_ahead else config.run + "-alone" * (not options.run_ahead)
    result = simulate(replace(config, options=replace(options, backend="sim")), parameters, summary)
    with open(MARKS / "runs", "a") as file:
        file.write(json.dumps([name, os.getpid()]) + "\\n")
    (MARKS / name).touch()
    name == "stress" and await_mark("ahead")
    {script}
    return result

run.run_once = run_once
"""
PLAN = """plan "Small"
use "register.plan"
scenario "a" {{
  run kv for 1s
  expect history is linearizable
  expect {measure}
}}
"""
FOLDER = "reports/small/scenarios/test_a"


def write(project: Path, script: str = "", measure: str = "availability > 50%") -> None:
    (project / "marks").mkdir()
    (project / "conftest.py").write_text(CONFTEST.format(script=script))
    (project / "plans/small.plan").write_text(PLAN.format(measure=measure))
    for name in ("register.plan", "register.py"):
        (project / "plans" / name).write_text((STARTER / name).read_text())


def runs(project: Path) -> dict[str, int]:
    """Return the process of each run."""
    return dict(map(json.loads, (project / "marks/runs").read_text().splitlines()))


def stored(project: Path) -> tuple[object, ...]:
    summary = ScenarioSummary.read(project / FOLDER)
    results = [(each.text, each.result, each.measured) for each in summary.expectations]
    files = {each.relative_to(project) for each in (project / FOLDER).rglob("*")}
    history = (project / FOLDER / "history.jsonl").read_text()
    return summary.verdict, summary.because, summary.run, results, files, history


def test_the_result_and_the_files_are_those_of_a_sequence(project, planc):
    write(project, measure="availability < 50%")
    done = planc("run", "--on", "local", "-v", "-x")
    assert (done.status, set(runs(project))) == (1, {"stress", "ahead"}), done.out + done.err
    side_by_side = stored(project)
    assert planc("recheck", FOLDER).status == 1

    assert planc("run", "--on", "local", "-n", "1").status == 1
    assert stored(project) == side_by_side


@pytest.mark.nightly
def test_a_measure_of_speed_keeps_the_runs_in_sequence(project, planc):
    write(project, measure="p99 latency < 1s")
    assert planc("run", "--on", "local").status == 0
    assert list(runs(project)) == ["stress-alone", "declared-alone"]


def test_runs_that_starve_each_other_are_repeated_in_sequence(project, planc):
    write(project, "options.run_ahead and options.on_cpu_wait(0.9)")
    done = planc("run", "--on", "local")
    assert (done.status, "repeated, because it waited" in done.out) == (0, True), done.out
    assert list(runs(project))[2:] == ["stress-alone", "declared-alone"]


def test_a_full_host_leaves_the_declared_run_for_later(project, planc):
    script = """if name == "ahead":
        try:
            (MARKS / "full").touch(), await_mark("never")
        finally:
            (MARKS / "stopped").touch()
    name == "stress" and await_mark("stopped")"""
    write(project, script)
    assert planc("run", "--on", "local").status == 0
    assert runs(project)["declared"] == runs(project)["stress"]


def test_an_eviction_of_the_declared_run_is_one_of_the_scenario(project, planc):
    script = """if name in ("ahead", "stress-alone"):
        Tenancy.current.ask_for_host("it writes db") or await_mark("never")"""
    write(project, script)
    done = planc("run", "--on", "local")
    assert (done.status, "because it writes db" in done.out + done.err) == (0, True), done.out
    assert list(runs(project))[-2:] == ["stress-alone", "declared-alone"]


@pytest.mark.nightly
def test_a_declared_run_that_dies_is_an_error(project, planc):
    write(project, 'name == "ahead" and os._exit(0)')
    assert "1 error" in planc("run", "--on", "local").out
    assert "its process died" in ScenarioSummary.read(project / FOLDER).because


def test_an_interrupt_ends_both_runs(project):
    write(project, 'name == "ahead" and await_mark("never")')
    command = subprocess.Popen([sys.executable, "-m", "planc", "run", "--on", "local"], cwd=project)
    while not (project / FOLDER / "stress").exists():
        assert command.poll() is None
        time.sleep(0.02)
    command.send_signal(signal.SIGINT)
    assert command.wait() == 2
    assert not any(Path(f"/proc/{each}").exists() for each in runs(project).values())
    assert ScenarioSummary.read(project / FOLDER).verdict == "interrupted"
