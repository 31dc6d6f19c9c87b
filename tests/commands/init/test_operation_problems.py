"""A problem with one operation costs that operation, and never the recording."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest
from tests.commands.init.test_learning import plan_of

from planc.commands.init.learning import write_trials
from planc.commands.init.printing.draft import Moment
from planc.commands.init.trying.plan_trial import prune
from planc_runtime.results.summary import ExpectationSummary
from planc_runtime.results.verdict_rule import Result


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(write_trials, "_QUIET_SECONDS", 0)
    Path("compose.yaml").write_text("services: {web: {image: x, ports: ['8000:8000']}}\n")


def test_a_failure_is_that_of_the_check_on_its_line() -> None:
    plan = plan_of("basic")
    first = next(each for each in plan.checks if each.moment is Moment.END)
    lines = plan.trial_lines('use "compose.yaml"\n# Two lines')
    lines.append(twin := replace(first, claim="has the same text"))
    number = "\n".join(map(str, lines)).splitlines().index(first.text) + 1
    result = ExpectationSummary(
        line=f"survey.plan:{number}", text="", result=Result.FAILED, measured="1 lost"
    )

    assert prune(plan.facts.lesson, lines, [result])

    assert (first.failure, twin.failure) == ("1 lost", "")
