"""What users made with the first release goes on working: format version 1 of every file.

`first_release/` holds plans, the modules that were compiled of them and what their runs stored, as
that release wrote it. Nothing in it is ever renewed.
"""

import json
import shutil
import sqlite3
import subprocess
import sys
from contextlib import closing
from pathlib import Path

import pytest

RELEASE = Path(__file__).parent / "first_release"
STORED = RELEASE / "stored"
VERDICTS = json.loads((STORED / "verdicts.json").read_text(encoding="utf-8"))
SUITES = sorted({plan.partition("/")[0] for plan in VERDICTS})

CORRECTED = {
    # Its load reads and writes keys of 400 once each: what is never read back proves nothing.
    ("cache/cache", "test_a_closed_loop_ends_by_itself"): "inconclusive",
    # Some of its faults are on links and lookups that nobody uses meanwhile.
    ("faults/tour", "test_links_suffer"): "inconclusive",
    ("faults/tour", "test_clocks_disks_and_names_suffer"): "inconclusive",
    # It expects `fenced` and never sends a write with a token.
    ("guarantees/locks", "test_nobody_gets_a_lease_while_somebody_else_has_it"): "inconclusive",
}
"""Verdicts of then that were wrong, by plan and test: what they are today."""


@pytest.fixture
def project(tmp_path):
    """A user's project of then, with the baselines that it has gathered."""
    folder = shutil.copytree(RELEASE, tmp_path / "project")
    shutil.copytree(STORED / "baselines", folder / ".planc" / "baselines")
    return folder


def planc(folder, *arguments):
    """Run the command line of today in a folder."""
    return run(folder, "-m", "planc", *arguments)


def run(folder, *arguments):
    command = [sys.executable, *arguments]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)


def verdicts(reports):
    found = {}
    for path in reports.glob("*/*/scenarios/*/summary.json"):
        summary = json.loads(path.read_text(encoding="utf-8"))
        found[summary["plan"], summary["test"]] = summary["verdict"]
    return found


@pytest.mark.parametrize("suite", SUITES)
def test_compiled_modules_run_and_come_to_the_same_verdicts(project, suite):
    done = run(project, "-m", "pytest", "-q", "--import-mode=importlib", f"generated/{suite}")
    wanted = {
        (plan, test): CORRECTED.get((plan, test), verdict)
        for plan, tests in VERDICTS.items()
        for test, verdict in tests.items()
        if plan.startswith(f"{suite}/")
    }
    assert verdicts(project / "reports") == wanted, done.stdout


def test_plans_compile_without_a_complaint(project):
    done = planc(project, "check", "plans")
    assert done.returncode == 0, done.stdout + done.stderr


def test_recorded_histories_are_judged_again(project):
    [path] = (STORED / "kept_reports").glob("**/test_no_number*/history.jsonl")
    done = planc(project, "recheck", str(path), "--property", "unique-ids")
    assert done.returncode == 0, done.stdout + done.stderr


def test_reports_are_made_again_and_trends_go_on(project):
    reports = project / "stored" / "kept_reports"
    before = runs(reports)
    done = run(project, "-m", "planc_runtime.report", str(reports))
    assert done.returncode == 0, done.stdout + done.stderr
    assert "labels stay" in (reports / "queue" / "queue" / "index.html").read_text("utf-8")
    assert len(before) > 10
    assert before.items() <= runs(reports).items()


def runs(reports):
    """Return the verdict of every run that the trends know of."""
    with closing(sqlite3.connect(reports / "trends.sqlite")) as trends:
        return dict(trends.execute("SELECT id, verdict FROM runs"))


def test_runs_that_were_kept_as_a_baseline_still_are_one(project):
    done = planc(project, "run", "plans/cache/steady.plan", "--on", "sim", "--seed", "5")
    assert done.returncode == 0, done.stdout + done.stderr
    assert verdicts(project / "reports") == {
        ("cache/steady", "test_a_run_without_a_fault_is_compared_with_those_that_the"): "passed"
    }
