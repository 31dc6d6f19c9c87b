"""When the failure points get a thread in a hunt, and their share of its time."""

import math
import time

from planc.hunt.points.job import Task
from planc.hunt.points.scripts import seconds_of_load_trace
from planc.hunt.points.stage import PointsStage
from planc.hunt.points.subjects import PointSubject
from planc.hunt.schedules.schedule_order import ScheduleOrder
from planc.hunt.trials.trial_runner import TrialRunner

_SHARE_OF_ONE_THREAD, _SHARE = 0.5, 0.9
"""The share of the remaining time in which trials start. A single thread needs the rest for the
other stages, and several need it for the last checks and reductions."""
_LONGEST_SHARE = 1 / 3
"""The share of the points' time above which a run of the whole load yields to quicker trials."""
_LAST_SHARE = 0.2
"""The share of `--for`, at its end, in which reducing a failure matters more than new trials."""
_REDUCTION_RUNS, _REAL_REDUCTION_RUNS = 24, 6
"""The limits on the runs that reduce a failure, on `sim` and on real servers."""


class PointsTurns:
    """For a cluster with a leader, incidents and random schedules find more in their time. On `sim`
    and with `--runs`, its points wait for the last third of the hunt. Otherwise `TimeShares`
    decides when it is the turn of the points.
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
        self._shares_time = order is not None and not runner.budget.is_reproducible
        one_thread = _SHARE_OF_ONE_THREAD if order and threads == 1 else 1.0
        self._share = _SHARE if self._shares_time else min(_SHARE, one_thread)
        self._share_of_run = one_thread if self._shares_time else 1.0
        """The share of the stage's remaining time that the runs which start now may plan for."""
        self._starts: dict[bool, tuple[float, float]] = {}
        """When the early and the late subjects began, and the seconds that then remained."""

    def step(self) -> bool:
        runner = self._runner
        if not runner.may_search() or (task := self._take()) is None:
            return False
        subject = task.job.subject
        start = time.monotonic(), runner.budget.remaining()
        self._starts.setdefault(self._is_late(subject), start)
        self._stage.explore(task, self._seconds_left(subject) * self._share_of_run, self._threads)
        return True

    def _take(self) -> Task | None:
        take, threads = self._stage.queue.take, self._threads
        quick = take(lambda each: self._is_due(each) and not self._is_slow(each), threads)
        return quick or take(self._is_due, threads)

    def _is_slow(self, subject: PointSubject) -> bool:
        """One trace of a replicated cluster's load could use up the points of a short hunt."""
        if not (self._shares_time and subject.is_load and subject.is_replicated):
            return False
        seconds = self._runner.budget.remaining() * self._share_of_run
        return seconds_of_load_trace(subject) > _LONGEST_SHARE * seconds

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
        return self._order is not None and subject.is_replicated and not self._shares_time

    def _seconds_left(self, subject: PointSubject) -> float:
        began, seconds = self._starts.get(self._is_late(subject), (0.0, math.inf))
        return began + self._share * seconds - time.monotonic()

    def _is_due(self, subject: PointSubject) -> bool:
        if self._seconds_left(subject) <= 0:
            return False
        if self._order is None or not self._is_late(subject):
            return True
        return self._runner.budget.is_in_last_stage(self._order.generated)
