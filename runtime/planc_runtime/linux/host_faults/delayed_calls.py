"""The intercepted calls that a slow disk holds back."""

import heapq
import time
from collections import Counter
from collections.abc import Callable, Collection
from typing import NamedTuple

from planc_runtime.linux.syscalls.seccomp import Call


class _Held(NamedTuple):
    call: Call
    due: float
    counters: Collection[str]


class DelayedCalls:
    """`release` lets a call go on, and returns False if its caller no longer waits."""

    def __init__(self, release: Callable[[Call], bool]) -> None:
        self._release = release
        self._waiting: list[tuple[float, int]] = []
        """A heap of (due time, thread)."""
        self._calls: dict[int, _Held] = {}
        """The pending call of each thread."""
        self.counts = Counter[str]()

    def hold(self, call: Call, seconds: float, counters: Collection[str]) -> bool:
        """Return False if the kernel has restarted the call after a signal. Its delay goes on."""
        due, pending = time.monotonic() + seconds, self._calls.get(call.thread)
        if pending is not None and (is_repeated := _same(pending.call, call)):
            due = pending.due
        self._calls[call.thread] = _Held(call, due, counters)
        heapq.heappush(self._waiting, (due, call.thread))
        return pending is None or not is_repeated

    def timeout(self) -> float | None:
        """Return the seconds until the next call is due."""
        return max(0.0, self._waiting[0][0] - time.monotonic()) if self._waiting else None

    def release_due(self) -> None:
        while self._waiting and self._waiting[0][0] <= time.monotonic():
            due, thread = heapq.heappop(self._waiting)
            if thread in self._calls and self._calls[thread].due <= due:
                self._finish(thread)

    def release_all(self) -> None:
        """No part of a fault may remain after it is healed."""
        self._waiting.clear()
        for thread in list(self._calls):
            self._finish(thread)

    def end(self) -> None:
        """Count the calls that were still delayed when the node died."""
        now = time.monotonic()
        for held in self._calls.values():
            if held.due > now:
                self.counts.update(held.counters)
        self._calls.clear()
        self._waiting.clear()

    def _finish(self, thread: int) -> None:
        held = self._calls.pop(thread)
        if self._release(held.call):
            self.counts.update(held.counters)


def _same(one: Call, other: Call) -> bool:
    return (one.number, one.arguments) == (other.number, other.arguments)
