"""The finder of each write's job: the commits that follow the write each time, and that are no
periodic writes.
"""

import re
from collections import Counter
from collections.abc import Awaitable, Callable, Collection, Iterable, Sequence
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from planc_runtime.engine.stopwatch import spends
from planc_runtime.errors import Inconclusive
from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.plan.statements.overlaps import DeclaredJob
from planc_runtime.races.judge.case import LONGEST_PERIOD
from planc_runtime.races.judge.relevance import CLOCK_STEP
from planc_runtime.races.record.calls import Start, StudiedCall
from planc_runtime.races.record.cells import NOW
from planc_runtime.races.record.changes import Aspect, Change, Place, parts_of, tables_at
from planc_runtime.races.record.commits import Commits
from planc_runtime.races.record.facts import Timed
from planc_runtime.races.record.jobs import Effect, ExpectedCommits, Kind
from planc_runtime.races.record.sql_traces import interpreted, mentions, named_in
from planc_runtime.races.stack.stages import Stage
from planc_runtime.races.stack.table_comparison import change_between
from planc_runtime.races.study.expected_commits import await_jobs, job_shown_by, narrowed
from planc_runtime.races.study.kept_watch import IdleWatch
from planc_runtime.races.study.ledger import CommittedChange, Ledger, Recording
from planc_runtime.races.study.periodic_writes import PeriodicWrites
from planc_runtime.results.progress_messages import Phase
from planc_vocabulary.overlaps import LONGEST_DELAY, job_window

BRIEF_WATCH = 1.2
"""The seconds for which a further stack watches while the first one has seen no slow work."""
_COINCIDENCE = 0.1
"""The chance of a periodic write during a request below which two such writes in a row are no
coincidence.
"""
_PROMPT, _MISSES = 0.5, 3
"""A job that came within these seconds may stay away so often, as if it overtakes its commit."""
_FRACTION = re.compile(r"\d\.\d|\d{13}")
"""What a time has if it is more exact than a second."""

Repeat = Callable[[StudiedCall, Start], Awaitable[Stage | None]]
"""Sends a write again, and returns the state before it unless that fails."""


async def send_from_home(repeat: Repeat, entry: StudiedCall) -> Stage | None:
    """Fall back on fresh records, because a logout or an incident may have ended the login."""
    stage = None
    if not entry.needs_fresh_records:
        stage = await repeat(entry, Start(entry.works_at, is_fresh=False))
    return stage or await repeat(entry, Start(entry.works_at, is_fresh=True))


class NeedsCloserLook(Inconclusive):
    """Ends a run that has not followed its writes, so that the next one does."""

    def __init__(self) -> None:
        super().__init__("the writes may have jobs, which this run has not awaited")


class FirstRun(NamedTuple):
    recording: Recording
    whole: Effect
    statements: Sequence[SqlStatement]


