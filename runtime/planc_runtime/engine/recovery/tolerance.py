"""The number of errors that a recovered service may have, given those that it had before."""

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import takewhile
from math import ceil

from planc_runtime.engine.clients.answers import Answer

FEWEST, MOST = 3, 10
"""The requests by which an ending is judged. One success is not a recovery."""
STREAK = 5
"""The errors in a row that are no chance, in a load that had none before."""
BASELINE = 200
"""The number of requests before the first fault that show how often a healthy service fails."""


@dataclass(frozen=True, slots=True)
class Tolerance:
    """Of `requests` in a row, at most `errors` may get no service."""

    requests: int
    errors: int = 0

    @property
    def streak(self) -> int:
        """The errors in a row that are an outage, however many requests have succeeded."""
        return FEWEST + self.errors

    def is_exceeded(self, answers: Sequence[Answer]) -> bool:
        """Return whether the last answers are worse than this. Few errors alone are, too."""
        last = answers[-self.requests :]
        return bool(last) and _errors(last) > min(self.errors, len(last) - 1)


ONE_SUCCESS = Tolerance(1)
ANY_SERVICE = Tolerance(MOST, MOST - 1)
"""Only a total outage exceeds it."""
_WITHOUT_BASELINE = Tolerance(MOST, MOST - FEWEST)


def tolerance_after(own: Sequence[Answer], of_load: Sequence[Answer]) -> Tolerance:
    """Return the tolerance for some requests, from their answers and all answers before the faults.

    The whole load counts too, because occasional errors may happen to have missed these requests.
    """
    if not of_load:
        return _WITHOUT_BASELINE
    share = max(_errors(each) / len(each) for each in (own, of_load) if each)
    if share:
        return Tolerance(MOST, min(MOST - 1, ceil(share * MOST) + 1))
    # A short baseline without errors proves only that they are not frequent.
    return Tolerance(max(FEWEST, min(MOST, len(own) // 2)))


def ends_in_streak(matches: Sequence[bool]) -> bool:
    """Return whether more matches come last than the earlier ones make plausible."""
    streak = sum(takewhile(bool, reversed(matches)))
    return streak >= STREAK * (1 + sum(matches) - streak)


def _errors(answers: Sequence[Answer]) -> int:
    return sum(each is not Answer.SERVED for each in answers)
