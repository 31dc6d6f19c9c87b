"""What the result of a run means for its trial, and for the trials like it."""

from __future__ import annotations

from collections.abc import Sequence

from planc.hunt.trial_result import TrialResult
from planc_runtime.results.failure_points import (
    Exploration,
    PointTrial,
    TrialOutcome,
    doubt_about,
)

_MAX_FAILURES = 3
"""The failures of one kind of fault on one node after which the rest of its trials are skipped."""
ATTEMPTS = 2
"""A load that has not reached its step runs once more, for twice as long."""


def why_no_pass(result: TrialResult, known: Exploration) -> str:
    """Return why a run without a violation is no pass, or "".

    A fault without an effect is no reason: a power cut with nothing to lose is still a crash.
    """
    if result.verdict not in ("passed", "inconclusive"):
        return describe(result) or result.verdict
    doubts = (first_line(e.text) for e in result.doubts if e.check not in known.undecided_checks)
    return doubt_about(result.faults) or next(doubts, "")


def record_miss(missed: PointTrial, known: Exploration) -> None:
    if missed.attempts < ATTEMPTS and known.points[missed.point].phase:
        return
    siblings = [each for each in known.trials if each.point == missed.point]
    has_come = any(each.outcome is TrialOutcome.PASSED for each in siblings)
    for each in (missed,) if has_come else siblings:
        if each.outcome is TrialOutcome.NOT_TRIED:
            each.outcome = TrialOutcome.NOT_REACHED


def repeat_patiently(trials: Sequence[PointTrial]) -> None:
    """Only whole waits and bounds can tell whether the haste of a trial was to blame."""
    for each in trials:
        each.outcome, each.attempts, each.is_patient = TrialOutcome.NOT_TRIED, 0, True


def record_failure(
    failed: PointTrial, known: Exploration, result: TrialResult, reason: str
) -> None:
    """Each failure costs two clusters, so also skip the trials that could add little to it."""
    failed.outcome, failed.reason = TrialOutcome.FAILED, reason
    failed.evidence = [line for e in result.violations for line in (e.measured, *e.evidence)]
    fault = failed.kind, failed.partial, failed.target
    alike = [each for each in known.trials if (each.kind, each.partial, each.target) == fault]
    is_enough = sum(each.outcome is TrialOutcome.FAILED for each in alike) >= _MAX_FAILURES
    for each in known.untried:
        is_same_place = (each.point, each.moment) == (failed.point, failed.moment)
        if is_same_place and (failed.kind, each.kind) == ("crash", "lose_unsynced"):
            each.outcome, each.reason = TrialOutcome.SKIPPED, "a crash fails there already"
        elif is_same_place and failed.kind == each.kind:
            each.outcome, each.reason = TrialOutcome.SKIPPED, "that fault fails there already"
        elif is_enough and any(each is other for other in alike):
            each.outcome = TrialOutcome.SKIPPED
            each.reason = f"the same fault has failed at {_MAX_FAILURES} other points"
    for each in alike:
        each.rank = each.rank._replace(is_postponed=True)


def describe(result: TrialResult) -> str:
    if result.violations:
        return f"`{result.violations[0].text}` did not hold"
    return first_line(result.reason)


def first_line(text: str) -> str:
    return text.partition("\n")[0]
