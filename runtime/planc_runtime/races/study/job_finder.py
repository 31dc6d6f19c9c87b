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
from planc_runtime.races.judge.bookkeeping import Bookkeeping
from planc_runtime.races.judge.case import LONGEST_PERIOD
from planc_runtime.races.judge.relevance import CLOCK_STEP
from planc_runtime.races.record.calls import Start, StudiedCall
from planc_runtime.races.record.changes import Aspect, Place, parts_of, tables_at
from planc_runtime.races.record.commits import Commits
from planc_runtime.races.record.facts import Timed
from planc_runtime.races.record.jobs import Effect, ExpectedCommits, Kind
from planc_runtime.races.record.sql_traces import interpreted, named_in
from planc_runtime.races.stack.stages import Stage
from planc_runtime.races.stack.table_comparison import change_between
from planc_runtime.races.study.expected_commits import await_jobs, job_shown_by, narrowed
from planc_runtime.races.study.kept_watch import IdleWatch
from planc_runtime.races.study.ledger import CommittedChange, Ledger, Recording
from planc_runtime.races.study.periodic_writes import PeriodicWrites
from planc_runtime.races.study.strays import is_bookkeeping, is_periodic, may_be_job
from planc_runtime.results.progress_messages import Phase
from planc_vocabulary.overlaps import LONGEST_DELAY, job_window

