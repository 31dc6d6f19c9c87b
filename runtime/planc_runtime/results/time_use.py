"""The part of `summary.json` that says where the real time of a run went."""

from collections import defaultdict
from collections.abc import Sequence

from pydantic import Field

from planc_runtime.results.json_record import Record

_SLICES = 100
"""A run changes its phase thousands of times, so the timeline has sums for equal slices."""


class PhaseTime(Record):
    phase: str
    seconds: float
    percents: list[int] = Field(default_factory=list)
    """Its share of each slice."""


class TimeUse(Record):
    seconds: float
    phases: list[PhaseTime] = Field(default_factory=list)
    """They are in the order in which they first began."""

    @classmethod
    def of(cls, spans: Sequence[tuple[str, float]]) -> TimeUse:
        """Sum up consecutive spans, each a phase with its seconds."""
        total = sum(seconds for _, seconds in spans)
        shares: defaultdict[str, list[float]] = defaultdict(lambda: [0.0] * _SLICES)
        end = 0.0
        for phase, seconds in spans if total else ():
            began, end = end, end + seconds / total * _SLICES
            for index in range(int(began), min(int(end) + 1, _SLICES)):
                shares[phase][index] += min(end, index + 1) - max(began, index)
        phases = [
            PhaseTime(
                phase=phase,
                seconds=round(sum(own) * total / _SLICES, 3),
                percents=[round(100 * each) for each in own],
            )
            for phase, own in shares.items()
        ]
        return cls(seconds=round(total, 3), phases=phases)
