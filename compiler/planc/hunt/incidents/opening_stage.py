"""The stages of a hunt that run incidents: the opening, and the longer incidents after it."""

import math
from collections.abc import Callable
from dataclasses import replace

from planc.hunt.findings.failure_triage import Triage
from planc.hunt.incidents.episode_queue import Batch, EpisodeQueue
from planc.hunt.incidents.opening_matrix import Cell
from planc.hunt.schedules.schedule_stage import ScheduleStage
from planc.hunt.stats import RunPurpose
from planc.hunt.time_shares import INCIDENTS
from planc.hunt.trials.trial import Trial
from planc.hunt.trials.trial_result import NOT_STARTED, UNFINISHED, TrialResult
from planc.hunt.trials.trial_runner import TrialRunner

_USUAL_WINDOW = 6.0
"""The seconds by which a random schedule exceeds a cluster's first and last episode."""


class OpeningStage:
    def __init__(
        self, queue: EpisodeQueue, runner: TrialRunner, triage: Triage, schedules: ScheduleStage
    ) -> None:
        """Each cluster counts as one of the `schedules` towards `--runs`."""
        self._queue = queue
        self._runner = runner
        self._triage = triage
        self._schedules = schedules

    @property
    def has_precedence(self) -> bool:
        """Whether the opening still comes before the long incidents and the schedules."""
        return self._seconds_of_precedence > 0 and self._queue.is_pending(self._is_first)

    @property
    def _seconds_of_precedence(self) -> float:
        budget = self._runner.budget
        return math.inf if budget.is_reproducible else budget.remaining_of(INCIDENTS)

    def _is_first(self, cell: Cell) -> bool:
        is_put_off = cell.is_in_plan and not self._runner.budget.is_reproducible
        return not (cell.episode.is_late or cell.has_missed_turn or is_put_off)

    def step(self) -> bool:
        seconds = self._seconds_of_precedence
        return seconds > 0 and self._run_next(self._is_first, seconds, has_precedence=True)

    def step_later(self) -> bool:
        """Run a long incident, or episodes of the opening that have no precedence."""
        budget, queue = self._runner.budget, self._queue
        pace = queue.matrix.pace if budget.deterministic else 1.0

        def fits(cell: Cell) -> bool:
            if not cell.episode.is_late:
                return not (self._is_first(cell) and self._seconds_of_precedence > 0)
            return self._runner.may_search(cell.planned_seconds * pace)

        if not budget.is_reproducible:
            return self._run_next(fits, budget.remaining() * INCIDENTS)
        # A failure in the opening needs more clusters, which a limited number of runs must allow.
        is_due = not (
            queue.clusters_needed or budget.is_in_last_stage(self._schedules.order.generated)
        )
        return is_due and self._run_next(fits, math.inf)

    def _run_next(
        self, is_wanted: Callable[[Cell], bool], seconds: float, *, has_precedence: bool = False
    ) -> bool:
        runner, schedules = self._runner, self._schedules
        # A calibration holds the lock for its whole run.
        if not self._queue.has(is_wanted):
            return False
        with schedules.lock:
            is_spent = schedules.order.generated == runner.budget.schedules
            if is_spent or not runner.may_search(is_required=True):
                return False
            if (taken := self._queue.take(is_wanted, seconds)) is None:
                return False
            schedules.order.count_opening(1)
        batch, trial = taken
        trial = replace(trial, has_precedence=has_precedence)
        result = runner.search(self._triage.without_invalid_checks(trial))
        with schedules.lock:
            if (reached := self._queue.finish(batch, result)) is None:
                schedules.order.count_opening(-1)
        if result.verdict in UNFINISHED and runner.is_satisfied:
            # The finding of `--first` may still be withdrawn.
            self._queue.resume_later(batch)
        if reached is None:
            self._record_replaced(trial, result)
        elif result.verdict != NOT_STARTED and (result.violations or not runner.is_satisfied):
            self._estimate_schedules(batch, result)
            self._triage.submit(reached, runner.record_schedule(reached, result))
        return True

    def _record_replaced(self, trial: Trial, result: TrialResult) -> None:
        """Count a run that is no schedule, because another one replaces it or it was optional."""
        is_probe = result.verdict == "skipped"
        if is_probe:
            self._schedules.give_up_on(result.unsupported_fault, result.reason)
        purpose = RunPurpose.CALIBRATION if is_probe else RunPurpose.REPLAY
        self._runner.record(trial, result, purpose)
        if result.is_overloaded:
            self._runner.unresolved.add("repeated", trial, result.reason, result.folder)

    def _estimate_schedules(self, batch: Batch, result: TrialResult) -> None:
        """The first cluster that passes shows how long a random schedule will take."""
        budget = self._runner.budget
        is_known = budget.deterministic or budget.slowest
        if is_known or result.verdict != "passed" or batch[0].episode.is_late:
            return
        shared = result.rounds[-2].end - result.rounds[0].end if result.rounds[1:] else 0
        budget.record(max(result.seconds - shared, 0) + _USUAL_WINDOW)
