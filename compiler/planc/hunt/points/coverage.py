"""The statement of which failure points a hunt has tried, and of what it could not see or try."""

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from planc_runtime.results.failure_points import (
    Exploration,
    Point,
    PointTrial,
    TrialOutcome,
    Undecided,
)
from planc_vocabulary.disk_outcomes import OUTCOMES, parse_outcome
from planc_vocabulary.faults import FAULTS
from planc_vocabulary.hunt_faults import DISK_ERRORS, POINT_KINDS
from planc_vocabulary.phrases import first_few, plural, shorten

FAULT_NAMES = {kind: FAULTS[kind].title.removeprefix("a ") for kind in POINT_KINDS} | {
    # At a point, a reset costs exactly the message that was about to be sent.
    "cut": "lost message"
}
HUNT_ENDED = "the hunt ended first"
NO_FAULT = "it repeats a step that was tried, or the fault model has no fault for it"
_DECIDED = (TrialOutcome.PASSED, TrialOutcome.FAILED)
_EXCUSED = (Undecided.UNCLAIMED_FAULT, Undecided.UNPROVEN_FAULT)
"""An unclaimed fault could not have broken a promise, and after an unproven one all checks held."""
_NO_DIFFERENCE = "it would have made no difference to the steps and unsynced changes that were seen"
_WIDTH = 100
_NAMED = 3
"""The number of steps that a statement names for one reason."""


