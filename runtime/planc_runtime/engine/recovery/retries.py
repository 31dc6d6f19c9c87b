"""The loop that gives a service time to recover, and the schedules on which it runs."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from itertools import count
from typing import TypeVar

from planc_runtime.engine.overload.detector import OverloadMonitor
from planc_runtime.engine.overload.patience import Patience

Problem = TypeVar("Problem")

_BOUND, _SIMULATED_BOUND = 60.0, 120.0
"""Seconds that outlast the usual leases, circuit breakers and visibility timeouts."""


@dataclass(frozen=True, slots=True)
class Schedule:
    seconds: float
    """The time that a service gets. A busy host extends it."""
    first_pause: float = 0.25
    longest_pause: float = 8.0
    attempts: int = 0
    """If attempts are slow: their least number. The last one then begins after the time is up."""


@dataclass(frozen=True, slots=True)
class Retries:
    now: Callable[[], float]
    overload: OverloadMonitor
    is_simulated: bool

    @property
    def default(self) -> Schedule:
        return Schedule(_SIMULATED_BOUND if self.is_simulated else _BOUND)

    async def lasting(
        self,
        attempt: Callable[[], Awaitable[Problem]],
        schedule: Schedule,
        since: float | None = None,
        is_final: Callable[[Problem], object] = lambda _: False,
    ) -> Problem:
        """Repeat an attempt until it finds no problem or the time is up. Return its last result.

        `is_final` says that no further attempt can change what a problem means for the verdict.
        """
        patience = Patience(self.overload, self.now() if since is None else since, schedule.seconds)
        pause, numbers = schedule.first_pause, count(1)
        while True:
            began, problem = self.now(), await attempt()
            is_over = patience.is_over(began if schedule.attempts else self.now())
            if not problem or is_final(problem) or (next(numbers) >= schedule.attempts and is_over):
                return problem
            await asyncio.sleep(pause)
            pause = min(2 * pause, schedule.longest_pause)
