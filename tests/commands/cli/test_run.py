"""End-to-end tests of `planc run` and `planc mutate`: verdicts, files, statuses and interrupts."""

import json
import os
import select
import shlex
import shutil
import signal
import subprocess
import sys
from collections.abc import Callable
from itertools import chain
from pathlib import Path
from typing import Any

import pytest

from planc.cli.output.run_summary import status_of
from planc.errors import UsageError
from planc.execution.runner.result import RunningScenario, RunProgress, RunResult
from support import launch
from support.pidfd import pidfd_open

Planc = Callable[..., Any]

FAILING = """
scenario "this is not so" {
  let one = 1
  expect one == 2
}
"""
STOPPED = """
scenario "somebody stops it" {
  python "stopping:stop"()
  wait 10ms
}
"""
STOPPING = """
import os, signal
from planc_host.forked_call import in_parent

def stop():
    in_parent(os.kill, in_parent(os.{who}), signal.{signal})
    signal.pause()
"""


def add(project: Path, text: str) -> None:
    plan = project / "plans/small.plan"
    plan.write_text(plan.read_text() + text)


def summary(project: Path, test: str) -> dict[str, Any]:
    path = project / "reports/small/scenarios" / test / "summary.json"
    data: dict[str, Any] = json.loads(path.read_text())
    return data


@pytest.mark.process
def test_a_passing_run(project: Path, planc: Planc) -> None:
    done = planc("run", "--seed", "7")
    assert done.status == 0, done
    assert "2 passed" in done.out
    assert "on sim, seed 7" in done.out
    assert "report: reports/index.html" in done.out
    assert "junit:  reports/small/junit.xml" in done.out
    assert (project / "reports/index.html").exists()
    assert (project / "generated/test_small.py").exists()


@pytest.mark.process
def test_a_failure_shows_line_measured_wanted_and_replay(project: Path, planc: Planc) -> None:
    add(project, FAILING)
    done = planc("run")
    assert done.status == 1
    assert "small.plan:18  expect one == 2" in done.out
    assert "2 passed" in done.out
    [replay] = [line for line in done.out.splitlines() if "replay: " in line]
    again = planc(*replay.split("replay: planc ")[1].split())
    assert again.status == 1
    assert "1 failed" in again.out


ROWS = """
scenario "<n> is odd" {
  cases
    | n |
    | 1 |
    | 2 |
    | 4 |
  expect n == 1
}

scenario "<n> is odd or even" {
  cases
    | n |
    | 1 |
  expect n == 2
}
"""


@pytest.mark.process
def test_a_failure_is_replayed_by_itself(project: Path, planc: Planc) -> None:
    """The replay selects one row of one scenario, although another name has the same prefix."""
    add(project, ROWS)
    done = planc("run")
    assert "3 failed, 3 passed" in done.out
    replays = [line for line in done.out.splitlines() if "replay: " in line]
    assert len(replays) == 3
    for replay in replays:
        again = planc(*shlex.split(replay.split("replay: planc ")[1]))
        assert again.out.count("] failed ") == 1
        assert " passed" not in again.out


def test_a_test_that_is_not_there(project: Path, planc: Planc) -> None:
    done = planc("run", "plans/small.plan::test_a_moment_pases")
    assert done.status == 2
    assert "`plans/small.plan` has no test `test_a_moment_pases`" in done.err
    assert "did you mean `test_a_moment_passes`?" in done.err


@pytest.mark.process
@pytest.mark.parametrize(
    ("arguments", "total"),
    [
        (["-k", "moment"], "1 passed"),
        (["-m", "small"], "1 failed, 2 passed"),
        (["-n", "2"], "1 failed, 2 passed"),
        (["--", "--deselect", "generated/test_small.py::test_this_is_not_so"], "2 passed"),
    ],
)
@pytest.mark.sampled(2)
def test_selecting(project: Path, planc: Planc, arguments: list[str], total: str) -> None:
    add(project, FAILING)
    assert total in planc("run", *arguments).out


