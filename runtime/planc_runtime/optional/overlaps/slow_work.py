"""The search for work that a write leaves to a slow queue.

Only a wait before the first restore shows it, because a job whose row is gone does nothing. A timer
may fire in that wait too, so work belongs to a write only if it follows each repetition.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from copy import copy
from dataclasses import dataclass, field
from typing import NamedTuple

from planc_runtime.optional.databases.contents import Contents
from planc_runtime.optional.overlaps.changes import (
    Aspect,
    Place,
    change_between,
    parts_of,
    tables_at,
)
from planc_runtime.optional.overlaps.job_repetitions import (
    IDLE_WINDOW,
    LONGEST_DELAY,
    WINDOW,
    Repeat,
    Repetitions,
)
from planc_runtime.optional.overlaps.observer import LateWork, Observer
from planc_runtime.optional.overlaps.stages import Entry, Stage
from planc_runtime.optional.overlaps.timers import (
    LONGEST_PERIOD,
    Pause,
    Ticks,
    ignore_ticks,
    watch_pause,
    watch_ticks,
)
from planc_runtime.optional.overlaps.traces_of_jobs import traces_of_jobs


class _Sighting(NamedTuple):
    entry: Entry
    pause: Pause
    delay: float
    """The most seconds between the prompt work of the write and a change of the pause."""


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
    unawaited: set[Place] = field(default_factory=set)
    """The parts that have changed after a write just as a slow timer changes them."""
    _sightings: list[_Sighting] = field(default_factory=list)
    _early: dict[Entry, Entry] = field(default_factory=dict)
    """Each write that late changes have followed, as it was seen before them."""
    _candidates: dict[Entry, set[Place]] = field(default_factory=dict)
    """The places of those changes."""

    @property
    def places(self) -> set[Place]:
        """All that has changed while no call was running."""
        return {place for each in self._sightings for place in each.pause.places}

    def pauses_after(self, write: Entry) -> list[Pause]:
        return [each.pause for each in self._sightings if each.entry.position == write.position]

    async def follows(self, entry: Entry, stage: Stage, contents: Contents, quiet: float) -> bool:
        """Add any further changes to a write, whose `contents` have lasted for `quiet` seconds."""
        if not self.is_sought:
            return False
        pause = await self._watch_after(entry, contents, quiet, WINDOW)
        if not pause.places:
            return False
        count = len(self.observer.statements)
        later, rest = await self.observer.settle(pause.contents, quiet)
        changes, statements = [change_between(pause.contents, later)], self.observer.statements
        end = Pause(later, set(rest.places), changes, statements[count:])
        self._sightings.append(_Sighting(entry, end, WINDOW + rest.seconds + quiet))
        self._candidates[entry] = pause.places | rest.places
        self._early[entry] = copy(entry)
        entry.note_effects(stage, later, self.observer)
        return True

    async def watch_end(self) -> None:
        """The slower jobs of the other writes show while the next ones are watched."""
        if self._sightings:
            last = self._sightings[-1].entry
            await self._watch_after(last, await self.observer.read(), WINDOW, LONGEST_DELAY)

    async def _watch_after(
        self, entry: Entry, contents: Contents, start: float, end: float
    ) -> Pause:
        pause = await watch_pause(self.observer, contents, end - start)
        self._sightings.append(_Sighting(entry, pause, end))
        self.seconds += end - start
        return pause

    async def confirm(
        self, writes: Sequence[Entry], calls: Collection[Entry], repeat: Repeat
    ) -> list[Entry]:
        """Return the writes with only their own work, and ignore what timers change."""
        observer, began = self.observer, self.observer.now()

        def again(write: Entry) -> Repetitions:
            return Repetitions(observer, self.quiet, repeat, write, self._early.get(write, write))

        late = self.places
        ticks = await watch_ticks(observer, late, IDLE_WINDOW)
        jobs = {write: await self._job_of(again(write), ticks.places) for write in writes}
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
            timed -= await again(early).always_changed(job, timed, ticks)
            write.late = LateWork(
                early.late.places | job.places, max(early.late.seconds, job.seconds)
            )
            confirmed.append(write if job.places else early)
        # The rows that one timer adds are often deleted by a slower one.
        growing = tables_at(part for part in timed if part.aspect is Aspect.ADDED)
        of_writes = parts_of(place for write in confirmed for place in write.change.facts)
        timed |= {Place(Aspect.REMOVED, table) for table in growing} - of_writes
        for each in (ticks, slow_ticks):
            self._note_jobs_beside(each, parts_of(timed), confirmed)
        ignore_ticks(observer, timed, confirmed)
        for write in confirmed:
            if self.is_sought and write.late.places and write not in self._early:
                own = await again(write).with_longest_delay()
                self.unawaited |= parts_of(write.late.places - own.places)
                kept = parts_of([*own.places, *write.prompt.facts])
                of_timer = parts_of(write.late.places) - kept
                write.late, write.change = own, write.change.without(of_timer)
            write.late = self._with_job_between(slow_ticks, write)
        self.seconds += observer.now() - began
        return confirmed

    def _with_job_between(self, ticks: Ticks, write: Entry) -> LateWork:
        """What seemed a quick job may have been a tick, with the real job in a later pause."""
        late = write.late
        for entry, pause, delay in self._sightings:
            is_own = entry.position == write.position
            if is_own and ticks.shared_with_job(pause) & parts_of(late.places):
                late = late.allowing(delay)
        return late

    def _note_jobs_beside(self, ticks: Ticks, ignored: set[Place], writes: Sequence[Entry]) -> None:
        """A log that both fill would not be compared without the timer either."""
        bookkeeping = self.observer.relevance.bookkeeping
        pauses = [(seen.entry, seen.pause) for seen in self._sightings]
        for write in writes:
            # A job that came just before a poll has added its rows before any pause.
            new_rows = {place for place in write.late.places if place.aspect is Aspect.ADDED}
            pauses.append((write, Pause({}, new_rows, [write.change])))
        for entry, pause in pauses:
            for part in ticks.shared_with_job(pause) & ignored:
                if not bookkeeping.covers(part, entry.change):
                    self.beside_timer[part.table] = entry

    async def _note_slower_jobs(
        self, jobs: Mapping[Entry, LateWork], calls: Collection[Entry], ticks: Ticks
    ) -> Ticks:
        """Return the slower ticks, for which the system is watched if a change is in doubt."""
        tested = {write.position: parts_of(job.places) for write, job in jobs.items()}
        early = [self._early.get(call, call) for call in calls]
        suspects: list[set[Place]] = []
        for seen in self._sightings:
            traces = traces_of_jobs(seen.pause, early, self.observer.relevance.bookkeeping)
            own = tested.get(seen.entry.position, set())
            untested = [place for place in traces if place.part not in own]
            suspects.append(ticks.unexplained(untested, seen.pause))
        slow_ticks = await watch_ticks(self.observer, set[Place]().union(*suspects), LONGEST_PERIOD)
        for places, (entry, pause, _) in zip(suspects, self._sightings, strict=True):
            for table in tables_at(slow_ticks.unexplained(places, pause)):
                self.too_slow.setdefault(table, entry)
        return slow_ticks

    async def _job_of(self, again: Repetitions, timed: Collection[Place]) -> LateWork:
        if again.write not in self._early:
            return LateWork()
        job = await again.job(self._candidates[again.write], timed)
        # A repetition may have met a tick, or the job of the one before it, and seem quicker.
        delays = (
            seen.delay
            for seen in self._sightings
            if seen.entry is again.write and parts_of(seen.pause.places) & parts_of(job.places)
        )
        return job.allowing(again.early.late.seconds + max(delays, default=0.0))
