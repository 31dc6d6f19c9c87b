"""A circuit breaker with four recovery policies.

immediate  after each pause one trial request is sent; if it succeeds, the breaker closes
backoff    the same, but each pause is twice as long as the previous one
gradual    after the first success, the share of admitted requests grows to 100%
health     there are no trial requests; the breaker closes when a health check passes
"""

from __future__ import annotations

import asyncio
import random
import time
from collections.abc import Awaitable, Callable, Set
from typing import TypeVar

T = TypeVar("T")

LONGEST = 8
"""The longest pause, as a multiple of the first."""


class Open(Exception):
    """The breaker is open, so the service is not called."""


class Breaker:
    def __init__(
        self, policy: str, threshold: int, pause: float, ramp: float, planted: Set[str]
    ) -> None:
        self._policy = policy
        self._threshold = threshold
        self._first_pause = self._pause = pause
        self._ramp = ramp
        self._planted = planted
        self._failures = 0
        self._since = 0.0
        self._trying = False
        self.state = "closed"
        self.tries = 0
        """The number of trial requests so far."""

    async def ask(self, question: Callable[[], Awaitable[T]]) -> T:
        """Call the service, or raise Open."""
        if not self._admits():
            raise Open
        try:
            answer = await question()
        except Exception:
            self._failed()
            raise
        self._answered()
        return answer

    async def watch_health(self, is_healthy: Callable[[], Awaitable[bool]]) -> None:
        while True:
            await asyncio.sleep(self._first_pause)
            if self.state == "open" and self._policy == "health":
                self.tries += 1
                if await is_healthy():
                    self._become("closed")

    def _admits(self) -> bool:
        if self.state == "closed":
            return True
        passed = time.monotonic() - self._since
        if self.state == "recovering":
            return random.random() < passed / self._ramp
        # Correct: with `health`, no client request is used as a trial.
        by_request = self._policy != "health" or "probes_with_requests" in self._planted
        if self.state == "open" and by_request and passed >= self._pause:
            self._become("half-open")
            self._trying = False
        if self.state != "half-open":
            return False
        # Correct: only one trial request is sent until its outcome is known.
        if self._trying and "no_half_open_limit" not in self._planted:
            return False
        self._trying = True
        self.tries += 1
        return True

    def _answered(self) -> None:
        self._failures = 0
        if self.state == "half-open":
            self._pause = self._first_pause
            gradual = self._policy == "gradual" and "no_ramp_up" not in self._planted
            self._become("recovering" if gradual else "closed")
        elif self.state == "recovering" and time.monotonic() - self._since > self._ramp:
            self._become("closed")

    def _failed(self) -> None:
        if self.state == "open":  # The request was sent before the breaker opened.
            return
        self._failures += 1
        # Correct: each failed trial doubles the pause.
        patient = self._policy == "backoff" and "no_backoff" not in self._planted
        if self.state == "half-open" and patient:
            self._pause = min(2 * self._pause, LONGEST * self._first_pause)
        if self.state != "closed" or self._failures >= self._threshold:
            self._become("open")

    def _become(self, state: str) -> None:
        if state != self.state:
            print(f"breaker: {self.state} -> {state}", flush=True)
        self.state = state
        self._since = time.monotonic()
        self._failures = 0
