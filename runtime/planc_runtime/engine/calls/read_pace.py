"""The pace of the reads by which invariants across services observe a system.

Several checks may each read hundreds of keys at the same time. They share one limit, so that they
do not overload the application, and they wait for its rate limiter.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterator
from contextlib import AbstractAsyncContextManager
from dataclasses import dataclass, field
from typing import Any, TypeVar

from planc_runtime.engine.calls.source_reader import SourceReader, is_throttled
from planc_runtime.engine.task_groups import run_concurrently
from planc_runtime.plan.actions import Step

T = TypeVar("T")
Results = dict[str, Any]
"""The value of one call on each node."""

CONCURRENCY = 4
"""The number of keys that are read at a time."""
FEW_KEYS = 50
"""With more keys, only the wrong ones are polled before the deadline, because a round is slow."""
_POLLS = 10
"""The number of the longest pauses that fit into the bound."""
_FIRST_PAUSES = (1 / 8, 1 / 4, 1 / 2)
"""The first pauses, as fractions of the longest."""
_FIRST_BACKOFF, _LONGEST_BACKOFF = 0.1, 2.0
_PATIENCE = 65.0
"""Seconds for which a limiter may refuse every read. Most count the requests of a minute."""


def pauses_for(within: float) -> Iterator[float]:
    """Yield the pauses between polls. They grow with the bound, so that polls stay few."""
    longest = within / _POLLS
    yield from (longest * fraction for fraction in _FIRST_PAUSES)
    while True:
        yield longest


def retry_pause(within: float) -> float:
    return min(0.2, within / _POLLS)


@dataclass(slots=True)
class ReadPace:
    now: Callable[[], float]
    is_sparing: bool = False
    """True after an aimed load, which shows the records that deserve the reads."""
    _slots: asyncio.Semaphore = field(default_factory=lambda: asyncio.Semaphore(CONCURRENCY))
    _nodes: dict[str, ReadPace] = field(default_factory=dict)
    _waits: bool = field(init=False, default=True)
    """False once a limiter has outlasted the patience."""

    def of_node(self, node: str) -> ReadPace:
        """Return the pace of the reads of one node, which must not hold up others if it hangs."""
        pace = ReadPace(self.now, self.is_sparing)
        return self._nodes.setdefault(node, pace) if node else self

    def polls_all(self, keys: int) -> bool:
        """Return whether the keys that are right are read again before the deadline."""
        return keys <= (1 if self.is_sparing else FEW_KEYS)

    def slot(self) -> AbstractAsyncContextManager[object]:
        """Return the permission to read one key."""
        return self._slots

    async def for_each(
        self,
        keys: Iterator[T],
        read: Callable[[T], Awaitable[None]],
        concurrency: int = CONCURRENCY,
    ) -> None:
        """Read keys concurrently. Each is drawn only when its read can start."""

        async def work() -> None:
            while True:
                async with self.slot():
                    if (key := next(keys, None)) is None:
                        return
                    await read(key)

        await run_concurrently(work() for _ in range(concurrency))

    async def read(self, reader: SourceReader, *steps: Step) -> tuple[float, list[Results]]:
        """Make calls in turn until no limiter refuses one. Return their start and their results."""
        backoff, end = _FIRST_BACKOFF, self.now() + _PATIENCE
        while True:
            began = self.now()
            results = [await reader.read(each) for each in steps]
            if not (self._waits and any(map(is_throttled, results))):
                return began, results
            self._waits = self.now() < end
            await asyncio.sleep(backoff)
            backoff = min(2 * backoff, _LONGEST_BACKOFF)
