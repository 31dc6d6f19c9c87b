"""Main loop of `planc hunt`, whose workers generate random fault schedules, run them and confirm
their failures.
"""

from __future__ import annotations

import threading
import time
from collections import Counter
from collections.abc import Callable, Collection, Sequence
from concurrent.futures import FIRST_EXCEPTION, ThreadPoolExecutor, wait
from dataclasses import replace
from enum import Enum, auto
from functools import partial

from planc.hunt.base_scenario import BaseScenario
from planc.hunt.failover_measurement import Failover
from planc.hunt.failure_confirmation import Confirmer
from planc.hunt.failure_triage import Triage
from planc.hunt.finding_store import REPLAY_FILE, Finding, FindingStore
from planc.hunt.opening_matrix import Cell
from planc.hunt.opening_stage import OpeningStage
from planc.hunt.parameter_variation import ParameterRange
from planc.hunt.points.coverage import HUNT_ENDED
from planc.hunt.points.stage import PointsStage
from planc.hunt.points.subjects import subjects_of
from planc.hunt.points.turns import PointsTurns
from planc.hunt.run_watchdog import WAITING
from planc.hunt.schedule_order import ScheduleOrder
from planc.hunt.shared_clusters import until_last_fault
from planc.hunt.stats import HuntStats, RunPurpose
from planc.hunt.suite_steps import without_suites
from planc.hunt.time_budget import Budget
from planc.hunt.trial import InvalidTrialError, PlanFile, Trial
from planc.hunt.trial_executor import TrialExecutor
from planc.hunt.trial_generator import TrialGenerator, with_more_load
from planc.hunt.trial_result import (
    NOT_STARTED,
    RUN_ENDS,
    TrialResult,
    TrialViolation,
    ViolationKey,
)
from planc.hunt.unresolved_schedules import UnresolvedSchedules
from planc.hunt.unsupported_faults import unsupported_kinds, why_without_steps
from planc.syntax import nodes as n
from planc_vocabulary.result_kinds import ResultKind

_MAX_CONSECUTIVE_ERRORS = 5
"""A base scenario is excluded after this many consecutive errors or skips."""
_HEAD_START = 50.0
"""Seconds in which the opening has the host to itself, and finds the simpler form of a bug."""
_IDLE_POLL = 0.1
_USUAL_WINDOW = 6.0
"""The seconds by which a random schedule exceeds a cluster's first and last episode."""


class Stage(Enum):
    OPENING = auto()
    SCHEDULES = auto()
    POINTS = auto()


