"""Tests that every abnormal end of a scenario heals its faults, stops its nodes and does not
pass.
"""

import errno
import os
import re
import signal
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

import pytest

from planc_host.private_folders import private_paths
from planc_runtime.backends.sim.cluster_environment import SimWorld
from planc_runtime.backends.sim.faults.fault_handles import SimFaultHandle
from planc_runtime.engine.state.event_log import EventLog
from planc_runtime.errors import CannotRun
from planc_runtime.history import History
from planc_runtime.interfaces.fault_evidence import Evidence
from planc_runtime.linux.detection import network_mode
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from support.running_scenarios import running_files

FOREVER = """
async with s.run(load, seconds=3600.0) as run:
    run.at(0.0, planc.pause(planc.node(store, "n2")))
    run.at(0.1, planc.do_mark("under way"))
"""


def begin(project: Any, body: str, backend: str) -> subprocess.Popen[str]:
    """Start a separate pytest process, and return when the scenario's load is running."""
    project.scenario(body)
    process = subprocess.Popen(
        [sys.executable, "-m", "pytest", "-q", f"--planc-backend={backend}", "generated"],
        cwd=project.root,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )
    deadline = time.monotonic() + 60
    while time.monotonic() < deadline and process.poll() is None:
        events = running_files(project.root / "reports", "events.jsonl")
        if any('"under way"' in each.read_text() for each in events):
            return process
        time.sleep(0.05)
    process.kill()
    raise AssertionError(process.communicate()[0])


def processes_below(root: Path) -> list[str]:
    """Return the command lines of processes that work in a project or in its scenario's folder."""
    folders = {root, private_paths(root / "reports/demo/tiny/scenarios/test_it_works")[0]}
    found = []
    for entry in Path("/proc").iterdir():
        try:
            if entry.name.isdigit() and any(
                map(Path(os.readlink(entry / "cwd")).is_relative_to, folders)
            ):
                found.append((entry / "cmdline").read_text().replace("\0", " "))
        except OSError:
            continue
    return found


TELLING = """
import asyncio

async def raises(node):
    raise ConnectionError("nobody there")

async def swallows(node):
    try:
        await asyncio.sleep(0.2)
    except asyncio.CancelledError:
        pass
    return {}
"""


@pytest.mark.system
def test_ctrl_c_heals_and_stops_everything_and_does_not_pass(project: Any) -> None:
    process = begin(project, FOREVER, "local")
    assert len(processes_below(project.root)) > 3
    process.send_signal(signal.SIGINT)
    out = process.communicate(timeout=60)[0]
    assert process.returncode == 2, out
    folder = project.root / "reports/demo/tiny/scenarios/test_it_works"
    summary = ScenarioSummary.read(folder)
    assert summary.verdict is ScenarioVerdict.INTERRUPTED
    assert summary.faults[0].healed
    assert processes_below(project.root) == []
    assert (project.root / "reports/index.html").exists()


@pytest.mark.nightly
@pytest.mark.system
def test_a_killed_run_leaves_no_node_and_no_passed_scenario(project: Any) -> None:
    process = begin(project, FOREVER, "local")
    process.kill()
    process.communicate(timeout=60)
    deadline = time.monotonic() + 30
    while processes_below(project.root) and time.monotonic() < deadline:
        time.sleep(0.05)
    assert processes_below(project.root) == []
    folder = project.root / "reports/demo/tiny/scenarios/test_it_works"
    assert ScenarioSummary.read(folder).verdict is ScenarioVerdict.INTERRUPTED
    assert sorted(each.name for each in folder.rglob("?*.*")) == ["source.plan", "summary.json"]


def test_a_deadlock_of_the_simulation_is_inconclusive_and_says_who_waits(
    play: Any, project: Any
) -> None:
    (project.plans / "stuck.py").write_text(
        "import asyncio\nasync def forever():\n    await asyncio.Event().wait()\n"
    )
    text = project.scenario('await s.python("stuck:forever")').read_text()
    path = project.root / "generated/demo/test_tiny.py"
    path.write_text(text.replace("clusters=[store]", "clusters=[]"))
    summary = project.run(path)
    assert summary.verdict is ScenarioVerdict.INCONCLUSIVE
    assert "the simulation is deadlocked" in summary.because
    assert "stuck.py" in summary.because


