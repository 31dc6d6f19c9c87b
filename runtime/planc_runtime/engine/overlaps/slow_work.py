"""The search for work that a write leaves to a slow queue.

Only a wait before the first restore shows it, because a job whose row is gone does nothing. A timer
may fire in that wait too, so work belongs to a write only if it follows each repetition.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Collection, Mapping, Sequence
from copy import copy
from dataclasses import dataclass, field
from typing import NamedTuple

from planc_runtime.databases.contents import Contents
from planc_runtime.engine.overlaps.changes import Aspect, Place, change_between, parts_of, tables_at
from planc_runtime.engine.overlaps.observer import LateWork, Observer
from planc_runtime.engine.overlaps.oracle import differing
from planc_runtime.engine.overlaps.stages import Entry, Stage, Start
from planc_runtime.engine.overlaps.timers import (
    LONGEST_PERIOD,
    Pause,
    Ticks,
    ignore_ticks,
    watch_pause,
    watch_ticks,
)
from planc_runtime.engine.overlaps.traces_of_jobs import traces_of_jobs

WINDOW = 2.5
"""Seconds after a response. The polls of an idle queue may back off to two seconds."""
_LAST_WINDOW = 3.0
"""Further seconds after the last write, which show the job of a queue that polls every 5 s."""
_REPEATED_WINDOW, _IDLE_WINDOW = 3.0, 4.0
"""A timer that can fire after two repetitions in a row also fires in each idle window."""

Repeat = Callable[[Entry, Start], Awaitable[Stage | None]]
"""Sends a write again, and returns the state before it unless that fails."""


class _Sighting(NamedTuple):
    entry: Entry
    pause: Pause


@dataclass(slots=True)
class SlowWork:
    observer: Observer
    quiet: float
    """The seconds without a change after which the prompt work of a write has ended."""
    is_sought: bool = True
    seconds: float = 0.0
    """The time spent on this search, which a block's `for` does not count."""
    too_slow: dict[str, Entry] = field(default_factory=dict)
    """The tables and mocks of the jobs that no repetition shows, each with the write before."""
    beside_timer: dict[str, Entry] = field(default_factory=dict)
    """The same for the jobs that change what a timer changes too."""
    _sightings: list[_Sighting] = field(default_factory=list)
    _early: dict[Entry, Entry] = field(default_factory=dict)
    """Each write that late changes have followed, as it was seen before them."""

    @property
    def places(self) -> set[Place]:
        """All that has changed while no call was running."""
        return {place for each in self._sightings for place in each.pause.places}

    async def follows(self, entry: Entry, stage: Stage, contents: Contents, quiet: float) -> bool:
        """Add any further changes to a write, whose `contents` have lasted for `quiet` seconds."""
        if not self.is_sought:
            return False
        pause = await self._watch_after(entry, contents, WINDOW - quiet)
        if not pause.places:
            return False
        later, rest = await self.observer.settle(pause.contents, quiet)
        pause.places |= rest.places
        self._early[entry] = copy(entry)
        entry.note_effects(stage, later, self.observer)
        return True

    async def watch_end(self) -> None:
        """The slower jobs of the other writes show while the next ones are watched."""
        if self._sightings:
            last = self._sightings[-1].entry
            await self._watch_after(last, await self.observer.read(), _LAST_WINDOW)

    async def _watch_after(self, entry: Entry, contents: Contents, seconds: float) -> Pause:
        pause = await watch_pause(self.observer, contents, seconds)
        self._sightings.append(_Sighting(entry, pause))
        self.seconds += seconds
        return pause

    async def confirm(
        self, writes: Sequence[Entry], calls: Collection[Entry], repeat: Repeat
    ) -> list[Entry]:
        """Return the writes with only their own work, and ignore what timers change."""
        observer, began = self.observer, self.observer.now()
        late = self.places
        ticks = await watch_ticks(observer, late, _IDLE_WINDOW)
        jobs = {write: await self._job_of(write, repeat, ticks.places) for write in writes}
        of_jobs = {table for job in jobs.values() for table in job.tables}
        others = parts_of(
            e for e in late if e.table not in of_jobs and not e.is_within(ticks.places)
        )
        slow_ticks = await self._note_slower_jobs(jobs, calls, ticks)
        # One request to a mock does not show that its route is periodic.
        timed = ticks.places | {part for part in others if part.aspect is not Aspect.SENT}
        confirmed = []
        for write, job in jobs.items():
            early = self._early.get(write, write)
            timed -= await self._always_changed(early, job, repeat, timed, ticks)
            write.late = LateWork(
                early.late.places | job.places, max(early.late.seconds, job.seconds)
            )
            confirmed.append(write if job.places else early)
        # The rows that one timer adds are often deleted by a slower one.
        growing = tables_at(part for part in timed if part.aspect is Aspect.ADDED)
        of_writes = parts_of(place for write in confirmed for place in write.change.facts)
        timed |= {Place(Aspect.REMOVED, table) for table in growing} - of_writes
        ignore_ticks(observer, timed, confirmed)
        for each in (ticks, slow_ticks):
            self._note_jobs_beside(each, parts_of(timed))
        for write in confirmed:
            if self.is_sought and write.late.places and write not in self._early:
                write.late = await self._with_longest_delay(write, repeat)
        self.seconds += observer.now() - began
        return confirmed

    async def _with_longest_delay(self, write: Entry, repeat: Repeat) -> LateWork:
        """A job may have come just before a poll, or beside the tick of a slow timer."""
        late = await self._measured(write, repeat, write.late)
        if late.seconds <= WINDOW:
            return late
        ticks = await watch_ticks(self.observer, late.places, LONGEST_PERIOD)
        own = frozenset(place for place in late.places if not place.is_within(ticks.places))
        if own == late.places:
            return late
        return await self._measured(write, repeat, LateWork(own, write.late.seconds))

    async def _measured(self, write: Entry, repeat: Repeat, late: LateWork) -> LateWork:
        """The second repetition follows a poll, and so waits the longest."""
        observer, seconds = self.observer, late.seconds
        awaited = LateWork(late.places, WINDOW + _LAST_WINDOW)
        for _ in range(2):
            if await repeat(write, Start(write.home, is_fresh=False)) is None:
                break
            _, seen = await observer.settle(await observer.read(), 0.0, awaited)
            if not awaited.tables <= seen.tables:
                break
            seconds = max(seconds, seen.seconds)
        return LateWork(late.places, seconds)

    def _note_jobs_beside(self, ticks: Ticks, ignored: set[Place]) -> None:
        """A log that both fill would not be compared without the timer either."""
        bookkeeping = self.observer.relevance.bookkeeping
        for entry, pause in self._sightings:
            for part in ticks.shared_with_job(pause) & ignored:
                if not bookkeeping.covers(part, entry.change):
                    self.beside_timer[part.table] = entry

    async def _note_slower_jobs(
        self, jobs: Mapping[Entry, LateWork], calls: Collection[Entry], ticks: Ticks
    ) -> Ticks:
        """Return the slower ticks, for which the system is watched if a change is in doubt."""
        tested = {write.position: parts_of(job.places) for write, job in jobs.items()}
        early = [self._early.get(call, call) for call in calls]
        suspects: list[tuple[Place, _Sighting]] = []
        for seen in self._sightings:
            traces = traces_of_jobs(seen.pause, early, self.observer.relevance.bookkeeping)
            # One place stands for its part, because a job may change thousands of rows.
            samples = {each.part: each for each in traces if not each.is_within(ticks.places)}
            for part in samples.keys() - tested.get(seen.entry.position, set()):
                if not ticks.explain(samples[part], seen.pause):
                    suspects.append((samples[part], seen))
        places = [place for place, _ in suspects]
        slow_ticks = await watch_ticks(self.observer, places, LONGEST_PERIOD)
        for place, (entry, pause) in suspects:
            if not slow_ticks.explain(place, pause):
                self.too_slow.setdefault(place.table, entry)
        return slow_ticks

    async def _job_of(self, entry: Entry, repeat: Repeat, timed: Collection[Place]) -> LateWork:
        if entry not in self._early:
            return LateWork()
        job = await self._recurring(entry, repeat, timed, is_fresh=False)
        # A queue may drop a job that it has done before.
        return job if job.places else await self._recurring(entry, repeat, timed, is_fresh=True)

    async def _recurring(
        self, entry: Entry, repeat: Repeat, timed: Collection[Place], *, is_fresh: bool
    ) -> LateWork:
        observer = self.observer
        pause = next(each.pause for each in self._sightings if each.entry is entry)
        places = frozenset(each for each in pause.places if not each.is_within(timed))
        # A run waits for twice this time, and a few samples may lack the longest delay.
        seconds = WINDOW / 2
        for _ in range(2):
            if not places or (stage := await repeat(entry, Start(entry.home, is_fresh))) is None:
                return LateWork()
            awaited = LateWork(places, _REPEATED_WINDOW)
            contents, late = await observer.settle(await observer.read(), 0.0, awaited, timed)
            # This time, the job may have ended before the first read.
            done = self._beyond_early_work(entry, stage, contents)
            tables = late.tables | tables_at(each for each in done if not each.is_within(timed))
            places = frozenset(each for each in places if each.table in tables)
            seconds = max(seconds, late.seconds)
        return LateWork(places, seconds) if places else LateWork()

    def _beyond_early_work(self, entry: Entry, stage: Stage, contents: Contents) -> set[Place]:
        """Return what a repetition has done, and the first run had not done at once."""
        early, facts = self._early[entry], change_between(stage.contents, contents).facts
        early_parts, whole = parts_of(early.change.facts), entry.change.facts
        return {
            *(each for each in facts if each.part not in early_parts),
            *(
                each
                for each in differing(whole, early.change.facts)
                if facts.get(each) == whole.get(each)
            ),
            *(self.observer.effects.count() - stage.sent - early.sent),
        }

    async def _always_changed(
        self, early: Entry, job: LateWork, repeat: Repeat, timed: set[Place], ticks: Ticks
    ) -> set[Place]:
        """Return the timed places that a write changes itself, and not a tick beside it."""
        observer, start = self.observer, Start(early.home, is_fresh=False)
        first = {*early.change.facts, *early.sent}
        own = timed & (first | parts_of(first))
        # A fast timer fires in each wait for a worker, so its parts must change without a wait.
        like_ticks = {part for part in ticks.parts if part.aspect is not Aspect.SENT}
        like_ticks -= ticks.shared_with_job(Pause({}, first, [early.change], early.statements))
        for _ in range(3):
            if not own or (stage := await repeat(early, start)) is None:
                break
            contents = await observer.read()
            changed = observer.changed(stage.contents, contents, stage.sent)
            contents, late = await observer.settle(contents, self.quiet, ignored=like_ticks)
            changed |= late.places
            # A repetition without any effect, as behind a cache, shows nothing.
            if tables_at(changed) & tables_at(first):
                own &= changed | parts_of(changed)
            if job.places:
                await observer.settle(contents, self.quiet, job.with_margin(), timed)
        return own
