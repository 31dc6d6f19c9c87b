"""Phases of a run: an order between groups of scenarios, and an end after one that failed."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from planc.cli.project import Compiled, Project
from planc.cli.running.phases import check_phases, expressions

Planc = Callable[..., Any]

PLAN = """plan "In phases" { tags all }

scenario "slow" {{ tags slow
  wait 1ms }}
scenario "quick" {{ tags quick
  wait 1ms
  expect 1 == {quick} }}
scenario "other" {{ wait 1ms }}
"""


@pytest.fixture
def run(project: Path, planc: Planc) -> Callable[[int], Any]:
    def call(quick: int, *more: str) -> Any:
        (project / "plans/small.plan").write_text(
            PLAN.replace("{ tags all }", "{{ tags all }}").format(quick=quick)
        )
        done = planc("run", "--phases", "quick, slow", *more)
        summary = json.loads((project / "reports/summary.json").read_text())
        [plan] = summary["plans"]
        ran = [each["title"] for each in plan["scenarios"]]
        return done, ran, [each["title"] for each in summary["did_not_run"]]

    return call


def test_each_phase_runs_what_no_other_has() -> None:
    assert list(expressions(["a or b", "c"], None)) == [
        "(a or b)",
        "not (a or b) and (c)",
        "not (a or b) and not (c)",
    ]
    assert list(expressions(["a"], "not d")) == ["(not d) and (a)", "(not d) and not (a)"]


def test_all_phases_are_one_run(run: Callable[..., Any]) -> None:
    done, ran, left = run(1)
    assert done.status == 0, done
    assert "3 passed" in done.out
    assert (sorted(ran), left) == (["other", "quick", "slow"], [])


def test_nothing_begins_after_a_phase_that_failed(run: Callable[..., Any]) -> None:
    done, ran, left = run(2)
    assert done.status == 1
    assert (ran, sorted(left)) == (["quick"], ["other", "slow"])


@pytest.mark.parametrize(
    ("phases", "said"),
    [("smal", "did you mean `small`?")]
    + [(each, "is no expression") for each in ("small and", "(small", "small,", "small&x")],
)
def test_a_wrong_phase_is_told(project: Path, planc: Planc, phases: str, said: str) -> None:
    done = planc("run", "--phases", phases)
    assert done.status == 2
    assert said in done.err


def test_a_phase_may_name_a_tag_of_a_plan_that_is_left_out(project: Path) -> None:
    (project / "plans/other.plan").write_text('plan "Other" { tags far }\n')
    check_phases(["far and not (small)"], Compiled(()), Project.find())
