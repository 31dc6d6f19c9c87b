"""Detection of the periods in which planc's own event loop was overloaded, which distort
measurements.

Clients, probes and steps share one event loop. A loop that is saturated, or that is denied its CPU,
sends requests late and reads responses late. This looks like latency, timeouts or low throughput of
the system under test. Python processes that run the user's Python clients monitor themselves in the
same way.
"""

import asyncio
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from planc_runtime.engine.overload.cpu_waits import CpuWaits
from planc_runtime.history.windows import Intervals
from planc_runtime.interfaces.backend import MeasuresCpuWait

PERIOD = 0.05
"""Seconds between two checks of the event loop."""
BUSY = 0.9
"""The utilization from which an event loop counts as overloaded."""
LATE = 0.005
"""The timer delay in seconds that occurs even on an idle host."""
OVERLOAD_SHARE = 0.5
"""The overloaded fraction of an interval above which a missed deadline is attributed to planc."""
_SHORTEST_RUN = 1.0
"""A run counts as at least this long, because a few time slices are no starvation."""
_SCHEDSTAT = Path("/proc/thread-self/schedstat")


class OverloadMonitor:
    """Monitor of the event loop that it is started in. `spans` are on the world's clock."""

    def __init__(
        self,
        clock: Callable[[], float],
        busy: Callable[[], float] | None = None,
        on_span: Callable[[float, float], None] | None = None,
    ) -> None:
        self._clock = clock
        self._busy = busy or busy_thread
        self._tasks: list[asyncio.Task[None]] = []
        self.nodes = CpuWaits()
        """The periods in which the nodes, rather than planc, were short of CPU time."""
        self.spans: list[tuple[float, float]] = []
        self._on_span = on_span
        self.includes_plan_python = False
        """True if some spans come from a Python process."""

    def explain_delay(self, since: float) -> str:
        """Describe an overload or CPU contention that may explain a missed deadline, or return
        "".
        """
        now = self._clock()
        share = Intervals.union(self.spans).within(since, now).duration / max(now - since, PERIOD)
        if share > OVERLOAD_SHARE:
            return f"{self.subject} was overloaded for {share:.0%} of that time"
        if self.nodes.slowed(since, now):
            return self.nodes.report(since, now)
        return ""

    def describe_delay(self, since: float) -> str:
        """Say why a deadline was extended, even if the host took only little time away."""
        return self.explain_delay(since) or "the host was busy for a part of that time"

    @contextmanager
    def reporting_cpu_wait(self, report: Callable[[float], None] | None) -> Iterator[None]:
        """Report the share of the block in which the nodes or this thread waited for a CPU.

        A loop that is only busy with its own load does not count, because it would be so alone.
        """
        if report is None:
            yield
            return
        since, waited = self._clock(), _run_queue_wait()
        try:
            yield
        finally:
            now = self._clock()
            longest = max(self.nodes.around(since, now), _run_queue_wait() - waited)
            report(longest / max(now - since, _SHORTEST_RUN))

    @property
    def subject(self) -> str:
        return (
            "planc itself, with the plan's own Python,"
            if self.includes_plan_python
            else "planc itself"
        )

    def begin(self, world: object = None) -> None:
        """Watch this event loop, and the nodes if the world can measure their CPU waits."""
        self._tasks.append(asyncio.create_task(self._watch(), name="strain"))
        if isinstance(world, MeasuresCpuWait):
            watch = self.nodes.watch(self._clock, world.cpu_wait)
            self._tasks.append(asyncio.create_task(watch, name="cpu waits"))

    def add(self, start: float, end: float) -> None:
        """Add a span that a Python process reported on the event loop's clock."""
        clock_offset = self._clock() - asyncio.get_running_loop().time()
        self.spans.append((start + clock_offset, end + clock_offset))
        self.includes_plan_python = True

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
                self._record_span(began, now)
            elif now - began - PERIOD > LATE:
                self._record_span(began + PERIOD, now)
            began, busy = now, busy_now

    def _record_span(self, start: float, end: float) -> None:
        self.spans.append((start, end))
        if self._on_span is not None:
            self._on_span(start, end)


def busy_thread() -> float:
    """Return the total seconds for which this thread has been running or runnable."""
    return time.thread_time() + _run_queue_wait()


def busy_process() -> float:
    """Return the total busy seconds of a process whose threads share the interpreter lock."""
    return time.process_time() + _run_queue_wait()


def _run_queue_wait() -> float:
    """Return how long this thread has waited for a CPU, or 0 if the kernel does not report it."""
    try:
        with open(_SCHEDSTAT, "rb", buffering=0) as file:
            return int(file.read(128).split()[1]) / 1e9
    except OSError, ValueError, IndexError:
        return 0.0
