"""Tests of the scenarios that `planc run` runs at once, on a host whose load is scripted.

The project's conftest.py replaces the start of a cluster with a simulation, after which the runs
act out a script: they meet, starve or die. So no test depends on the real load or on timing.
"""

import json
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest
lazy import psutil

from planc_runtime.results.summary import ScenarioSummary

pytestmark = [pytest.mark.cold, pytest.mark.only_on("Linux")]

CONFTEST = """
import json, os, time
from dataclasses import replace
from pathlib import Path
from planc_runtime.engine import run
from planc_host import host_admission, host_load
from planc_runtime.pytest_plugin import execution

SESSION, MARKS = os.getpid(), Path(__file__).with_name("marks")
host_admission.SPACING, host_admission.PERIOD = 0, 0.01
host_load.HostLoad.read = lambda _: host_load.Reading(time.monotonic(), 0, 1e12)
host_admission.HostAdmission.had_idle_time = lambda *_: False
simulate = run.run_scenario

def await_mark(name):
    while not (MARKS / name).exists():
        time.sleep(0.01)

def run_scenario(declaration, parameters, options, test):
    name, is_fork = declaration.title, os.getpid() != SESSION
    result = simulate(declaration, parameters, replace(options, backend="sim"), test)
    with open(MARKS / "runs", "a") as file:
        row = [name, is_fork, os.getpid(), os.environ.get("PLANC_NODE_TMPDIR")]
        file.write(json.dumps(row) + "\\n")
    (MARKS / name).touch()
    {script}
    return result

execution.run_scenario = run.run_scenario = run_scenario
{more}
"""
MEET = 'await_mark("a"), await_mark("b")'
PASSES, FAILS = "expect 1 == 1", "expect 1 == 2"


def write(project: Path, script: str = "", *, more: str = "", **bodies: str):
    (project / "marks").mkdir()
    (project / "conftest.py").write_text(CONFTEST.format(script=script, more=more))
    scenarios = (f'scenario "{name}" {{\n{body}\n}}\n' for name, body in bodies.items())
    (project / "plans/small.plan").write_text('plan "Small"\n' + "".join(scenarios))


def rows(project: Path) -> list[list]:
    return list(map(json.loads, (project / "marks/runs").read_text().splitlines()))


def runs(project: Path) -> list[tuple[str, bool]]:
    """Return the title of each run, and whether it was in a fork."""
    return [(name, is_fork) for name, is_fork, *_ in rows(project)]


def summary(project: Path, name: str) -> ScenarioSummary | None:
    return ScenarioSummary.find(project / "reports/small/scenarios" / name)


@pytest.mark.process
def test_scenarios_overlap_with_their_own_temporary_folders(project, planc):
    write(project, MEET, a=PASSES, b=FAILS, c=f"tags skip\n{PASSES}")
    done = planc("run", "--on", "local")
    assert (done.status, "1 failed, 1 passed, 1 skipped" in done.out) == (1, True), done.out
    assert sorted(runs(project)) == [("a", True), ("b", True)]
    folders = {Path(row[-1]) for row in rows(project)}
    assert len(folders) == 2
    assert not any(each.parent.exists() for each in folders)


@pytest.mark.process
@pytest.mark.parametrize(
    ("options", "more", "note"),
    [
        (["-n", "1"], "", ""),
        ([], "import pytest\n@pytest.fixture(autouse=True)\ndef db(): ...", "fixture `db`"),
        ([], "def pytest_runtest_setup(): ...", "`conftest` has the hook `pytest_runtest_setup`"),
    ],
    ids=["-n 1", "fixture", "hook"],
)
def test_scenarios_stay_in_the_process_of_their_tests(project, planc, options, more, note):
    write(project, more=more, a=PASSES, b=PASSES)
    done = planc("run", "--on", "local", *options)
    assert (done.status, note in done.out + done.err) == (0, True), done.out + done.err
    assert runs(project) == [("a", False), ("b", False)]


@pytest.mark.process
def test_a_starved_pass_is_repeated_alone_but_a_violation_stands(project, planc):
    # A wait is a share of the real duration, so `b` must count as a rival even if it was faster.
    script = f"{MEET}, is_fork and options.on_cpu_wait(0.9 if name == 'a' else 90)"
    write(project, script, a=PASSES, b=FAILS, c=f"tags exclusive\n{PASSES}")
    done = planc("run", "--on", "local")
    assert runs(project)[2:] == [("a", False), ("c", False)]
    assert "1 failed, 2 passed" in done.out
    assert '"c" runs alone, because' in done.out + done.err
    assert "repeated, because it waited" in done.out
    for report in ("junit.xml", "index.html"):
        assert "repeated, because it waited" in (project / "reports/small" / report).read_text()
    assert "does not count" in summary(project, "test_a/discarded-1").remarks[0]


