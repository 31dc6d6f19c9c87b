"""The first run of an `explore together` block, which sends its calls one after the other.

The session saves the state before each call, and learns which calls write. For a trial, it then
restores one of these states, or else repeats the earlier steps to make fresh records.
"""

from collections import Counter
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import takewhile
from typing import Any

from planc_runtime.databases.contents import Contents, Counters, DatabaseError
from planc_runtime.engine.stopwatch import spends
from planc_runtime.errors import StepFailed
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.plan.expressions.expr import Expr, NamedValue, var
from planc_runtime.plan.statements.actions import Step
from planc_runtime.plan.statements.overlaps import ExploreTogether
from planc_runtime.races.record.answers import (
    Acknowledgement,
    is_broken,
    is_refusal,
    is_served,
    only_confirms,
    values_in,
)
from planc_runtime.races.record.calls import Start, StudiedCall
from planc_runtime.races.record.changes import Aspect, Change, Place, parts_of
from planc_runtime.races.record.facts import (
    Arguments,
    CallsInOrder,
    Credentials,
    IntendedWrites,
    Revealed,
    Sighting,
    UnusableCalls,
)
from planc_runtime.races.record.sql_traces import mentions
from planc_runtime.races.record.trials import NoFreshRecords
from planc_runtime.races.stack.earlier_steps import Definition, needed_by, substituted
from planc_runtime.races.stack.sender import Call, Sender, call_result
from planc_runtime.races.stack.stages import Stage, State
from planc_runtime.races.stack.table_comparison import change_between, names_of_new_rows
from planc_runtime.races.study.credentials import credentials_in
from planc_runtime.races.study.get_writes import GetWrites
from planc_runtime.races.study.job_finder import JobFinder
from planc_runtime.races.study.ledger import Ledger, Recording
from planc_runtime.races.study.rest import Rest
from planc_runtime.results.progress_messages import Phase
from planc_vocabulary.overlaps import UNTESTED

_QUIET, _WORKER_QUIET = 0.15, 1.2
"""Seconds for which a write's late work is awaited. Many workers poll once a second."""


class RestoreFailed(Exception):
    """The tables could not be restored, so all later runs need fresh records."""


