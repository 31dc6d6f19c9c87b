"""Enforcement of a scenario's overall timeout, which can be suspended while results are checked."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass


@dataclass(slots=True)
class TimeLimit:
    timeout: asyncio.Timeout | None = None
    """Set while the body of the scenario runs."""
    _suspensions: int = 0
    _left: float | None = None

    @contextmanager
    def suspended(self) -> Iterator[None]:
        """Stop the clock for work that has its own bounds. Suspensions may overlap."""
        timeout, now = self.timeout, asyncio.get_running_loop().time
        if timeout is None or timeout.expired():
            yield
            return
        if not self._suspensions:
            deadline = timeout.when()
            self._left = None if deadline is None else deadline - now()
            timeout.reschedule(None)
        self._suspensions += 1
        try:
            yield
        finally:
            self._suspensions -= 1
            if not self._suspensions and self._left is not None and self.timeout is timeout:
                timeout.reschedule(now() + self._left)
