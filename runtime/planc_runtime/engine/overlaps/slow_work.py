"""The search for work that a write leaves to a slow queue.

Only a wait before the first restore shows it, because a job whose row is gone does nothing. A timer
may fire in that wait too, so work belongs to a write only if it follows each repetition.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from copy import copy
from dataclasses import dataclass, field
from typing import NamedTuple

from planc_runtime.databases.contents import Contents
from planc_runtime.engine.overlaps.observer import LateWork, Observer
from planc_runtime.engine.overlaps.stages import Entry, Stage, Start
from planc_runtime.engine.overlaps.timers import ignore_ticks, ticking

WINDOW = 2.5
"""Seconds after a response. The polls of an idle queue may back off to two seconds."""
_REPEATED_WINDOW, _IDLE_WINDOW = 3.0, 4.0
"""A timer that can fire after two repetitions in a row also fires in each idle window."""

Repeat = Callable[[Entry, Start], Awaitable[Stage | None]]
"""Sends a write again, and returns the state before it unless that fails."""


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
    _of_jobs: set[str] = field(default_factory=set)
    """The tables and mocks that change late after each repetition of some write."""
    unexplained: set[str] = field(default_factory=set)
    """Those that have changed late after a write, but not after each of its repetitions."""
    _candidates: dict[Entry, _Candidate] = field(default_factory=dict)

    async def follows(self, entry: Entry, stage: Stage, contents: Contents, quiet: float) -> bool:
        """Add any further changes to a write, whose `contents` have lasted for `quiet` seconds."""
        if not self.is_sought:
            return False
        observer, sent = self.observer, self.observer.effects.count()
        await asyncio.sleep(WINDOW - quiet)
        self.seconds += WINDOW - quiet
        later = await observer.read()
        if not observer.changed(contents, later, sent):
            return False
        later, _ = await observer.settle(later, quiet)
        tables = observer.changed(contents, later, sent)
        self._candidates[entry] = _Candidate(tables, copy(entry))
        entry.note_effects(stage, later, observer)
        return True

    async def confirm(self, writes: Sequence[Entry], repeat: Repeat, quiet: float) -> list[Entry]:
        """Return the writes with only their own work, and ignore the tables of timers."""
        observer, began = self.observer, self.observer.now()
        late = frozenset().union(*(candidate.tables for candidate in self._candidates.values()))
        periodic = await ticking(observer, late, _IDLE_WINDOW)
        writes = [await self._with_own_work(write, repeat, periodic) for write in writes]
        timed = self.unexplained - self._of_jobs
        for write in writes:
            early = self._candidates[write].early if write in self._candidates else write
            timed -= await self._always_changed(write, repeat, timed & early.change.tables, quiet)
        ignore_ticks(observer, timed, writes)
        self.seconds += observer.now() - began
        return writes

    async def _with_own_work(self, entry: Entry, repeat: Repeat, periodic: frozenset[str]) -> Entry:
        if (candidate := self._candidates.get(entry)) is None:
            return entry
        possible = candidate._replace(tables=candidate.tables - periodic)
        own = await self._recurring(entry, possible, repeat, is_fresh=False)
        if not own.tables:
            # A queue may drop a job that it has done before.
            own = await self._recurring(entry, possible, repeat, is_fresh=True)
        self.unexplained |= candidate.tables - own.tables
        if not own.tables:
            return candidate.early
        self._of_jobs |= own.tables
        entry.late = LateWork(entry.late.tables | own.tables, max(entry.late.seconds, own.seconds))
        return entry

    async def _always_changed(
        self, entry: Entry, repeat: Repeat, tables: set[str], quiet: float
    ) -> set[str]:
        """Return those of some tables that a write changes itself, and not a tick beside it."""
        observer, start = self.observer, Start(entry.home, is_fresh=False)
        for _ in range(3):
            if not tables or (stage := await repeat(entry, start)) is None:
                break
            contents, _ = await observer.settle(await observer.read(), quiet)
            changed = observer.changed(stage.contents, contents, stage.sent)
            # A repetition without any effect, as behind a cache, shows nothing.
            if changed & entry.change.tables:
                tables = tables & changed
            if entry.late.tables & self._of_jobs:
                await observer.settle(contents, quiet, entry.late.with_margin())
        return tables

    async def _recurring(
        self, entry: Entry, candidate: _Candidate, repeat: Repeat, *, is_fresh: bool
    ) -> LateWork:
        observer, tables = self.observer, candidate.tables
        # A run waits for twice this time, and a few samples may lack the longest delay.
        seconds = WINDOW / 2
        for _ in range(2):
            if not tables or (stage := await repeat(entry, Start(entry.home, is_fresh))) is None:
                return LateWork()
            awaited = LateWork(tables, _REPEATED_WINDOW)
            contents, late = await observer.settle(await observer.read(), 0.0, awaited)
            # This time, the job may have ended before the first read.
            changed = observer.changed(stage.contents, contents, stage.sent)
            tables &= late.tables | (changed - candidate.early.change.tables)
            seconds = max(seconds, late.seconds)
        return LateWork(tables, seconds)