def test_a_defect_of_planc_is_an_error_with_its_stack(
    project: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("planc_runtime.plan.statements.rules.drawn", lambda *_: float("soon"))
    path = project.scenario("await s.wait(0.1)")
    with pytest.raises(ValueError, match="soon"):
        project.run(path)
    folder = project.root / "reports/demo/tiny/scenarios/test_it_works"
    summary = ScenarioSummary.read(folder)
    assert summary.verdict is ScenarioVerdict.ERROR
    assert summary.because.startswith("planc itself failed: ValueError")


def test_a_clean_up_that_fails_fails_the_run(project: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    """All expectations have passed when closing the world fails."""

    close = SimWorld.close

    async def fails(world: SimWorld) -> None:
        await close(world)
        raise CannotRun("n1 (pid 4711) could not be ended")

    monkeypatch.setattr(SimWorld, "close", fails)
    summary = project.run(project.scenario("await s.wait(0.1)"))
    assert summary.verdict is ScenarioVerdict.ERROR
    assert summary.because == "n1 (pid 4711) could not be ended"


def test_a_fault_that_cannot_be_healed_fails_the_run(
    project: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    heal = SimFaultHandle.heal

    async def fails(lease: SimFaultHandle) -> Evidence:
        monkeypatch.setattr(SimFaultHandle, "heal", heal)
        raise CannotRun("the network is gone")

    monkeypatch.setattr(SimFaultHandle, "heal", fails)
    body = 'await s.do(planc.isolate(planc.node(store, "n1")))'
    summary = project.run(project.scenario(body))
    assert summary.verdict is ScenarioVerdict.ERROR
    assert "could not heal" in summary.because


@pytest.mark.system
def test_a_missing_program_is_reported_with_an_installation_hint(
    project: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("PLANC_REQUIRE_SYSTEMS", raising=False)
    head = """
import planc_runtime.api as planc
PLAN = planc.plan("Tiny", source="plans/demo/tiny.plan")  # tiny.plan:1
tool = planc.service(
    "tool",
    folder="plans/demo/systems",
    command=planc.text("no-such-server --name ", planc.var("node")["name"]),
    needs=[planc.binary("no-such-server", wheel="no-such-wheel", package="no-such-package")],
)  # tiny.plan:2
store = planc.cluster("store", planc.nodes(1, tool))  # tiny.plan:3
"""
    text = '@planc.scenario(PLAN, "it", clusters=[store])  # tiny.plan:10\n'
    text += "async def test_it_works(s: planc.Scenario) -> None:\n    await s.wait(0.1)\n"
    path = project.module(text, head)
    summary = project.run(path, backend="local")
    assert (summary.verdict, summary.skip) == (ScenarioVerdict.INCONCLUSIVE, "unavailable")
    assert "service 'tool' needs 'no-such-server', which is not installed" in summary.because
    assert "pip install no-such-wheel" in summary.because
    assert "apt install no-such-package" in summary.because
    assert project.run(path).is_unavailable
    monkeypatch.setenv("PLANC_REQUIRE_SYSTEMS", "1")
    required = project.run(path, backend="local")
    assert required.verdict is ScenarioVerdict.ERROR
    assert "apt install no-such-package" in required.because


@pytest.mark.system
@pytest.mark.parametrize("manner", ["raises", "swallows"])
def test_a_status_function_cannot_block_a_scenario(project: Any, manner: str) -> None:
    (project.root / "plans/demo/systems").mkdir(parents=True, exist_ok=True)
    (project.root / "plans/demo/systems/telling.py").write_text(TELLING)
    head = f"""
import planc_runtime.api as planc
PLAN = planc.plan("Tiny", source="plans/demo/tiny.plan")  # tiny.plan:1
tool = planc.service(
    "tool",
    folder="plans/demo/systems",
    command=planc.text("sleep 60"),
    status=planc.status(planc.python("telling:{manner}")),
)  # tiny.plan:2
store = planc.cluster("store", planc.nodes(1, tool))  # tiny.plan:3
"""
    text = '@planc.scenario(PLAN, "it", clusters=[store])  # tiny.plan:10\n'
    text += "async def test_it_works(s: planc.Scenario) -> None:\n"
    text += '    await s.expect(planc.node(store, "n1")["running"] == True)\n'
    summary = project.run(project.module(text, head), backend="local")
    assert summary.verdict is ScenarioVerdict.PASSED, summary.because


@pytest.mark.nightly
@pytest.mark.system
def test_faults_are_injected_into_real_nodes_like_simulated_ones(project: Any) -> None:
    path = project.scenario(
        """
        async with s.run(steady, seconds=5.5) as run:
            run.at(2.0, planc.crash(planc.leader(store), seconds=0.5))
            run.at(3.5, planc.pause(planc.node(store, "n2"), seconds=0.5))
        await s.eventually(planc.count(planc.running(store)) == 3, within=5.0)
        await s.expect(planc.history().is_("linearizable"))
        await s.expect(planc.no_acknowledged_write_is_lost())
        await s.expect(planc.memory(planc.node(store, "n1")) > 1_000_000)
        """
    )
    summary = project.run(path, backend="local")
    assert summary.verdict is ScenarioVerdict.PASSED, summary.because
    assert [fault.hold.value for fault in summary.faults] == ["installed", "installed"]
    assert "pid" in summary.faults[0].proof


@pytest.mark.parametrize("what", ["history", "events"])
def test_a_disk_that_is_full_is_an_error_of_the_scenario(
    play: Any, monkeypatch: pytest.MonkeyPatch, what: str
) -> None:
    def full(*_: Any) -> None:
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    if what == "history":
        monkeypatch.setattr(History, "write_jsonl", full)
    else:
        monkeypatch.setattr(EventLog, "_write", full)
    summary = play("s.mark('now')")
    assert summary.verdict is ScenarioVerdict.ERROR
    assert "No space left on device\nset PLANC_VOLUMES to" in summary.because


KILLER = """
import os, pathlib, signal

def children(pid):
    tasks = pathlib.Path(f"/proc/{pid}/task").iterdir()
    return [int(child) for task in tasks for child in (task / "children").read_text().split()]

def kill_the_supervisor():
    # The supervisor is the only child of the reaper, which is a child of this process.
    for reaper in children(os.getpid()):
        if b"supervisor" in pathlib.Path(f"/proc/{reaper}/cmdline").read_bytes():
            os.kill(children(reaper)[0], signal.SIGKILL)
"""


OPEN_FAULT = 'planc.partition(planc.node(store, "n2"), planc.others())'


def test_a_timeout_inside_a_block_heals_its_faults(play: Any) -> None:
    summary = play(
        f"""
        async with s.run(load, seconds=100.0) as run:
            run.at(1.0, {OPEN_FAULT})
            run.always(planc.count(planc.leaders(store)) == 1)
        await s.expect(planc.availability() > 0.5)
        """,
        timeout=4.0,
    )
    assert summary.verdict is ScenarioVerdict.FAILED
    assert "did not end within 4 s" in summary.because
    assert [line.line for line in summary.not_reached] == ["tiny.plan:14"]
    assert summary.faults[0].healed
    assert summary.faults[0].end == pytest.approx(4.0, abs=0.1)
    assert summary.expectations[0].result.value == "passed"


def test_a_failed_step_inside_a_block_ends_it_and_heals_its_faults(play: Any) -> None:
    summary = play(
        f"""
        async with s.over(100.0) as run:
            run.at(1.0, {OPEN_FAULT})
            run.at(2.0, planc.do_wait_until(planc.count(planc.leaders(store)) == 2, within=1.0))
        """
    )
    assert summary.verdict is ScenarioVerdict.FAILED
    assert "did not become true within 1 s" in summary.because
    assert summary.faults[0].healed
    assert summary.duration < 4.0


@pytest.mark.parametrize("again", [False, True])
def test_a_step_that_fails_inside_a_block_is_blamed_on_its_own_line(play: Any, again: bool) -> None:
    """This includes a step that repeats in the background."""
    step = "planc.do_wait_until(planc.count(planc.leaders(store)) == 2, within=1.0)"
    summary = play(
        f"""
        async with s.over(100.0) as run:
            run.at(1.0, {OPEN_FAULT})
            run.at(2.0, {f"planc.repeat_every(5.0, {step})" if again else step})
        await s.expect(True)
        """
    )
    assert summary.because.startswith("tiny.plan:13: the condition did not become true within 1 s")
    assert summary.expectations[0].line == "tiny.plan:13"
    assert [line.line for line in summary.not_reached] == ["tiny.plan:14"]


@pytest.mark.parametrize("step", ["stop", "crash", "restart", "pause", "start", "isolate"])
def test_a_fault_is_recorded_with_its_own_line(play: Any, step: str) -> None:
    summary = play(f"await s.wait(0.1)\nawait s.do(planc.{step}(planc.node(store, 'n1')))")
    assert [fault.line for fault in summary.faults] == ["tiny.plan:12"]


def test_an_unsupported_step_skips_the_scenario_and_heals_its_faults(
    play: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    # Otherwise, the scenario would be refused before its first step.
    monkeypatch.setattr("planc_runtime.engine.lifecycle.fault_kinds_in", lambda declaration: [])
    summary = play(
        f"""
        async with s.over(100.0) as run:
            run.at(1.0, {OPEN_FAULT})
            run.at(2.0, planc.limit_memory(planc.node(store, "n3"), 1000))
        """
    )
    assert (summary.verdict, summary.skip) == (ScenarioVerdict.INCONCLUSIVE, "unavailable")
    assert "cannot limit memory" in summary.because
    assert summary.faults[0].healed


def test_a_missing_hook_is_an_error_of_the_plan_and_heals_its_faults(play: Any) -> None:
    summary = play(
        f"""
        async with s.over(100.0) as run:
            run.at(1.0, {OPEN_FAULT})
            run.at(2.0, planc.equivocate(planc.node(store, "n3")))
        """
    )
    assert (summary.verdict, summary.skip) == (ScenarioVerdict.ERROR, None)
    assert "the service of n3 has no hook `equivocate`" in summary.because
    assert summary.faults[0].healed


def test_a_scenario_that_waits_forever_times_out(
    play: Any, project: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("planc_runtime.engine.lifecycle.TIMEOUT", 5.0)
    (project.plans / "stuck.py").write_text(
        "import asyncio\nasync def forever():\n    await asyncio.Event().wait()\n"
    )
    summary = play('await s.python("stuck:forever")')
    assert summary.verdict is ScenarioVerdict.FAILED
    where = "python stuck:forever did not return (stuck.py:3)"
    assert summary.because == f"tiny.plan:11: the scenario did not end within 5 s: {where}"


@pytest.mark.system
@pytest.mark.parametrize("mode", ["default", "redirect"])
def test_a_killed_supervisor_is_not_a_failure_of_the_system(
    project: Any, monkeypatch: pytest.MonkeyPatch, mode: str
) -> None:
    """All nodes die with the supervisor, and the scenario then sends requests to them."""
    if mode == "redirect":
        monkeypatch.setenv(network_mode.VARIABLE, mode)
        try:
            network_mode.select()
        except CannotRun as refused:
            pytest.skip(refused.message)
    # The scenario's own process kills it, because user code runs in a worker and cannot.
    (project.plans / "killer.py").write_text(KILLER)
    monkeypatch.syspath_prepend(project.plans)
    path = project.scenario(
        """
        __import__("killer").kill_the_supervisor()
        await s.eventually(planc.count(planc.running(store)) == 0, within=20.0)
        await s.expect(planc.count(planc.running(store)) == 3)
        """
    )
    summary = project.run(path, backend="local")
    assert summary.verdict is ScenarioVerdict.ERROR
    assert re.fullmatch(r"the supervisor .* was terminated externally", summary.because)