@dataclass
class PointCoverage:
    """What is known about the points of one subject."""

    name: str
    exploration: Exploration | None = None
    obstacle: str | None = None
    """What has kept the subject from its trace or its trials, other than the end of the hunt."""
    omitted_checks: list[str] = field(default_factory=list)
    has_checks: bool = True
    """False if the trials can only show that the nodes run."""
    doubts: dict[str, None] = field(default_factory=dict)
    """The reasons why a whole run was inconclusive, such as responses that could not be decoded."""
    restart_failure: str = ""
    """The failure after a restart between operations, because of which no trial has old data."""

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
        has_rest = not self.is_traced or self.count(TrialOutcome.NOT_TRIED) > self.passed_earlier
        return has_rest and self.obstacle is None

    def trials_at(self, point: int) -> list[PointTrial]:
        return [each for each in self.trials if each.point == point]

    def outcome_at(self, point: int) -> TrialOutcome:
        """A point has passed only if all of its trials have."""
        return _decisive({each.outcome for each in self.trials_at(point)})

    def _outcomes(self) -> dict[int, TrialOutcome]:
        """Return the outcome of each point with trials, in one pass: there can be thousands."""
        found: dict[int, set[TrialOutcome]] = {}
        for each in self.trials:
            found.setdefault(each.point, set()).add(each.outcome)
        return {point: _decisive(outcomes) for point, outcomes in found.items()}

    def count(self, outcome: TrialOutcome) -> int:
        return sum(each.outcome is outcome for each in self.trials)

    @property
    def decided_trials(self) -> int:
        return sum(map(self.count, _DECIDED))

    @property
    def undecided_trials(self) -> list[PointTrial]:
        """The trials of tolerated faults that have no verdict, although the host was not busy."""
        excused = (*_EXCUSED, Undecided.BUSY_HOST)
        doubtful = (each for each in self.trials if each.outcome is TrialOutcome.INCONCLUSIVE)
        return [each for each in doubtful if each.undecided not in excused]

    @property
    def passed_earlier(self) -> int:
        """The trials that this hunt has not run, and that an earlier one of its corpus passed."""
        return sum(
            e.outcome is TrialOutcome.NOT_TRIED and e.has_passed_earlier for e in self.trials
        )

    @property
    def is_complete(self) -> bool:
        """Whether no trial and no check is missing that could show a broken promise.

        A failure makes up for the trials that it prevents, whatever its kind.
        """
        known = self.exploration
        if known is not None and self.restart_failure and known.assignment.is_start:
            return True
        if known is None or not known.is_traced:
            return False
        if known.undecided_checks or self.omitted_checks or self.doubts:
            return False
        return all(_is_done(each, known) for each in known.trials)

    def _notes(self) -> Iterator[str]:
        yield from self.doubts
        if self.restart_failure:
            yield f"old data ({self.restart_failure})"

    def statement(self) -> str:
        """Return one short line for the terminal. It names the first gaps, and counts the rest."""
        line = f"{self.name}: {self.totals()}"
        gaps = list(dict.fromkeys(self._brief_gaps())) if self.is_traced else []
        for count in range(len(gaps), 0, -1):
            more = f" and {len(gaps) - count} more" if gaps[count:] else ""
            text = f"{line}; not covered: {', '.join(gaps[:count])}"
            if len(text + more) <= _WIDTH or count == 1:
                return shorten(text, _WIDTH - len(more), "...") + more
        return shorten(line, 2 * _WIDTH, "...")

    def full_statement(self) -> str:
        gaps = "; ".join(self.gaps()) if self.is_traced else ""
        return f"{self.name}: {self.totals()}" + (f"; not covered: {gaps}" if gaps else "")

    def _brief_gaps(self) -> Iterator[str]:
        if (known := self.exploration) is None:
            return
        doubtful = (each for each in self.trials if each.outcome is TrialOutcome.INCONCLUSIVE)
        yield from (f"{FAULT_NAMES[each.kind]} ({each.undecided})" for each in doubtful)
        if self.obstacle is not None:
            yield self.obstacle
        if known.points and not self.has_checks:
            yield "its effects"
        if checks := len(known.undecided_checks) + len(self.omitted_checks):
            yield plural(checks, "check")
        yield from (*self._notes(), *known.blind_spots)
        untried = (name for name, why in self.untried_outcomes() if why != _NO_DIFFERENCE)
        yield from sorted(untried, key=lambda name: name not in FAULT_NAMES.values())
        if known.background:
            yield "idle steps"

    def untried_outcomes(self) -> Iterator[tuple[str, str]]:
        """Yield each thing that a disk can do and that no trial has decided, with the reason."""
        steps = [each for each in self.points if not each.verb.is_message]
        if not steps or self.exploration is None:
            return
        assignment = self.exploration.assignment
        allowed = {kind for each in steps for kind in assignment.faults.get(each.node, ())}
        for kind, outcomes in OUTCOMES.items():
            trials = [each for each in self.trials if each.kind == kind]
            decided = [each for each in trials if each.outcome in _DECIDED]
            if kind not in allowed:
                why = "the fault model does not have it"
            elif assignment.is_first_start and kind in DISK_ERRORS:
                why = "a first start gets no disk errors"
            elif undecided := [each for each in trials if each.outcome not in _DECIDED]:
                why = self.why_undecided(undecided[0])
            elif any(each.outcome is TrialOutcome.FAILED for each in trials):
                why = "that fault fails already"
            else:
                why = _NO_DIFFERENCE
            if not decided:
                yield FAULT_NAMES[kind], why
                continue
            tried = {e.outcome for each in decided if (e := parse_outcome(kind, each.partial))}
            yield from (
                (f'{FAULT_NAMES[kind]} with "{e}"', why) for e in outcomes if e not in tried
            )

    def totals(self) -> str:
        if not self.is_traced:
            return f"not traced: {self.obstacle or HUNT_ENDED}"
        if not self.points and self.exploration and self.exploration.assignment.is_load:
            return "no points besides those of single operations"
        if not self.points:
            return "no points, because no write of its own was seen"
        outcomes = Counter(self._outcomes().values())
        covered = sum(outcomes[each] for each in _DECIDED)
        trials = plural(len(self.trials), "trial")
        if self.decided_trials < len(self.trials):
            trials = f"{self.decided_trials} of {trials}"
        text = f"{covered} of {plural(len(self.points), 'point')}, {trials}"
        return ", ".join([text, *_other_counts([self], with_failures=True)])

    def gaps(self) -> Iterator[str]:
        if (known := self.exploration) is None:
            return
        if known.points and not self.has_checks:
            yield "its effects (no check concerns them)"
        yield from known.blind_spots
        by_point = self._outcomes()
        by_reason: dict[str, list[PointTrial]] = {}
        for trial in known.trials:
            if trial.outcome not in _DECIDED and by_point[trial.point] not in _DECIDED:
                by_reason.setdefault(self.why_undecided(trial), []).append(trial)
        for reason, trials in by_reason.items():
            kinds = {FAULT_NAMES[each.kind] for each in trials}
            which = min(kinds) if len(kinds) == 1 else plural(len(trials), "trial")
            places = [known.points[index] for index in sorted({each.point for each in trials})]
            yield f"{first_few(map(str, places), _NAMED)} ({which}: {reason})"
        if spared := [e for index, e in enumerate(known.points) if index not in by_point]:
            yield f"{first_few(map(str, spared), _NAMED)} ({NO_FAULT})"
        if known.background:
            idle = first_few(map(str, known.background), _NAMED)
            yield f"{idle} (the idle cluster does that too)"
        yield from (f"`{check}` ({why})" for check, why in known.undecided_checks.items())
        yield from (f"`{check}` (it fails without a fault)" for check in self.omitted_checks)
        yield from self._notes()
        outcomes: dict[str, list[str]] = {}
        for name, why in self.untried_outcomes():
            outcomes.setdefault(why, []).append(name)
        yield from (f"{', '.join(names)} ({why})" for why, names in outcomes.items())

    def why_undecided(self, trial: PointTrial) -> str:
        match trial.outcome:
            case TrialOutcome.NOT_TRIED if trial.has_passed_earlier:
                return "an earlier hunt has passed it"
            case TrialOutcome.ACCEPTED:
                return "a plan accepts its failures"
            case TrialOutcome.NOT_TRIED:
                return self.obstacle or HUNT_ENDED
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
    TrialOutcome.ACCEPTED,
)


