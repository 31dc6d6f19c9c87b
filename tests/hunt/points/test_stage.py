"""Tests of how the points stage attributes failures, with runs that follow simple rules."""

from __future__ import annotations

import shutil
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import pytest

from planc.hunt.base_scenario_loader import load_base_scenarios
from planc.hunt.exit_rule import exit_status
from planc.hunt.finding_store import FindingStore
from planc.hunt.plan_printer import print_plan
from planc.hunt.points.coverage import PointCoverage, overall_statement
from planc.hunt.points.outcomes import why_no_pass
from planc.hunt.points.reports import write_reports
from planc.hunt.search import Part, Search
from planc.hunt.stats import HuntStats
from planc.hunt.time_budget import Budget
from planc.hunt.trial import Trial
from planc.hunt.trial_result import TrialResult, TrialViolation
from planc.hunt.unresolved_schedules import UnresolvedSchedules
from planc.project.project import Project
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.results.failure_points import (
    Assignment,
    Exploration,
    Point,
    PointTrial,
    Undecided,
)
from planc_runtime.results.failure_points import TrialOutcome as Outcome
from planc_runtime.results.summary import FaultSummary

PASSED, FAILED = TrialResult("passed"), TrialResult("failed", (TrialViolation("expect x", "no"),))
LABELS = ("a", "b", "c")


