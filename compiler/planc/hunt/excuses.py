"""The reasons for which a run of a hunt may stay undecided without making the hunt inconclusive."""

from collections.abc import Sequence
from enum import Enum

from planc.hunt.scenarios.unclaimed_faults import scheduled_unclaimed
from planc.hunt.trials.trial import Trial


class Excuse(Enum):
    UNCLAIMED_FAULT = "under a fault that no plan claims"
    IDLE_FAULTS = "because no fault took effect"
    THIN_HISTORY = "because the generated load left a check nothing to examine"
    BUSY_HOST = "only because the host was busy"


def excuse_for(rounds: Sequence[Trial], *, was_host_busy: bool) -> Excuse | None:
    """Return why a hunt can pass without a verdict on some rounds, if it can."""
    if all(map(scheduled_unclaimed, rounds)):
        return Excuse.UNCLAIMED_FAULT
    is_optional = all(each.episode is None or each.episode.is_late for each in rounds)
    return Excuse.BUSY_HOST if is_optional and was_host_busy else None
