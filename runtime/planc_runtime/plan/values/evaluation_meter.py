"""The limits on the time and the memory of an evaluation, which are checked while it runs.

An evaluation blocks the event loop, so neither a timer nor the first Ctrl-C could end it. Its loops
call `Meter.tick` instead.
"""

import asyncio
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from math import inf
from time import thread_time

from planc_host.system_calls.resources import resident_mebibytes
from planc_runtime.errors import CannotRun
from planc_vocabulary.limits import EVALUATION_MEMORY

_INTERVAL = 0.05
"""Seconds of work between two checks. A shorter evaluation is never stopped."""
_GRACE = 0.5
"""Seconds that an evaluation may take just before the deadline without being blamed."""


class EvaluationStopped(CannotRun):
    """An evaluation has reached a limit of planc, which says nothing about the system."""

    has_known_cause = True


@dataclass(frozen=True, slots=True)
class _Limits:
    remaining: Callable[[float], float] = lambda spent: inf
    is_interrupted: Callable[[], bool] = lambda: False


_limits = _Limits()


@contextmanager
def limited(
    remaining: Callable[[float], float], is_interrupted: Callable[[], bool]
) -> Iterator[None]:
    """Bound the evaluations of a scenario. `remaining` gets the seconds that one has taken."""
    global _limits
    outer, _limits = _limits, _Limits(remaining, is_interrupted)
    try:
        yield
    finally:
        _limits = outer


class Meter:
    """The work of one evaluation, which its nested loops share."""

    def __init__(self, describe: Callable[[], str]) -> None:
        self._describe = describe
        self._began = thread_time()
        self._next_check = self._began + _INTERVAL
        self._first_memory: float | None = None

    def tick(self) -> None:
        """Raise EvaluationStopped at a limit, or CancelledError after an interrupt."""
        if (now := thread_time()) < self._next_check:
            return
        self._next_check = now + _INTERVAL
        if _limits.is_interrupted():
            raise asyncio.CancelledError
        if (spent := now - self._began) > _GRACE and _limits.remaining(spent) <= _GRACE:
            raise EvaluationStopped(
                f"`{self._describe()}` was stopped after {spent:.1f} s, at the scenario's timeout",
                help="compare fewer items with each other, or raise the `timeout`",
            )
        memory = resident_mebibytes() * 2**20
        self._first_memory = self._first_memory or memory
        if message := EVALUATION_MEMORY.violation(max(0.0, memory - self._first_memory)):
            stopped = f"`{self._describe()}` was stopped, because {message}"
            raise EvaluationStopped(stopped, help=EVALUATION_MEMORY.fix)
