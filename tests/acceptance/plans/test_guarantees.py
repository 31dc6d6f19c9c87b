"""The example plans pass on healthy systems and catch their planted bugs.

This test samples the bugs. `planc mutate plans/guarantees` tries all of them.
"""

import json
import re
from pathlib import Path

import pytest
from tests.acceptance.auditor import require_no_contradiction

from planc_runtime.checkers import HISTORY_CHECKS
from support import launch
from support.rechecks import require_same_on_recheck

ROOT = Path(__file__).parents[3]
SUITE = ROOT / "plans" / "guarantees"
ELSEWHERE = {
    "linearizable",
    "no-acknowledged-write-lost",
    *("queue-total", "at-least-once", "exactly-once", "ordered-per-sender"),
}
"""Properties that other suites show: consensus, quickstart, queue."""
WEAKER = {"read-uncommitted", "read-committed", "read-atomic", "repeatable-read", "serializable",
          "session-serializable", "strong-snapshot-isolated"}  # fmt: skip
"""Isolation levels other than the two that the suite shows."""


def run(reports: Path, *what: str, on: str = "sim") -> dict[str, str]:
    """Run plans, and return the verdict of each scenario."""
    done = launch.planc(
        "run", *what, "--on", on, "--no-coverage", "--reports", str(reports), cwd=ROOT, timeout=200
    )
    found = [json.loads(path.read_text()) for path in reports.glob("**/scenarios/*/summary.json")]
    assert found, done.stdout + done.stderr
    require_no_contradiction(reports)
    require_same_on_recheck(reports)
    return {each["title"]: each["verdict"] + each["because"] for each in found}


@pytest.mark.nightly
@pytest.mark.process
def test_healthy_systems_pass(tmp_path: Path) -> None:
    verdicts = run(tmp_path, "plans/guarantees")
    assert len(verdicts) == len(re.findall("^scenario ", _text(), re.MULTILINE))
    # Leaks are found on real processes only.
    assert sum(each.startswith("skipped") for each in verdicts.values()) == 1
    assert {v for v in verdicts.values() if not v.startswith("skipped")} == {"passed"}, verdicts


@pytest.mark.process
@pytest.mark.parametrize(
    ("plan", "bug"),
    [
        ("permits.plan", "racy_acquire"),
        ("replicas.plan", "ack_before_apply"),
    ],
)
def test_a_planted_bug_is_found(plan: str, bug: str, tmp_path: Path) -> None:
    verdicts = run(tmp_path, f"plans/guarantees/{plan}", "--plant", bug)
    assert all(each.startswith("failed") for each in verdicts.values()), verdicts


@pytest.mark.system
@pytest.mark.parametrize(
    ("options", "verdict"), [((), "passed"), (("--plant", "racy_acquire"), "failed")]
)
def test_real_processes_get_the_same_verdicts_as_the_simulator(
    options: tuple[str, ...], verdict: str, tmp_path: Path
) -> None:
    verdicts = run(tmp_path, "plans/guarantees/permits.plan", *options, on="local")
    assert all(each.startswith(verdict) for each in verdicts.values()), verdicts


def test_every_property_of_a_history_is_shown_by_some_plan() -> None:
    shown = set(re.findall(r"history(?: of \w+)? is (?:not )?([\w-]+)", _text()))
    assert set(HISTORY_CHECKS) - shown - ELSEWHERE - WEAKER == set()


def test_every_plan_has_at_most_60_lines() -> None:
    assert {p.name for p in SUITE.glob("*.plan") if len(p.read_text().splitlines()) > 60} == set()


def _text() -> str:
    return "\n".join(path.read_text() for path in sorted(SUITE.glob("*.plan")))
