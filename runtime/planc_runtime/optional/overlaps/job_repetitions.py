"""The repetitions of a write, which show what its own job changes and how long that takes."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Collection
from dataclasses import dataclass

from planc_runtime.optional.databases.contents import Contents
from planc_runtime.optional.overlaps.changes import (
    Aspect,
    Place,
    change_between,
    parts_of,
    tables_at,
)
from planc_runtime.optional.overlaps.job_progress import JobProgress
from planc_runtime.optional.overlaps.observer import LATE_WAIT, LateWork, Observer
from planc_runtime.optional.overlaps.oracle import differing
from planc_runtime.optional.overlaps.stages import Entry, Stage, Start
from planc_runtime.optional.overlaps.timers import (
    LONGEST_PERIOD,
    Pause,
    Ticks,
    watch_pause,
    watch_ticks,
)

WINDOW = 2.5
"""Seconds after a response. The polls of an idle queue may back off to two seconds."""
LONGEST_DELAY = 5.5
"""Seconds after the last write, which show the job of a queue that polls every 5 s."""
_REPEATED_WINDOW, IDLE_WINDOW = 3.0, 4.0
"""A timer that can fire after two repetitions in a row also fires in each idle window."""

Repeat = Callable[[Entry, Start], Awaitable[Stage | None]]
"""Sends a write again, and returns the state before it unless that fails."""


async def send_from_home(repeat: Repeat, entry: Entry) -> Stage | None:
    """Fall back on fresh records, because a logout or an incident may have ended the login."""
    stage = None
    if not entry.needs_fresh_records:
        stage = await repeat(entry, Start(entry.home, is_fresh=False))
    return stage or await repeat(entry, Start(entry.home, is_fresh=True))


@dataclass(frozen=True, slots=True)
class Repetitions:
    observer: Observer
    quiet: float
    repeat: Repeat
    write: Entry
    early: Entry
    """The same write, as it was seen before any late changes."""

    async def job(self, seen: Collection[Place], timed: Collection[Place]) -> LateWork:
        """Return those late changes of the first run that follow each repetition."""
        job = await self._recurring(seen, timed, is_fresh=False)
        # A queue may drop a job that it has done before.
        return job if job.places else await self._recurring(seen, timed, is_fresh=True)

    async def _recurring(
        self, seen: Collection[Place], timed: Collection[Place], *, is_fresh: bool
    ) -> LateWork:
        observer = self.observer
        places = frozenset(each for each in seen if not each.is_within(timed))
        seconds = 0.0
        for _ in range(2):
            if not places or (stage := await self._send(is_fresh=is_fresh)) is None:
                return LateWork()
            awaited = LateWork(places, _REPEATED_WINDOW)
            contents, late = await observer.settle(await observer.read(), 0.0, awaited, timed)
            # This time, the job may have ended before the first read.
            done = self._beyond_early_work(stage, contents)
            tables = late.tables | tables_at(each for each in done if not each.is_within(timed))
            places = frozenset(each for each in places if each.table in tables)
            seconds = max(seconds, late.seconds)
        return LateWork(places, seconds) if places else LateWork()

    def _beyond_early_work(self, stage: Stage, contents: Contents) -> set[Place]:
        """Return what a repetition has done, and the first run had not done at once."""
        early, facts = self.early, change_between(stage.contents, contents).facts
        early_parts, whole = parts_of(early.change.facts), self.write.change.facts
        return {
            *(each for each in facts if each.part not in early_parts),
            *(
                each
                for each in differing(whole, early.change.facts)
                if facts.get(each) == whole.get(each)
            ),
            *(self.observer.effects.count() - stage.sent - early.sent),
        }

    async def always_changed(self, job: LateWork, timed: set[Place], ticks: Ticks) -> set[Place]:
        """Return the timed places that a write changes itself, and not a tick beside it."""
        observer, early = self.observer, self.early
        first = {*early.change.facts, *early.sent}
        own = timed & (first | parts_of(first))
        # A fast timer fires in each wait for a worker, so its parts must change without a wait.
        like_ticks = {part for part in ticks.parts if part.aspect is not Aspect.SENT}
        like_ticks -= ticks.shared_with_job(Pause({}, first, [early.change], early.statements))
        # Ticks may have prolonged the first wait until a slower job came.
        slower = (place for place in early.late.places if place.is_within(own))
        unlike_ticks = frozenset(
            place
            for place in slower
            if place.aspect is not Aspect.SENT and not place.is_within(like_ticks)
        )
        awaited = LateWork(unlike_ticks, early.late.seconds + self.quiet) if unlike_ticks else None
        for _ in range(3):
            if not own or (stage := await self._send()) is None:
                break
            contents = await observer.read()
            changed = observer.changed(change_between(stage.contents, contents), stage.sent)
            contents, late = await observer.settle(contents, self.quiet, awaited, like_ticks)
            changed |= late.places
            # A repetition without any effect, as behind a cache, shows nothing.
            if tables_at(changed) & tables_at(first):
                own &= changed | parts_of(changed)
            if job.places:
                await observer.settle(contents, self.quiet, job.with_margin(), timed)
        return own

    async def with_longest_delay(self) -> LateWork:
        """A job may have come just before a poll, or beside the tick of a slow timer."""
        first = self.write.late
        seconds, absent = await self._measured(first)
        if seconds <= WINDOW and not absent:
            return LateWork(first.places, seconds)
        ticks = await watch_ticks(self.observer, first.places, LONGEST_PERIOD)
        # The later states of a timer's rows may be too brief to show in each pause.
        growing = tables_at(part for part in ticks.parts if part.aspect is Aspect.ADDED)
        doubtful = {
            place
            for place in first.places
            if place.is_within(ticks.places)
            or (place.table in growing and self._may_be_of_timer(place, ticks))
        }
        certain = first.places - doubtful
        quick, slow = await self._jobs_among(doubtful, ticks)
        if not (own := certain | quick | slow):
            return LateWork()
        # A change in a table that the timer shares may be its next tick.
        telling = frozenset(place for place in certain if place.table not in growing) or certain
        if telling != first.places:
            seconds, _ = await self._measured(LateWork(telling, first.seconds))
        # A tick would end the measurement of a slow job early.
        return LateWork(own, seconds).allowing(LONGEST_DELAY if slow else 0.0)

    async def _jobs_among(self, places: set[Place], ticks: Ticks) -> tuple[set[Place], set[Place]]:
        """Return those of a slow timer's places that a quick job changes too, and a slow one.

        Such a timer cannot fire right after two repetitions in a row. A slow job shows only by
        SQL or values that no tick has.
        """
        observer, quick, unlike_ticks = self.observer, places, set[Place]()
        for _ in range(2):
            if not quick or (stage := await self._send()) is None:
                break
            pause = await watch_pause(observer, await observer.read(), LATE_WAIT)
            done = JobProgress.since(stage, pause.contents, observer).completed(self.write)
            done |= parts_of(pause.places)
            quick = {place for place in quick if place.part in done}
            unlike_ticks |= ticks.shared_with_job(pause)
        if quick != places:
            rest = await watch_pause(observer, pause.contents, LONGEST_DELAY - LATE_WAIT)
            unlike_ticks |= ticks.shared_with_job(rest)
        return quick, {place for place in places - quick if place.part in unlike_ticks}

    def _may_be_of_timer(self, place: Place, ticks: Ticks) -> bool:
        """Return whether the write has no rows of its own in a table to which a timer adds some."""
        new_rows, change = Place(Aspect.ADDED, place.table), self.write.change
        is_earlier_row = (place.table, place.row) in change.rows
        return not (is_earlier_row or ticks.marks_of(new_rows, [self.write]))

    async def _measured(self, late: LateWork) -> tuple[float, frozenset[str]]:
        """Return the longest delay, and the tables that a repetition has not changed at all.

        The second repetition follows a poll, and so waits the longest.
        """
        observer, seconds = self.observer, late.seconds
        awaited = LateWork(late.places, LONGEST_DELAY)
        for _ in range(2):
            if not late.places or (stage := await self._send()) is None:
                break
            contents, seen = await observer.settle(await observer.read(), 0.0, awaited)
            if missing := awaited.tables - seen.tables:
                changed = observer.changed(change_between(stage.contents, contents), stage.sent)
                return seconds, missing - tables_at(changed)
            seconds = max(seconds, seen.seconds)
        return seconds, frozenset()

    async def _send(self, *, is_fresh: bool = False) -> Stage | None:
        return await self.repeat(self.write, Start(self.write.home, is_fresh))
