"""The order in which planc saw the failures of a run, so that every view leads with the first.

Most results are recorded as they occur. Exits and invariants are watched in the background, and
recorded at the end, when the steps that have failed because of them are already there.
"""

from collections.abc import Sequence
from math import inf

from planc_runtime.results.summary import ExpectationSummary
from planc_vocabulary.result_kinds import VIOLATED_AT, ResultKind

_DETECTION = 1.0
"""The seconds by which planc may notice an exit later than a client does."""


def in_order_seen(failures: Sequence[ExpectationSummary]) -> list[ExpectationSummary]:
    """Put each failure of the background before the first one of its run that came later."""
    ordered = [each for each in failures if _watched_at(each) is None]
    for failure in failures:
        if (moment := _watched_at(failure)) is not None:
            later = (
                place
                for place, each in enumerate(ordered)
                if each.run == failure.run and seen_at(each) > moment
            )
            is_alone = all(each.run != failure.run for each in ordered)
            # The clocks of two runs cannot be compared. An exit explains more than any check.
            is_exit = failure.kind is ResultKind.UNEXPECTED_EXIT
            ordered.insert(next(later, 0 if is_alone and is_exit else len(ordered)), failure)
    return ordered


def seen_at(failure: ExpectationSummary) -> float:
    """Return when a failure showed. A step that has ended the run counts as the last of all."""
    if (moment := _watched_at(failure)) is not None:
        return moment
    if failure.kind is ResultKind.RUNAWAY:
        return -inf  # Nodes that flood a simulation have done so before it was stopped.
    return inf if failure.at is None else failure.at


def _watched_at(failure: ExpectationSummary) -> float | None:
    if failure.kind is ResultKind.UNEXPECTED_EXIT and failure.at is not None:
        return failure.at - _DETECTION
    if failure.kind is ResultKind.CRASH_LOOP:
        return failure.at
    moment: float | None = failure.data.get(VIOLATED_AT)
    return moment
