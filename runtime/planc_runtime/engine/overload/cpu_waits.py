"""Measurement of the time that nodes wait for a CPU, which may explain a missed time limit."""

import asyncio
import time
from bisect import bisect_left, bisect_right
from collections.abc import Callable
from typing import NamedTuple

from planc_runtime.errors import PlancError

PERIOD = 0.1
"""The minimum number of seconds between two readings."""
_MAX_CPU_SHARE = 0.01
"""The fraction of one CPU that the readings may use. With many threads they become less
frequent.
"""
STARVED_SHARE = 0.5
"""The share of a period in which nodes must have waited for the whole period to be discounted."""
SLOWED_SHARE = 0.25
"""The share of a whole load or deadline in which nodes must have waited for it to count as
slowed.
"""
_NEGLIGIBLE = 0.01
"""The fraction of time that nodes wait even on an idle host."""
STARVED_ERRORS = "starved errors"
"""The key in the data of a failed measure that would hold without the errors of starved periods."""
ADVICE = "run it on a less busy host, or with fewer scenarios in parallel"


class Period(NamedTuple):
    start: float
    end: float
    waited: float


class CpuWaits:
    """The periods in which the nodes waited, in order, on the world's clock."""

    def __init__(self) -> None:
        self.periods: list[Period] = []

    async def watch(self, clock: Callable[[], float], read: Callable[[], float]) -> None:
        """Take readings until cancelled; `read` returns the wait since it was last called."""
        began = clock()
        while True:
            cpu = time.thread_time()
            try:
                waited = read()
            except PlancError, OSError:
                return  # The backend is gone, which the scenario reports by itself.
            now = clock()
            if waited > _NEGLIGIBLE * (now - began):
                self.periods.append(Period(began, now, min(waited, now - began)))
            began = now
            await asyncio.sleep(max(PERIOD, (time.thread_time() - cpu) / _MAX_CPU_SHARE))

    def starved(self, start: float, end: float) -> list[tuple[float, float]]:
        """Return the spans to discount whole, given when the load ran.

        A service that lacks CPU time builds up queues, which delay requests far more than the wait.
        """
        spans = [(a, b) for a, b, waited in self.periods if waited >= STARVED_SHARE * (b - a)]
        return [*spans, (start, end)] if self.slowed(start, end) else spans

    def slowed(self, start: float, end: float) -> bool:
        """Return whether the nodes waited for a large part of an interval."""
        return self.around(start, end) > SLOWED_SHARE * max(end - start, PERIOD)

    def around(self, start: float, end: float) -> float:
        """Return an upper bound on the nodes' wait in an interval."""
        first = bisect_right(self.periods, start, key=lambda period: period.end)
        last = bisect_left(self.periods, end, key=lambda period: period.start)
        return min(end - start, sum(period.waited for period in self.periods[first:last]))

    def report(self, start: float, end: float) -> str:
        """Describe the wait in an interval, with a remedy."""
        share = self.around(start, end) / max(end - start, PERIOD)
        return f"the nodes waited for a CPU in {share:.0%} of that time; {ADVICE}"
