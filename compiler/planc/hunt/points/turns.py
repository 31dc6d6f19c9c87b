"""The place of the points stage among a hunt's schedules, and its share of the time."""

from __future__ import annotations

import math
import threading
import time

from planc.hunt.opening_stage import OpeningStage
from planc.hunt.points.stage import Failure, PointsStage
from planc.hunt.points.subjects import Subject
from planc.hunt.schedule_order import ScheduleOrder
from planc.hunt.time_budget import Budget

_OPENING_SHARE = 0.4
"""After this share of `--for`, idle workers start the points beside the opening."""
_SHARE, _SHARE_ALONE = 0.5, 0.85
"""The share of the remaining time in which trials start. The rest is for checks and findings."""


class PointsTurns:
    """The stage follows the opening. For a cluster with a leader it follows the strategies, which
    find more in their time there.
    """

    def __init__(
        self, stage: PointsStage, order: ScheduleOrder | None, budget: Budget, opening: OpeningStage
    ) -> None:
        """Without an `order` of schedules, the stage is the whole hunt."""
        self._stage = stage
        self._order = order
        self._opening = opening
        self._budget = budget
        self._starts: dict[bool, tuple[float, float]] = {}
        """When the early and the late subjects began, and the seconds that then remained."""
        self._held: list[Failure] = []
        self._lock = threading.Lock()

    def explore(self, *, may_overrun: bool = False) -> tuple[bool, Failure | None]:
        """Run trials if it is their turn. Return whether it was, and a confirmed failure.

        A worker may overrun the stage's share of the time if others run the schedules.
        """
        share = _SHARE if self._order and not may_overrun else _SHARE_ALONE
        if (job := self._stage.take(lambda each: self._is_due(each, share))) is None:
            return False, None
        start = time.monotonic(), self._budget.remaining()
        self._starts.setdefault(self._is_late(job.subject), start)
        return True, self._stage.explore(job, self._seconds_left(job.subject, share))

    def hold(self, failure: Failure) -> bool:
        """Keep the failure of a schedule back while trials may find the step that causes it.

        A finding with a trigger names the cause, and replays far more reliably than one with times.
        """
        with self._lock:
            is_held = bool(failure[1].violations) and self._may_explain(failure)
            self._held += [failure] if is_held else []
        return is_held

    def release(self, *, is_ending: bool) -> list[Failure]:
        """Return the failures that no trial is going to explain."""
        with self._lock:
            is_over = is_ending and not self._stage.is_active
            released = [each for each in self._held if is_over or not self._may_explain(each)]
            self._held = [e for e in self._held if not any(e is other for other in released)]
        return released

    def _may_explain(self, failure: Failure) -> bool:
        services = failure[0].base.services
        return self._stage.has_jobs(
            lambda e: (
                e.base.services == services
                and not self._is_late(e)
                and self._seconds_left(e, _SHARE) > 0
            )
        )

    def _is_late(self, subject: Subject) -> bool:
        return self._order is not None and subject.is_replicated

    def _seconds_left(self, subject: Subject, share: float) -> float:
        began, seconds = self._starts.get(self._is_late(subject), (0.0, math.inf))
        return began + share * seconds - time.monotonic()

    def _is_due(self, subject: Subject, share: float) -> bool:
        order, budget = self._order, self._budget
        has_time = self._seconds_left(subject, share) > 0
        if order is None or not has_time:
            return has_time
        if subject.is_replicated:
            return budget.is_in_last_stage(order.generated)
        elapsed = time.monotonic() - budget.started
        is_overdue = budget.seconds is not None and elapsed > _OPENING_SHARE * budget.seconds
        return is_overdue or not self._opening.clusters_needed