class Search:
    def __init__(
        self,
        bases: Sequence[BaseScenario],
        executor: TrialExecutor,
        store: FindingStore,
        seed: int,
        planted_bug: str | None,
        ranges: Sequence[ParameterRange] = (),
        budget: Budget | None = None,
        unresolved: UnresolvedSchedules | None = None,
        stages: Collection[Stage] = (Stage.OPENING, Stage.SCHEDULES),
    ) -> None:
        deterministic = executor.backend == "sim"
        self.budget = budget or Budget(deterministic=deterministic)
        self.stats = HuntStats(started=self.budget.started, is_simulated=deterministic)
        self.generator = TrialGenerator(planted_bug, ranges, self._calibrate, deterministic)
        # A run for each fault that the backend lacks would use up a short hunt.
        lacking = unsupported_kinds(executor.backend)
        self.generator.unsupported.update(lacking)
        models = [model for base in bases for model in base.fault_models]
        wanted = {kind for model in models for kind in model.usable_kinds | model.unclaimed}
        self.stats.unsupported.update({k: why for k, why in lacking.items() if k in wanted})
        self._unresolved = unresolved or UnresolvedSchedules()
        confirmer = Confirmer(self._replay, store, deterministic, self._has_time)
        self._triage = Triage(confirmer, self.stats, self._unresolved)
        self._order = ScheduleOrder(bases, self.generator, seed, self.budget)
        opened = bases if Stage.OPENING in stages else ()
        self._opening = OpeningStage(opened, self.generator, seed, executor.backend)
        self.stats.opening = self._opening.matrix
        self.stats.only_points = Stage.SCHEDULES not in stages
        subjects = (
            subjects_of([*map(without_suites, bases)], lacking) if Stage.POINTS in stages else []
        )
        points = PointsStage(subjects, self._run_at_points, seed, planted_bug, self._unresolved)
        self.stats.points = points.coverage
        if obstacle := why_without_steps(executor.backend):
            points.give_up(obstacle)
        elif self.budget.schedules and self.budget.schedules <= self._opening.clusters_needed:
            points.give_up(HUNT_ENDED)
        order = None if self.stats.only_points else self._order
        self._turns = PointsTurns(points, order, self.budget, self._opening)
        self._executor = executor
        self._is_satisfied = False
        self._lock = threading.Lock()
        self._generator_lock = threading.Lock()
        self._consecutive_errors: Counter[str] = Counter()
        self._failed_checks: set[tuple[frozenset[str], ViolationKey]] = set()

    def run(
        self,
        workers: int,
        on_tick: Callable[[HuntStats], None],
        on_finding: Callable[[Finding], None],
        *,
        first_only: bool = False,
    ) -> HuntStats:
        """Search until the budget is spent or the executor is stopped."""

        def examine() -> None:
            for finding in self._triage.findings():
                self._is_satisfied = first_only
                on_finding(finding)
            self._is_satisfied |= first_only and bool(self.stats.known_findings)

        def work(number: int) -> None:
            # The long incidents mostly wait, so half of the workers leave them for later.
            # Only one starts early, or the points would wait behind them on a small host.
            long = partial(self._run_long_incident, may_start_early=number == 2)
            points = partial(self._explore_points, may_overrun=workers > 1 and not number % 2)
            stages: list[Callable[[], bool]] = [points, long]
            stages = stages[:: -1 if number % 2 else 1]
            has_run = True
            while has_run:
                while self._run_episodes(lambda cell: not cell.episode.is_late):
                    if first_only:
                        examine()
                examine()
                # Half of the workers stay free for the failures of the opening.
                is_reserved = number % 2 and self._opening.clusters_needed and self._may_start()
                has_run = any(
                    each() for each in (*(() if is_reserved else stages), self._run_schedule)
                )
                examine()
                for trial, result in self._turns.release(is_ending=not has_run):
                    if not self._is_satisfied:
                        self._triage.submit(trial, result)
                        examine()

        with ThreadPoolExecutor(workers, "worker") as pool:
            pending = {pool.submit(work, number) for number in range(workers)}
            try:
                while pending:
                    on_tick(self.stats)
                    done, pending = wait(pending, 0.2, FIRST_EXCEPTION)
                    for future in done:
                        future.result()
            except BaseException:
                self._is_satisfied = True
                self._executor.stop()
                raise
        return self.stats

    def _explore_points(self, *, may_overrun: bool) -> bool:
        if self._executor.stops or not self._has_time(0.0):
            return False
        has_run, failure = self._turns.explore(may_overrun=may_overrun)
        if failure is not None:
            self._triage.submit(*failure, is_schedule=False)
        return has_run

    def _may_start(self) -> bool:
        is_spent = self._order.generated == self.budget.schedules
        return not (self._executor.stops or is_spent) and self._has_time(0.0)

    def _run_long_incident(self, *, may_start_early: bool) -> bool:
        budget = self.budget

        def fits(cell: Cell) -> bool:
            pace = self.stats.opening.pace if budget.deterministic else 1.0
            return self._has_time(cell.planned_seconds * pace)

        if budget.schedules or budget.deterministic:
            is_due = not (
                self._opening.clusters_needed or budget.is_in_last_stage(self._order.generated)
            )
        else:
            # They mostly wait, so they need not wait for the end of the opening as well.
            is_due = not self._opening.clusters_needed or (
                may_start_early and time.monotonic() > budget.started + _HEAD_START
            )
        return is_due and self._run_episodes(fits)

    def _run_episodes(self, is_wanted: Callable[[Cell], bool]) -> bool:
        with self._generator_lock:
            if not self._may_start() or (taken := self._opening.take(is_wanted)) is None:
                return False
            self._order.count_opening(1)
        batch, trial = taken
        try:
            result = self._run(self._triage.without_invalid_checks(trial), None)
        except InvalidTrialError as error:
            result = TrialResult("error", reason=str(error))
        with self._generator_lock:
            if (reached := self._opening.finish(batch, result)) is None:
                self._order.count_opening(-1)
                if result.verdict == "skipped":
                    self._give_up_on(result.unsupported_fault, result.reason)
        if reached is None:
            is_probe = result.verdict == "skipped"
            self._record(trial, result, RunPurpose.CALIBRATION if is_probe else RunPurpose.REPLAY)
            if result.is_overloaded:
                self._unresolved.add("repeated", trial, result.reason, result.folder)
        elif result.verdict != NOT_STARTED and (result.violations or not self._is_satisfied):
            if result.verdict == "passed" and not (
                self.budget.deterministic or self.budget.slowest or batch[0].episode.is_late
            ):
                shared = result.rounds[-2].end - result.rounds[0].end if result.rounds[1:] else 0
                self.budget.record(max(result.seconds - shared, 0) + _USUAL_WINDOW)
            self._triage.submit(reached, self._account_for(reached, result))
        return True

    def _give_up_on(self, kind: str, reason: str) -> None:
        self.stats.unsupported.setdefault(kind, reason)
        self.generator.unsupported.add(kind)

    def _account_for(self, trial: Trial, result: TrialResult) -> TrialResult:
        """Count a schedule, and keep it with its logs unless it has passed."""
        self._record(trial, result, RunPurpose.SCHEDULE)
        self._track_errors(trial.base, result)
        if result.verdict == "passed":
            return result
        return replace(
            result, kept=self._unresolved.add(result.verdict, trial, result.reason, result.folder)
        )

    def _run_schedule(self) -> bool:
        if self._opening.clusters_needed:
            # Shrinking a random schedule would keep the opening from its clusters.
            time.sleep(_IDLE_POLL)
            return self._may_start() or (self._opening.is_running and self._has_time(0.0))
        attempt = None if self.stats.only_points else self.run_next_trial()
        if attempt is not None and not self._turns.hold(attempt):
            self._triage.submit(*attempt)
        return attempt is not None

    def _run_at_points(self, trial: Trial) -> TrialResult:
        try:
            result = self._run(trial, None)
        except InvalidTrialError as error:
            return TrialResult("error", reason=str(error))
        self._record(trial, result, RunPurpose.POINTS if trial.exploration else RunPurpose.REPLAY)
        return result

    def run_next_trial(self) -> tuple[Trial, TrialResult] | None:
        """Generate and run one trial. Return None when the search is over."""
        if (trial := self._next_trial()) is None:
            return None
        try:
            result = self._run(trial, None)
            if result.is_vacuous and not trial.base.is_counted and self._has_time(result.seconds):
                longer = with_more_load(trial)
                if (repeated := self._run(longer, None)).verdict != NOT_STARTED:
                    self._record(trial, result, RunPurpose.REPLAY)
                    trial, result = longer, repeated
        except InvalidTrialError as error:
            result = TrialResult("error", reason=str(error))
        if result.verdict == NOT_STARTED:
            return None
        if self._is_satisfied and result.verdict == "interrupted":
            return None
        if result.verdict == "skipped" and (kind := _unsupported_kind(trial, result)):
            with self._generator_lock:
                self._give_up_on(kind, result.reason)
            self._record(trial, result, RunPurpose.CALIBRATION)
            return trial, result
        if result.violations:
            trial = until_last_fault(trial, result)
        earlier = "passed" if result.violations else result.verdict
        for _ in trial.earlier:
            self._record(trial, TrialResult(earlier, reason=result.reason), RunPurpose.SCHEDULE)
        if result.verdict != "interrupted" and not any(e.is_runaway for e in result.violations):
            self.budget.record(result.seconds / (1 + len(trial.earlier)))
        return trial, self._account_for(trial, result)

    def investigate(self, trial: Trial, result: TrialResult) -> Finding | None:
        """Examine a failed trial, and return the first new finding that it leads to."""
        self._triage.submit(trial, result)
        return next(iter(list(self._triage.findings())), None)

    def _next_trial(self) -> Trial | None:
        # The lock makes a schedule depend on the seed and its number, not on thread timing.
        with self._generator_lock:
            if self._executor.stops or not self._has_time(0.0):
                return None
            return self._order.next_trial(self.stats.excluded)

    def _track_errors(self, base: BaseScenario, result: TrialResult) -> None:
        with self._lock:
            errors = self._consecutive_errors[base.location] + 1
            errors = errors if result.verdict in ("error", "skipped") else 0
            self._consecutive_errors[base.location] = errors
            if errors >= _MAX_CONSECUTIVE_ERRORS or result.has_unusable_suite:
                self.stats.excluded[base.location] = result.reason

    def _has_time(self, seconds: float) -> bool:
        is_over = self._is_satisfied or self.stats.abort_reason
        return not is_over and self.budget.has_time(seconds)

    def _calibrate(self, trial: Trial) -> Failover | None:
        try:
            result = self._run(trial, None)
        except InvalidTrialError:
            # The schedules of this base scenario report the same error.
            return None
        self._record(trial, result, RunPurpose.CALIBRATION)
        self._triage.submit(trial, result, is_schedule=False)
        if result.verdict == "interrupted":
            self._unresolved.add(result.verdict, trial, result.reason)
        return result.failover

    def _replay(self, trial: Trial, finding: PlanFile | None) -> TrialResult:
        """Run a variant of a failure. If it violates a check for the first time, examine that."""
        result = self._run(trial, finding)
        new = self._record(trial, result, RunPurpose.REPLAY)
        # Some checks may fail only because shrinking has removed a step or load that they need.
        fragile = trial.base.inferred_checks | trial.base.load_checks
        new = tuple(each for each in new if each.check not in fragile)
        # The plan of an earlier finding is not this trial, and it is on record anyway.
        if finding is None or finding.path.endswith(REPLAY_FILE):
            self._triage.submit(trial, replace(result, violations=new), is_schedule=False)
        return result

    def _run(self, trial: Trial, finding: PlanFile | None) -> TrialResult:
        limit, started = self.budget.silence_limit(), time.monotonic()
        is_silent = has_begun = False

        def cancel(seconds: float) -> bool:
            nonlocal is_silent, has_begun, started
            if seconds == WAITING:
                started = time.monotonic()
                is_schedule = finding is None and not (trial.is_at_points or trial.episode)
                rounds = 1 + len(trial.earlier) if is_schedule else 0
                return not self._has_time(self.budget.slowest * rounds)
            if seconds and not has_begun:
                # The first run waits for the fork server, which no later run has to do.
                has_begun, started = True, max(started, time.monotonic() - seconds)
            is_silent = seconds > limit
            return is_silent or not self._has_time(0.0)

        result = self._executor.run(trial, finding, cancel)
        seconds = time.monotonic() - started
        if result.is_aborted:
            # The plan says that the system must not be put under any more stress.
            self.stats.abort_reason = result.reason.partition("\n")[0]
        if result.verdict == "interrupted" and is_silent:
            measured = f"its process was stopped after {limit:.0f} s without a result"
            hung = TrialViolation(RUN_ENDS, measured, None, "liveness", kind=ResultKind.RUNAWAY)
            result = TrialResult("failed", (hung,))
        elif result.verdict == "interrupted":
            cause = "an interrupt" if self._executor.stops else "the end of the hunt"
            result = replace(result, reason=f"{cause} ended it after {seconds:.1f} s")
        return replace(result, seconds=seconds)

    def _record(
        self, trial: Trial, result: TrialResult, purpose: RunPurpose
    ) -> tuple[TrialViolation, ...]:
        """Count a run, and return its violations of checks that had not failed before."""
        services = trial.base.services
        with self._lock:
            if result.verdict != NOT_STARTED:
                self.stats.record(result, purpose)
            self.stats.excluded.update((f"the test {name}", why) for name, why in result.left_out)
            new = tuple(
                e for e in result.violations if (services, e.key) not in self._failed_checks
            )
            self._failed_checks.update((services, each.key) for each in new)
        return new


def _unsupported_kind(trial: Trial, result: TrialResult) -> str:
    """Return the generated kind of fault because of which the backend skipped a trial, or ""."""
    generated = (each.statements[0] for each in trial.schedule if not each.from_scenario)
    kinds = [each.kind for each in generated if isinstance(each, n.Fault)]
    if result.unsupported_fault in kinds:
        return result.unsupported_fault
    return trial.extra_kind if trial.extra_kind in kinds else ""
