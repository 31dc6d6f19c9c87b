"""Tests of `planc run --watch`, which reruns the edited scenarios until Ctrl-C."""

import signal
import subprocess
import sys
from pathlib import Path

import pytest

from planc.execution.impact.plan_fingerprints import PlanFingerprint, fingerprint_plans
from planc.execution.runner.selection import Selection
from planc.project.project import Project, compiled_plans

THIRD = """
scenario "something of ours happens" {
  python "ours:happen"()
}
"""


def fingerprint(project: Path) -> PlanFingerprint:
    return fingerprint_plans(Project(project, Project.find().config).generate([]))[
        "plans/small.plan"
    ]


def edit(path: Path, old: str, new: str) -> None:
    text = path.read_text()
    assert old in text
    path.write_text(text.replace(old, new))


def test_an_edit_changes_only_the_fingerprints_of_affected_tests(project: Path) -> None:
    plan, code, helper = (project / "plans" / name for name in ("small.plan", "ours.py", "help.py"))
    plan.write_text(plan.read_text() + THIRD)
    code.write_text("import help\n\ndef happen():\n    help.me()\n")
    helper.write_text("def me(): ...\n")
    every = ["test_a_moment_passes", "test_this_is_so", "test_something_of_ours_happens"]
    first = fingerprint(project)
    assert first.changed(None) == every

    edit(plan, 'scenario "this is so"', '# Really.\n\nscenario "this is so"')
    moved = fingerprint(project)
    assert moved.changed(first) == []

    edit(plan, "expect one == 1", "expect one == 2")
    changed = fingerprint(project)
    assert changed.changed(moved) == ["test_this_is_so"]

    edit(helper, "...", "print()")
    assert fingerprint(project).changed(changed) == every


def test_watch_is_restricted_to_the_named_tests(project: Path) -> None:
    source = "plans/small.plan"
    whole = compiled_plans(Project(project, Project.find().config).generate([]))

    def left(named: list[str], touched: list[str]) -> tuple[int, tuple[str, ...]]:
        found = Selection(whole, tuple(f"{source}::{test}" for test in named))
        found = found.narrowed(lambda plan, each: each.test in touched)
        return len(found.compiled.plans), tuple(e.partition("::")[2] for e in found.only)

    moment, this = "test_a_moment_passes", "test_this_is_so"
    assert left([], [moment, this]) == (1, ())
    assert left([], [this]) == (1, (this,))
    assert left([this + "[1]", moment], [this]) == (1, (this + "[1]",))
    assert left([this], [moment]) == (0, ())


@pytest.mark.process
@pytest.mark.realtime
def test_watch_reruns_edits_reports_errors_and_stops(project: Path) -> None:
    plan = project / "plans/small.plan"
    command = [sys.executable, "-m", "planc", "run", "--watch"]
    with subprocess.Popen(
        command, cwd=project, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
    ) as process:

        def read_until_idle() -> str:
            """Return what is output until it waits for the next edit."""
            assert process.stdout is not None
            output = []
            for line in process.stdout:
                output.append(line)
                if line.startswith("watching"):
                    break
            return "".join(output)

        try:
            assert "2 passed" in read_until_idle()
            edit(plan, "expect one == 1", "expect one == 2")
            output = read_until_idle()
            assert "[1/1] failed" in output
            assert "measured" in output
            edit(plan, "expect one == 2", "expct one == 2")
            assert "error[PLC" in read_until_idle()
            edit(plan, "expct one == 2", "expect one == 1")
            assert "[1/1] passed" in read_until_idle()
            process.send_signal(signal.SIGINT)
            assert read_until_idle() == ""
        except BaseException:
            process.kill()
            raise
    assert process.returncode == 0
