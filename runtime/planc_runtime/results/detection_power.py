"""Data types for a checker's detection power: the fraction of deliberately injected history
anomalies that it detected.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from planc_vocabulary.phrases import join_words
lazy from planc_runtime.results.confidence_intervals import wilson

KEY = "power"
"""The key in a verdict's data, and therefore in each expectation in `summary.json`."""


@dataclass(frozen=True, slots=True)
class DetectionCount:
    kind: str
    """The kind of anomaly, such as "stale reads"."""
    detected: int
    injected: int


@dataclass(frozen=True, slots=True)
class Power:
    kinds: tuple[DetectionCount, ...]

    @property
    def detected(self) -> int:
        return sum(kind.detected for kind in self.kinds)

    @property
    def injected(self) -> int:
        return sum(kind.injected for kind in self.kinds)

    @property
    def share(self) -> float:
        return self.detected / self.injected if self.injected else 0.0

    @property
    def interval(self) -> tuple[float, float]:
        """The 95 % Wilson score interval (1927), which is informative even for 50 of 50."""
        return wilson(self.detected, self.injected)

    def __str__(self) -> str:
        """Return a sentence such as "47 of 50 stale reads would have been detected (...)"."""
        counted = [f"{each.detected} of {each.injected} {each.kind}" for each in self.kinds]
        listed = join_words(counted) or "nothing"
        low, high = (f"{100 * bound:.0f} %" for bound in self.interval)
        return f"{listed} would have been detected (95 % interval {low} to {high})"

    def data(self) -> dict[str, Any]:
        """Return the form that is stored in `summary.json`."""
        low, high = self.interval
        return {
            "noticed": self.detected,
            "invented": self.injected,
            "share": round(self.share, 4),
            "interval": [round(low, 4), round(high, 4)],
            "kinds": {each.kind: [each.detected, each.injected] for each in self.kinds},
            "text": str(self),
        }


def power_of(data: Mapping[str, Any]) -> Power | None:
    """Read the power from a verdict's data, or return None if it has none."""
    found = data.get(KEY)
    kinds = found.get("kinds") if isinstance(found, Mapping) else None
    if not isinstance(kinds, Mapping):
        return None
    try:
        return Power(
            tuple(DetectionCount(str(kind), int(a), int(b)) for kind, (a, b) in kinds.items())
        )
    except TypeError, ValueError:
        return None
