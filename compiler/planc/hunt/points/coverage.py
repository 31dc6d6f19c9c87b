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
NO_FAULT = "it repeats a step that was tried, or the fault model has no fault for it"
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
    has_checks: bool = True
    """False if the trials can only show that the nodes run."""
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

    @property
    def is_cut_short(self) -> bool:
        has_rest = not self.is_traced or bool(self.count(TrialOutcome.NOT_TRIED))
        return has_rest and self.obstacle == HUNT_ENDED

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
        gaps = "; ".join(self.gaps()) if self.is_traced else ""
        return f"{self.name}: {self.totals()}" + (f"; not covered: {gaps}" if gaps else "")

    def totals(self) -> str:
        if not self.is_traced:
            return f"not traced: {self.obstacle}"
        if not self.points:
            return "no points, because no write of its own to a file or a connection was seen"
        outcomes = Counter(map(self.outcome_at, range(len(self.points))))
        covered = sum(outcomes[each] for each in _DECIDED)
        trials = plural(len(self.trials), "trial")
        if self.decided_trials < len(self.trials):
            trials = f"{self.decided_trials} of {trials}"
        text = f"{covered} of {plural(len(self.points), 'point')}, {trials}"
        failed = self.count(TrialOutcome.FAILED)
        return f"{text}, {failed} failed" if failed else text

    def gaps(self) -> Iterator[str]:
        if (known := self.exploration) is None:
            return
        if known.points and not self.has_checks:
            yield "its effects (no check concerns them)"
        yield from known.blind_spots
        by_reason: dict[str, list[PointTrial]] = {}
        for trial in known.trials:
            if trial.outcome not in _DECIDED and self.outcome_at(trial.point) not in _DECIDED:
                by_reason.setdefault(self.why_undecided(trial), []).append(trial)
        for reason, trials in by_reason.items():
            kinds = {FAULT_NAMES[each.kind] for each in trials}
            which = min(kinds) if len(kinds) == 1 else plural(len(trials), "trial")
            places = [known.points[index] for index in sorted({each.point for each in trials})]
            yield f"{_listed(places)} ({which}: {reason})"
        if spared := [e for index, e in enumerate(known.points) if not self.trials_at(index)]:
            yield f"{_listed(spared)} ({NO_FAULT})"
        if known.background:
            yield f"{_listed(known.background)} (the idle cluster does that too)"
        yield from (f"`{check}` ({why})" for check, why in known.undecided_checks.items())
        yield from (f"`{check}` (it fails without a fault)" for check in self.omitted_checks)
        yield from self.doubts

    def why_undecided(self, trial: PointTrial) -> str:
        match trial.outcome:
            case TrialOutcome.NOT_TRIED:
                return self.obstacle
            case TrialOutcome.NOT_REACHED:
                return "the step was traced, but did not come again"
            case TrialOutcome.SKIPPED:
                return f"skipped, because {trial.reason}"
        return f"inconclusive, because {trial.reason}"


_RANKS = (
    TrialOutcome.FAILED,
    TrialOutcome.INCONCLUSIVE,
    TrialOutcome.NOT_REACHED,
    TrialOutcome.NOT_TRIED,
    TrialOutcome.SKIPPED,
    TrialOutcome.PASSED,
)


def describe_trial(trial: PointTrial, point: Point) -> str:
    text = f"{FAULT_NAMES[trial.kind]} {trial.moment} {point}"
    more = "more load and " if trial.goes_on else ""
    return f"{text}, then {more}a {FAULT_NAMES[trial.restart]}" if trial.restart else text


def _listed(points: list[Point]) -> str:
    more = f" and {len(points) - _NAMED} more" if len(points) > _NAMED else ""
    return ", ".join(map(str, points[:_NAMED])) + more
