"""When the failure points get a worker in a hunt, and their share of its time."""

from __future__ import annotations

import math
import time

from planc.hunt.points.stage import PointsStage
from planc.hunt.points.subjects import Subject
from planc.hunt.schedule_order import ScheduleOrder
from planc.hunt.trial_runner import TrialRunner

_SHARE_OF_ONE_WORKER, _SHARE = 0.5, 0.9
"""The share of the remaining time in which trials start. A single worker needs the rest for the
other stages, and several need it for the last checks and reductions."""
_LAST_SHARE = 0.2
"""The share of `--for`, at its end, in which reducing a failure matters more than new trials."""


class PointsTurns:
    """For a cluster with a leader, the points follow the strategies of the random schedules, which
    find more in their time there.
    """

    def __init__(
        self, stage: PointsStage, runner: TrialRunner, order: ScheduleOrder | None, workers: int
    ) -> None:
        """Without an `order` of schedules, the stage is the whole hunt."""
        self._stage = stage
        self._runner = runner
        self._order = order
        self._share = _SHARE_OF_ONE_WORKER if order and workers == 1 else _SHARE
        self._starts: dict[bool, tuple[float, float]] = {}
        """When the early and the late subjects began, and the seconds that then remained."""

    def step(self) -> bool:
        if not self._runner.may_search() or (job := self._stage.take(self._is_due)) is None:
            return False
        start = time.monotonic(), self._runner.budget.remaining()
        self._starts.setdefault(self._is_late(job.subject), start)
        self._stage.explore(job, self._seconds_left(job.subject))
        return True

    def step_reduction(self) -> bool:
        runner = self._runner
        is_ending = runner.budget.remaining() < _LAST_SHARE * (runner.budget.seconds or 0)
        is_urgent = is_ending or not runner.may_search() or not self._stage.has_jobs(self._is_due)
        return runner.has_time(0.0) and self._stage.reduce_next(is_urgent=is_urgent)

    def _is_late(self, subject: Subject) -> bool:
        return self._order is not None and subject.is_replicated

    def _seconds_left(self, subject: Subject) -> float:
        began, seconds = self._starts.get(self._is_late(subject), (0.0, math.inf))
        return began + self._share * seconds - time.monotonic()

    def _is_due(self, subject: Subject) -> bool:
        if self._seconds_left(subject) <= 0:
            return False
        if self._order is None or not subject.is_replicated:
            return True
        return self._runner.budget.is_in_last_stage(self._order.generated)