@pytest.mark.process
def test_the_final_list_of_failures_follows_the_plans(project: Path, planc: Planc) -> None:
    plan = project / "plans/small.plan"
    plan.write_text(plan.read_text().replace("one == 1", "one == 2"))
    for number in range(6):
        (project / f"plans/p{number}.plan").write_text(plan.read_text())
    done = planc("run", "-n", "2")
    plans = [line.split()[1] for line in done.out.splitlines() if line.startswith("failed ")]
    assert plans == sorted(plans)
    assert len(plans) == done.out.count("] passed ") == done.out.count("replay: ") == 7
    assert "junit:  reports/*/**/junit.xml (7 files)" in done.out


def test_several_processes_need_a_plug_in(
    project: Path, planc: Planc, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(sys.modules, "xdist", None)
    done = planc("run", "-n", "2")
    assert done.status == 2
    assert "pip install pytest-xdist" in done.err


@pytest.mark.process
def test_nothing_selected(project: Path, planc: Planc) -> None:
    done = planc("run", "-k", "nothing")
    assert done.status == 2
    assert "no scenario was selected" in done.err


@pytest.mark.parametrize("verb", ["run", "mutate"])
def test_a_library_is_not_run_by_itself(project: Path, planc: Planc, verb: str) -> None:
    (project / "plans/parts.plan").write_text('library "parts"\n\nlet enough = 5s\n')
    (project / "test_of_somebody_else.py").write_text("raise SystemExit('this must not be run')\n")
    done = planc(verb, "plans/parts.plan")
    assert done.status == 2
    assert "these files contain no scenario" in done.err
    assert not (project / "reports").exists()


def test_two_plans_never_write_one_report(project: Path, planc: Planc) -> None:
    (project / "vendor").mkdir()
    shutil.copy(project / "plans/small.plan", project / "vendor")
    done = planc("run", "plans", "vendor")
    assert done.status == 2
    assert "the reports of `plans/small.plan` and `vendor/small.plan` would both be" in done.err
    assert not (project / "reports").exists()


@pytest.mark.process
def test_repeating_shows_the_flake_rate(project: Path, planc: Planc) -> None:
    done = planc("run", "--repeat", "3", "-k", "moment")
    assert done.status == 0
    assert "0.0% to 56.1%" in done.out
    assert "3 passed, 1 not selected" in done.out


def test_a_typo_runs_nothing(project: Path, planc: Planc) -> None:
    add(project, FAILING.replace("expect", "expct"))
    done = planc("run")
    assert done.status == 1
    assert "did you mean `expect`?" in done.out
    assert not (project / "reports").exists()


def test_reports_that_cannot_be_written(project: Path, planc: Planc) -> None:
    (project / "reports").write_text("a file")
    done = planc("run")
    assert done.status == 2
    assert "the reports could not be written" in done.err
    assert "--reports DIR" in done.err


@pytest.mark.parametrize("folder", ["/proc/none/x", "/dev/null/x"])
def test_a_report_directory_that_cannot_exist(project: Path, planc: Planc, folder: str) -> None:
    for verb in ("run", "mutate"):
        done = planc(verb, "--reports", folder)
        assert done.status == 2
        assert "the reports could not be written" in done.err


@pytest.mark.process
def test_a_report_that_becomes_unwritable_while_it_runs(project: Path, planc: Planc) -> None:
    """Even root cannot overwrite a folder with a file."""
    (project / "conftest.py").write_text(
        "import os\ndef pytest_runtest_teardown():\n    os.makedirs('reports/index.html/x')\n"
    )
    done = planc("run", "-k", "moment")
    assert done.status == 2
    assert "index.html" in done.err
    assert (project / "reports/small/junit.xml").exists()


@pytest.mark.process
def test_a_broken_conftest_shows_what_pytest_says(project: Path, planc: Planc) -> None:
    (project / "conftest.py").write_text("import nothing_like_this\n")
    done = planc("run")
    assert done.status == 2
    assert "nothing_like_this" in done.err
    assert "its output is in reports/pytest.log" in done.err


@pytest.mark.process
@pytest.mark.parametrize(
    ("who", "name"), [("getpid", "SIGINT"), ("getpid", "SIGKILL"), ("getppid", "SIGTERM")]
)
@pytest.mark.cold
def test_a_run_that_is_stopped(project: Path, planc: Planc, who: str, name: str) -> None:
    add(project, STOPPED)
    (project / "plans/stopping.py").write_text(STOPPING.format(who=who, signal=name))
    done = launch.planc("run", cwd=project)
    assert done.returncode == 2
    assert "Traceback" not in done.stderr
    assert "2 passed" in done.stdout
    assert "1 interrupted" in done.stdout
    assert summary(project, "test_somebody_stops_it")["verdict"] == "interrupted"
    assert 'type="interrupted"' in (project / "reports/small/junit.xml").read_text()


@pytest.mark.process
def test_a_stopped_run_counts_the_failures_that_it_has_found(project: Path) -> None:
    add(project, STOPPED.replace("  python", "  expect count([1]) == 2\n  python"))
    (project / "plans/stopping.py").write_text(STOPPING.format(who="getpid", signal="SIGINT"))
    done = launch.planc("run", "-k", "stops", cwd=project)
    assert "after it had found 1 failure" in " ".join(done.stdout.split())
    assert "1 interrupted (after 1 failure)" in done.stdout


@pytest.mark.process
@pytest.mark.realtime
def test_when_planc_is_killed_its_run_ends(project: Path) -> None:
    add(project, STOPPED.replace("wait 10ms", 'python "stopping:wait"()'))
    (project / "plans/stopping.py").write_text(
        "import os, pathlib, signal\nfrom planc_host.forked_call import in_parent\n\n"
        "def stop():\n"
        "    in_parent(pathlib.Path('pid').write_text, str(in_parent(os.getpid)))\n"
        "    in_parent(os.kill, in_parent(os.getppid), signal.SIGKILL)\n\n"
        # The kernel's own signal for the closed pipe may end a pause before the interrupt does.
        "def wait():\n    while True:\n        signal.pause()\n"
    )
    command = [sys.executable, "-m", "planc", "run"]
    with subprocess.Popen(
        command, cwd=project, stdout=subprocess.PIPE, stderr=subprocess.STDOUT
    ) as process:
        assert process.stdout is not None
        process.stdout.read()
    assert process.returncode == -signal.SIGKILL
    assert gone(int((project / "pid").read_text()), within=30)
    # The session renders the reports that planc would have rendered.
    assert 'type="interrupted"' in (project / "reports/small/junit.xml").read_text()


def gone(pid: int, within: float) -> bool:
    """Wait until a process that is not a child of this one has exited."""
    try:
        watched = pidfd_open(pid)
    except ProcessLookupError:
        return True
    try:
        return bool(select.select([watched], [], [], within)[0])
    finally:
        os.close(watched)


STARTER_CAUGHT = {
    "first.plan:20": {"stale_read": "caught"},
    "first.plan:30": {"memory_only": "caught"},
}


@pytest.mark.process
def test_the_starter_projects_bugs_are_caught(
    tmp_path: Path, planc: Planc, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    planc("init")
    done = planc("mutate")
    assert done.status == 0, done
    assert "every planted bug is caught" in done.out
    matrix = json.loads((tmp_path / "reports/mutate/matrix.json").read_text())
    assert {row["line"]: row["bugs"] for row in matrix["scenarios"]} == STARTER_CAUGHT
    by = [catch for row in matrix["scenarios"] for catch in chain(*row["caught_by"].values())]
    assert [(catch["text"], catch["concern"]) for catch in by] == [
        ("expect history is linearizable", "safety"),
        ("expect history is linearizable", "safety"),
        ("expect no acknowledged write is lost", "safety"),
    ]


@pytest.mark.process
def test_a_claim_that_does_not_hold_is_a_finding(
    tmp_path: Path, planc: Planc, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    planc("init")
    plan = tmp_path / "plans/first.plan"
    plan.write_text(plan.read_text().replace("catches stale_read", "catches memory_only"))
    done = planc("mutate")
    assert done.status == 1
    assert "passes although `memory_only` is planted" in done.out


def test_an_unknown_bug(project: Path, planc: Planc) -> None:
    done = planc("run", "--plant", "bug")
    assert done.status == 2
    assert "no scenario of these plans catches `bug`" in done.err
    assert "add `catches bug` to a scenario" in done.err


def test_an_error_takes_precedence_over_the_interrupt_that_it_caused() -> None:
    progress = RunProgress(error="the disk is full", help="free some space")
    progress.running["id"] = RunningScenario("id", "t", "small.plan:6", 0.0)
    ended = RunResult(status=2, progress=progress, wall=1.0, interrupted=False)
    with pytest.raises(UsageError, match="the disk is full"):
        status_of(ended, Path("reports"))


def test_an_interrupt_does_not_vouch_for_the_clean_up() -> None:
    ended = RunResult(status=2, progress=RunProgress(), wall=1.0, interrupted=True)
    with pytest.raises(UsageError) as raised:
        status_of(ended, Path("reports"))
    assert raised.value.help == "everything it had started was stopped"


SLEEPING = "import asyncio\n\n\nasync def main(node):\n    await asyncio.Event().wait()\n"
MISSED = """plan "An inconclusive run" {
  owner "us"
  tags  small
}

service sleeper {
  python "sleeping:main"
}

cluster store {
  nodes 2 of sleeper
}

scenario "a fault that hits nobody" {
  covers con-lifecycle
  crash store.n1
  pause store.n1 for 100ms
}
"""


@pytest.mark.process
def test_an_inconclusive_run_has_its_own_status_and_junit_type(project: Path, planc: Planc) -> None:
    """The second fault is skipped because its node is down, so the run is inconclusive."""
    (project / "plans/small.plan").write_text(MISSED)
    (project / "plans/sleeping.py").write_text(SLEEPING)
    done = planc("run")
    assert done.status == 3, done
    assert "inconclusive" in done.out
    junit = (project / "reports/small/junit.xml").read_text()
    assert 'type="inconclusive"' in junit
    (project / "plans/bad.plan").write_text(
        MISSED.split("service")[0]
        + 'scenario "this is not so" {\n  covers con-lifecycle\n  expect 1 == 2\n}\n'
    )
    assert planc("run").status == 1


@pytest.mark.process
def test_a_run_that_cannot_start_leaves_no_passing_report(project: Path, planc: Planc) -> None:
    planc("run", "-k", "moment")
    text = (project / "reports/summary.md").read_text()
    assert text.startswith("## planc: 1 passed, 1 not selected\n")
    assert "this is so" in text

    plan = (project / "plans/small.plan").read_text()
    (project / "plans/typo.plan").write_text(plan.replace("expect", "expct"))
    assert planc("run").status == 1
    text = (project / "reports/summary.md").read_text()
    assert text.startswith("## planc: did not run\n\nplans/typo\\.plan cannot be compiled")
    assert not (project / "reports/small/junit.xml").exists()


@pytest.mark.process
def test_a_plan_that_is_gone_has_no_result(project: Path, planc: Planc) -> None:
    shutil.copy(project / "plans/small.plan", project / "plans/old.plan")
    planc("run", "-k", "moment")
    (project / "plans/old.plan").unlink()

    done = planc("run", "-k", "moment")
    assert "1 passed, 1 not selected" in done.out
    assert (project / "reports/summary.md").read_text().startswith("## planc: 1 passed")
    assert not (project / "reports/old/junit.xml").exists()


@pytest.mark.process
def test_a_planted_bug_that_is_not_caught_is_reported(project: Path, planc: Planc) -> None:
    head, tail = MISSED.split("scenario ", 1)
    plan = head.replace('main"', 'main"\n  plant slow "sleeps"') + "scenario " + tail
    plan = plan.partition("  pause store")[0] + "  expect 1 == 1\n}\n"
    plan = plan.replace("  crash", "  catches slow\n  crash")
    (project / "plans/small.plan").write_text(plan)
    (project / "plans/sleeping.py").write_text(SLEEPING)

    done = planc("run", "--plant", "slow")
    assert "`a fault that hits nobody` claims to catch `slow`," in done.out
    assert "and passes although it is planted" in done.out


def test_words_without_an_operator_are_rejected_before_anything_runs(
    project: Path, planc: Planc
) -> None:
    for option in ("-k", "-m", "--phases"):
        done = planc("run", option, "not (slow or two words)")
        assert done.status == 2, done
        assert "nothing between `two` and `words`" in done.err
