"""Tests of the order of the trials across subjects, workers and hunts, with runs that are faked."""

import shutil
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from pathlib import Path
from random import Random
from types import SimpleNamespace

import pytest

from planc.hunt.corpus_progress import Progress
from planc.hunt.plans.plan_printer import print_plan
from planc.hunt.points.coverage import PointCoverage
from planc.hunt.points.job import Job, Task
from planc.hunt.points.stage import PointsStage
from planc.hunt.points.subjects import subjects_of
from planc.hunt.points.task_queue import TaskQueue
from planc.hunt.points.turns import PointsTurns
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.hunt.schedules.unresolved_schedules import UnresolvedSchedules
from planc.hunt.time_budget import Budget
from planc.hunt.trials.trial import Trial
from planc.hunt.trials.trial_result import Doubt, TrialResult, TrialViolation
from planc.project.project import Project
from planc_runtime.hunt.trial_planning import plan_trials
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.results.failure_points import (
    Assignment,
    Phase,
    Point,
    PointTrial,
    TrialOutcome,
    Undecided,
)
from planc_runtime.results.fault_summary import FaultSummary

PASSED, FAILED = TrialResult("passed"), TrialResult("failed", (TrialViolation("expect x", "no"),))
BUSY = TrialResult("inconclusive", doubts=(Doubt("slow", "expect x"),), is_overloaded=True)
UNSURE = replace(BUSY, is_overloaded=False)


