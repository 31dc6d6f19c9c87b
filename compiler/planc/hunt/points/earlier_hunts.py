"""What the hunts of one corpus tell each other about the trials at failure points."""

from collections.abc import Iterable

from planc.hunt.corpus_progress import Progress, trial_key
from planc.hunt.points.subjects import PointSubject
from planc_runtime.results.failure_points import Exploration, PointTrial, TrialOutcome
from planc_vocabulary.disk_outcomes import parse_outcome
from planc_vocabulary.faults import POWER_CUTS

_WITHOUT_VERDICT = (TrialOutcome.NOT_REACHED, TrialOutcome.INCONCLUSIVE)


class EarlierHunts:
    """A trial has a second key for a run without a verdict, which must not count as a pass. Without
    it, a step that never comes would be the first of every hunt.
    """

    def __init__(self, progress: Progress) -> None:
        self._progress = progress

    def have_traced(self, subject: PointSubject) -> bool:
        return bool(self._progress.last_passed(_key(subject)))

    def rank(self, subject: PointSubject, known: Exploration) -> None:
        """Put the trials that earlier hunts have run behind the others, the oldest first."""
        for trial in known.untried:
            passed, undecided = map(self._progress.last_passed, _keys(subject, known, trial))
            trial.has_passed_earlier = bool(passed)
            # A hunt may have moved it to the front, after a failure at its point.
            if not trial.is_urgent:
                trial.rank = trial.rank._replace(last_hunt=max(passed, undecided))

    def record(self, subject: PointSubject, known: Exploration, held: Iterable[PointTrial]) -> None:
        """Record all trials but those `held` by a thread, which may still withdraw their passes."""
        pending = set(map(id, held))
        self._progress.record(_key(subject), passed=True)
        # Only a plain power cut leads to the partial ones, so it is done when they are.
        cuts = (each for each in known.untried if each.kind in POWER_CUTS)
        open_cuts = {(each.point, each.moment) for each in cuts if not each.has_passed_earlier}
        for trial in known.trials:
            if id(trial) in pending:
                continue
            if trial.outcome not in (TrialOutcome.PASSED, TrialOutcome.FAILED, *_WITHOUT_VERDICT):
                continue
            is_open = trial.is_plain_power_cut and (trial.point, trial.moment) in open_cuts
            passed, undecided = _keys(subject, known, trial)
            has_passed = trial.outcome is TrialOutcome.PASSED and not is_open
            self._progress.record(passed, passed=has_passed)
            self._progress.record(undecided, passed=trial.outcome in _WITHOUT_VERDICT)


def _keys(subject: PointSubject, known: Exploration, trial: PointTrial) -> tuple[str, str]:
    """Return the keys of a pass and of a run without a verdict. They have no part that a seed or
    the timing changes, such as the number of a step in a load or of a random disk state.
    """
    point = known.points[trial.point]
    step = point.node, point.verb, point.label, point.peer, point.phase
    partial = parse_outcome(trial.kind, trial.partial) if trial.partial else None
    fault = trial.kind, trial.target, partial and partial.outcome, trial.files, trial.goes_on
    parts = step, point.neighbours or point.occurrence, trial.moment, fault
    return _key(subject, *parts), _key(subject, *parts, "without a verdict")


def _key(subject: PointSubject, *parts: object) -> str:
    # The subject's name may have the line of its scenario.
    activity = subject.operation.workload, subject.operation.name, subject.recovering
    return trial_key(subject.base, *activity, subject.is_load, subject.is_first_start, *parts)
