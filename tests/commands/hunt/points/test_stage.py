"""Tests of how the points stage attributes failures, with runs that follow simple rules."""

import shutil
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from unittest.mock import Mock

import pytest

from planc.hunt.corpus_progress import Progress
from planc.hunt.exit_rule import exit_status
from planc.hunt.findings.finding_store import FindingStore
from planc.hunt.plans.plan_printer import print_plan
from planc.hunt.points.coverage import PointCoverage, overall_statement
from planc.hunt.points.earlier_hunts import EarlierHunts
from planc.hunt.points.outcomes import why_no_pass
from planc.hunt.points.reports import write_reports
from planc.hunt.points.reproduction import Reproduction
from planc.hunt.points.subjects import subjects_of
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.hunt.schedules.unresolved_schedules import UnresolvedSchedules
from planc.hunt.search import Part, Search
from planc.hunt.stats import HuntStats
from planc.hunt.time_budget import Budget
from planc.hunt.trials.trial import Trial
from planc.hunt.trials.trial_result import TrialResult, TrialViolation
from planc.project.project import Project
from planc_runtime.errors import StepFailed
from planc_runtime.hunt.trial_loop import TrialLoop
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.results.failure_points import (
    Assignment,
    Exploration,
    Point,
    PointTrial,
    Undecided,
)
from planc_runtime.results.failure_points import TrialOutcome as Outcome
from planc_runtime.results.fault_summary import FaultSummary
from planc_vocabulary.result_kinds import DUPLICATED, LOST, ResultKind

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


class Rewriting(Executor):
    """`rewrite` gets each trial with the result that it would have."""

    shortens_waits = True

    def __init__(self, rewrite: Callable[[Trial, TrialResult], TrialResult], *, fails: bool = True):
        super().__init__(lambda batch: fails and not batch[-1].has_full_waits, lambda _: False)
        self.rewrite = rewrite

    def run(self, trial: Trial, finding: object, cancel: object) -> TrialResult:
        return self.rewrite(trial, super().run(trial, finding, cancel))


def failing_with(violation: TrialViolation) -> Rewriting:
    return Rewriting(lambda _, e: replace(e, violations=(violation,)) if e.violations else e)


@pytest.mark.parametrize(
    ("violation", "status"),
    [
        (TrialViolation("no node ends", "no", kind=ResultKind.UNEXPECTED_EXIT), 1),
        (TrialViolation("expect x", "no", symptom=DUPLICATED), 1),
        (TrialViolation("expect x", "no", symptom=LOST), 0),
    ],
)
def test_a_shortened_wait_excuses_only_what_it_can_cause(violation: TrialViolation, status: int):
    assert exit_status(hunt(failing_with(violation), Part.POINTS)) == status


def test_a_failure_of_a_shared_cluster_is_not_said_to_have_failed_on_a_new_one() -> None:
    fault = FaultSummary.model_construct(hold=InjectionStatus.INSTALLED, kind="crash", start=0.0)
    executor = Rewriting(lambda _, e: replace(e, faults=(fault,)) if e.violations else e)
    executor.shortens_waits = False
    [finding] = hunt(executor, Part.POINTS).findings
    assert "It failed as this scenario" not in finding.plan.text


def test_a_suspicion_whose_repeat_is_cut_short_waits_for_another_run() -> None:
    def rewrite(trial: Trial, result: TrialResult) -> TrialResult:
        if trial.exploration is None:
            return TrialResult("interrupted")
        return (
            replace(result, verdict="inconclusive", violations=()) if result.violations else result
        )

    executor = Rewriting(rewrite)
    executor.fails = lambda batch: batch[-1].point == 1 and not batch[-1].has_full_waits
    assert outcomes(hunt(executor, Part.POINTS)) == ["passed"] * 3


@pytest.mark.parametrize(("restarts", "is_proof"), [(4, True), (0, False)])
def test_a_crash_loop_after_the_fault_of_a_trial_is_a_violation(restarts: int, is_proof: bool):
    loop = Mock(_state=Mock(batch=[0], has_shortened_wait=True))
    loop._probe.node.return_value = Mock(restarting=True, restarts=Mock(attempts=restarts))
    with pytest.raises(StepFailed), TrialLoop._reporting_crash_loop(loop, "db"):
        raise StepFailed("it is not ready")
    assert loop._recorder.record_expectation.called is is_proof
    assert loop._state.has_shortened_wait is not is_proof


def test_a_subject_goes_on_after_an_unfinished_run() -> None:
    first = [TrialResult("interrupted")]
    stats = hunt(Rewriting(lambda _, e: first.pop() if first else e, fails=False), Part.POINTS)
    assert all(each.is_complete for each in stats.points)


def test_a_plain_restart_that_fails_in_a_trial_of_the_first_start_is_a_finding() -> None:
    fault = FaultSummary.model_construct(hold=InjectionStatus.INSTALLED, kind="crash", start=0.0)

    def rewrite(trial: Trial, result: TrialResult) -> TrialResult:
        if (known := result.exploration) is None:
            return replace(FAILED, faults=(fault, fault)) if trial.schedule else result
        if known.assignment.is_first_start:
            known.points = [Point(node="db", verb="writes", label="a")]
            known.trials = [crash(0).model_copy(update={"is_alone": True})]
        return result

    stats = hunt(Rewriting(rewrite, fails=False), Part.POINTS)
    [finding] = stats.findings
    assert (exit_status(stats), 'writes "a"' in finding.plan.text) == (1, False)


def test_an_outage_is_no_form_of_an_exception_in_the_plan() -> None:
    search = Reproduction(pytest.fail, pytest.fail)
    search._wanted = TrialViolation("python check", "raised", kind=ResultKind.USER_CODE)
    [base] = load_base_scenarios(Project.find(), ["plans/shop.plan"])
    outage = TrialViolation("serves", "no", kind=ResultKind.NOT_SERVING)
    assert not search._is_wanted(outage, Trial(base, (), 1, 1))


def test_a_corpus_gets_no_pass_that_a_worker_may_still_withdraw() -> None:
    subject, *_ = subjects_of(load_base_scenarios(Project.find(), ["plans/shop.plan"]), ())
    points, trials = [Point(node="db", verb="writes", label="a")], [crash(0, Outcome.PASSED)]
    known = Exploration.model_construct(points=points, trials=trials)
    held, free = Progress(), Progress()
    EarlierHunts(held).record(subject, known, trials)
    EarlierHunts(free).record(subject, known, ())
    assert [sum(each.results.values()) for each in (held, free)] == [1, 2]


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
