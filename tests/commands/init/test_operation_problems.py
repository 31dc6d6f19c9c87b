"""A problem with one operation costs that operation, and never the recording."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest
from tests.commands.init.recorded_shop import Shop
from tests.commands.init.test_learning import Person, forms, load_of, plan_of, sender, story_of

from planc.commands.init import project_files
from planc.commands.init.learning import write_trials
from planc.commands.init.learning.stack_facts import StackFacts
from planc.commands.init.learning.stack_observer import StackObserver
from planc.commands.init.load_scripts import script_of_story
from planc.commands.init.printing.draft import Moment
from planc.commands.init.printing.stack_plan import StackPlan
from planc.commands.init.recording.survey.entries import Guesses
from planc.commands.init.starting.stack_session import SessionResult, StackSessions
from planc.commands.init.story.running_stack import Stores
from planc.commands.init.story.story import Story
from planc.commands.init.trying.plan_trial import prune
from planc.execution.runner.pytest_supervisor import SilentObserver
from planc_runtime.results.summary import ExpectationSummary
from planc_runtime.results.verdict_rule import Result


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(write_trials, "_QUIET_SECONDS", 0)
    Path("compose.yaml").write_text("services: {web: {image: x, ports: ['8000:8000']}}\n")


def written(
    facts: StackFacts, monkeypatch: pytest.MonkeyPatch, story: Story | None = None
) -> StackPlan:
    """Return the plan that `planc init` writes after it has learned some facts."""
    monkeypatch.setattr(StackObserver, "guess", lambda _: Guesses())
    monkeypatch.setattr(StackObserver, "learn", lambda *_, **__: facts)
    monkeypatch.setattr(StackSessions, "run", lambda *_: SessionResult(None, None, ""))
    monkeypatch.setattr(SessionResult, "has_passed", True)
    project = project_files.stack_project(Path.cwd(), "compose.yaml")
    sessions = StackSessions(Path.cwd(), project.config, SilentObserver())
    project_files.observe_project(sessions, project, {}, story, print)
    assert project.files[project.plan_path] == project.plan.text(project.use)
    return project.plan


@pytest.mark.parametrize("has_tables", [True, False])
def test_a_write_that_neither_plan_tests_is_a_gap(
    has_tables: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    forms(person := Person())
    story = story_of(person.exchanges, sender(Shop()), {})
    story.stores = Stores(has_tables)

    plan = written(load_of(script_of_story(story), sender(Shop())).facts, monkeypatch, story)

    gaps = [gap.partition(" (")[0] for gap in plan.gaps]
    assert gaps == ([] if has_tables else ["a check of POST /notes"])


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
