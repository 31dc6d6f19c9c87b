"""The search for work that a write leaves to a slow queue.

Only a wait before the first restore shows it, because a job whose row is gone does nothing. A timer
may fire in that wait too, so work belongs to a write only if it follows each repetition.
"""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Awaitable, Callable, Iterable
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from planc_runtime.databases.contents import Contents
from planc_runtime.engine.overlaps.changes import Change, Place, change_between
from planc_runtime.engine.overlaps.observer import LateWork, Observer
from planc_runtime.engine.overlaps.stages import Entry, Stage

WINDOW = 2.5
"""Seconds after a response. The polls of an idle queue may back off to two seconds."""
_REPEATED_WINDOW, _IDLE_WINDOW = 3.0, 4.0
"""A timer that can fire after two repetitions in a row also fires in each idle window."""

Repetition = Callable[[], Awaitable[Stage | None]]
"""Sends a write again, and returns the state before it unless it is refused."""


class _Candidate(NamedTuple):
    tables: frozenset[str]
    early: Entry
    """The write as it was seen before those tables changed."""


@dataclass(slots=True)
class SlowWork:
    observer: Observer
    is_sought: bool = True
    seconds: float = 0.0
    """The time spent on this search, which a block's `for` does not count."""
    unexplained: set[str] = field(default_factory=set)
    """The tables and mocks that have changed late, but not after each repetition."""
    _periodic: frozenset[str] = frozenset()
    _candidates: dict[Entry, _Candidate] = field(default_factory=dict)

    async def follows(self, entry: Entry, stage: Stage, contents: Contents, quiet: float) -> bool:
        """Add any further changes to a write, whose `contents` have lasted for `quiet` seconds."""
        if not self.is_sought:
            return False
        observer, sent = self.observer, self.observer.effects.count()
        await self._wait(WINDOW - quiet)
        later = await observer.read()
        if not self._tables(change_between(contents, later), sent):
            return False
        later, _ = await observer.settle(later, quiet)
        tables = self._tables(change_between(contents, later), sent)
        self._candidates[entry] = _Candidate(tables, replace(entry))
        entry.note_effects(stage, later, observer)
        return True

    async def learn_timers(self) -> None:
        """Find what keeps changing without a call. The first window may still get a last job."""
        observer, candidates = self.observer, self._candidates
        tables = frozenset().union(*(candidate.tables for candidate in candidates.values()))
        for _ in range(2):
            if not tables:
                return
            before, sent = await observer.read(), observer.effects.count()
            await self._wait(_IDLE_WINDOW)
            after = await observer.read()
            tables &= self._tables(change_between(before, after), sent)
        self._periodic = tables

    async def confirmed(self, entry: Entry, repetitions: Iterable[Repetition]) -> Entry:
        """Return a write with only the work that follows it in one of the ways to repeat it."""
        if (candidate := self._candidates.get(entry)) is None:
            return entry
        own = LateWork()
        for repeat in repetitions:
            if (own := await self._recurring(candidate, repeat)).tables:
                break
        self.unexplained |= candidate.tables - own.tables
        if not own.tables:
            return candidate.early
        entry.late = LateWork(entry.late.tables | own.tables, max(entry.late.seconds, own.seconds))
        return entry

    def ignore_timers(self, entries: Iterable[Entry]) -> None:
        """Stop comparing what has changed late, unless a call changes it too."""
        timed = set(self.unexplained)
        for entry in entries:
            early = self._candidates[entry].early if entry in self._candidates else entry
            timed -= entry.late.tables | early.change.tables
        self.observer.relevance.timed = timed

    async def _recurring(self, candidate: _Candidate, repeat: Repetition) -> LateWork:
        observer, tables = self.observer, candidate.tables - self._periodic
        # A run waits for twice this time, and a few samples may lack the longest delay.
        seconds = WINDOW / 2
        for _ in range(2):
            if not tables or (stage := await repeat()) is None:
                return LateWork()
            awaited = LateWork(tables, _REPEATED_WINDOW)
            contents, late = await observer.settle(await observer.read(), 0.0, awaited)
            # This time, the job may have ended before the first read.
            changed = self._tables(change_between(stage.contents, contents), stage.sent)
            tables &= late.tables | (changed - candidate.early.change.tables)
            seconds = max(seconds, late.seconds)
            self.seconds += late.seconds
        return LateWork(tables, seconds)

    async def _wait(self, seconds: float) -> None:
        self.seconds += seconds
        await asyncio.sleep(seconds)

    def _tables(self, change: Change, sent: Counter[Place]) -> frozenset[str]:
        """Return the tables of a change, and the mocks that have got more than `sent`."""
        places = [*change.facts, *(self.observer.effects.count() - sent)]
        return frozenset(place.table for place in places)
