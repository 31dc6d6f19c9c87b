"""The stopwatch that divides the real time of a run among its kinds of waits and work.

A run is always in one phase, which `ScenarioConfig.show_phase` announces. Code that waits or works
within that phase says so with `spending` or `spends`.
"""

import time
from collections.abc import Callable, Coroutine, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from functools import wraps
from itertools import pairwise
from typing import Any

from planc_runtime.results.progress_messages import Phase
from planc_runtime.results.time_use import TimeUse

_PRECEDENCE = (
    Phase.LOAD,
    Phase.RESTORE,
    Phase.STACKS,
    Phase.WORKERS,
    Phase.WATCH,
    Phase.JOBS,
    Phase.REPAIRS,
    Phase.INCIDENTS,
    Phase.TABLES,
    Phase.CALLS,
)
"""Which of several simultaneous phases gets the time. A wait keeps that of its polls, because
quicker polls would not end it sooner."""
_RUNNING: ContextVar[Stopwatch | None] = ContextVar("stopwatch", default=None)


class Stopwatch:
    def __init__(self, now: Callable[[], float] = time.perf_counter) -> None:
        self._now = now
        self._announced = Phase.BUILD
        self._nested: list[Phase] = []
        self._changes = [(now(), self._announced)]
        self.followers: list[Callable[[Phase], None]] = []

    @contextmanager
    def running(self) -> Iterator[None]:
        token = _RUNNING.set(self)
        try:
            yield
        finally:
            _RUNNING.reset(token)

    def announce(self, phase: Phase) -> None:
        self._announced = phase
        self._note_change()

    @contextmanager
    def nest(self, phase: Phase) -> Iterator[None]:
        self._nested.append(phase)
        self._note_change()
        try:
            yield
        finally:
            self._nested.remove(phase)
            self._note_change()

    def time_use(self) -> TimeUse:
        changes = [*self._changes, (self._now(), Phase.ENDED)]
        return TimeUse.of([(phase, end - began) for (began, phase), (end, _) in pairwise(changes)])

    def _note_change(self) -> None:
        present = (*self._nested, self._announced)
        phase = next((each for each in _PRECEDENCE if each in present), present[0])
        if phase is not self._changes[-1][1]:
            self._changes.append((self._now(), phase))
            for follower in self.followers:
                follower(phase)


def announce(phase: Phase) -> None:
    if stopwatch := _RUNNING.get():
        stopwatch.announce(phase)


@contextmanager
def following_phases(follower: Callable[[Phase], None]) -> Iterator[None]:
    """Call a function with each phase that begins within a block, also if it is not announced."""
    followers = stopwatch.followers if (stopwatch := _RUNNING.get()) else []
    followers.append(follower)
    try:
        yield
    finally:
        followers.remove(follower)


@contextmanager
def spending(phase: Phase) -> Iterator[None]:
    """Count the time of a block for a phase. It does nothing in a simulation."""
    if stopwatch := _RUNNING.get():
        with stopwatch.nest(phase):
            yield
    else:
        yield


def spends[**Arguments, Result](
    phase: Phase,
) -> Callable[
    [Callable[Arguments, Coroutine[Any, Any, Result]]],
    Callable[Arguments, Coroutine[Any, Any, Result]],
]:
    """Return a decorator that counts the time of an async function for a phase."""

    def decorate(
        function: Callable[Arguments, Coroutine[Any, Any, Result]],
    ) -> Callable[Arguments, Coroutine[Any, Any, Result]]:
        @wraps(function)
        async def timed(*args: Arguments.args, **kwargs: Arguments.kwargs) -> Result:
            with spending(phase):
                return await function(*args, **kwargs)

        return timed

    return decorate