BRIEF_WATCH = 1.2
"""The seconds in which a job must begin, unless each write gets its whole window."""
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
    is_brief: bool = False
    """Whether the scenario can begin again if a brief watch turns out to have missed something."""
    is_vouched_for: Callable[[], bool] = lambda: False
    """Whether the first stack has ended its watch, and has seen no slow work."""
    has_slow_work: bool = False
    """Whether a brief watch would have missed something."""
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
    polls: set[Kind] = field(default_factory=set)
    """Those statements."""
    _first_runs: dict[StudiedCall, FirstRun] = field(default_factory=dict)
    _briefly_followed: list[StudiedCall] = field(default_factory=list)
    _last_write: StudiedCall | None = None
    _after_last_write: list[CommittedChange] = field(default_factory=list)
    _after_windows: list[tuple[StudiedCall, CommittedChange]] = field(default_factory=list)
    """The rests of the jobs that have outlasted their windows, each with its write."""
    _has_watched_idle: bool = False
    _watched: set[Place] = field(default_factory=set)

    @property
    def window(self) -> float:
        return job_window(has_workers=bool(self.ledger.workers))

    @property
    def _bookkeeping(self) -> Bookkeeping:
        return self.ledger.observer.relevance.bookkeeping

    def window_of(self, write: StudiedCall) -> float:
        return max(self.window, self._declared_time(write))

    @spends(Phase.WATCH)
    async def follow(self, write: StudiedCall, recording: Recording) -> None:
        """Go on recording until the end of a write's window. Raises NeedsCloserLook."""
        if write.call.name in self.unfollowed:
            return
        if any(each.is_late for each in recording.changes) or not self._shows_commits(recording):
            self.look_closer()
        began = self.ledger.observer.now()
        if self.may_hurry:
            self.hurried[write] = recording.answered
            # Within the same second, the next call could not be seen to renew such a time.
            await _follow_for(recording, CLOCK_STEP if _has_whole_seconds(recording) else 0.0)
        else:
            self._last_write = write
            await self._follow_in_window(write, recording)
        self.seconds += self.ledger.observer.now() - began

    async def _follow_in_window(self, write: StudiedCall, recording: Recording) -> None:
        """A brief watch goes on only once something has begun that has followed no other write."""
        known = self._late_parts(PeriodicWrites())
        tables = {each.table for each in self.declared if each.call == write.call.name}

        def late_parts() -> set[Place]:
            return {each.part for each in recording.changes if each.is_late}

        await _follow_for(recording, BRIEF_WATCH)
        if self.is_brief and tables:
            window = self.window_of(write)
            await _follow_for(recording, window, until=lambda: tables <= tables_at(late_parts()))
            await recording.follow(BRIEF_WATCH)
        elif self.is_brief and late_parts() <= known:
            self._briefly_followed.append(write)
        else:
            await _follow_for(recording, self.window_of(write))

    def look_closer(self) -> None:
        """Follow each write from now on. Raises NeedsCloserLook if that is too late for one."""
        self.needs_closer_look, self.may_hurry = True, False
        if self.hurried:
            raise NeedsCloserLook

    def await_slow_jobs(self) -> None:
        """Call this if a call may lack the job of an earlier write. Raises NeedsCloserLook."""
        self.look_closer()
        self.is_brief = False
        if self._briefly_followed:
            raise NeedsCloserLook

    def _shows_commits(self, recording: Recording) -> bool:
        return not recording.changes or bool(self.ledger.observer.statements)

    def note(self, entry: StudiedCall, stage: Stage, recording: Recording) -> None:
        """Keep the first run of a call, and attribute to the call all but the periodic writes."""
        observer = self.ledger.observer
        change = change_between(stage.contents, recording.contents, stage.fresh)
        whole = Effect(change, observer.effects.count() - stage.sent)
        self._first_runs[entry] = FirstRun(recording, whole, tuple(observer.statements))
        self._attribute(entry, self._first_commits(entry))
        idle = [each for each in observer.statements if each.time > recording.first_read]
        self._note_polls(idle, recording)
        if any(each.is_late for each in recording.changes):
            self.look_closer()

    def _note_polls(self, statements: Sequence[SqlStatement], recording: Recording) -> None:
        self.polled |= named_in(statements, recording.contents)
        self.polls.update(self.ledger.kinds_of(statements))

    def give_to_earlier_job(self, read: StudiedCall, parts: Collection[Place]) -> None:
        """Take from a read what it does not do again, if the job of an earlier write may have.

        It would else pass for the read's bookkeeping, in which a race is no failure. Raises
        NeedsCloserLook if that job may be unknown.
        """
        is_hidden = bool(self.hurried) and not any(each.sql for each in read.statements)
        if parts and (self._briefly_followed or is_hidden):
            raise NeedsCloserLook
        earlier = [e for e in self._first_runs if e.position < read.position and e.late.places]
        if earlier and read in self._first_runs:
            rest = [each for each in self._own_changes(read) if each.part in parts]
            self._after_windows += ((earlier[-1], each) for each in rest)
            self._attribute(read, read.late)

    @spends(Phase.WATCH)
    async def watch_end(self) -> None:
        """Follow the last write for longer, and watch the idle system if anything came late."""
        if self._last_write is None:
            return
        observer, answered = self.ledger.observer, self._answered(self._last_write)
        recording = await self.ledger.from_now()
        await recording.follow(answered + LONGEST_DELAY - observer.now(), until=self.is_vouched_for)
        self.seconds += observer.now() - recording.began
        self._after_last_write = recording.changes
        self._note_polls(observer.statements, recording)
        changes = (e for run in self._first_runs.values() for e in run.recording.changes)
        quiet_since = max([answered, *(each.time for each in (*changes, *recording.changes))])
        statements = [*self._first_runs[self._last_write].statements, *observer.statements]
        polls = self._committed(each for each in statements if each.time > quiet_since)
        # The time in which nothing has changed counts as a watch of the idle system.
        await self._watch_idle_if_needed(min(LONGEST_DELAY, observer.now() - quiet_since), polls)

    def _answered(self, write: StudiedCall) -> float:
        return self._first_runs[write].recording.answered

    @spends(Phase.WATCH)
    async def confirm(
        self, writes: Sequence[StudiedCall], calls: Sequence[StudiedCall], send: Repeat
    ) -> None:
        """Keep the commits that follow each write reliably, and stop comparing other changes.

        Raises NeedsCloserLook.
        """
        if not self.is_sought:
            return
        await self._watch_idle_if_needed()
        began = self.ledger.observer.now()
        for write in writes:
            first = write.late
            self._attribute(write, await self._recurring_commits(write, send))
            self.has_slow_work |= self._shows_slow_job(write, first)
            for committed in await self._changes_in_timed_places(write, send):
                if not is_bookkeeping(committed, self._bookkeeping):
                    self.beside_timer[committed.part.table] = write
        strays = list(self._strays(writes))
        for entry, committed in strays:
            if may_be_job(committed, calls, self.periodic_writes, self._bookkeeping):
                self.unclaimed.setdefault(committed.part.table, entry)
        self.has_slow_work |= bool(self.unclaimed)
        of_reads = (e for each in calls if each not in writes for e in self._late_changes(each))
        await self._check_brief_watch([*of_reads, *(each for _, each in strays)], writes, send)
        self._ignore_periodic_writes(writes)
        # One request to a mock does not show that its route is periodic.
        parts = {each.part for _, each in strays if each.part.aspect is not Aspect.SENT}
        self.ledger.observer.learn(Timed(parts - _parts_of_writes(writes)))
        self.seconds += self.ledger.observer.now() - began

    async def _check_brief_watch(
        self, strays: Sequence[CommittedChange], writes: Sequence[StudiedCall], send: Repeat
    ) -> None:
        """Raises NeedsCloserLook if a write that was followed briefly may have a job."""
        if not self._briefly_followed:
            return
        # Only a whole window tells the job of such a write from the upkeep of a scheduler.
        if self.has_slow_work or not all(is_periodic(e, self.periodic_writes) for e in strays):
            raise NeedsCloserLook
        for write in (each for each in self._briefly_followed if each in writes):
            if await self._has_lost_job(write, send):
                raise NeedsCloserLook

    def _shows_slow_job(self, write: StudiedCall, first: ExpectedCommits) -> bool:
        """Return whether a job begins late, or the first run had the commits of another write's."""
        if not write.late.places or write.late.declared:
            return False
        began = min((each.time for each in self._late_changes(write)), default=0.0)
        surplus = (kind for kind in first.commits - write.late.commits if kind.sql)
        is_slow = began > self._answered(write) + BRIEF_WATCH
        return is_slow or any(map(write.late.commits.get, surplus))

    def _late_changes(self, entry: StudiedCall) -> list[CommittedChange]:
        own = self._own_changes(entry) if entry in self._first_runs else ()
        return [each for each in own if each.is_late]

    def may_have_lost_job(self, write: StudiedCall) -> bool:
        """Return whether a later write may have left a slow job nothing to do, as by a deletion.

        Such a job still queries its record, which only SQL shows.
        """
        later = (each for each in self._first_runs if each.position > write.position)
        altered = {table for each in later for table, _ in each.change.rows}
        tables = tables_at(self.ledger.observer.relevance.of(write.change)) & altered
        recording, _, statements = self._first_runs[write]
        if any(each.sql for each in statements):
            in_time = (each for each in statements if each.time > recording.first_read)
            tables = (tables & self.polled) - named_in(in_time, tables)
        return bool(tables) and not write.is_writing_get

    async def _has_lost_job(self, write: StudiedCall, send: Repeat) -> bool:
        if write.late.places or self.is_vouched_for() or not self.may_have_lost_job(write):
            return False
        if (stage := await send_from_home(send, write)) is None:
            return True
        recording = await self.ledger.after_response(stage.contents, stage.sent)
        await recording.follow(self.window)
        return any(e.is_late and not self.periodic_writes.explain(e) for e in recording.changes)

    async def finds_further_periodic_writes(
        self,
        places: Iterable[Place],
        statements: Sequence[SqlStatement],
        writes: Sequence[StudiedCall],
    ) -> bool:
        """Watch the idle system if a trial has an unknown commit, which may be a slow timer's."""
        unknown = parts_of(places) - _parts_of_writes(writes) - self._watched
        known = self._committed(each for write in writes for each in write.statements)
        committed = self._committed(statements) - {e for e in self.periodic_writes.idle if e.sql}
        # Without SQL, the commit of a timer looks like that of a job.
        is_usual = committed <= known and (not self.idle_watch or all(e.sql for e in committed))
        if not unknown and (self._has_watched_idle or is_usual):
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
                is_shared = self._shares(committed, further)
                if is_shared and not is_bookkeeping(committed, self._bookkeeping):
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

    async def _watch_idle_if_needed(self, quiet: float = 0.0, polls: Collection[Kind] = ()) -> None:
        """A brief watch leaves the slower timers until one of them spoils a trial."""
        # A run that follows fewer writes may be too short for the timers of an earlier one.
        has_timers = (known := self.earlier_watch()) is not None and known.periodic_writes.places
        if self.idle_watch or not (has_timers or self._late_parts(PeriodicWrites())):
            return
        began, self.needs_closer_look = self.ledger.observer.now(), True
        if self._fitting_watch() is None:
            self._after_last_write += await self.periodic_writes.watch(
                self.ledger,
                LONGEST_DELAY if self.is_brief else LONGEST_PERIOD,
                quiet,
                is_needless=lambda: self._fitting_watch() is not None,
            )
            self.periodic_writes.idle.update(polls)
        if earlier := self._fitting_watch():
            self.periodic_writes = earlier.periodic_writes
        self.idle_watch = IdleWatch(self.periodic_writes, self._late_parts(self.periodic_writes))
        self._has_watched_idle = not self.is_brief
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

    def commits_in(self, statements: Sequence[SqlStatement]) -> Counter[str]:
        """Count the texts that have been committed, without those that need no call."""
        kinds = self.ledger.kinds_of(Commits().new_in(statements))
        return Counter(e.sql for e in kinds.elements() if e not in self.periodic_writes.idle)

    def _committed(self, statements: Iterable[SqlStatement]) -> set[Kind]:
        return set(self.ledger.kinds_of(Commits().new_in(list(statements))))


async def _follow_for(
    recording: Recording, seconds: float, until: Callable[[], bool] = lambda: False
) -> None:
    """Follow a write until some seconds after its response."""
    await recording.follow(recording.answered + seconds - recording.now(), until)


def _has_whole_seconds(recording: Recording) -> bool:
    times = (str(time) for each in recording.changes for time in each.change.times.values())
    return not all(map(_FRACTION.search, times))


def _parts_of_writes(writes: Iterable[StudiedCall]) -> set[Place]:
    return parts_of(e for w in writes for e in (*w.change.facts, *w.sent, *w.late.places))