@dataclass(slots=True)
class JobFinder:
    ledger: Ledger
    declared: Sequence[DeclaredJob] = ()
    is_sought: bool = True
    """A run without trials awaits no jobs."""
    unfollowed: Collection[str] = ()
    """The calls of which a replay knows that they have no job."""
    prompt_on_first_stack: Callable[[], Collection[str]] = tuple
    """Returns the same for a further stack, once the first has followed its writes."""
    may_watch_briefly: Callable[[], bool] = lambda: False
    """Whether this is a further stack, which leaves the long watches to the first."""
    on_slow_work: Callable[[], None] = lambda: None
    """It is called for a change that a brief watch may miss."""
    may_hurry: bool = False
    """Whether one `LateWorkWatch` after the block may take the place of each write's window."""
    hurried: dict[StudiedCall, float] = field(default_factory=dict)
    """The writes that are left to it, each with the time of its response."""
    needs_closer_look: bool = False
    earlier_watch: Callable[[], IdleWatch | None] = lambda: None
    """Returns that of the first stack or of the last run, once there is one."""
    idle_watch: IdleWatch | None = None
    seconds: float = 0.0
    """The time spent on finding jobs, which a block's `for` does not count."""
    periodic_writes: PeriodicWrites = field(default_factory=PeriodicWrites)
    unclaimed: dict[str, StudiedCall] = field(default_factory=dict)
    """The tables and mocks of the jobs that came unreliably, each with the write before."""
    beside_timer: dict[str, StudiedCall] = field(default_factory=dict)
    """The same for the writes that change what a timer changes too."""
    polled: set[str] = field(default_factory=set)
    """The tables that statements have named while no call was running."""
    _first_runs: dict[StudiedCall, FirstRun] = field(default_factory=dict)
    _last_write: StudiedCall | None = None
    _after_last_write: list[CommittedChange] = field(default_factory=list)
    _after_windows: list[tuple[StudiedCall, CommittedChange]] = field(default_factory=list)
    """The rests of the jobs that have outlasted their windows, each with its write."""
    _has_watched_idle: bool = False
    _watched: set[Place] = field(default_factory=set)

    @property
    def window(self) -> float:
        return job_window(has_workers=bool(self.ledger.workers))

    def window_of(self, write: StudiedCall) -> float:
        return max(self.window, self._declared_time(write))

    @spends(Phase.WATCH)
    async def follow(self, write: StudiedCall, recording: Recording) -> None:
        """Go on recording until the end of a write's window. Raises NeedsCloserLook."""
        if write.call.name in self.unfollowed:
            return
        if any(each.is_late for each in recording.changes) or not self._shows_sql(recording):
            self.look_closer()
        if self.may_hurry:
            self.hurried[write] = recording.answered
            # Within the same second, the next call could not be seen to renew such a time.
            window = CLOCK_STEP if _has_whole_seconds(recording) else 0.0
        elif write.call.name in self.prompt_on_first_stack():
            window = CLOCK_STEP
        elif self.may_watch_briefly():
            window = BRIEF_WATCH
        else:
            self._last_write, window = write, self.window_of(write)
        left = recording.answered + window - self.ledger.observer.now()
        await recording.follow(left)
        self.seconds += max(0.0, left)
        if any(each.time > recording.first_read + BRIEF_WATCH for each in recording.changes):
            self.on_slow_work()

    def look_closer(self) -> None:
        """Follow each write from now on. Raises NeedsCloserLook if that is too late for one."""
        self.needs_closer_look, self.may_hurry = True, False
        if self.hurried:
            raise NeedsCloserLook

    def _shows_sql(self, recording: Recording) -> bool:
        """Only its queries show a job for which a later write has left nothing to do."""
        observer = self.ledger.observer
        if any(each.is_embedded for each in observer.statements):
            return False
        return not recording.changes or any(each.sql for each in observer.statements)

    def note(self, entry: StudiedCall, stage: Stage, recording: Recording) -> None:
        """Keep the first run of a call, and attribute to the call all but the periodic writes."""
        observer = self.ledger.observer
        change = change_between(stage.contents, recording.contents, stage.fresh)
        whole = Effect(change, observer.effects.count() - stage.sent)
        self._first_runs[entry] = FirstRun(recording, whole, tuple(observer.statements))
        self._attribute(entry, self._first_commits(entry))
        idle = (each for each in observer.statements if each.time > recording.first_read)
        self.polled |= named_in(idle, recording.contents)
        if any(each.is_late for each in recording.changes):
            self.look_closer()

    def give_to_earlier_job(self, read: StudiedCall, parts: Collection[Place]) -> None:
        """Take from a read what it does not do again, if the job of an earlier write may have.

        It would else pass for the read's bookkeeping, in which a race is no failure.
        """
        earlier = [e for e in self._first_runs if e.position < read.position and e.late.places]
        if earlier and read in self._first_runs:
            rest = [each for each in self._own_changes(read) if each.part in parts]
            self._after_windows += ((earlier[-1], each) for each in rest)
            self._attribute(read, read.late)

    @spends(Phase.WATCH)
    async def watch_end(self) -> None:
        """Follow the last write for longer, and watch the idle system if anything came late."""
        if self._last_write is not None:
            left = LONGEST_DELAY - self.window_of(self._last_write)
            recording = await self.ledger.from_now()
            await recording.follow(left)
            self.seconds += max(0.0, left)
            self._after_last_write = recording.changes
            if recording.changes:
                self.on_slow_work()
            await self._watch_idle_if_needed(self._quiet_time(self._last_write))

    def _quiet_time(self, last_write: StudiedCall) -> float:
        """Return for how long nothing has changed, which counts as a watch of the idle system."""
        changes = (e for run in self._first_runs.values() for e in run.recording.changes)
        times = (each.time for each in (*changes, *self._after_last_write))
        since = max(self._first_runs[last_write].recording.answered, *times, 0.0)
        # The watch must still be long enough to show the polls that change nothing.
        return min(LONGEST_DELAY, self.ledger.observer.now() - since)

    @spends(Phase.WATCH)
    async def confirm(
        self, writes: Sequence[StudiedCall], calls: Sequence[StudiedCall], send: Repeat
    ) -> None:
        """Keep the commits that follow each write reliably, and stop comparing other changes."""
        if not self.is_sought:
            return
        await self._watch_idle_if_needed()
        began = self.ledger.observer.now()
        for write in writes:
            self._attribute(write, await self._recurring_commits(write, send))
            for committed in await self._changes_in_timed_places(write, send):
                if not self._is_bookkeeping(committed):
                    self.beside_timer[committed.part.table] = write
        strays = list(self._strays(writes))
        for entry, committed in strays:
            if self._may_be_job(committed, calls):
                self.unclaimed.setdefault(committed.part.table, entry)
        self._ignore_periodic_writes(writes)
        # One request to a mock does not show that its route is periodic.
        parts = {each.part for _, each in strays if each.part.aspect is not Aspect.SENT}
        self.ledger.observer.learn(Timed(parts - _parts_of_writes(writes)))
        self.seconds += self.ledger.observer.now() - began

    async def finds_further_periodic_writes(
        self,
        places: Iterable[Place],
        statements: Sequence[SqlStatement],
        writes: Sequence[StudiedCall],
    ) -> bool:
        """Watch the idle system if a trial has an unknown commit, which may be a slow timer's."""
        if self.idle_watch and not self._has_watched_idle and (earlier := self._fitting_watch()):
            # The first stack has ended the watch of which this one has made only the beginning.
            self.periodic_writes, self._has_watched_idle = earlier.periodic_writes, True
        unknown = parts_of(places) - _parts_of_writes(writes) - self._watched
        known = self._committed(each for write in writes for each in write.statements)
        if not unknown and (self._has_watched_idle or self._committed(statements) <= known):
            return False
        self._watched |= unknown
        return await self.watch_again(writes)

    async def watch_again(self, writes: Sequence[StudiedCall]) -> bool:
        """Return whether there are now further periodic writes, and stop comparing those."""
        earlier = set(self.periodic_writes.places)
        await self.periodic_writes.watch(self.ledger)
        self._has_watched_idle = True
        self._ignore_periodic_writes(writes)
        further = self.periodic_writes.places - earlier
        for write in filter(self._first_runs.__contains__, writes):
            for committed in self._own_changes(write):
                if self._shares(committed, further) and not self._is_bookkeeping(committed):
                    self.beside_timer[committed.part.table] = write
        return bool(further)

    def absent_jobs(self, entries: Collection[StudiedCall]) -> list[DeclaredJob]:
        """Return the lines whose job has not followed its call each time."""
        return [
            job
            for job in self.declared
            if not any(e.call.name == job.call and job.table in e.late.tables for e in entries)
        ]

    def outline(self, entries: Iterable[StudiedCall]) -> object:
        """Return what a brief watch must have shown, so that it is as good as this one.

        The places of a quick job are left out, because they depend on when the tables were read.
        """
        jobs = {each.position: each.late.commits for each in entries if each.late.places}
        timed = parts_of([*self.periodic_writes.places, *self.ledger.observer.relevance.timed])
        return jobs, timed, set(self.unclaimed), set(self.beside_timer)

    def parts_with_own_sql(self, write: StudiedCall) -> set[Place]:
        """Return the parts that a write first changed only with SQL which no poll sends too."""
        if write not in self._first_runs:
            return set()
        idle = self.periodic_writes.idle | self._first_runs[write].recording.without_effect
        changes = self._own_changes(write)
        unsure = (e for e in changes if not e.kinds or any(not k.sql or k in idle for k in e.kinds))
        return {each.part for each in changes} - {each.part for each in unsure}

    def clusters_at_work(self, write: StudiedCall) -> set[str]:
        """Return the clusters that have committed a change of a write or of its job."""
        own = self._own_changes(write) if write in self._first_runs else ()
        of_request = (kind for each in own if not each.is_late for kind in each.kinds if kind.sql)
        return {kind.cluster for kind in (*of_request, *write.late.commits)}

    async def _watch_idle_if_needed(self, quiet: float = 0.0) -> None:
        # A run that follows fewer writes may be too short for the timers of an earlier one.
        has_timers = (known := self.earlier_watch()) is not None and known.periodic_writes.places
        if self.idle_watch or not (has_timers or self._late_parts(PeriodicWrites())):
            return
        began, self.needs_closer_look = self.ledger.observer.now(), True
        is_brief = self._fitting_watch() is None and self.may_watch_briefly()
        if self._fitting_watch() is None:
            self._after_last_write += await self.periodic_writes.watch(
                self.ledger,
                LONGEST_PERIOD - BRIEF_WATCH if is_brief else quiet,
                is_needless=lambda: self._fitting_watch() is not None,
                on_change=self.on_slow_work,
            )
        if earlier := self._fitting_watch():
            self.periodic_writes = earlier.periodic_writes
        self.idle_watch = IdleWatch(self.periodic_writes, self._late_parts(self.periodic_writes))
        self._has_watched_idle = not is_brief
        self.seconds += self.ledger.observer.now() - began
        for entry in self._first_runs:
            self._attribute(entry, self._first_commits(entry))

    def _late_parts(self, apart_from: PeriodicWrites) -> set[Place]:
        late = (e for run in self._first_runs.values() for e in run.recording.changes if e.is_late)
        return {e.part for e in (*late, *self._after_last_write) if not apart_from.explain(e)}

    def _fitting_watch(self) -> IdleWatch | None:
        """Return an earlier watch, unless something new has come or a timer has a call's table.

        In such a table, only the rows of this stack tell the timer from the call.
        """
        if (earlier := self.earlier_watch()) is None:
            return None
        periodic, other = earlier
        changes = (e for run in self._first_runs.values() for e in run.recording.changes)
        tables = tables_at([*other, *(each.part for each in changes if not each.is_late)])
        is_apart = tables.isdisjoint(tables_at(periodic.places))
        return earlier if is_apart and self._late_parts(periodic).issubset(other) else None

    def _own_changes(self, entry: StudiedCall) -> list[CommittedChange]:
        """A worker's poll that shares a read with a request does not make that request a job."""
        polls = {kind for kind in self.periodic_writes.idle if kind.sql}
        foreign = {(each.part, each.time) for _, each in self._after_windows}
        return [
            replace(each, job_kinds=each.job_kinds - polls)
            for each in self._first_runs[entry].recording.changes
            if not (self.periodic_writes.explain(each) or (each.part, each.time) in foreign)
        ]

    def _first_commits(self, entry: StudiedCall) -> ExpectedCommits:
        run = self._first_runs[entry]
        own, recording = self._own_changes(entry), run.recording
        return self.expected_of(entry, own, recording.answered, run.whole, recording)

    def expected_of(
        self,
        entry: StudiedCall,
        changes: Sequence[CommittedChange],
        answered: float,
        whole: Effect,
        recording: Recording,
    ) -> ExpectedCommits:
        """Return the job that some changes of a recording show."""
        idle = self.periodic_writes.idle | {kind for kind in recording.without_effect if kind.sql}
        expected = job_shown_by(self.ledger, changes, answered, whole, idle)
        periodic_rows = {
            table: marks for table, marks in self.periodic_writes.marks.items() if marks.values
        }
        return replace(expected, declared=self._declared_time(entry), periodic_rows=periodic_rows)

    def _declared_time(self, entry: StudiedCall) -> float:
        own = (job.seconds for job in self.declared if job.call == entry.call.name)
        return max(own, default=0.0)

    def _attribute(self, entry: StudiedCall, expected: ExpectedCommits) -> None:
        """Give a call the effects and the statements of its request and of its job."""
        recording, (change, sent), statements = self._first_runs[entry]
        late = parts_of(expected.places)
        own = [e for e in self._own_changes(entry) if not e.is_late or e.part in late]
        parts = {each.part for each in own}
        foreign = {each.part for each in recording.changes} - parts
        end = max([recording.first_read, *(each.time for each in own)])
        entry.late = expected
        entry.statements = [each for each in statements if each.time <= end]
        entry.change = replace(change.without(foreign), commits=self.commits_in(entry.statements))
        entry.sent = Counter({place: count for place, count in sent.items() if place in parts})
        entry.trace = interpreted(entry.statements, recording.contents, entry.change.tables)

    async def _recurring_commits(self, write: StudiedCall, send: Repeat) -> ExpectedCommits:
        first = write.late
        expected = await self._repeated(write, first, send, is_fresh=False)
        if expected.places == first.places:
            return expected
        # A queue may drop a job that it has done before, and a file may be gone.
        on_fresh_records = await self._repeated(write, first, send, is_fresh=True)
        return max(expected, on_fresh_records, key=lambda each: len(each.places))

    async def _repeated(
        self, write: StudiedCall, expected: ExpectedCommits, send: Repeat, *, is_fresh: bool
    ) -> ExpectedCommits:
        """The second repetition follows a poll of the queue, and so waits the longest."""
        limit = max(LONGEST_DELAY, expected.declared)
        repetitions, misses = 2, _MISSES if expected.seconds < _PROMPT else 0
        while repetitions:
            if not expected.places or not (
                stage := await send(write, Start(write.works_at, is_fresh))
            ):
                return ExpectedCommits()
            progress = await await_jobs(self.ledger, [expected], stage.contents, stage.sent, limit)
            common = narrowed(expected, progress)
            if misses and not common.places:
                # In a longer wait, a slow timer could pass for it.
                misses, limit = misses - 1, _PROMPT
            else:
                repetitions, expected = repetitions - 1, common
        return expected

    async def _changes_in_timed_places(
        self, write: StudiedCall, send: Repeat
    ) -> list[CommittedChange]:
        """Return what a write changes itself, although a timer changes it too."""
        run, late = self._first_runs[write], parts_of(write.late.places)
        duration = run.recording.first_read - run.recording.began
        shared = [
            each
            for each in run.recording.changes
            if self._shares(each, self.periodic_writes.places)
        ]
        of_job = [
            e
            for e in shared
            if e.is_late and e.part in late and not self.periodic_writes.explain(e)
        ]
        of_request = [
            each
            for each in shared
            if not each.is_late
            and not (
                self.periodic_writes.explain(each)
                and self.periodic_writes.expected_in(each.part, duration) > _COINCIDENCE
            )
        ]
        if not of_request or not (stage := await send_from_home(send, write)):
            return of_job
        again = (await self.ledger.after_response(stage.contents, stage.sent)).changes
        parts = {each.part for each in again if self._shares(each, self.periodic_writes.places)}
        if write.late.places:
            job = write.late
            await await_jobs(self.ledger, [job], stage.contents, stage.sent, job.limit)
        return of_job + [each for each in of_request if each.part in parts]

    def _shares(self, committed: CommittedChange, timed: Collection[Place]) -> bool:
        """Return whether leaving out the periodic writes in some places would hide a change."""
        part = committed.part
        if part.aspect is Aspect.ADDED:
            rows = committed.change.added[part.table]
            return part in timed and all(map(self.periodic_writes.marks[part.table].match, rows))
        return any(place.is_within(timed) for place in committed.places)

    def _is_bookkeeping(self, committed: CommittedChange) -> bool:
        bookkeeping = self.ledger.observer.relevance.bookkeeping
        change = committed.change
        return all(
            renews_time(e, change) or bookkeeping.covers(e, change) for e in committed.places
        )

    def _ignore_periodic_writes(self, writes: Sequence[StudiedCall]) -> None:
        periodic, own = self.periodic_writes, _parts_of_writes(writes)
        shared = {each for each in periodic.places & own if each.aspect is Aspect.ADDED}
        # The rows that one timer adds are often deleted by a slower one.
        removals = {Place(Aspect.REMOVED, table) for table in periodic.marks}
        rows = {each.table: periodic.marks[each.table] for each in shared}
        self.ledger.observer.learn(Timed((periodic.places - shared) | (removals - own), rows))

    def _strays(
        self, writes: Sequence[StudiedCall]
    ) -> Iterable[tuple[StudiedCall, CommittedChange]]:
        """Yield the late changes that are neither periodic writes nor expected of a job."""
        for write in writes:
            for committed in self._own_changes(write):
                if committed.is_late and committed.part not in parts_of(write.late.places):
                    yield write, committed
        yield from (each for each in self._after_windows if each[0] in writes)
        if self._last_write is not None:
            for committed in self._after_last_write:
                if not self.periodic_writes.explain(committed):
                    yield self._last_write, committed

    def _may_be_job(self, stray: CommittedChange, calls: Sequence[StudiedCall]) -> bool:
        """Return False for a scheduler's upkeep, which has nothing to do with the calls."""
        part = stray.part
        if part.aspect is Aspect.SENT:
            return True
        is_polled = stray.kinds and all(
            e.sql and e in self.periodic_writes.idle for e in stray.kinds
        )
        is_renewed = (part.table, part.column) in self.periodic_writes.renewed
        if is_polled or is_renewed:
            return False
        # A job's new rows look like a log, because no call reads them.
        if part.aspect is not Aspect.ADDED and self._is_bookkeeping(stray):
            return False
        return _is_used(part.table, calls) or _copies_from(stray, calls)

    def commits_in(self, statements: Sequence[SqlStatement]) -> Counter[str]:
        """Count the texts that have been committed, without those that need no call."""
        kinds = self.ledger.kinds_of(Commits().new_in(statements))
        return Counter(e.sql for e in kinds.elements() if e not in self.periodic_writes.idle)

    def _committed(self, statements: Iterable[SqlStatement]) -> set[Kind]:
        return set(self.ledger.kinds_of(Commits().new_in(list(statements))))


