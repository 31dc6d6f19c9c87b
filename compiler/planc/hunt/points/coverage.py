"""The statement of which failure points a hunt has tried, and of what it could not see or try."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field

from planc.hunt.plurals import plural
from planc_runtime.results.failure_points import Exploration, Point, PointTrial, TrialOutcome

FAULT_NAMES = {
    "crash": "crash",
    "cut": "lost message",
    "lose_unsynced": "power cut",
    "fill_disk": "full disk",
    "fail_fsync": "failed sync",
}
HUNT_ENDED = "the hunt ended first"
_DECIDED = (TrialOutcome.PASSED, TrialOutcome.FAILED)
_NAMED = 3
"""The number of steps that a statement names for one reason."""


@dataclass
class PointCoverage:
    """What is known about the points of one subject."""

    name: str
    exploration: Exploration | None = None
    obstacle: str = HUNT_ENDED
    """Why the subject is not traced, or why trials remain."""
    omitted_checks: list[str] = field(default_factory=list)
    doubts: dict[str, None] = field(default_factory=dict)
    """The reasons why a whole run was inconclusive, such as responses that could not be decoded."""

    @property
    def points(self) -> list[Point]:
        return self.exploration.points if self.exploration else []

    @property
    def trials(self) -> list[PointTrial]:
        return self.exploration.trials if self.exploration else []

    @property
    def is_traced(self) -> bool:
        return self.exploration is not None and self.exploration.is_traced

    def trials_at(self, point: int) -> list[PointTrial]:
        return [each for each in self.trials if each.point == point]

    def outcome_at(self, point: int) -> TrialOutcome:
        """A point has passed only if all of its trials have."""
        outcomes = {each.outcome for each in self.trials_at(point)}
        ranked = (each for each in _RANKS if each in outcomes)
        return next(ranked, TrialOutcome.SKIPPED)

    def count(self, outcome: TrialOutcome) -> int:
        return sum(each.outcome is outcome for each in self.trials)

    @property
    def decided_trials(self) -> int:
        return sum(map(self.count, _DECIDED))

    @property
    def is_complete(self) -> bool:
        """Whether every trial has a verdict from every check. A rare step may not have recurred."""
        known = self.exploration
        if known is None or not known.is_traced:
            return False
        if known.undecided_checks or self.omitted_checks or self.doubts:
            return False
        return all(
            each.outcome in _DECIDED
            or (each.outcome is TrialOutcome.NOT_REACHED and known.points[each.point].is_rare)
            for each in known.trials
        )

    def statement(self) -> str:
        if not self.is_traced:
            return f"{self.name}: not traced: {self.obstacle}"
        outcomes = Counter(map(self.outcome_at, range(len(self.points))))
        covered = sum(outcomes[each] for each in _DECIDED)
        trials = plural(self.decided_trials, "trial")
        text = f"{self.name}: {covered} of {plural(len(self.points), 'point')}, {trials}"
        if not self.points:
            text = f"{self.name}: no steps were seen"
        if failed := self.count(TrialOutcome.FAILED):
            text += f", {failed} failed"
        gaps = "; ".join(self.gaps())
        return f"{text}; not covered: {gaps}" if gaps else text

    def gaps(self) -> Iterator[str]:
        if (known := self.exploration) is None:
            return
        yield from known.blind_spots
        by_reason: dict[str, list[Point]] = {}
        for index, point in enumerate(known.points):
            if self.outcome_at(index) not in _DECIDED:
                by_reason.setdefault(self._why_uncovered(index), []).append(point)
        yield from (f"{_listed(points)} ({reason})" for reason, points in by_reason.items())
        if known.background:
            yield f"{_listed(known.background)} (the idle cluster does that too)"
        yield from (f"`{check}` ({why})" for check, why in known.undecided_checks.items())
        yield from (f"`{check}` (it fails without a fault)" for check in self.omitted_checks)
        yield from self.doubts

    def _why_uncovered(self, point: int) -> str:
        outcome = self.outcome_at(point)
        if outcome is TrialOutcome.NOT_TRIED:
            return self.obstacle
        reasons = (each.reason for each in self.trials_at(point) if each.outcome is outcome)
        return next(reasons, "no fault is tried there") or outcome.value


_RANKS = (
    TrialOutcome.FAILED,
    TrialOutcome.INCONCLUSIVE,
    TrialOutcome.NOT_REACHED,
    TrialOutcome.NOT_TRIED,
    TrialOutcome.SKIPPED,
    TrialOutcome.PASSED,
)


def describe_trial(trial: PointTrial, point: Point) -> str:
    return f"{FAULT_NAMES[trial.kind]} {trial.moment} {point}"


def _listed(points: list[Point]) -> str:
    more = f" and {len(points) - _NAMED} more" if len(points) > _NAMED else ""
    return ", ".join(map(str, points[:_NAMED])) + more