def _decisive(outcomes: set[TrialOutcome]) -> TrialOutcome:
    return next((each for each in _RANKS if each in outcomes), TrialOutcome.SKIPPED)


def _is_done(trial: PointTrial, known: Exploration) -> bool:
    match trial.outcome:
        case TrialOutcome.NOT_TRIED:
            return trial.has_passed_earlier
        case TrialOutcome.NOT_REACHED:
            return known.points[trial.point].is_rare
        case TrialOutcome.INCONCLUSIVE:
            return trial.undecided in _EXCUSED
    return True


def _other_counts(subjects: Sequence[PointCoverage], *, with_failures: bool) -> Iterator[str]:
    counts = {
        "failed": with_failures * sum(each.count(TrialOutcome.FAILED) for each in subjects),
        "passed in earlier hunts": sum(each.passed_earlier for each in subjects),
        "accepted": sum(each.count(TrialOutcome.ACCEPTED) for each in subjects),
    }
    yield from (f"{count} {name}" for name, count in counts.items() if count)


def overall_statement(subjects: Sequence[PointCoverage]) -> str:
    """Return one line for a hunt of which the points are only a part."""
    trials = [trial for each in subjects for trial in each.trials]
    decided = [each for each in trials if each.outcome in _DECIDED]
    relevant = [each for each in subjects if each.points or not each.is_complete]
    complete = sum(each.is_complete for each in relevant)
    parts = [
        f"failure points: complete for {complete} of {len(relevant)} operations and starts, "
        f"with {len(decided)} of {plural(len(trials), 'known trial')}"
    ]
    parts[0] = ", ".join([parts[0], *_other_counts(subjects, with_failures=False)])
    if any(each.is_cut_short for each in subjects):
        parts.append("`--points` gives them all the time")
    trials = [each for each in trials if each.outcome is not TrialOutcome.ACCEPTED]
    tried = {_outcome_name(e) for e in trials if e.outcome in _DECIDED or e.has_passed_earlier}
    if untried := [e for e in dict.fromkeys(map(_outcome_name, trials)) if e not in tried]:
        parts.append(f"never tried: {', '.join(untried)}")
    return "; ".join(parts)


def _outcome_name(trial: PointTrial) -> str:
    partial = parse_outcome(trial.kind, trial.partial) if trial.partial else None
    return str(partial.outcome) if partial else FAULT_NAMES[trial.kind]


def describe_trial(trial: PointTrial, point: Point) -> str:
    files = f' in "{trial.files}"' if trial.files else ""
    partial = f' with "{trial.partial}"' if trial.partial else ""
    text = f"{FAULT_NAMES[trial.kind]}{files}{partial} {trial.moment} {point}"
    more = "more load and " if trial.goes_on else ""
    return f"{text}, then {more}a {FAULT_NAMES[trial.restart]}" if trial.restart else text