def renews_time(place: Place, change: Change) -> bool:
    """A time in an empty cell, such as `shipped_at`, gives its record another state."""
    if not place.row or (place.table, place.column) not in change.stamped:
        return False
    before, _ = change.rows[place.table, place.row]
    return bool(before.get(place.column))


def _has_whole_seconds(recording: Recording) -> bool:
    times = (str(time) for each in recording.changes for time in each.change.times.values())
    return not all(map(_FRACTION.search, times))


def _parts_of_writes(writes: Iterable[StudiedCall]) -> set[Place]:
    return parts_of(e for w in writes for e in (*w.change.facts, *w.sent, *w.late.places))


def _is_used(table: str, calls: Sequence[StudiedCall]) -> bool:
    return any(
        table in call.change.tables or any(mentions(each, [table]) for each in call.statements)
        for call in calls
    )


def _copies_from(committed: CommittedChange, calls: Sequence[StudiedCall]) -> bool:
    """Return whether a new row has the key or a text of a row that some call has added."""
    values: set[str] = set()
    for change in (call.change for call in calls):
        values.update(*change.new_ids.values())
        for row in (row for rows in change.added.values() for row in rows):
            values.update(cell for cell in row.values() if isinstance(cell, str))
    values -= {NOW, ""}
    rows = committed.change.added.get(committed.part.table, ())
    return any(str(cell) in values for row in rows for cell in row.values())
