"""Rate limits and concurrency limits."""

from __future__ import annotations

import asyncio
import time
from collections.abc import AsyncIterator, Set
from contextlib import asynccontextmanager
from dataclasses import dataclass


@dataclass
class Bucket:
    """A token bucket that admits `rate` requests a second, with a burst of the same size."""

    rate: float
    left: float
    since: float

    def take(self) -> bool:
        now = time.monotonic()
        self.left = min(self.rate, self.left + (now - self.since) * self.rate)
        self.since = now
        if self.left < 1:
            return False
        self.left -= 1
        return True


class Limits:
    """A bucket for each client."""

    def __init__(self, rate: float, planted: Set[str]) -> None:
        self._rate = rate
        self._planted = planted
        self._buckets: dict[str, Bucket] = {}

    def admit(self, client: str, connection: str) -> bool:
        # Correct: each user has a separate limit, which all of that user's connections share.
        if "limit_per_connection" in self._planted:
            client = connection
        if "shared_rate_limit" in self._planted:
            client = "everybody"
        if client not in self._buckets:
            self._buckets[client] = Bucket(self._rate, self._rate, time.monotonic())
        return self._buckets[client].take()


class Busy(Exception):
    """The gateway is overloaded."""


class Desk:
    """A concurrency limiter with a short queue, which rejects excess requests at once."""

    def __init__(self, seats: int, waiting: int, planted: Set[str]) -> None:
        self._free = asyncio.Semaphore(seats)
        self._room = seats + waiting
        self._planted = planted
        self.inside = 0

    @asynccontextmanager
    async def seat(self) -> AsyncIterator[None]:
        # Correct: reject a request that would wait too long, so that it can be retried elsewhere.
        if self.inside >= self._room and "unbounded_queue" not in self._planted:
            raise Busy
        self.inside += 1
        try:
            async with self._free:
                yield
        except MemoryError:
            # Correct: release the slot on every error.
            if "leaks_report_slots" in self._planted:
                self.inside += 1
            raise
        finally:
            self.inside -= 1
