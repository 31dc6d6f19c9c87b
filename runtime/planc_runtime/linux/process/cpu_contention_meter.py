"""Measurement of how long the processes of nodes waited for a CPU that other processes held.

The kernel counts, for every thread, the time that it ran and the time that it was runnable but not
running. Nodes that only compete with themselves wait too, and that is their own doing. So the wait
is multiplied by the share of the used CPU time that went to anything other than the nodes.

The Docker backend runs this module in a container, with the standard library only.
"""

import os
import time
from collections.abc import Iterable, Iterator
from pathlib import Path

_IDLE_FIELDS = (3, 4)
"""The positions of idle and iowait among the counters of /proc/stat."""
_FIELDS = 8
"""The counters after these are already contained in them."""


class CpuWaitMeter:
    """Reports the wait since the previous reading."""

    def __init__(self, root: Path = Path("/proc")) -> None:
        self._root = root
        self._parents: dict[str, str] = {}
        self._threads: dict[str, tuple[int, int]] = {}
        self._tasks: list[tuple[str, str]] = []
        """The id of each thread and the path of its counters."""
        self._listed_at: tuple[list[str], list[int]] | None = None
        self._last: tuple[float, float] | None = None
        """The time of the previous reading, and the host's busy time until then."""

    def read(self, ancestors: Iterable[int]) -> float:
        """Return the seconds that the descendants of these processes waited for other work.

        The first reading is zero, and so is every reading on a kernel without these counters.
        """
        now, busy = time.monotonic(), self._busy()
        threads = dict(self._schedstats(list(ancestors)))
        before, last = self._threads, self._last
        self._threads, self._last = threads, (now, busy)
        if last is None:
            return 0.0
        ran, waited = (
            sum(max(0, now_ns[at] - before.get(tid, (0, 0))[at]) for tid, now_ns in threads.items())
            / 1e9
            for at in (0, 1)
        )
        others = max(0.0, busy - last[1] - ran)
        return min(waited, now - last[0]) * others / (others + ran) if others else 0.0

    def _busy(self) -> float:
        """Return the seconds of work on the CPUs that this process may use."""
        allowed = {f"cpu{number}" for number in os.sched_getaffinity(0)}
        rows = (line.split() for line in self._text("stat", 1 << 16).splitlines())
        ticks = sum(
            int(count)
            for row in rows
            if row and row[0] in allowed
            for at, count in enumerate(row[1 : _FIELDS + 1])
            if at not in _IDLE_FIELDS
        )
        return ticks / os.sysconf("SC_CLK_TCK")

    def _schedstats(self, ancestors: list[int]) -> Iterator[tuple[str, tuple[int, int]]]:
        # The last field is the newest id of a process or thread. Listing them is the main cost.
        newest = self._text("loadavg").split()[-1:]
        if not newest or self._listed_at != (newest, ancestors):
            self._listed_at = newest, ancestors
            self._tasks = [
                (tid, f"{pid}/task/{tid}/schedstat")
                for pid in self._descendants(ancestors)
                for tid in self._names(f"{pid}/task")
            ]
        for tid, path in self._tasks:
            if fields := self._text(path).split():
                yield tid, (int(fields[0]), int(fields[1]))

    def _descendants(self, ancestors: Iterable[int]) -> Iterator[str]:
        """Yield the processes below some. Parents are cached, because reading all is slow."""
        alive = set(filter(str.isdigit, self._names("")))
        children: dict[str, list[str]] = {}
        parents = {}
        for pid in alive:
            parent = self._parents.get(pid)
            if parent is None or (parent != "0" and parent not in alive):
                # The program's name comes first, in parentheses, and may contain anything.
                fields = self._text(f"{pid}/stat").rpartition(")")[2].split()
                parent = fields[1] if fields else "0"
            parents[pid] = parent
            children.setdefault(parent, []).append(pid)
        self._parents = parents
        generation = [str(pid) for pid in ancestors]
        while generation := [*children.pop(pid, ()) for pid in generation]:
            yield from generation

    def _names(self, path: str) -> list[str]:
        try:
            return os.listdir(f"{self._root}/{path}")
        except OSError:
            return []

    def _text(self, path: str, size: int = 512) -> str:
        try:
            descriptor = os.open(f"{self._root}/{path}", os.O_RDONLY)
            try:
                return os.read(descriptor, size).decode(errors="replace")
            finally:
                os.close(descriptor)
        except OSError:
            return ""
