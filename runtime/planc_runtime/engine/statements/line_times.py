"""The time that each line of a `within` block takes, by which a miss names the slow one."""

import asyncio
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from planc_runtime.engine.state.recorder import LINE_LISTENERS
from planc_runtime.plan.location import SourceLocation


class LineTimes:
    """A line lasts until the next one begins. The rounds of a loop add up."""

    def __init__(self, now: Callable[[], float]) -> None:
        self._now = now
        self._seconds: defaultdict[SourceLocation, float] = defaultdict(float)
        self._current: SourceLocation | None = None
        self._since = now()
        self._task = asyncio.current_task()

    @contextmanager
    def measuring(self) -> Iterator[None]:
        with LINE_LISTENERS.set((*LINE_LISTENERS.get(), self._begin)):
            try:
                yield
            finally:
                self._begin(None)

    def _begin(self, location: SourceLocation | None) -> None:
        if asyncio.current_task() is not self._task:
            return  # The `at` lines of a `run` do not end that line.
        now = self._now()
        if self._current is not None:
            self._seconds[self._current] += now - self._since
        self._current, self._since = location, now

    def slowest(self) -> tuple[SourceLocation, float] | None:
        return max(self._seconds.items(), key=lambda each: each[1], default=None)
