"""The division of batches of trials among stacks, each of which is a whole copy of the system.

A stack that is free takes the next batch, whichever write and round that has. It keeps a group that
it has begun, because it has the serial runs that the group's trials are compared with. If a stack
is lost, none of its results count, and the others repeat its batches.

Each stack keeps to the order of the rounds, because a limit may set off a rate limit, and an
incident may end the sessions.
"""

import asyncio
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import nullcontext
from typing import NamedTuple, Protocol

from planc_runtime.engine.stopwatch import spending
from planc_runtime.races.judge.alarms import Alarm
from planc_runtime.races.record.entries import Precedent
from planc_runtime.races.record.trials import Round
from planc_runtime.results.progress_messages import Phase


class Batch(NamedTuple):
    """Some trials of a group, which is one subject or the pairs at one write's limit.

    A single stack runs all batches in their sorted order.
    """

    round: Round
    number: int
    group: int
    rounds: tuple[Round, ...]
    """Those of its trials. The pairs at a limit have their own first round."""
    turn: int | None = None
    """Selects a single trial, which is so slow that any stack may take it."""

    @property
    def place(self) -> tuple[int, ...]:
        """Its place in that order."""
        return int(self.round), self.number, self.group, self.turn or 0

    @property
    def is_disruptive(self) -> bool:
        return self.round >= Round.INCIDENTS


class BatchResult(NamedTuple):
    alarms: Sequence[Alarm]
    precedents: frozenset[Precedent] = frozenset()
    """Those that were new to it."""


Results = Mapping[Batch, BatchResult]


class StackLost(Exception):
    """A further stack has ended before its results could count."""


class Stack(Protocol):
    async def run(self, batch: Batch, precedents: frozenset[Precedent]) -> BatchResult:
        """`precedents` are those of earlier batches. Raises StackLost."""

    async def finish(self, groups: Sequence[int]) -> None:
        """Account for the trials that remain in some groups. Raises StackLost."""


class Schedule(Protocol):
    @property
    def is_complete(self) -> bool:
        """Whether it has given out all of its batches."""

    def new_batches(self, results: Results) -> Iterable[Batch]:
        """Return those that the results so far decide, and that it has not returned before."""


class Division:
    def __init__(self, first: Stack, on_change: Callable[[], None]) -> None:
        self._first, self._on_change = first, on_change
        self._stacks = [first]
        self._joined = asyncio.Event()
        self._queue: list[Batch] = []
        self._running: dict[Stack, asyncio.Task[None]] = {}
        self._disrupted: set[Stack] = set()
        self._owners: dict[int, Stack] = {}
        self._done: dict[Batch, tuple[Stack, BatchResult]] = {}
        self._is_stopped = False
        self.is_ending = False
        """Whether each batch has been begun. If one must be repeated, the first stack does that."""

    @property
    def results(self) -> Results:
        """They are in the order of the batches, whichever stack was quicker."""
        return {batch: self._done[batch][1] for batch in sorted(self._done)}

    @property
    def single_trials_left(self) -> int:
        return sum(batch.turn is not None for batch in self._queue)

    def groups_of(self, stack: Stack) -> list[int]:
        return [group for group, owner in self._owners.items() if owner is stack]

    def without_stack(self, groups: Iterable[int]) -> list[int]:
        return [each for each in groups if each not in self._owners]

    def has_used(self, stack: Stack) -> bool:
        return stack in self._running or any(each is stack for each, _ in self._done.values())

    def add(self, stack: Stack) -> None:
        """A stack can join at any time."""
        self._stacks.append(stack)
        self._joined.set()

    def stop(self) -> None:
        """End `run` once the first stack is free, which must not be left inside an incident."""
        self._is_stopped = True

    async def run(self, schedule: Schedule) -> None:
        """Return when all batches have their results, and the further stacks have finished."""
        running = self._running
        try:
            while self._first in running or not self._is_stopped:
                self._joined.clear()
                if not self._is_stopped:
                    self._give_out_work(schedule)
                if self.is_ending and not running:
                    return
                await self._await_change()
                for stack in [stack for stack, task in running.items() if task.done()]:
                    running.pop(stack).result()
                self._on_change()
        finally:
            for task in running.values():
                task.cancel()
            await asyncio.gather(*running.values(), return_exceptions=True)

    def _give_out_work(self, schedule: Schedule) -> None:
        self._queue = sorted([*self._queue, *schedule.new_batches(self.results)])
        for stack in self._free_stacks():
            if batch := self._next_for(stack):
                self._begin(stack, batch)
        if schedule.is_complete and not self._queue:
            was_ending, self.is_ending = self.is_ending, True
            if not was_ending:
                self._on_change()
        if self.is_ending:
            # A stack takes seconds to stop, in which the others can end their last trials.
            for stack in (each for each in self._free_stacks() if each is not self._first):
                self._stacks.remove(stack)
                if self.has_used(stack):
                    self._running[stack] = asyncio.create_task(self._finish(stack))

    def _free_stacks(self) -> list[Stack]:
        return [each for each in self._stacks if each not in self._running]

    def _next_for(self, stack: Stack) -> Batch | None:
        is_first = stack is self._first
        if self.is_ending and not is_first:
            return None
        passed_over = set[int]()
        for batch in self._queue:
            if batch.turn is not None or self._owners.get(batch.group) is stack:
                return batch
            # Some stack must repeat the overlaps of a lost one, even if all have had incidents.
            is_fit = is_first or batch.is_disruptive or stack not in self._disrupted
            if is_fit and batch.group not in (*self._owners, *passed_over):
                return batch
            passed_over.add(batch.group)
        return None

    def _begin(self, stack: Stack, batch: Batch) -> None:
        self._queue.remove(batch)
        if batch.turn is None:
            self._owners[batch.group] = stack
        if batch.is_disruptive:
            self._disrupted.add(stack)
        self._running[stack] = asyncio.create_task(self._run_on(stack, batch))

    async def _run_on(self, stack: Stack, batch: Batch) -> None:
        earlier = (result for each, result in self.results.items() if each < batch)
        precedents = frozenset(each for result in earlier for each in result.precedents)
        try:
            self._done[batch] = stack, await stack.run(batch, precedents)
        except StackLost:
            self._queue.append(batch)
            self._stacks.remove(stack)
            self._discard(stack)

    async def _finish(self, stack: Stack) -> None:
        try:
            await stack.finish(self.groups_of(stack))
        except StackLost:
            self._discard(stack)

    def _discard(self, stack: Stack) -> None:
        for batch in [batch for batch, (each, _) in self._done.items() if each is stack]:
            del self._done[batch]
            self._queue.append(batch)
        for group in self.groups_of(stack):
            del self._owners[group]

    async def _await_change(self) -> None:
        joining = asyncio.create_task(self._joined.wait())
        try:
            with spending(Phase.STACKS) if self._first in self._free_stacks() else nullcontext():
                tasks = [joining, *self._running.values()]
                await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        finally:
            joining.cancel()
