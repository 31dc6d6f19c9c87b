"""The division of batches of trials among stacks, each of which is a whole copy of the system.

A stack that has begun a group keeps it, because it has the serial runs that the group's trials are
compared with. If a stack is lost, none of its results count, and the others repeat its batches.

Incidents come last on each stack, because they may end its sessions. A further stack that has no
group does not wait for the others to get there, and its results stay hidden until they are due.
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
        self._running: dict[Stack, tuple[Batch, asyncio.Task[BatchResult]]] = {}
        self._due: set[Batch] = set()
        self._last: set[Batch] = set()
        self._ahead: set[Stack] = set()
        """The stacks that have begun with the last batches, and therefore get no others."""
        self._owners: dict[int, Stack] = {}
        self._used: set[Stack] = set()
        self.discarded_alarms: list[Alarm] = []
        self._done: dict[Batch, tuple[Stack, BatchResult]] = {}

    @property
    def results(self) -> dict[Batch, BatchResult]:
        """They are in the order of the batches, whichever stack was quicker."""
        return {batch: self._done[batch][1] for batch in sorted(self._done.keys() & self._due)}

    @property
    def single_trials_left(self) -> int:
        return sum(batch.turn is not None for batch in self._queue)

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

    def announce_last(self, batches: Sequence[Batch]) -> None:
        """Let idle stacks begin with the batches that the last `run` will ask for."""
        self._last = set(batches)
        self._queue += batches

    async def run(self, batches: Sequence[Batch]) -> None:
        """Return when all batches that any `run` has asked for have their results."""
        self._queue += (each for each in batches if each not in self._last)
        self._due.update(batches)
        running = self._running
        try:
            while self._due - self._done.keys():
                self._joined.clear()
                for stack in self._stacks:
                    if stack not in running and (batch := self._take(stack)):
                        running[stack] = batch, asyncio.create_task(stack.run(batch))
                with nullcontext() if self._stacks[0] in running else spending(Phase.STACKS):
                    await self._await_change([task for _, task in running.values()])
                for stack in [stack for stack, (_, task) in running.items() if task.done()]:
                    self._collect(stack, *running.pop(stack))
        except BaseException:
            tasks = [task for _, task in running.values()]
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)
            raise

    def _take(self, stack: Stack) -> Batch | None:
        batch = next((each for each in sorted(self._queue) if self._may_take(stack, each)), None)
        if batch is not None:
            self._queue.remove(batch)
            self._used.add(stack)
            if batch.turn is None:
                self._owners[batch.group] = stack
            if batch not in self._due:
                self._ahead.add(stack)
        return batch

    def _may_take(self, stack: Stack, batch: Batch) -> bool:
        if batch not in self._due:
            is_free = stack is not self._stacks[0] and not self.groups_of(stack)
            return is_free and batch.turn is not None
        if stack in self._ahead and batch not in self._last:
            return False
        return batch.turn is not None or self._owners.get(batch.group, stack) is stack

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
