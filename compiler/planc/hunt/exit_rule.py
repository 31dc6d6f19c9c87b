"""The rule that derives the exit status of `planc hunt` from its results.

A hunt that runs out of time passes if it has judged an incident. More time must not turn a green
hunt red without a failure, so only a run under tolerated faults has to be decided.
"""

from collections.abc import Iterator
from enum import Enum, auto

from planc.exit_status import CANNOT_RUN, CLEAN, FINDINGS, INCONCLUSIVE
from planc.hunt.incidents.opening_rounds import EpisodeOutcome
from planc.hunt.stats import HuntStats
from planc_runtime.results.failure_points import TrialOutcome


class Gap(Enum):
    """A reason why a hunt without a finding is inconclusive."""

    STOPPED = auto()
    INCOMPLETE_OPENING = auto()
    INCOMPLETE_POINTS = auto()
    NOTHING_JUDGED = auto()
    UNEXPLAINED_FAILURE = auto()
    UNDECIDED_RUN = auto()
    UNDECIDED_POINT = auto()
    UNDECIDED_OVERLAPS = auto()


def exit_status(stats: HuntStats) -> int:
    if stats.has_failed:
        return FINDINGS
    if _nothing_could_run(stats):
        return CANNOT_RUN
    return INCONCLUSIVE if any(gaps(stats)) else CLEAN


def gaps(stats: HuntStats) -> Iterator[Gap]:
    """Yield the reasons for the status 3. The first is the one to act on."""
    if stats.abort_reason:
        yield Gap.STOPPED
    if stats.opening.missing() and (stats.was_interrupted or not stats.opening.has_judged):
        yield Gap.INCOMPLETE_OPENING
    if stats.only_points and not all(each.is_complete for each in stats.points):
        yield Gap.INCOMPLETE_POINTS
    if stats.withdrawn or _has_unexplained_failure(stats):
        yield Gap.UNEXPLAINED_FAILURE
    if stats.undecided_runs or any(each.is_undecided for each in stats.opening.cells):
        yield Gap.UNDECIDED_RUN
    if any(each.undecided_trials for each in stats.points):
        yield Gap.UNDECIDED_POINT
    if stats.overlaps.is_undecided:
        yield Gap.UNDECIDED_OVERLAPS
    if not (_has_judged(stats) or (stats.only_overlaps and stats.overlaps.trials)):
        yield Gap.NOTHING_JUDGED


def _nothing_could_run(stats: HuntStats) -> bool:
    if stats.only_points:
        return not (stats.findings or any(each.is_traced for each in stats.points))
    verdicts = set(stats.outcomes)
    return bool(verdicts) and verdicts <= {"error", "skipped"} and not _has_judged(stats)


def _has_judged(stats: HuntStats) -> bool:
    """Return whether this hunt itself has evaluated the checks after at least one fault."""
    return (
        bool(stats.findings or stats.outcomes["passed"])
        or any(each.result.outcome is EpisodeOutcome.PASSED for each in stats.opening.cells)
        or any(each.decided_trials for each in stats.points)
    )


def _has_unexplained_failure(stats: HuntStats) -> bool:
    """Return whether something has failed that no advisory and no known bug accounts for."""
    at_points = any(each.count(TrialOutcome.FAILED) for each in stats.points)
    if (stats.outcomes["failed"] or at_points) and not stats.findings:
        return True
    return bool(stats.opening.unexplained(stats.findings))
