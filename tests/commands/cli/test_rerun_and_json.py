"""`planc run --lf`, `planc run --format json` and the two names of the format option."""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

Planc = Callable[..., Any]

FAILING = '\nscenario "this is wrong" {\n  let two = 2\n  expect two == 3\n}\n'


def rows(done: Any) -> list[tuple[str, int, str]]:
    [plan] = json.loads(done.out)["results"]["plans"]
    return [(row["title"], row["seed"], row["verdict"]) for row in plan["scenarios"]]


@pytest.mark.process
def test_failures_are_rerun_with_their_seeds(project: Path, planc: Planc) -> None:
    plan = project / "plans/small.plan"
    plan.write_text(plan.read_text() + FAILING)
    first = planc("run", "--format", "json", "--seed", "7", "--repeat", "2")
    assert (first.status, json.loads(first.out)["exit_status"], len(rows(first))) == (1, 1, 6)
    assert "this is wrong" in first.err

    plan.write_text(plan.read_text().replace("two == 3", "two == 2"))
    again = planc("run", "--lf", "--output-format", "json")
    assert rows(again) == [("this is wrong", 7, "passed"), ("this is wrong", 8, "passed")]

    assert len(rows(planc("run", "--lf", "--format", "json"))) == 3


def test_a_plan_with_errors_has_diagnostics_and_no_results(project: Path, planc: Planc) -> None:
    (project / "plans/small.plan").write_text('plan "x"\nscenario "s" {\n  wait\n}\n')
    document = json.loads(planc("run", "--format", "json").out)
    assert [each["line"] for each in document["diagnostics"]] == [3]
    assert (document["exit_status"], document["results"]) == (1, None)


@pytest.mark.parametrize(
    "verb", ["check", "compile", "diff", "doctor", "fmt", "gaps", "lint", "list", "mutate",
             "recheck", "run", "show"],
)  # fmt: skip
def test_the_format_option_has_both_names(verb: str, project: Path, planc: Planc) -> None:
    words = planc(verb, "--help").out.replace(",", " ").split()
    assert {"--format", "--output-format"} <= set(words)