@pytest.fixture(autouse=True)
def shop(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(FindingStore, "_violated_lint_rules", lambda *_: [])
    Path("plans").mkdir()
    Path("planc.yaml").touch()
    for name in ("shop.plan", "shop.py"):
        shutil.copy(Path(__file__).with_name(name), "plans")


class Executor:
    """The operation writes three files. `fails` gets the trials of a cluster, `alone` a plan."""

    backend, stops, shortens_waits = "sim", 0, False

    def __init__(self, fails: Callable[[list[PointTrial]], bool], alone: Callable[[str], bool]):
        self.fails, self.alone = fails, alone

    def run(self, trial: Trial, finding: object, cancel: object) -> TrialResult:
        shutil.rmtree("run", ignore_errors=True)
        if trial.exploration is None:
            return FAILED if self.alone(" ".join(print_plan(trial).split())) else PASSED
        known = trial.exploration.model_copy(update={"batch": [], "is_verified": False}, deep=True)
        task, known.has_shortened_wait = known.assignment, self.shortens_waits
        if not (known.is_traced or task.recovering or task.is_first_start or task.is_load):
            known.points = [Point(node="db", verb="writes", label=each) for each in LABELS]
            known.trials = [crash(point) for point in range(len(LABELS))]
            known.queue = [*range(len(LABELS))]
        known.is_traced = True
        for each in (known.trials[index] for index in known.queue):
            known.batch.append(each.point)
            if self.fails([known.trials[index] for index in known.batch]):
                Path("run/logs").mkdir(parents=True, exist_ok=True)
                Path("run/logs/db.log").write_text("the cause")
                return replace(FAILED, exploration=known, folder=Path("run"))
            each.outcome = Outcome.PASSED
        known.is_verified = True
        return replace(PASSED, exploration=known)


def crash(point: int, outcome: Outcome = Outcome.NOT_TRIED) -> PointTrial:
    return PointTrial(point=point, kind="crash", moment="before", target="db", outcome=outcome)


def hunt(executor: Executor, *stages: Part) -> HuntStats:
    project = Project.find()
    bases, store = (
        load_base_scenarios(project, ["plans/shop.plan"]),
        FindingStore(project, None, ""),
    )
    search = Search(
        bases, executor, store, 1, None, (), Budget(), UnresolvedSchedules(Path("kept")), stages
    )
    return search.run(1)


def outcomes(stats: HuntStats) -> list[str]:
    return [each.outcome for each in stats.points[0].trials]


def test_a_failure_that_no_new_cluster_repeats_keeps_its_logs_and_earlier_trials() -> None:
    stats = hunt(Executor(lambda batch: batch[-1].point == 1, lambda _: False), Part.POINTS)
    assert outcomes(stats) == ["passed", "failed", "passed"]
    [finding] = stats.findings
    assert [f'writes "{each}"' in finding.plan.text for each in LABELS] == [True, True, False]
    assert Path("kept/failed_1/logs/db.log").read_text() == "the cause"


def test_a_failure_that_only_a_shortened_wait_causes_is_no_finding() -> None:
    executor = Executor(lambda batch: not batch[-1].has_full_waits, lambda _: False)
    executor.shortens_waits = True
    stats = hunt(executor, Part.POINTS)
    assert (outcomes(stats), exit_status(stats)) == (["passed"] * 3, 0)


def test_a_finding_keeps_only_the_earlier_faults_that_it_needs() -> None:
    def alone(text: str) -> bool:
        return 'writes "a"' in text and 'writes "c"' in text

    [finding] = hunt(Executor(lambda batch: len(batch) == 3, alone), Part.POINTS).findings
    assert [f'writes "{each}"' in finding.plan.text for each in LABELS] == [True, False, True]
    assert "run customers for 2s" not in finding.plan.text


def test_a_late_violation_is_blamed_on_the_trial_that_caused_it() -> None:
    def fails(batch: list[PointTrial]) -> bool:
        return batch[0].point == 0 and (batch[0].has_full_waits or len(batch) == 3)

    stats = hunt(Executor(fails, lambda text: 'writes "a"' in text), Part.POINTS)
    assert outcomes(stats) == ["failed", "passed", "passed"]


def test_damage_that_only_the_next_crash_reveals_is_found_with_a_second_crash() -> None:
    def fails(batch: list[PointTrial]) -> bool:
        return [each.point for each in batch[-2:]] == [0, 1]

    def alone(text: str) -> bool:
        return "crash db for 50ms" in text.partition('writes "a"')[2]

    stats = hunt(Executor(fails, alone), Part.POINTS)
    assert (outcomes(stats), len(stats.findings)) == (["failed", "passed", "passed"], 1)


def test_an_indeterminate_power_cut_is_no_pass() -> None:
    known = Exploration(
        assignment=Assignment(loop_line=1, workload="w", follow_up="v", faults={}, seconds=1)
    )
    cut = FaultSummary.model_construct(hold=InjectionStatus.INDETERMINATE, proof="a mapped file")
    result = TrialResult("inconclusive", faults=(cut,))
    assert why_no_pass(result, known) == (
        Undecided.UNPROVEN_FAULT,
        "its fault was indeterminate: a mapped file",
    )


def test_a_statement_claims_only_points_whose_trials_all_have_a_verdict(tmp_path: Path) -> None:
    labels = ("a", "b", "<script>")
    known = Exploration(
        assignment=Assignment(loop_line=1, workload="w", follow_up="v", faults={}, seconds=1),
        is_traced=True,
        points=[Point(node="db", verb="writes", label=each) for each in labels],
        trials=[
            *(crash(point, Outcome.PASSED) for point in (0, 1)),
            crash(1),
            crash(2, Outcome.NOT_REACHED),
        ],
        blind_spots=["TLS from api to billing"],
    )
    coverage = PointCoverage("place", known)

    assert coverage.statement() == (
        "place: 1 of 3 points, 2 of 4 trials; not covered: TLS from api to billing, power cut "
        "and 2 more"
    )
    assert coverage.full_statement() == (
        "place: 1 of 3 points, 2 of 4 trials; not covered: TLS from api to billing; "
        'db writes "b" (crash: the hunt ended first); '
        'db writes "<script>" (crash: the step was traced, but did not come again); '
        "power cut, full disk, failed sync (the fault model does not have it)"
    )
    write_reports(tmp_path / "out", [coverage], is_required=True)
    page = (tmp_path / "out/index.html").read_text()
    assert "<h1>Failure points: inconclusive" in page
    assert (page.count('data-outcome="untried"'), "<script>" in page) == (2, False)
    assert 'type="inconclusive"' in (tmp_path / "out/junit.xml").read_text()


def test_a_whole_hunt_names_the_outcomes_that_it_never_tried():
    trials = [
        crash(0).model_copy(update=changes)
        for changes in (
            {"outcome": Outcome.PASSED},
            {},
            {"kind": "fill_disk"},
            {"kind": "fill_disk", "partial": "short write"},
        )
    ]
    known = Exploration.model_construct(assignment=None, trials=trials, is_traced=True)

    assert overall_statement([PointCoverage("write", known)]) == (
        "failure points: complete for 0 of 1 operations and starts, with 1 of 4 known trials; "
        "`--points` gives them all the time; never tried: full disk, short write"
    )