@pytest.mark.process
def test_the_first_failure_stops_the_run_where_it_would_in_sequence(project, planc):
    script = 'await_mark({"a": "d", "d": "never"}.get(name, name))'
    write(project, script, a=PASSES, b=FAILS, c=FAILS, d=PASSES)
    done = planc("run", "--on", "local", "-x")
    assert (done.status, "1 failed, 1 passed" in done.out) == (1, True), done.out + done.err
    assert summary(project, "test_c") is summary(project, "test_d") is None


@pytest.mark.process
def test_a_fork_that_dies_after_its_pass_is_an_error(project, planc):
    write(project, 'name == "a" and os._exit(0)', a=PASSES, b=PASSES)
    assert "1 error, 1 passed" in planc("run", "--on", "local").out
    assert "its process died" in summary(project, "test_a").because


@pytest.mark.process
@pytest.mark.parametrize("victim", ["command", "session"])
def test_no_fork_outlives_the_run(project, victim):
    write(project, 'await_mark("never")', a=PASSES, b=PASSES)
    command = subprocess.Popen([sys.executable, "-m", "planc", "run", "--on", "local"], cwd=project)
    while not all((project / "marks" / name).exists() for name in "ab"):
        assert command.poll() is None
        time.sleep(0.02)
    forks = [psutil.Process(row[2]) for row in rows(project)]
    if victim == "command":
        command.send_signal(signal.SIGINT)
    else:
        os.kill(forks[0].ppid(), signal.SIGKILL)
    assert command.wait() != 0
    assert not any(e.is_running() and e.status() != psutil.STATUS_ZOMBIE for e in forks)
    if victim == "command":
        assert summary(project, "test_a").verdict == "interrupted"


INTERRUPT_WITH_TWO_RESULTS = """
from planc_runtime.pytest_plugin.scheduler import Scheduler

def wait(self, wait=Scheduler._wait):
    if len(self._held) == 2 and (MARKS / "a").exists():
        raise KeyboardInterrupt
    wait(self)

Scheduler._wait = wait
"""


@pytest.mark.process
@pytest.mark.parametrize(
    ("options", "cpu_wait", "verdicts"),
    [
        ([], 0, ["passed", "failed"]),
        (["-x"], 0, ["passed", "failed"]),
        ([], 0.9, ["interrupted", "failed"]),
        (["--", "--reruns", "1"], 0, ["passed", "interrupted"]),
    ],
    ids=["plain", "-x", "starved", "reruns"],
)
def test_an_interrupt_keeps_the_final_results_that_wait_for_an_earlier_scenario(
    project, planc, monkeypatch, options, cpu_wait, verdicts
):
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    monkeypatch.setenv("PYTEST_ADDOPTS", "-p planc_runtime.pytest_plugin -p pytest_rerunfailures")
    script = f'await_mark("never") if name == "a" else options.on_cpu_wait({cpu_wait})'
    write(project, script, more=INTERRUPT_WITH_TWO_RESULTS, a=PASSES, b=PASSES, c=FAILS)
    done = planc("run", "--on", "local", *options)
    assert [summary(project, f"test_{e}").verdict for e in "abc"] == ["interrupted", *verdicts]
    assert all(f"1 {each}" in done.out for each in set(verdicts) - {"interrupted"}), done.out
    assert (done.status, len(runs(project))) == (2, 3)


@pytest.mark.process
def test_a_repetition_by_a_plug_in_is_a_new_run(project, planc, monkeypatch):
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    monkeypatch.setenv("PYTEST_ADDOPTS", "-p planc_runtime.pytest_plugin -p pytest_rerunfailures")
    write(project, MEET, a=FAILS, b=PASSES)
    assert "1 failed, 1 passed" in planc("run", "--on", "local", "--", "--reruns", "1").out
    assert runs(project)[2:] == [("a", False)]
    assert len(summary(project, "test_a").earlier_attempts) == 1


@pytest.mark.process
def test_a_failure_is_printed_while_its_verdict_waits_for_an_earlier_scenario(project: Path):
    write(project, 'name == "a" and await_mark("read")', a=PASSES, b="wait until 1 == 2 within 1s")
    command = [sys.executable, "-m", "planc", "run", "--on", "local"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as run:
        try:
            line = next(each for each in run.stdout if "fail" in each)
        finally:
            (project / "marks/read").touch()
        rest = run.stdout.read()

    assert line.startswith("failing small.plan:5  b")
    assert (rest.count("replay:"), "withdrawn" in rest) == (1, False)
