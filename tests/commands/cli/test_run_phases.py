"""Tests of `--phases`: groups of scenarios run in order, and a failure ends the run."""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from planc.execution.runner import phased_execution as phased
from planc.execution.runner.phased_execution import check_phases, expressions
from planc.execution.runner.request import RunRequest
from planc.execution.runner.result import RunProgress, RunResult
from planc.project.project import Compiled, Project
from planc_runtime.results.manifest import OmittedScenario, RunManifest, write_manifest
from planc_runtime.results.progress_messages import ScenarioResult
from planc_runtime.results.quality_gate_results import GateVerdict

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
    assert list(expressions(["a or b", "c"])) == [
        "(a or b)",
        "not (a or b) and (c)",
        "not (a or b) and not (c)",
    ]


@pytest.mark.process
def test_all_phases_are_one_run(run: Callable[..., Any], project: Path) -> None:
    done, ran, left = run(1)
    assert done.status == 0, done
    assert "3 passed" in done.out
    assert (sorted(ran), left) == (["other", "quick", "slow"], [])
    assert (project / "reports/pytest.log").read_text().count("1 passed") == 3


@pytest.mark.process
def test_nothing_begins_after_a_phase_that_failed(run: Callable[..., Any], project: Path) -> None:
    (project / "planc.yaml").write_text("gates: {total-success-rate: 0%, medium: 0%}\n")
    done, ran, left = run(2, "-x", "-n", "1", "--", "-m", "quick or slow")
    assert done.status == 1
    assert (ran, sorted(left)) == (["quick"], ["other", "slow"])
    summary = json.loads((project / "reports/summary.json").read_text())
    assert [each["because"] for each in summary["did_not_run"]] == ["the phase `quick` failed", ""]
    assert [each["verdict"] for each in summary["phases"]] == ["failed", *["did not run"] * 2]
    assert {each["verdict"] for each in summary["gates"]} == {GateVerdict.INCONCLUSIVE.value}


@pytest.mark.parametrize(
    ("verdict", "status", "extra", "begun"),
    [
        ("inconclusive", 1, [], 3),
        ("inconclusive", 1, ["-x"], 1),
        ("skipped", 0, ["-x"], 3),
        ("passed", 1, [], 1),
    ],
)
def test_results_other_than_failures_that_end_a_run(
    tmp_path: Path,
    verdict: str,
    status: int,
    extra: list[str],
    begun: int,
) -> None:
    waiting = OmittedScenario(plan="p", title="later", because="its phase has not begun")
    write_manifest(tmp_path, RunManifest(did_not_run=[waiting]))
    outcome = ScenarioResult("m.py::test_a", "p", "t", "p.plan:1", verdict, "", 0.1, "f", "")
    phase = RunResult(
        status, RunProgress(1, outcomes=[outcome], finished=True), 0.1, interrupted=False
    )
    request = RunRequest(root=tmp_path, reports=tmp_path, pytest_args=extra)
    assert len(phased.run_phases(request, ["a", "b"], lambda _: phase, print).outcomes) == begun


@pytest.mark.parametrize(
    ("phases", "message"),
    [("smal", "did you mean `small`?")]
    + [(each, "is not an expression") for each in ("small and", "(small", "small,", "small&x")],
)
def test_an_invalid_phase_is_reported(
    project: Path, planc: Planc, phases: str, message: str
) -> None:
    done = planc("run", "--phases", phases)
    assert done.status == 2
    assert message in done.err


def test_a_phase_may_name_a_tag_of_a_plan_that_is_left_out(project: Path) -> None:
    (project / "plans/other.plan").write_text('plan "Other" { tags far }\n')
    check_phases(["far and not (small)"], Compiled(()), Project.find())
