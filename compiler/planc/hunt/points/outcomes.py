"""What the result of a run means for its trials, and for the trials like them."""

from collections.abc import Sequence

from planc.hunt.points.job import Job
from planc.hunt.trials.trial_result import TrialResult
from planc_runtime.results.failure_points import (
    HEAD_START,
    Exploration,
    PointTrial,
    Rank,
    TrialOutcome,
    Undecided,
    doubt_about,
)
from planc_runtime.results.failure_text import row_lines
from planc_vocabulary.faults import POWER_CUTS

_FAILURES_TO_POSTPONE = 3
"""The failures of one fault on one node after which it is tried last where it is not the first."""
_PROGRESS = ("reason", "undecided", "misses", "met_busy_host", "needs_new_cluster")
"""The fields of a trial that the run which has it changes, besides its outcome."""


def merge(known: Exploration, sent: Exploration, returned: Exploration) -> None:
    """Add what a run has learnt on its copy. Other runs have changed other trials meanwhile."""
    known.undecided_checks = returned.undecided_checks
    for index, before in enumerate(sent.trials):
        ours, theirs = known.trials[index], returned.trials[index]
        if index in sent.queue:
            for name in _PROGRESS:
                setattr(ours, name, getattr(theirs, name))
        has_changed = theirs.outcome is not before.outcome
        if has_changed and (index in sent.queue or ours.outcome is TrialOutcome.NOT_TRIED):
            ours.outcome = theirs.outcome
    known.trials += returned.trials[len(sent.trials) :]


def why_no_pass(result: TrialResult, known: Exploration) -> tuple[Undecided, str] | None:
    """Return why a run without a violation is no pass.

    A fault without an effect is no reason: a power cut with nothing to lose is still a crash.
    """
    if result.verdict not in ("passed", "inconclusive"):
        return Undecided.ERROR, describe(result) or result.verdict
    doubts = [each for each in result.doubts if each.check not in known.undecided_checks]
    if doubts:
        why = Undecided.BUSY_HOST if result.is_overloaded else Undecided.UNDECIDED_CHECK
        return why, first_line(doubts[0].text)
    if unproven := doubt_about(result.faults):
        return Undecided.UNPROVEN_FAULT, unproven
    return None


def repeat_with_full_waits(trials: Sequence[PointTrial]) -> None:
    """Run trials again with whole waits and bounds, in case a shortened wait has failed them."""
    for each in trials:
        each.outcome, each.undecided, each.misses = TrialOutcome.NOT_TRIED, None, 0
        each.has_full_waits = True


def withdraw_passes(job: Job, batch: Sequence[int], result: TrialResult) -> None:
    """Handle the trials of a cluster that ended before its checks had taken their whole bounds.

    They run again after the others. If that cluster fails too, they stay uncovered.
    """
    for index in batch:
        trial = job.known.trials[index]
        if trial.outcome is not TrialOutcome.PASSED or trial.has_full_waits:
            continue
        if index in job.unverified and result.violations:
            trial.outcome = TrialOutcome.SKIPPED
            trial.reason = "two of its clusters ended before the last checks"
        else:
            job.unverified.add(index)
            trial.outcome = TrialOutcome.NOT_TRIED
            trial.rank = trial.rank._replace(is_postponed=True)


def record_failure(failed: PointTrial, known: Exploration, result: TrialResult) -> None:
    """Record a failure, and change the order of the trials that it says something about."""
    failed.outcome, failed.reason, failed.undecided = TrialOutcome.FAILED, describe(result), None
    failed.evidence = [
        line for e in result.violations for line in (e.measured, *row_lines(e.evidence))
    ]
    fault = failed.kind, failed.partial, failed.target
    alike = [each for each in known.trials if (each.kind, each.partial, each.target) == fault]
    if sum(each.outcome is TrialOutcome.FAILED for each in alike) >= _FAILURES_TO_POSTPONE:
        for each in alike:
            each.rank = each.rank._replace(is_postponed=each.rank.turn > 0)
    here = [e for e in known.untried if (e.point, e.moment) == (failed.point, failed.moment)]
    # An advisory says nothing about the promise, so the tolerated faults must still be tried.
    is_advisory = failed.is_excused or not failed.is_claimed
    tolerated = [each for each in here if each.is_claimed and is_advisory]
    for each in tolerated[:1]:
        each.is_urgent, each.rank = True, Rank(is_stock=each.rank.is_stock, turn=HEAD_START)
    for each in here:
        if each.is_claimed and is_advisory:
            continue
        if failed.kind == "crash" and each.kind in POWER_CUTS:
            each.outcome, each.reason = TrialOutcome.SKIPPED, "a crash fails there already"
        elif failed.kind == each.kind:
            each.outcome, each.reason = TrialOutcome.SKIPPED, "that fault fails there already"


def describe(result: TrialResult) -> str:
    if result.violations:
        return f"`{result.violations[0].text}` did not hold"
    return first_line(result.reason)


def first_line(text: str) -> str:
    return text.partition("\n")[0]