@pytest.fixture(autouse=True)
def shop(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("planc.yaml").touch()
    for name in ("shop.plan", "shop.py"):
        shutil.copy(Path(__file__).with_name(name), "plans")


@dataclass
class Hunt:
    """The operation writes some files. The load often writes `index`, and seldom `snapshot`."""

    result_of: Callable[[str, PointTrial], TrialResult] = lambda *_: PASSED
    progress: Progress = field(default_factory=Progress)
    files: int = 2
    seed: int = 1
    log: list[tuple[str, PointTrial]] = field(default_factory=list)
    submitted: list[tuple[str, bool]] = field(default_factory=list)
    replays: int = 0

    def __post_init__(self) -> None:
        bases = load_base_scenarios(Project.find(), ["plans/shop.plan"])
        self.stage = PointsStage(
            subjects_of(bases, ())[:2],
            self._run,
            self.seed,
            None,
            UnresolvedSchedules(),
            replay=self._replay,
            submit=lambda trial, _, **how: self.submitted.append(
                (print_plan(trial), how["confirm"])
            ),
            progress=self.progress,
        )

    def take(self, threads: int = 1) -> Task | None:
        return self.stage.queue.take(lambda _: True, threads)

    def run(self, tasks: int = 1000) -> Hunt:
        while tasks and (task := self.take()):
            self._task, tasks = task, tasks - 1
            self.stage.explore(task, 100.0)
        return self

    def _replay(self, trial: Trial) -> TrialResult:
        self.replays += 1
        return FAILED

    def _try(self, point: Point, trial: PointTrial) -> TrialResult:
        self.log.append((point.label, trial))
        hit = FaultSummary.model_construct(
            kind=trial.kind, hold=InjectionStatus.INSTALLED, rolled_back=[], targets=["db"]
        )
        return replace(self.result_of(point.label, trial), faults=(hit,))

    def _run(self, trial: Trial) -> TrialResult:
        if trial.exploration is None:
            [alone] = self._task.trials
            return self._try(self._task.job.known.points[alone.point], alone)
        known = trial.exploration.model_copy(update={"batch": [], "is_verified": False}, deep=True)
        if not known.is_traced:
            known.points, known.is_traced = self._points(known.assignment.is_load), True
            known.trials = plan_trials(known.points, known.assignment)
        known.has_open_checks = True
        for index in known.queue:
            known.batch.append(index)
            each = known.trials[index]
            if (result := self._try(known.points[each.point], each)).violations:
                return replace(result, exploration=known)
            each.outcome = TrialOutcome.PASSED
        known.is_verified = True
        return replace(PASSED, exploration=known)

    def _points(self, is_load: bool) -> list[Point]:
        if not is_load:
            return [Point(node="db", verb="writes", label=f"log{e}") for e in range(self.files)]
        step = {"node": "db", "verb": "writes", "phase": Phase.LOAD, "occurrence": 1 + self.seed}
        return [
            Point(**step, label="index", frequency=50, neighbours="a"),
            Point(**step, label="snapshot", frequency=2, neighbours="b"),
        ]


def names(log: list[tuple[str, PointTrial]]) -> list[tuple[object, ...]]:
    return [(label, e.kind, e.moment, e.partial, e.goes_on) for label, e in log]


def test_every_point_of_every_subject_gets_one_fault_before_any_gets_a_second() -> None:
    hunt = Hunt().run()

    places = [(label, each.moment) for label, each in hunt.log]
    count = len(set(places))
    assert (count, len(set(places[:count]))) == (5, 5)
    of_load = [(label, each.kind) for label, each in hunt.log if each.is_alone]
    assert of_load[:4] == [
        *(("snapshot", "fill_disk"), ("index", "fill_disk")),
        *(("snapshot", "crash"), ("index", "crash")),
    ]
    assert all(each.is_complete for each in hunt.stage.coverage)


def test_several_workers_share_one_subject_and_no_trial_runs_twice() -> None:
    hunt = Hunt(files=30).run(2)

    tasks = [hunt.take(threads=3) for _ in range(12)]

    shared = [each for each in tasks if not each.is_alone]
    taken = [id(trial) for each in tasks for trial in each.trials]
    assert (len(shared) >= 2, len(set(taken))) == (True, len(taken))
    assert all(len({trial.is_claimed for trial in each.trials}) == 1 for each in shared)
    for hunt._task in reversed(tasks):
        hunt.stage.explore(hunt._task, 100.0)
    tried = names(hunt.run().log)
    assert len(set(tried)) == len(tried) == sum(len(e.trials) for e in hunt.stage.coverage)


def test_a_failure_is_submitted_before_any_replay_and_reduced_once_for_its_symptom() -> None:
    hunt = Hunt(lambda _, each: FAILED if each.is_alone and each.kind == "crash" else PASSED).run()

    assert ([confirm for _, confirm in hunt.submitted], hunt.replays) == ([False, False], 0)
    assert (hunt.stage.reduce_next(1), hunt.stage.reduce_next(1), hunt.replays) == (True, False, 1)
    plan, confirm = hunt.submitted[-1]
    assert (confirm, 'writes "snapshot"' in plan, len(plan) < len(hunt.submitted[0][0])) == (
        True,
    ) * 3


def test_after_an_advisory_the_tolerated_fault_at_its_point_is_next() -> None:
    def result_of(label: str, trial: PointTrial) -> TrialResult:
        return FAILED if (label, trial.kind) == ("snapshot", "fill_disk") else PASSED

    hunt = Hunt(result_of).run()

    of_load = [(label, each.kind) for label, each in hunt.log if each.is_alone]
    assert of_load[:2] == [("snapshot", "fill_disk"), ("snapshot", "crash")]
    assert all(each.is_complete for each in hunt.stage.coverage)


def test_a_trial_passes_only_if_its_cluster_lived_to_the_late_checks() -> None:
    def result_of(label: str, trial: PointTrial) -> TrialResult:
        return (
            FAILED if (label, trial.kind, trial.moment) == ("log1", "crash", "before") else PASSED
        )

    tried = names(Hunt(result_of).run().log)

    assert tried.count(("log0", "crash", "before", "", False)) == 2


def test_the_trials_of_an_accepted_fault_are_counted_and_do_not_run() -> None:
    plan, title = Path("plans/shop.plan"), 'scenario "orders are kept" {\n'
    plan.write_text(plan.read_text().replace(title, f'{title}  allow full-disk "it is large"\n'))

    hunt = Hunt().run()

    assert {each.kind for _, each in hunt.log} == {"crash", "lose_unsynced"}
    load = hunt.stage.coverage[1]
    assert load.totals() == "2 of 2 points, 4 of 10 trials, 6 accepted"
    assert load.is_complete


@pytest.mark.parametrize(
    ("kind", "results", "why", "counted"),
    [
        ("crash", [BUSY, PASSED], None, 0),
        ("crash", [BUSY, BUSY], Undecided.BUSY_HOST, 0),
        ("crash", [UNSURE], Undecided.UNDECIDED_CHECK, 1),
        ("lose_unsynced", [UNSURE], Undecided.UNCLAIMED_FAULT, 0),
    ],
)
def test_an_undecided_trial_says_why_and_a_busy_host_repeats_it_once(
    kind: str, results: list[TrialResult], why: Undecided | None, counted: int
) -> None:
    rest = iter(results)
    hunt = Hunt(lambda *e: next(rest) if (e[0], e[1].kind) == ("index", kind) else PASSED).run()

    load = hunt.stage.coverage[1]
    assert ({each.undecided for each in load.trials}, next(rest, None)) == ({None, why}, None)
    assert len(load.undecided_trials) == counted
    assert load.is_complete == (why in (None, Undecided.UNCLAIMED_FAULT))


def test_short_hunts_continue_each_other_and_then_start_over_with_the_oldest() -> None:
    everything, earlier, logs = names(Hunt().run().log), dict[str, int](), []
    for number in range(1, 20):
        hunt = Hunt(progress=Progress(dict(earlier)), seed=number).run(5)
        earlier |= {key: number for key, passed in hunt.progress.results.items() if passed}
        logs += names(hunt.log)
        if number == 2:
            statements = " ".join(each.statement() for each in hunt.stage.coverage)
            assert "passed in earlier hunts" in statements
        if len(logs) > len(everything):
            break

    assert set(logs[: len(everything)]) == set(everything)
    assert logs[len(everything)] in logs[:5]


def test_a_crash_after_each_kind_of_file_and_one_in_a_transfer_come_first() -> None:
    def step(node: str, verb: str, label: str, phase: Phase = Phase.LOAD) -> Point:
        return Point(node=node, verb=verb, label=label, phase=phase)

    points = [
        step("n1", "renames", "index"),
        *(step(node, "creates", "*.snap") for node in ("n1", "n2")),
        step("n1", "writes", "*.snap"),
        step("n1", "writes", "log", Phase.CATCH_UP),
        step("n1", "creates", "*.snap", Phase.CATCH_UP),
        *[step("n1", "writes", "*.snap", Phase.CATCH_UP)] * 2,
    ]
    faults = {node: ["crash", "fill_disk"] for node in ("n1", "n2")}
    assignment = Assignment(loop_line=1, workload="", follow_up="", faults=faults, seconds=1)

    trials = plan_trials(points, assignment)

    assert {(e.point, e.kind, e.moment) for e in trials[:3]} == {
        (point, "crash", "after") for point in (1, 5, 6)
    }
    assert trials[2].rank.sweep < trials[3].rank.sweep


@pytest.mark.parametrize(
    ("runs", "subjects"), [(None, ["start-up", "recovery", "append", "whole"]), (50, [])]
)
def test_the_points_of_a_real_cluster_with_a_leader_begin_at_once(
    runs: int | None, subjects: list[str]
) -> None:
    for name in ("replicas.plan", "replicas.py"):
        shutil.copy(Path(__file__).with_name(name), "plans")
    bases = load_base_scenarios(Project.find(), ["plans/replicas.plan"])
    queue = TaskQueue([Job(e, PointCoverage(e.name), Random(1)) for e in subjects_of(bases, ())])
    begun = []
    # No task ends, as if each kept its worker busy.
    stage = SimpleNamespace(queue=queue, explore=lambda task, *_: begun.append(task.job.subject))
    budget = Budget(runs, 180, deterministic=False)
    runner = SimpleNamespace(budget=budget, may_search=lambda: True)
    turns = PointsTurns(stage, runner, SimpleNamespace(generated=0), threads=8)

    assert sum(turns.step() for _ in range(8)) == len(subjects)
    assert [each.name.split()[0] for each in begun] == subjects
