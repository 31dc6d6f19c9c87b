"""The division of batches of trials among stacks, each of which is a whole copy of the system.

A stack that has begun a group keeps it, because it has the serial runs that the group's trials are
compared with. If a stack is lost, none of its results count, and the others repeat its batches.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable, Sequence
from contextlib import nullcontext
from typing import NamedTuple, Protocol

from planc_runtime.engine.stopwatch import spending
from planc_runtime.optional.overlaps.trials import Alarm, Priority, Round
from planc_runtime.results.progress_messages import Phase


class Batch(NamedTuple):
    """Some trials of a group, which is one subject or the pairs at one write's limit."""

    number: int
    """Its place in the order in which a single stack runs all batches."""
    group: int
    rounds: tuple[Round, ...]
    most: int | None = None
    """How many trials of the round `FURTHER` it has."""
    turn: int | None = None
    """Selects a single trial, which is so slow that any stack may take it."""


class BatchResult(NamedTuple):
    alarms: Sequence[Alarm]
    further: Sequence[Priority]
    """The group's trials that remain in the round `FURTHER`."""


class StackLost(Exception):
    """A further stack has ended before its results could count."""


class Stack(Protocol):
    async def run(self, batch: Batch) -> BatchResult:
        """Raises StackLost."""


class Division:
    def __init__(self, first: Stack, on_result: Callable[[], None]) -> None:
        self._stacks = [first]
        self._on_result = on_result
        self._joined = asyncio.Event()
        self._queue: list[Batch] = []
        self._owners: dict[int, Stack] = {}
        self._used: set[Stack] = set()
        self.discarded_alarms: list[Alarm] = []
        self._done: dict[Batch, tuple[Stack, BatchResult]] = {}

    @property
    def results(self) -> dict[Batch, BatchResult]:
        """They are in the order of the batches, whichever stack was quicker."""
        return {batch: self._done[batch][1] for batch in sorted(self._done)}

    def groups_of(self, stack: Stack) -> list[int]:
        return [group for group, owner in self._owners.items() if owner is stack]

    def without_stack(self, groups: Iterable[int]) -> list[int]:
        return [each for each in groups if each not in self._owners]

    def has_used(self, stack: Stack) -> bool:
        return stack in self._used

    def add(self, stack: Stack) -> None:
        """A stack can join at any time."""
        self._stacks.append(stack)
        self._joined.set()

    def keep_only_first(self) -> None:
        """Give the other stacks no more batches. Their results stay."""
        del self._stacks[1:]

    def discard(self, stack: Stack) -> None:
        """Forget the results of a stack that takes no more batches. The next `run` repeats them."""
        for batch in [batch for batch, (each, _) in self._done.items() if each is stack]:
            self.discarded_alarms += self._done.pop(batch)[1].alarms
            self._queue.append(batch)
        for group in self.groups_of(stack):
            del self._owners[group]

    async def run(self, batches: Sequence[Batch]) -> None:
        """Return when all batches so far have their results."""
        self._queue += batches
        running: dict[Stack, tuple[Batch, asyncio.Task[BatchResult]]] = {}
        try:
            while self._queue or running:
                self._joined.clear()
                for stack in self._stacks:
                    if stack not in running and (batch := self._take(stack)):
                        running[stack] = batch, asyncio.create_task(stack.run(batch))
                with nullcontext() if self._stacks[0] in running else spending(Phase.STACKS):
                    await self._await_change([task for _, task in running.values()])
                for stack in [stack for stack, (_, task) in running.items() if task.done()]:
                    self._collect(stack, *running.pop(stack))
        finally:
            tasks = [task for _, task in running.values()]
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)

    def _take(self, stack: Stack) -> Batch | None:
        for batch in sorted(self._queue):
            if batch.turn is not None or self._owners.setdefault(batch.group, stack) is stack:
                self._queue.remove(batch)
                self._used.add(stack)
                return batch
        return None

    async def _await_change(self, tasks: Sequence[asyncio.Task[BatchResult]]) -> None:
        joining = asyncio.create_task(self._joined.wait())
        try:
            await asyncio.wait([joining, *tasks], return_when=asyncio.FIRST_COMPLETED)
        finally:
            joining.cancel()

    def _collect(self, stack: Stack, batch: Batch, task: asyncio.Task[BatchResult]) -> None:
        try:
            self._done[batch] = stack, task.result()
        except StackLost:
            self._queue.append(batch)
            self._stacks.remove(stack)
            self.discard(stack)
        else:
            self._on_result()
