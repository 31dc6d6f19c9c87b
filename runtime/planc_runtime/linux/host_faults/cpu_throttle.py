"""CPU limit fault that suspends a node's processes whenever they have used up their CPU time
budget.

The throttle keeps a budget instead of a fixed duty cycle. It reads the CPU clocks of the processes
and subtracts their usage from what the share grants. A node that needs less than its share is never
stopped, and a node with many busy threads is stopped sooner.
"""

import contextlib
import os
import signal
import time

from planc_runtime.linux.process import process_tree_signals, procfs

_TICK = 0.002
"""The minimum number of seconds between two checks of the CPU usage."""
_BURST_WINDOW = 0.1
"""The seconds for which an idle node can accumulate its share, as in the kernel's throttling."""
_SLICE = 0.002
"""The seconds of CPU time that must accumulate before a stopped node is resumed."""
_SCAN_INTERVAL = 0.25
"""The interval in seconds at which newly forked processes are found."""


class CpuThrottle:
    def __init__(self) -> None:
        self._share: float | None = None
        self._budget = self._used = 0.0
        self._clocks: dict[int, float] = {}
        self._groups: set[int] = set()
        self._began = self._counted = self._scanned_at = 0.0
        self._stopped = False
        self._paused = False
        self.stops = 0
        self.all_stops = 0
        """The number of stops across all rules so far."""

    def pause(self, paused: bool) -> None:
        """Record that the pause fault has stopped or resumed the node."""
        self._paused = paused
        if not paused:
            self._stopped = False

    def set(self, share: float | None) -> dict[str, float]:
        """Set the share of one core, or None for no limit. Return the usage under the previous
        share.
        """
        usage = self.account()
        if self._stopped:
            self._resume()
        self._share = share
        self._budget = self._used = 0.0
        self.stops = 0
        self._began = self._counted = time.monotonic()
        self._clocks.clear()
        if share is not None:
            self._scan()
        return usage

    def account(self) -> dict[str, float]:
        """Return the elapsed seconds, the CPU time used, and the number of stops."""
        if self._share is not None:
            self._count()
        elapsed = time.monotonic() - self._began
        return {"seconds": elapsed, "used": self._used, "stops": self.stops}

    def timeout(self) -> float | None:
        """Return the seconds until the next check is due."""
        if self._share is None or self._paused:
            return None
        if self._stopped:
            return max(0.0, (_SLICE - self._budget) / self._share)
        return max(_TICK, self._budget / (os.cpu_count() or 1))

    def tick(self) -> None:
        """Stop or resume the node according to its budget."""
        if self._share is None or self._paused:
            return
        self._count()
        if self._stopped and self._budget >= _SLICE:
            self._resume()
        elif not self._stopped and self._budget < 0:
            self._stopped = True
            self.stops += 1
            self.all_stops += 1
            self._send(signal.SIGSTOP)

    def _resume(self) -> None:
        self._stopped = False
        if not self._paused:
            self._send(signal.SIGCONT)

    def _send(self, number: int) -> None:
        for group in self._groups:
            process_tree_signals.send_group(group, number)

    def _count(self) -> None:
        now = time.monotonic()
        if now - self._scanned_at > _SCAN_INTERVAL:
            self._scan()
        used = 0.0
        for pid, before in list(self._clocks.items()):
            if (clock := cpu_time(pid)) is None:
                del self._clocks[pid]
            else:
                used += clock - before
                self._clocks[pid] = clock
        self._used += used
        share = self._share or 0.0
        limit = max(_SLICE, share * _BURST_WINDOW)
        self._budget = min(limit, self._budget + share * (now - self._counted) - used)
        self._counted = now

    def _scan(self) -> None:
        """Scan for processes. Those that started after the first scan are charged from their
        start.
        """
        first = not self._clocks
        processes = procfs.descendants(os.getpid())
        self._groups = {process.group for process in processes} - {os.getpgrp()}
        for process in processes:
            if process.pid not in self._clocks:
                begin = cpu_time(process.pid) if first else 0.0
                self._clocks[process.pid] = begin or 0.0
        if self._stopped:
            self._send(signal.SIGSTOP)
        self._scanned_at = time.monotonic()


def cpu_time(pid: int) -> float | None:
    """Return the CPU time of all threads of a process in seconds, or None if it has exited."""
    with contextlib.suppress(OSError):
        # The id of another process' CPU clock, as clock_getcpuclockid(3) computes it.
        return time.clock_gettime((~pid << 3) | 2)
    return None
