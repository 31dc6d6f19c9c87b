"""Projects made with release 0.1.0 (commit b036174, format version 1) keep working.

`first_release/` holds plans and stored results exactly as that release wrote them. Nothing in it
is ever regenerated.
"""

import json
import shutil
from pathlib import Path

import pytest

from planc_vocabulary.simulator_versions import CURRENT
from support import launch

from .projects import recorded_runs, verdicts

pytestmark = pytest.mark.process

RELEASE = Path(__file__).parent / "first_release"
STORED = RELEASE / "stored"
VERDICTS = json.loads((STORED / "verdicts.json").read_text(encoding="utf-8"))
SUITES = sorted({plan.partition("/")[0] for plan in VERDICTS})
SLOW = {"quickstart", "guarantees"}

CORRECTED = {
    # Its load reads and writes keys of 400 once each: no write is ever read back.
    ("cache/cache", "test_a_closed_loop_ends_by_itself"): "inconclusive",
    # Some of its faults are on links and lookups that carry no traffic.
    ("faults/tour", "test_links_suffer"): "inconclusive",
    ("faults/tour", "test_clocks_disks_and_names_suffer"): "inconclusive",
    # It expects `fenced` and never sends a write with a token.
    ("guarantees/locks", "test_nobody_gets_a_lease_while_somebody_else_has_it"): "inconclusive",
    # It skipped what `sim` cannot run, which now runs on `local`.
    ("guarantees/leaks", "test_neither_memory_nor_files_grow_with_the_visits"): "passed",
    ("toolbox/toolbox", "test_greeting_costs_neither_memory_nor_files"): "passed",
    ("toolbox/toolbox", "test_it_greets_by_name"): "passed",
}
"""The correct verdict of each scenario for which that release gave a wrong one."""


@pytest.fixture
def project(tmp_path):
    """A copy of the stored project, with its baselines."""
    folder = shutil.copytree(RELEASE, tmp_path / "project")
    shutil.copytree(STORED / "baselines", folder / ".planc" / "baselines")
    return folder


@pytest.mark.parametrize(
    "suite", [pytest.param(each, marks=[pytest.mark.nightly] * (each in SLOW)) for each in SUITES]
)
@pytest.mark.sampled(2)
def test_plans_give_the_same_verdicts(project, suite):
    # A seed of an earlier simulator would give each scenario twenty runs.
    done = launch.pytest("-q", f"--planc-simulator={CURRENT}", f"plans/{suite}", cwd=project)
    wanted = {
        (plan, test): CORRECTED.get((plan, test), verdict)
        for plan, tests in VERDICTS.items()
        for test, verdict in tests.items()
        if plan.startswith(f"{suite}/")
    }
    assert verdicts(project / "reports") == wanted, done.stdout


def test_plans_have_no_errors(project):
    done = launch.planc("check", "plans", cwd=project)
    assert done.returncode == 0, done.stdout + done.stderr


def test_recorded_histories_can_be_rechecked(project):
    [path] = (STORED / "kept_reports").glob("**/test_no_number*/history.jsonl")
    done = launch.planc("recheck", str(path), "--property", "unique-ids", cwd=project)
    assert done.returncode == 0, done.stdout + done.stderr


def test_reports_can_be_rebuilt_and_trends_are_kept(project):
    reports = project / "stored" / "kept_reports"
    before = recorded_runs(reports)
    done = launch.module("planc_runtime.report", str(reports), cwd=project)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "labels stay" in (reports / "queue" / "queue" / "index.html").read_text("utf-8")
    assert len(before) > 10
    assert before.items() <= recorded_runs(reports).items()


def test_stored_baselines_are_used(project):
    done = launch.planc("run", "plans/cache/steady.plan", "--on", "sim", "--seed", "5", cwd=project)
    assert done.returncode == 0, done.stdout + done.stderr
    assert verdicts(project / "reports") == {
        ("cache/steady", "test_a_run_without_a_fault_is_compared_with_those_that_the"): "passed"
    }