class RaceSession:
    def __init__(
        self,
        block: ExploreTogether,
        earlier: Sequence[Definition],
        sender: Sender,
        ledger: Ledger,
    ) -> None:
        self.steps, self.skipped = block.steps, block.skipped
        self._is_whole_session = block.is_whole_session
        self._may_be_untested = block.calls_with(UNTESTED)
        self._has_invariants = bool(block.invariants)
        self.has_incidents = bool(block.incidents)
        self._must_work_in_order: set[StudiedCall] = set()
        """The calls with a server error after a job or in a recording. No other state is tried."""
        self.before_jobs: list[StudiedCall] = []
        """The calls that are refused once the job of the write before them has run."""
        self.broken_in_order: list[StudiedCall] = []
        """The calls that have got a server error in order, and have worked at another attempt."""
        self._first_counters: Sequence[Counters] = ()
        self.with_first_ids: set[int] = set()
        """The positions whose fresh records get the first ids again, which a cache may confuse."""
        unbound = [each.bound({name: var(name) for name in each.uses}) for each in block.steps]
        self._earlier = needed_by(unbound, earlier)
        self._sender = sender
        self._observer = observer = ledger.observer
        self.ledger = ledger
        self._databases = observer.databases
        self.quiet = _WORKER_QUIET if ledger.workers else _QUIET
        self.job_finder = JobFinder(ledger, block.jobs)
        self.rest = Rest(self.job_finder)
        self._states: dict[int, State] = {}
        self._before_slow_work: State | None = None
        """The state that the last write has left at first, if a slow job has changed it since."""
        self._limits: dict[Start, State] = {}
        self._restore_error: str | None = None
        self._restore_mocks = observer.effects.checkpoint()
        self.sent_before_restore = Counter[Place]()
        """The requests that the mocks had when the last restore took them back."""
        self._results: dict[str, Expr] = {}
        self._calls: dict[StudiedCall, tuple[Call, Call]] = {}
        """Each call with its first arguments, and its variant."""
        self._requests: dict[object, int] = {}
        self._credentials: set[Credentials] = set()
        self.has_left_end = False
        """Whether another start has been prepared since the run in order."""
        self.entries: dict[int, StudiedCall] = {}
        self._get_writes = GetWrites(observer, block.rules, self.job_finder.give_to_earlier_job)
        self.writes: list[StudiedCall] = []
        self.reads: list[StudiedCall] = []
        self.refused: list[StudiedCall] = []
        """The calls that work in no state of the run in order."""
        self.unsent: dict[int, StudiedCall] = {}
        """The positions of the steps that need the result of such a call, each with that call."""

    @property
    def may_restore(self) -> bool:
        return self.restore_obstacle is None

    @property
    def restore_obstacle(self) -> str | None:
        return self._databases.restore_obstacle or self._restore_error

    def after(self, entry: StudiedCall) -> int:
        """Return the position of the state that follows a call."""
        return min(each for each in self._states if each > entry.position)

    async def run(self) -> None:
        """Run the block in order, as far as its calls work. Raises NeedsCloserLook."""
        try:
            await self._run()
        except StepFailed:
            self.job_finder.await_slow_jobs()  # The step may need what a job adds to an answer.
            raise

    async def _run(self) -> None:
        if self.may_start_over():
            self._first_counters = await self._databases.counters()
        available: dict[str, int] = {}
        lacking: dict[str | None, StudiedCall] = {}
        for position, step in enumerate(self.steps):
            if cause := next((lacking[name] for name in step.uses if name in lacking), None):
                self.unsent[position] = lacking[step.name] = cause
                continue
            source = step.bound(self._results)
            earliest = max((available[name] for name in step.uses), default=0)
            if isinstance(source, Step):
                entry = await self._first_run(position, earliest)
                if not is_served(entry.reply) and any(step.name in e.uses for e in self.steps):
                    lacking[step.name] = self.entries.pop(position)
                    self.refused.append(entry)
                    continue
                result = call_result(entry.reply, step.name)
                earliest = earliest if entry.is_read else position + 1
            else:
                result = NamedValue(await self._sender.value_of(source), step.name)
            if step.name:
                self._results[step.name], available[step.name] = result, earliest
        await self.job_finder.watch_end()
        await self._remember(len(self.steps))
        self._restore_mocks = self._observer.effects.checkpoint()
        send_again = self.send_again if self.may_restore else None
        await self._get_writes.mark(self.entries.values(), send_again)
        self._learn_bookkeeping()
        for entry in list(self.entries.values()):
            await self._find_working_state(entry)
        calls = [each for each in self.entries.values() if each.call.name not in self.skipped]
        intended = self._intended_writes()
        writes = [each for each in calls if each in intended or each.is_link]
        await self.job_finder.confirm(writes, calls, self.send_again)
        failed = [entry for entry in self.entries.values() if not is_served(entry.reply)]
        self.refused += (self.entries.pop(entry.position) for entry in failed)
        self._classify()
        unsent = ((self.steps[position].call, cause) for position, cause in self.unsent.items())
        self._observer.learn(
            UnusableCalls([*self.refused], [(e, cause) for e, cause in unsent if e])
        )

    async def finish(self) -> None:
        """Leave the tables, the cookies and the mocks as they were after the run in order."""
        if self.may_restore:
            with suppress(RestoreFailed):
                await self.return_to(self._states[len(self.steps)])
        self._restore_mocks()

    def last_stage(self) -> Stage:
        """Return the end of the run in order, without going there."""
        return self._stage_at(len(self.steps))

    async def stage(self, start: Start) -> Stage:
        """Prepare a start. Raises NoFreshRecords or RestoreFailed."""
        if start.is_fresh:
            try:
                stage = await self._fresh_records(start)
            except StepFailed as failure:
                raise NoFreshRecords(failure.message) from None
        else:
            position = min(each for each in self._states if each >= start.position)
            state = self._limits.get(start, self._states[position])
            await self.return_to(state)
            stage = self._stage(start, state.contents)
        if start.repeated and start not in self._limits:
            await self._go_to_limit(stage)
        self._observer.clear()
        self.has_left_end = True
        stage.with_cookies, stage.keys = self._sender.with_cookies(), self._observer.effects.keys()
        return stage

    def state_with(self, contents: Contents) -> State:
        return State(contents, [*self._sender.checkpoint(), self._observer.effects.checkpoint()])

    async def return_to(self, state: State) -> None:
        """Raises RestoreFailed."""
        try:
            await self._restore(state.contents)
        except DatabaseError as error:
            self._restore_error = str(error)
            raise RestoreFailed from None
        self.sent_before_restore = self._observer.effects.count()
        await self._sender.return_to(state.checkpoint)

    async def _restore(self, contents: Contents) -> None:
        try:
            await self._databases.restore(contents)
        except DatabaseError:
            # A worker may still be busy with the last run.
            await self._observer.drain(self.quiet)
            await self._databases.restore(contents)

    async def repeat_write(self, stage: Stage, entry: StudiedCall) -> Reply:
        """Send a write with its arguments evaluated again."""
        _, call = await self._bind_twice(entry.position, stage.results, stage.renewed)
        return await self._sender.send(call)

    async def bind_after(
        self, stage: Stage, write: StudiedCall, reply: Reply, later: StudiedCall
    ) -> None:
        """Let a later call use the reply to a write. The writes between them are left out."""
        results = dict(stage.results)
        try:
            for position in range(write.position, later.position):
                step, entry = self.steps[position], self.entries.get(position)
                if step.name is None or step.name not in results:
                    continue
                if position == write.position:
                    results[step.name] = call_result(reply, step.name)
                elif entry is None or entry.is_read:
                    source = substituted(step.bound(results), stage.renewed)
                    results[step.name] = await self._repeat(source, results[step.name])
            stage.calls[later] = await self._bind_twice(later.position, results, stage.renewed)
        except StepFailed as failure:
            raise NoFreshRecords(failure.message) from None
        stage.results = results

    async def _go_to_limit(self, stage: Stage) -> None:
        observer = self._observer
        for entry in stage.start.repeated:
            await self.repeat_write(stage, entry)
            await observer.await_commits()
        stage.contents = await observer.drain(entry.late.seconds * 1.5)
        stage.sent = observer.effects.count()
        if not stage.start.is_fresh:
            self._limits[stage.start] = self.state_with(stage.contents)

    async def _remember(self, position: int) -> Stage:
        contents = await self._databases.read()
        self._states[position] = self.state_with(contents)
        self._learn_sessions(contents)
        return self._stage_at(position)

    def _learn_sessions(self, contents: Contents) -> None:
        for found in credentials_in(contents, self._sender.credentials()):
            if found not in self._credentials:
                self._credentials.add(found)
                self._observer.learn(found)

    def _stage_at(self, position: int) -> Stage:
        return self._stage(Start(position, is_fresh=False), self._states[position].contents)

    def _stage(self, start: Start, contents: Contents) -> Stage:
        sent = self._observer.effects.count()
        return Stage(start, contents, self._results, sent, calls=dict(self._calls))

    async def _first_run(self, position: int, earliest: int) -> StudiedCall:
        call, again = await self._bind_twice(position, self._results, {})
        has_variant, location = again.values != call.values, self.steps[position].location
        outline = call.outline(lambda key: self._requests.setdefault(key, len(self._requests)))
        entry = StudiedCall(position, location, outline, has_variant, earliest, position)
        self._calls[entry] = call, again if has_variant else call
        self.entries[position] = entry
        await self._sender.log_in(call)
        await self._observe(entry, await self._remember(position), self.quiet)
        if not is_served(entry.reply):
            self.job_finder.await_slow_jobs()  # The call may need the job of an earlier write.
        if is_broken(entry.reply) and (self._before_slow_work or self.has_incidents):
            self._must_work_in_order.add(entry)
        elif is_refusal(entry.reply) and self._before_slow_work and self.may_restore:
            with suppress(RestoreFailed):
                await self._overtake_job(entry, self._before_slow_work)
        return entry

    async def _overtake_job(self, entry: StudiedCall, early: State) -> None:
        """A call may work only while a job is pending, as the cancellation of an order does."""
        late = self._states[entry.position]
        await self.return_to(early)
        await self._observe(entry, await self._remember(entry.position), self.quiet)
        if is_served(entry.reply):
            self.before_jobs.append(entry)
        else:
            self._states[entry.position] = late
            await self.return_to(late)

    async def _bind_twice(
        self, position: int, results: Mapping[str, Expr], renewed: Mapping[int, Expr]
    ) -> tuple[Call, Call]:
        """Return a call and its variant, for which the `let`s before it may be evaluated again."""
        step, others = self.steps[position], dict(results)
        source = substituted(step.bound(results), renewed)
        call, again = await self._sender.bind(source), await self._sender.bind(source)
        if again.values != call.values:
            return call, again
        for each in takewhile(lambda e: e.call is None, reversed(self.steps[:position])):
            others[each.name or ""] = NamedValue(await self._sender.value_of(each.bound(results)))
        return call, await self._sender.bind(substituted(step.bound(others), renewed))

    async def _observe(self, entry: StudiedCall, stage: Stage, quiet: float) -> None:
        observer = self._observer
        recording = await self._send(entry, stage)
        is_write = entry.is_link or not entry.call.is_declared_read
        if not is_write and entry.at_response.facts:
            self._learn_sessions(recording.contents)
            is_write = bool(self._get_writes.records_in(entry, entry.at_response))
        if is_served(entry.reply) and is_write:
            await self._follow(entry, recording, quiet)
        self.job_finder.note(entry, stage, recording)
        has_effect = bool(entry.change.facts or entry.sent)
        entry.is_read = entry.call.is_declared_read and not (entry.is_link and has_effect)
        # Only an expectation could tell that a page is stale.
        is_compared = self._has_invariants or entry.call.is_flow or entry.is_view
        if entry.is_read and entry.change.is_repeatable and is_compared:
            entry.is_cached = await self._needs_fewer_queries(entry, stage)
        arguments = set(map(str, stage.call_of(entry).values))
        if not entry.has_variant or self._is_whole_session:
            arguments.update(stage.call_of(entry).constants)
        observer.learn(Arguments(entry.change, arguments))
        observer.learn(Revealed(entry.change, values_in(entry.reply) - arguments))

    @spends(Phase.WATCH)
    async def _follow(self, write: StudiedCall, recording: Recording, quiet: float) -> None:
        is_awaited = quiet and write.call.name not in self.skipped
        if is_awaited and not (recording.changes or write.is_link):
            # The first write may create the database, or leave all of its work to a queue.
            if await self._databases.discover():
                await recording.read_response()
            quiet = _WORKER_QUIET
        await recording.follow(quiet)
        early, count = self.state_with(recording.contents), len(recording.changes)
        if is_awaited and self.job_finder.is_sought:
            await self.job_finder.follow(write, recording)
        has_slow_work = len(recording.changes) > count
        if has_slow_work or not write.is_link:
            self._before_slow_work = early if has_slow_work else None

    async def _send(self, entry: StudiedCall, stage: Stage) -> Recording:
        call, known_users = stage.call_of(entry), self._sender.with_cookies()
        sending = self._sender.send(call)
        entry.reply, recording = await self.ledger.record(sending, stage.contents, stage.sent)
        entry.acknowledgement = Acknowledgement.of(entry.reply)
        entry.at_response = change_between(stage.contents, recording.contents)
        # The rows of a first visit are a session, even if they do not show its cookie.
        is_first_visit = call.user in self._sender.with_cookies() - known_users
        opens_session = is_first_visit and not entry.at_response.rows
        may_be_checked = call.is_flow or (self._has_invariants and self.steps[entry.position].name)
        if call.is_declared_read and not (opens_session or may_be_checked):
            entry.is_link = only_confirms(entry.reply)
        return recording

    async def _needs_fewer_queries(self, read: StudiedCall, stage: Stage) -> bool:
        observer = self._observer

        def queries_in(statements: Sequence[SqlStatement]) -> int:
            """A worker's poll may fall into either run."""
            own = (each for each in statements if each.sender not in self.ledger.workers)
            return sum(mentions(each, stage.contents) for each in own)

        if not (first := queries_in(read.statements)):
            return False
        restore_mocks = observer.effects.checkpoint()
        observer.clear()
        await self._sender.send(stage.call_of(read))
        await observer.read()
        restore_mocks()
        return queries_in(observer.statements) < first

    async def _find_working_state(self, entry: StudiedCall) -> None:
        """Try a call that has failed in earlier states: `reject` works only before `approve`."""
        earlier = (
            e for e in self.entries.values() if entry.earliest <= e.position < entry.position
        )
        positions = [each.position for each in earlier if each.change.facts]
        if self._has_worked(entry) or entry.call.name in self.skipped:
            return
        if entry in self._must_work_in_order:
            positions = [entry.position] if self.may_restore else []
        was_served = is_served(entry.reply)
        if was_served and self._is_whole_session and entry.call.name in self._may_be_untested:
            return  # It is known to store nothing, so an effect elsewhere would not be its own.
        while positions:
            attempt = replace(entry, works_at=positions.pop())
            try:
                stage = await self.stage(Start(attempt.works_at, not self.may_restore))
            except NoFreshRecords:
                return
            except RestoreFailed:
                positions.append(attempt.works_at)
                continue
            stage.calls[attempt] = (stage.call_of(entry),) * 2
            self._calls[attempt] = self._calls[entry]
            await self._observe(attempt, stage, 0.0 if was_served else self.quiet)
            does_more = attempt.change.tables - (entry.change.tables if was_served else set())
            if self._has_worked(attempt) or (is_served(attempt.reply) and does_more):
                self.entries[entry.position] = attempt
                if is_broken(entry.reply):
                    self.broken_in_order.append(entry)
                if not was_served and (name := self.steps[entry.position].name):
                    self._results[name] = call_result(attempt.reply, name)
                return

    async def send_again(self, entry: StudiedCall, start: Start) -> Stage | None:
        if not (start.is_fresh or self.may_restore):
            return None
        with suppress(NoFreshRecords, RestoreFailed):
            stage = await self.stage(start)
            if await self.is_acknowledged(stage, entry):
                return stage
        return None

    async def is_acknowledged(self, stage: Stage, entry: StudiedCall) -> bool:
        """Send a call, and return whether it is answered as at first."""
        return entry.acknowledgement.matches(await self._sender.send(stage.call_of(entry)))

    def _has_worked(self, entry: StudiedCall) -> bool:
        """A refusal with the status 200 may still renew its session, or leave a line in a log."""
        has_effect = bool(self._observer.relevance.of(entry.change) or entry.sent)
        return is_served(entry.reply) and (entry.call.is_declared_read or has_effect)

    def _possible_writes(self) -> list[StudiedCall]:
        entries = list(self.entries.values())
        writes = {*self._intended_writes(), *_links_with_own_effect(entries)}
        return [each for each in entries if each in writes]

    def _intended_writes(self) -> list[StudiedCall]:
        # If a block has only GET requests, any of them may be a write.
        entries = list(self.entries.values())
        if all(each.call.is_declared_read for each in entries):
            return [each for each in entries if not each.keeps_books]
        return [each for each in entries if each.is_writing_get or not each.call.is_declared_read]

    def _learn_bookkeeping(self) -> None:
        writes = self._possible_writes()
        seen = {e: Sighting(e.call.name, e.change, e.statements) for e in self.entries.values()}
        reads = [sighting for each, sighting in seen.items() if each not in writes]
        # A link may lead to a page, whose queries show that a table is no log.
        reads += (seen[each]._replace(change=Change()) for each in writes if each.is_link)
        self._observer.learn(CallsInOrder(reads, [seen[each] for each in writes]))

    def _classify(self) -> None:
        relevance, candidates = self._observer.relevance, self._possible_writes()
        self._learn_bookkeeping()
        tested = (each for each in self._intended_writes() if each.call.name not in self.skipped)
        self._observer.learn(IntendedWrites([each.change for each in tested]))
        relevance.omitted.clear()
        for each in candidates:
            each.places = [*relevance.of(each.change), *each.sent]
        for each in self._intended_writes():
            if not each.places and each.call.may_write:
                each.places = self.places_saved_by(each)
                each.saves_again = bool(each.places)
        for link in (each for each in self.entries.values() if each.is_link):
            link.is_read = not link.places
        tried = [each for each in self.entries.values() if each.call.name not in self.skipped]
        self.writes = [each for each in tried if each.places]
        self.reads = [each for each in tried if not each.places]

    def places_saved_by(self, entry: StudiedCall) -> list[Place]:
        """Return the cells that writes change in the tables which a call updates.

        It may save a whole row, and so undo another call. SQLite does not show which row that is.
        """
        stores = (each for each in entry.statements if each.changes or each.is_embedded)
        updates = [each for each in stores if not each.label.startswith("DELETE")]
        places = {place for write in self.entries.values() for place in write.places}
        tables = entry.change.tables | {table for table, _ in entry.change.stamped}
        # Some services take SQLite's write lock for each read.
        if (tables or entry.is_read) and not any(each.sql for each in updates):
            places = {place for place in places if place.table in tables}
        cells = (place for place in places if place.aspect is Aspect.CELL)
        return sorted(e for e in cells if any(mentions(each, [e.table]) for each in updates))

    async def _fresh_records(self, start: Start) -> Stage:
        """Repeat the steps before a position. One that works only once keeps its first result."""
        starts_over = self.may_start_over()
        if starts_over:
            self._sender.forget_cookies()
            await self.return_to(self._states[min(self._states)])
            if start.position in self.with_first_ids:
                await self._databases.rewind(self._first_counters)
        before = await self._databases.read()
        renewed: dict[int, Expr] = {}
        for result, source in self._earlier:
            renewed[id(result)] = await self._repeat(substituted(source, renewed), result)
        self._observer.effects.clear()
        results, calls = dict(self._results), dict(self._calls)
        failed = {*self.unsent, *(entry.position for entry in self.refused)}
        for position, step in enumerate(self.steps):
            if position in failed:
                continue
            source, entry = substituted(step.bound(results), renewed), self.entries.get(position)
            is_read = entry is None or entry.is_read
            if entry is not None:
                calls[entry] = await self._bind_twice(position, results, renewed)
                source = calls[entry][0]
            if step.name and (is_read or position < start.position):
                results[step.name] = await self._repeat(source, results[step.name])
            elif position < start.position and (starts_over or not is_read):
                await self._sender.send(source)
        late = max(
            (e.late.seconds for e in self.entries.values() if e.position < start.position),
            default=0,
        )
        contents = await self._observer.settle(late * 1.5)
        sent, fresh = self._observer.effects.count(), names_of_new_rows(before, contents)
        return Stage(start, contents, results, sent, fresh, calls, renewed)

    def may_start_over(self) -> bool:
        """Return whether fresh records are made from the tables as they were before the block.

        A sign-up with a constant name works only there. The repeated logins also replace the
        sessions that a logout or an incident has ended.
        """
        return self._is_whole_session and not self._earlier and self.may_restore

    async def _repeat(self, source: Any, first: Expr) -> Expr:
        if isinstance(source, Step):
            source = await self._sender.bind(source)
        if not isinstance(source, Call):
            return NamedValue(await self._sender.value_of(source))
        reply = await self._sender.send(source)
        return call_result(reply) if is_served(reply) else first


def _links_with_own_effect(entries: Sequence[StudiedCall]) -> list[StudiedCall]:
    """Return the links that change more than ordinary reads do, which may renew a session."""

    def effect(entry: StudiedCall) -> set[Place]:
        return parts_of([*entry.change.facts, *entry.sent])

    pages = (entry for entry in entries if entry.is_read and not entry.is_link)
    upkeep = set[Place]().union(*map(effect, pages))
    return [entry for entry in entries if entry.is_link and effect(entry) - upkeep]
