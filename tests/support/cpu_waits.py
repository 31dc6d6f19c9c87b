"""A pytest plug-in that stops the clock of an event loop while its process waits for a CPU.

Tests without the mark `realtime` run at a low priority, so a busy host can stall them for longer
than a timeout of the code that they test. All timers of a loop move together, and keep their order.
"""

import asyncio
import inspect
import time
from contextlib import suppress
from pathlib import Path
from weakref import WeakKeyDictionary

import pytest

_SHORTEST_STALL = 0.02
"""Seconds between two readings of the clock, below which the kernel is not asked."""


def seconds_waited() -> float:
    """Return how long the threads of this process have waited for a CPU, if Linux counts that."""
    nanoseconds = 0
    for counters in Path("/proc/self/task").glob("*/schedstat"):
        with suppress(OSError):  # The thread may have ended.
            nanoseconds += int(counters.read_bytes().split()[1])
    return nanoseconds / 1e9


class _Clock:
    def __init__(self) -> None:
        self._waited = seconds_waited()
        self._previous = time.monotonic()
        self._stalled = 0.0

    def read(self) -> float:
        now = time.monotonic()
        if (step := now - self._previous) > _SHORTEST_STALL:
            before, self._waited = self._waited, seconds_waited()
            self._stalled += min(step, max(0.0, self._waited - before))
        self._previous = now
        return now - self._stalled


_clocks: WeakKeyDictionary[asyncio.AbstractEventLoop, _Clock] = WeakKeyDictionary()


def _time_without_stalls(self: asyncio.AbstractEventLoop) -> float:
    if not inspect.isbuiltin(time.monotonic):  # The simulator or the test has its own clock.
        return time.monotonic()
    if self not in _clocks:
        _clocks[self] = _Clock()
    return _clocks[self].read()


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    is_realtime = item.get_closest_marker("realtime")
    clock = asyncio.BaseEventLoop.time if is_realtime else _time_without_stalls
    asyncio.SelectorEventLoop.time = clock  # type: ignore[method-assign]
