"""Tests of the scenarios that `planc run` runs at once, on a host whose load is scripted.

The project's conftest.py replaces the start of a cluster with a simulation, after which the runs
act out a script: they meet, starve or die. So no test depends on the real load or on timing.
"""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

import psutil
import pytest

from planc_runtime.history.verdict import Concern, Result
from planc_runtime.pytest_plugin.starved_runs import reason_to_repeat
from planc_runtime.results.summary import (
    ExpectationSummary,
    Reason,
    ScenarioSummary,
    WorkloadSummary,
)
from planc_vocabulary.result_kinds import ResultKind

pytestmark = pytest.mark.only_on("Linux")

CONFTEST = """
import json, os, time
from dataclasses import replace
from pathlib import Path
from planc_runtime.engine import run
from planc_vocabulary import host_admission, host_load

SESSION, MARKS = os.getpid(), Path(__file__).with_name("marks")
host_admission.SPACING, host_admission.PERIOD = 0, 0.01
host_load.HostLoad.read = lambda _: host_load.Reading(time.monotonic(), {busy}, 1e12)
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

run.run_scenario = run_scenario
{more}
"""
MEET = 'await_mark("a"), await_mark("b")'
PASSES, FAILS = "expect 1 == 1", "expect 1 == 2"


def write(project: Path, script: str = "", *, busy: str = "0", more: str = "", **bodies: str):
    (project / "marks").mkdir()
    (project / "conftest.py").write_text(CONFTEST.format(script=script, busy=busy, more=more))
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
    script = f"{MEET}, is_fork and options.on_cpu_wait(0.9)"
    write(project, script, a=PASSES, b=FAILS, c=f"tags exclusive\n{PASSES}")
    done = planc("run", "--on", "local")
    assert runs(project)[2:] == [("a", False), ("c", False)]
    assert "1 failed, 2 passed" in done.out
    assert '"c" runs alone, because' in done.out + done.err
    assert "repeated alone, because it waited" in summary(project, "test_a").remarks[0]
    assert "does not count" in summary(project, "test_a/starved").remarks[0]


@pytest.mark.process
def test_a_busy_host_runs_the_longest_first_and_repeats_nothing(project, planc):
    more = "host_admission.SPACING = 0.05"
    script = "options.on_cpu_wait(0.9), time.sleep(0.1)"
    write(project, script, busy="time.monotonic()", more=more, a=PASSES, b=f"wait 9s\n{PASSES}")
    assert planc("run", "--on", "local").status == 0
    assert runs(project) == [("b", True), ("a", True)]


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


def checked(result: Result, concern: Concern, kind: ResultKind = ResultKind.CHECK) -> dict:
    each = ExpectationSummary(line="", text="", result=result, concern=concern, kind=kind)
    return {"expectations": [each]}


@pytest.mark.parametrize(
    ("verdict", "fields", "if_starved", "otherwise"),
    [
        ("passed", {}, True, False),
        ("failed", checked(Result.FAILED, Concern.SERVICE), True, False),
        ("failed", checked(Result.FAILED, Concern.LIVENESS), True, False),
        ("failed", checked(Result.FAILED, Concern.SAFETY), False, False),
        ("xfailed", checked(Result.XFAILED, Concern.SAFETY), False, False),
        ("error", checked(Result.FAILED, Concern.SAFETY), False, False),
        ("inconclusive", checked(Result.INCONCLUSIVE, Concern.SAFETY), True, True),
        ("inconclusive", {"reasons": [Reason(kind=ResultKind.UNDECODABLE, text="")]}, True, False),
        ("inconclusive", {"reasons": [Reason(kind=ResultKind.OVERLOAD, text="")]}, True, True),
        ("error", {}, True, False),
        ("error", {"reasons": [Reason(kind=ResultKind.BUILD_FAILED, text="")]}, False, False),
        ("skipped", {}, False, False),
        ("interrupted", {}, False, False),
    ],
)
def test_which_runs_are_repeated(verdict, fields, if_starved, otherwise):
    run = ScenarioSummary(plan="", source="", title="", test="", verdict=verdict, **fields)
    assert bool(reason_to_repeat(run, [], 0.6)) is if_starved
    assert bool(reason_to_repeat(run, [], 0.2)) is otherwise


@pytest.mark.parametrize("verdict", ["passed", "failed"])
@pytest.mark.parametrize(
    ("offered", "reached", "is_repeated"), [(10, 10, False), (10, 7, True), (None, 900, True)]
)
def test_a_shorter_wait_counts_if_it_thins_the_load(verdict, offered, reached, is_repeated):
    loads = [WorkloadSummary(name="", offered=offered, reached=reached)]
    run = ScenarioSummary(plan="", source="", title="", test="", verdict=verdict, workloads=loads)
    assert bool(reason_to_repeat(run, [], 0.3)) is is_repeated


@pytest.mark.process
@pytest.mark.realtime
def test_a_node_that_starts_only_alone_is_no_false_alarm(project, planc):
    """These clusters are real. Each fork waits for the other before it ends."""
    write(project, f"is_fork and ({MEET})")
    conftest = project / "conftest.py"
    conftest.write_text(conftest.read_text().replace('replace(options, backend="sim")', "options"))
    (project / "plans/small.plan").write_text(
        'plan "Small"\n'
        'service s {\n command "sh start.sh"\n file "start.sh" from "start.sh"\n'
        " ports web 8000\n ready tcp on web within 60s\n}\n"
        "cluster c { nodes 1 of s }\n"
        + "".join(f'scenario "{name}" {{\nexec "true" on c.n1\n{PASSES}\n}}\n' for name in "ab")
    )
    listen = "import socket, time; s = socket.create_server(('', 8000)); time.sleep(600)"
    script = f'test -z "$PLANC_NODE_TMPDIR" && exec {sys.executable} -c "{listen}"\n'
    (project / "plans/start.sh").write_text(script)
    done = planc("run", "--on", "local")
    assert (done.status, "2 passed" in done.out) == (0, True), done.out + done.err
    assert "because it did not start" in summary(project, "test_b").remarks[0]
    assert summary(project, "test_b/starved").verdict == "error"


@pytest.mark.process
def test_a_repetition_by_a_plug_in_is_a_new_run(project, planc, monkeypatch):
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    monkeypatch.setenv("PYTEST_ADDOPTS", "-p planc_runtime.pytest_plugin -p pytest_rerunfailures")
    write(project, MEET, a=FAILS, b=PASSES)
    assert "1 failed, 1 passed" in planc("run", "--on", "local", "--", "--reruns", "1").out
    assert runs(project)[2:] == [("a", False)]
    assert len(summary(project, "test_a").earlier_attempts) == 1


@pytest.mark.process
def test_a_run_that_was_evicted_is_void_even_if_it_failed(project, planc):
    more = """
from planc_runtime.pytest_plugin.neighbours import Departure, Neighbours
leave = Neighbours.leave
Neighbours.leave = lambda self, seat: (leave(self, seat), Departure(True, "it shares"))[1]
"""
    write(project, f"is_fork and ({MEET})", more=more, a=FAILS, b=PASSES)
    done = planc("run", "--on", "local")
    assert '"a" runs alone, because it shares' in done.out
    assert runs(project)[2:] == [("a", False), ("b", False)]
    assert "1 failed, 1 passed" in done.out
