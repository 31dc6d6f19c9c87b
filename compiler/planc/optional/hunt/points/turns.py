"""When the failure points get a thread in a hunt, and their share of its time."""

from __future__ import annotations

import math
import time

from planc.optional.hunt.points.stage import PointsStage
from planc.optional.hunt.points.subjects import PointSubject
from planc.optional.hunt.schedules.schedule_order import ScheduleOrder
from planc.optional.hunt.trials.trial_runner import TrialRunner

_SHARE_OF_ONE_THREAD, _SHARE = 0.5, 0.9
"""The share of the remaining time in which trials start. A single thread needs the rest for the
other stages, and several need it for the last checks and reductions."""
_EARLY_THREADS = 0.25
"""The share of the threads that the points of such a cluster get from the start."""
_LAST_SHARE = 0.2
"""The share of `--for`, at its end, in which reducing a failure matters more than new trials."""
_REDUCTION_RUNS, _REAL_REDUCTION_RUNS = 24, 6
"""The limits on the runs that reduce a failure, on `sim` and on real servers."""


class PointsTurns:
    """For a cluster with a leader, incidents and random schedules find more in their time. Its
    points therefore get only a few of the threads until the last third of the hunt.
    """

    def __init__(
        self, stage: PointsStage, runner: TrialRunner, order: ScheduleOrder | None, threads: int
    ) -> None:
        """Without an `order` of schedules, the stage is the whole hunt."""
        self._stage = stage
        self._runner = runner
        self._order = order
        # The other threads have other subjects and stages.
        self._threads = max(1, threads // 2)
        # A simulation does not wait, so nothing is gained beside the other stages.
        self._early_threads = 0 if runner.budget.is_reproducible else int(threads * _EARLY_THREADS)
        self._share = _SHARE_OF_ONE_THREAD if order and threads == 1 else _SHARE
        self._starts: dict[bool, tuple[float, float]] = {}
        """When the early and the late subjects began, and the seconds that then remained."""

    def step(self) -> bool:
        runner = self._runner
        task = self._stage.queue.take(self._is_due, self._threads) if runner.may_search() else None
        if task is None:
            return False
        subject = task.job.subject
        start = time.monotonic(), runner.budget.remaining()
        self._starts.setdefault(self._is_late(subject), start)
        self._stage.explore(task, self._seconds_left(subject))
        return True

    def step_reduction(self) -> bool:
        """Reduce a failure once each point has had its first fault, or the search is ending."""
        runner, budget = self._runner, self._runner.budget
        is_ending = budget.remaining() < _LAST_SHARE * (budget.seconds or 0)
        may_wait = runner.may_search() and not is_ending
        if not runner.has_time(0.0) or (
            may_wait and self._stage.queue.is_in_first_sweep(self._is_due)
        ):
            return False
        return self._stage.reduce_next(
            _REDUCTION_RUNS if budget.deterministic else _REAL_REDUCTION_RUNS
        )

    def _is_late(self, subject: PointSubject) -> bool:
        return self._order is not None and subject.is_replicated

    def _seconds_left(self, subject: PointSubject) -> float:
        began, seconds = self._starts.get(self._is_late(subject), (0.0, math.inf))
        return began + self._share * seconds - time.monotonic()

    def _is_due(self, subject: PointSubject) -> bool:
        if self._seconds_left(subject) <= 0:
            return False
        if self._order is None or not subject.is_replicated:
            return True
        if self._stage.queue.running < self._early_threads:
            return True
        return self._runner.budget.is_in_last_stage(self._order.generated)
