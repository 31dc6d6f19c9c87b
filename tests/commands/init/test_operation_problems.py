"""A plan that does not compile is never saved, and a failed check is found by its line."""

from dataclasses import replace
from pathlib import Path

import pytest
from tests.commands.init.test_learning import plan_of

from planc.execution.runner.pytest_supervisor import SilentObserver
from planc.init import project_files
from planc.init.learning import write_trials
from planc.init.learning.file_facts import file_facts
from planc.init.learning.stack_facts import StackFacts
from planc.init.learning.stack_observer import StackObserver
from planc.init.printing.draft import Moment
from planc.init.printing.plan_summary import summary_lines
from planc.init.printing.stack_plan import StackPlan
from planc.init.recording.survey.entries import Guesses
from planc.init.recording.survey.request_templates import ExampleRequest
from planc.init.starting.stack_session import NotObserved, SessionResult, StackSessions
from planc.init.trying.plan_trial import prune
from planc_runtime.results.summary import ExpectationSummary
from planc_runtime.results.verdict_rule import Result


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(write_trials, "job_window", lambda **_: 0)
    Path("compose.yaml").write_text("services: {web: {image: x, ports: ['8000:8000']}}\n")


def written(facts: StackFacts, monkeypatch: pytest.MonkeyPatch) -> StackPlan:
    """Return the plan that `planc init` writes after it has learned some facts."""
    monkeypatch.setattr(StackObserver, "guess", lambda _: Guesses())
    monkeypatch.setattr(StackObserver, "learn", lambda *_, **__: facts)
    monkeypatch.setattr(StackSessions, "run", lambda *_: SessionResult(None, None, ""))
    monkeypatch.setattr(SessionResult, "has_passed", True)
    project = project_files.stack_project(Path.cwd(), "compose.yaml")
    sessions = StackSessions(Path.cwd(), project.config, SilentObserver())
    project_files.observe_project(sessions, project, {}, None, print)
    assert project.files[project.plan_path] == project.plan.text(project.use)
    return project.plan


@pytest.mark.parametrize("method", ["M-SEARCH", "GTE"])
def test_a_load_that_does_not_compile_is_refused(
    method: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The parser refuses the first method, and the analysis the second."""
    facts = plan_of("basic").facts
    facts.writes[-1].step.method = method

    with pytest.raises(NotObserved, match="its plan does not compile"):
        written(facts, monkeypatch)


def test_a_request_from_the_files_that_does_not_compile_prevents_no_recording(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def with_bad_request(*arguments: object) -> StackFacts:
        facts = file_facts(*arguments)
        facts.assumed[0].requests.insert(0, (ExampleRequest("search", "M-SEARCH", "/"), 500))
        return facts

    monkeypatch.setattr(project_files, "file_facts", with_bad_request)

    project = project_files.stack_project(Path.cwd(), "compose.yaml")

    assert not project.errors
    assert "M-SEARCH" not in project.files[project.plan_path]
    assert project.plan.facts.notes[-1].startswith("no request is taken from the files, because")


def test_a_failure_is_that_of_the_check_on_its_line() -> None:
    plan = plan_of("basic")
    first = next(each for each in plan.checks if each.moment is Moment.END)
    lines = plan.trial_lines('use "compose.yaml"\n# Two lines')
    lines.append(twin := replace(first, claim="has the same text"))
    number = "\n".join(map(str, lines)).splitlines().index(first.text) + 1
    result = ExpectationSummary(
        line=f"survey.plan:{number}", text="", result=Result.FAILED, measured="1 lost"
    )

    assert prune(lines, [result])

    assert (first.failure, twin.failure) == ("1 lost", "")


@pytest.mark.parametrize("all_fail", [False, True])
def test_a_check_that_fails_without_faults_is_left_out_and_the_others_decide(all_fail) -> None:
    plan = plan_of("basic")
    failing = plan.checks if all_fail else plan.checks[:1]
    for check in failing:
        check.write.failed[check.claim] = "1 lost"

    plan = StackPlan(plan.stack, plan.facts)

    text = plan.text('use "compose.yaml"')
    assert ("expect reached" in text) == all_fail
    assert f"#   {failing[0].text}" in text
    assert f"{failing[0].claim}: 1 lost" in "".join(summary_lines(plan))
