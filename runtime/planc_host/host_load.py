"""Readings of the CPU time and memory that are still free on this host."""

import math
import time
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from planc_host.system_calls.resources import TICKS_PER_SECOND, usable_cpus

_IDLE = 4
"""The position of the idle time in a row of /proc/stat. Waiting for a disk does not count."""


class Reading(NamedTuple):
    time: float
    busy: float
    """A counter that grows by one for each second in which all usable CPUs were busy."""
    memory: float
    """The bytes that are still available."""


class HostLoad:
    """Meter of the CPUs that this process may use, within the limits of its container."""

    def __init__(self, proc: Path = Path("/proc"), cgroup: Path = Path("/sys/fs/cgroup")) -> None:
        self._proc = proc
        self._cgroup = cgroup
        self._last: tuple[float, float, float] | None = None
        self._busy = 0.0

    def read(self) -> Reading:
        """Take a reading. A host that does not report its idle time counts as saturated."""
        now, idle, used = time.monotonic(), self._idle(), self._used_quota()
        if self._last is not None:
            elapsed = now - self._last[0]
            busy = max(elapsed - (idle - self._last[1]), used - self._last[2])
            self._busy += max(0.0, busy)
        self._last = now, idle, used
        return Reading(now, self._busy, self._memory())

    def _idle(self) -> float:
        """Return the idle seconds of an average CPU."""
        with suppress(OSError, ValueError, ZeroDivisionError):
            allowed = {f"cpu{number}" for number in usable_cpus()}
            rows = [line.split() for line in (self._proc / "stat").read_text().splitlines()]
            ticks = [int(row[_IDLE]) for row in rows if row and row[0] in allowed]
            return sum(ticks) / len(ticks) / TICKS_PER_SECOND
        return 0.0

    def _used_quota(self) -> float:
        """Return the container's CPU seconds divided by its quota of CPUs, or 0 without one."""
        with suppress(OSError, ValueError, KeyError):
            quota, period = map(int, (self._cgroup / "cpu.max").read_text().split())
            return _fields(self._cgroup / "cpu.stat")["usage_usec"] / 1e6 * period / quota
        return 0.0

    def _memory(self) -> float:
        available = math.inf
        with suppress(OSError, ValueError, KeyError):
            available = _fields(self._proc / "meminfo")["MemAvailable:"] * 1024
        with suppress(OSError, ValueError, KeyError):
            limit = int((self._cgroup / "memory.max").read_text())
            available = min(available, limit - _fields(self._cgroup / "memory.stat")["anon"])
        return available


def _fields(path: Path) -> dict[str, int]:
    return {row[0]: int(row[1]) for row in map(str.split, path.read_text().splitlines())}
