"""Shrinking keeps a failure as dependable as it was, on systems whose true rates are known."""

from pathlib import Path
from random import Random

import pytest
from tests.commands.hunt.schedules import fault
from tests.commands.hunt.test_findings import PLAN, SYSTEM

from planc.hunt.findings.dependability import Runs
from planc.hunt.findings.failure_confirmation import Confirmer
from planc.hunt.findings.failure_grouping import failures_of
from planc.hunt.findings.finding_store import FindingStore
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.hunt.schedules.schedule_confirmation import ScheduleConfirmation
from planc.hunt.trials.trial import Trial
from planc.hunt.trials.trial_result import NOT_STARTED, TrialResult, TrialViolation
from planc.project.project import Project

STALLS = tuple(fault(1000 * at, 300, "pause", "n1") for at in range(1, 6))


@pytest.fixture
def shrink(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    """Shrinks five stalls. `fails` decides each run, and no run starts after `limit` of them."""
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("planc.yaml").touch()
    Path("plans/s.plan").write_text(SYSTEM)
    Path("plans/p.plan").write_text(PLAN)
    project = Project.find()
    [base] = load_base_scenarios(project, ["plans/p.plan"], "local")
    store = FindingStore(project, None, "planc run")
    monkeypatch.setattr(store, "unsaved", lambda trial: None)
    violation = TrialViolation("expect history is linearizable", "a stale read", base.steps[-2])
    failed = TrialResult("failed", (violation,), seconds=10)

    def shrunk(fails, *, is_requested: bool, limit: int = 1000) -> ScheduleConfirmation:
        runs = iter(range(limit))

        def run(trial: Trial, plan) -> TrialResult:
            if next(runs, None) is None:
                return TrialResult(NOT_STARTED)
            return failed if fails(trial) else TrialResult("passed", seconds=10)

        [failure] = failures_of(Trial(base, STALLS, 7000, 1), failed)
        confirmer = Confirmer(run, store, deterministic=False, is_requested=is_requested)
        confirmation = ScheduleConfirmation(confirmer, failure, lambda _: None, is_first=True)
        confirmation.run()
        return confirmation

    return shrunk


@pytest.mark.parametrize("is_requested", [True, False])
def test_a_rare_failure_keeps_most_of_its_chances(shrink, is_requested: bool) -> None:
    """Each stall shows the bug with a chance of one in four, and all plans take equally long."""
    kept = []
    for seed in range(100):
        random = Random(seed)
        result = shrink(
            lambda trial, random=random: any(random.random() < 0.25 for _ in trial.schedule),
            is_requested=is_requested,
        )
        kept.append(len(result.failure.trial.schedule))

    # Five stalls fail in 76 % of the runs, and one in 25 %. Ten replays can mislead.
    assert kept.count(1) <= 5


@pytest.mark.parametrize("is_requested", [True, False])
def test_a_dependable_failure_loses_every_needless_fault(shrink, is_requested: bool) -> None:
    result = shrink(lambda trial: STALLS[2] in trial.schedule, is_requested=is_requested)

    assert result.failure.trial.schedule == (STALLS[2],)


@pytest.mark.parametrize("is_requested", [True, False])
@pytest.mark.parametrize("limit", [0, 1, 2, 3, 5, 8, 13, 21, 1000])
def test_a_plan_that_failed_once_by_luck_is_never_kept(shrink, limit, is_requested) -> None:
    luck = iter([True])

    def fails(trial: Trial) -> bool:
        return len(trial.schedule) == len(STALLS) or next(luck, False)

    result = shrink(fails, is_requested=is_requested, limit=limit)

    assert len(result.failure.trial.schedule) == len(STALLS)


def test_an_interrupt_keeps_the_best_plan_so_far(shrink) -> None:
    result = shrink(lambda trial: len(trial.schedule) > 0, is_requested=True, limit=4)

    assert len(result.failure.trial.schedule) == 2
    assert "It is not fully shrunk, because it was interrupted." in result.notes


@pytest.mark.parametrize(
    ("smaller", "is_dependable"),
    [
        (Runs(10, 4, 100), True),
        (Runs(10, 4, 200), False),
        (Runs(2, 2, 400), True),
        (Runs(1, 1, 1), False),
    ],
)
def test_failures_count_for_the_time_that_they_take(smaller: Runs, is_dependable: bool) -> None:
    assert smaller.is_as_dependable_as(Runs(10, 8, 200)) is is_dependable
