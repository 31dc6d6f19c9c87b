"""The pace of the reads by which invariants across services observe a system.

Several checks may each read hundreds of keys at the same time. They share one limit, so that they
do not overload the application, and they wait for its rate limiter.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterator
from contextlib import AbstractAsyncContextManager, suppress
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from planc_runtime.engine.calls.source_reader import SourceReader, is_throttled
from planc_runtime.engine.task_groups import run_concurrently
from planc_runtime.plan.statements.actions import Step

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
_TRIAL_SHARE = 0.125
"""The share of a bound after which the first reads show whether all keys can be read in time."""
_MARGIN = 1.25
_REINFORCEMENTS = 28


class Backlog(NamedTuple):
    """Keys that have not been read yet."""

    keys: int
    deadline: float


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
    _spare_slots: asyncio.Semaphore = field(
        default_factory=lambda: asyncio.Semaphore(_REINFORCEMENTS)
    )
    _was_throttled: bool = False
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

    async def for_each[T](
        self,
        keys: Iterator[T],
        read: Callable[[T], Awaitable[None]],
        concurrency: int = CONCURRENCY,
        backlog: Backlog | None = None,
    ) -> None:
        """Read keys concurrently. Each is drawn only when its read can start.

        A key that is first read after its deadline shows nothing, so more readers join if those of
        a `backlog` are too slow.
        """
        drained, done = asyncio.Event(), 0

        async def work(slot: AbstractAsyncContextManager[object]) -> None:
            nonlocal done
            while True:
                async with slot:
                    if (key := next(keys, None)) is None:
                        drained.set()
                        return
                    await read(key)
                    done += 1

        async def reinforce(backlog: Backlog) -> None:
            with suppress(TimeoutError):
                async with asyncio.timeout((backlog.deadline - self.now()) * _TRIAL_SHARE):
                    await drained.wait()
            is_behind = done < _MARGIN * _TRIAL_SHARE * backlog.keys
            if is_behind and not (drained.is_set() or self._was_throttled):
                await run_concurrently(work(self._spare_slots) for _ in range(_REINFORCEMENTS))

        workers = [work(self.slot()) for _ in range(concurrency)]
        # Fewer readers than usual mean that each further one would cost a login.
        if backlog is not None and concurrency == CONCURRENCY and backlog.keys > CONCURRENCY:
            workers.append(reinforce(backlog))
        await run_concurrently(workers)

    async def read(self, reader: SourceReader, *steps: Step) -> tuple[float, list[Results]]:
        """Make calls in turn until no limiter refuses one. Return their start and their results."""
        backoff, end = _FIRST_BACKOFF, self.now() + _PATIENCE
        while True:
            began = self.now()
            results = [await reader.read(each) for each in steps]
            if not (self._waits and any(map(is_throttled, results))):
                return began, results
            self._waits, self._was_throttled = self.now() < end, True
            await asyncio.sleep(backoff)
            backoff = min(2 * backoff, _LONGEST_BACKOFF)
