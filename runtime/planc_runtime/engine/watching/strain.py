"""When planc itself was out of breath: what it measured then may be its own doing.

Clients, probes and the steps of a scenario share one event loop. A loop that never has to wait,
because there is more to do than it can or because others have its processor, sends late and reads
answers late. That shows as latency, time-outs and a rate that is not reached, and none of it is
the system's. The same holds where clients in Python of the plan's author are at work, whose process
looks at itself.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable
from pathlib import Path

from planc_runtime.engine.watching.cpu_waits import CpuWaits
from planc_runtime.history.windows import Intervals
from planc_runtime.interfaces.backend import MeasuresCpuWait

PERIOD = 0.05
"""Seconds between two looks at the loop."""
BUSY = 0.9
"""The share of time without a pause from which on a loop has no breath left."""
LATE = 0.005
"""Seconds by which timers are late on an idle machine as well."""
MOSTLY = 0.5
"""The share of a time from which on it is planc's want of time that counts, and not the system."""
_SCHEDULED = Path("/proc/thread-self/schedstat")


class Strain:
    """Looks at the event loop that it is watched in; `spans` are on the world's clock."""

    def __init__(self, clock: Callable[[], float], busy: Callable[[], float] | None = None) -> None:
        self._clock = clock
        self._busy = busy or busy_thread
        self._tasks: list[asyncio.Task[None]] = []
        self.nodes = CpuWaits()
        """When the nodes, rather than planc, were short of CPU time."""
        self.spans: list[tuple[float, float]] = []
        self.told: Callable[[float, float], None] = lambda start, end: None
        """Called with each span."""
        self.of_authors = False
        """Whether some of them are those of the author's Python."""

    def excuse(self, since: float) -> str:
        """Say that planc itself had no time for most of the time since a moment, if it is so.

        What did not come about meanwhile may not have been seen, on a machine with no time for
        anybody.
        """
        now = self._clock()
        share = Intervals.union(self.spans).within(since, now).duration / max(now - since, PERIOD)
        if share > MOSTLY:
            return f"but {self.whose} had no time to spare in {share:.0%} of that time"
        if self.nodes.slowed(since, now):
            return f"but {self.nodes.report(since, now)}"
        return ""

    @property
    def whose(self) -> str:
        return "planc itself, with the plan's own Python," if self.of_authors else "planc itself"

    def begin(self, world: object = None) -> None:
        """Watch this event loop, and the nodes of a world that can measure their wait for a CPU."""
        self._tasks.append(asyncio.create_task(self._watch(), name="strain"))
        if isinstance(world, MeasuresCpuWait):
            watch = self.nodes.watch(self._clock, world.cpu_wait)
            self._tasks.append(asyncio.create_task(watch, name="cpu waits"))

    def add(self, start: float, end: float) -> None:
        """Add a span of the author's Python, on the clock of the event loop."""
        ahead = self._clock() - asyncio.get_running_loop().time()
        self.spans.append((start + ahead, end + ahead))
        self.of_authors = True

    async def close(self) -> None:
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)

    async def _watch(self) -> None:
        began, busy = self._clock(), self._busy()
        while True:
            await asyncio.sleep(PERIOD)
            now, busy_now = self._clock(), self._busy()
            if busy_now - busy >= BUSY * (now - began):
                self._note(began, now)
            elif now - began - PERIOD > LATE:
                self._note(began + PERIOD, now)
            began, busy = now, busy_now

    def _note(self, start: float, end: float) -> None:
        self.spans.append((start, end))
        self.told(start, end)


def busy_thread() -> float:
    """Return for how many seconds this thread has had something to do, since it began."""
    return time.thread_time() + _waited()


def busy_process() -> float:
    """Return the same of a process whose threads take turns."""
    return time.process_time() + _waited()


def _waited() -> float:
    """Return how long this thread has waited for a processor, where the kernel tells of it."""
    try:
        return int(_SCHEDULED.read_text().split()[1]) / 1e9
    except (OSError, ValueError, IndexError):
        return 0.0
