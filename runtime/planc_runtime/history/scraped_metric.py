"""The scrapes of one Prometheus metric on one node."""

import math
from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property

from planc_runtime.history.windows import Intervals


@dataclass(frozen=True)
class ScrapedMetric:
    """The scrapes of one metric on one node."""

    moments: Sequence[float]
    """The time of each successful scrape, in order."""
    series: Sequence[Sequence[float | None]]
    """One series per label set, parallel to `moments`. An entry is None if the series was
    absent.
    """
    behind_gap: frozenset[int] = frozenset()
    """The indices of the scrapes that follow a failed scrape."""
    restarted: frozenset[int] = frozenset()
    """The indices of the first scrapes after a restart of the node."""
    endings: Sequence[tuple[float, float]] = ()
    """For each process that ran on after its last scrape, the time of that and of its end."""

    @cached_property
    def rises(self) -> list[float]:
        """The total increase of all series at each scrape."""
        rises = [0.0] * len(self.moments)
        for values in self.series:
            last = 0.0
            for at, value in enumerate(values):
                if value is not None and math.isfinite(value):
                    rises[at] += value if value < last else value - last
                    last = value
                elif at in self.restarted:
                    last = 0.0
        return rises

    def carried_over(self, at: int) -> float:
        """Return what a rise lacks if a restart has reset the series that did not decrease."""
        if at not in self.restarted:
            return 0.0
        carried = 0.0
        for values in self.series:
            since = max((each for each in self.restarted if each < at), default=0)
            known = [e for e in values[since:at] if e is not None and math.isfinite(e)]
            if known and known[-1] <= (values[at] or 0.0):
                carried += known[-1]
        return carried

    @property
    def is_nan(self) -> bool:
        """Return whether there were samples, and all of them were NaN."""
        samples = [value for values in self.series for value in values if value is not None]
        return bool(samples) and all(map(math.isnan, samples))

    @property
    def is_infinite(self) -> bool:
        """Return whether some sample was infinite, so that no difference can be taken."""
        return any(math.isinf(value or 0.0) for values in self.series for value in values)

    def total(self, at: int) -> float | None:
        """Return the sum of all series at a scrape, or None if it has no sample."""
        samples = (values[at] for values in self.series)
        shown = [value for value in samples if value is not None and not math.isnan(value)]
        return None if not shown or math.isnan(total := sum(shown)) else total

    def steps(self, start: float, end: float) -> Iterator[tuple[int, float]]:
        """Yield the index of each scrape in a window except the first, with its increase."""
        last = bisect_left(self.moments, end)
        if last == len(self.moments) or last in self.behind_gap:
            last = bisect_right(self.moments, end) - 1
        first = bisect_left(self.moments, start)
        if first == len(self.moments) or (first and first in self.behind_gap):
            first -= 1
        elif first and start - self.moments[first - 1] < self.moments[first] - start:
            # Two scrapes around the start say nothing about a window that was not read again.
            first -= last > first or self.moments[last] >= end
        for at in range(max(first, 0) + 1, last + 1):
            yield at, self.rises[at]

    def inside(self, spans: Intervals) -> list[tuple[float, float]]:
        """Return the readings within some spans of time, as (moment, value)."""
        return [
            (moment, total)
            for at, moment in enumerate(self.moments)
            if spans.contains(moment) and (total := self.total(at)) is not None
        ]
