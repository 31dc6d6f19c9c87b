"""The trials of two calls that overlap: one is held at a statement while the other one runs."""

import asyncio
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import ExitStack
from dataclasses import replace
from math import inf

from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.races.answers import is_throttled
from planc_runtime.races.broken_reads import BrokenReads
from planc_runtime.races.changes import tables_at
from planc_runtime.races.invariants import Violation, violation_in
from planc_runtime.races.limits import is_stored_refusal
from planc_runtime.races.locked_rows import (
    after_release,
    comes_to_wait,
    lock_trials,
    locked,
    may_lock_gaps,
    rows_to_lock,
)
from planc_runtime.races.observer import SHORT_POLL
from planc_runtime.races.oracle import differing
from planc_runtime.races.pair_judgement import PairJudge, orders_of
from planc_runtime.races.pending_jobs import ignores_repetition
from planc_runtime.races.points import (
    Distance,
    Tier,
    cached_reads,
    holds,
    last_commit,
    reads_before_change,
    tables_of,
)
from planc_runtime.races.relevance import CLOCK_STEP
from planc_runtime.races.runs import Run, Runner
from planc_runtime.races.server_errors import server_errors
from planc_runtime.races.services import Services
from planc_runtime.races.sql_traces import mentions, queried_in
from planc_runtime.races.stages import Stage, Start, StudiedCall, Write
from planc_runtime.races.trials import (
    Alarm,
    Method,
    Needless,
    Rank,
    Round,
    Tally,
    Trial,
    Void,
    await_hold,
    unless_missed,
)
from planc_runtime.races.views import Views
from planc_vocabulary.overlaps import Harm

_HEAD_STARTS = (0.0, 0.0, 0.25, 0.5, 0.1, 0.0)
_MIN_STALL, _MAX_STALL = 0.3, 4.0
"""The bounds of the silence after which a call counts as waiting for the held one."""
_WORKER_TIME = 0.2
_REQUIRED_HOLDS = {
    Distance.SAME_ROWS: 3,
    Distance.SAME_TABLE: 2,
    Distance.READS_TABLE: 1,
    Distance.OTHER_RECORD: 0,
}
"""How many holds of each call come before the round `FURTHER`."""

Order = list[tuple[int, SqlStatement]]
Choice = tuple[Write, Write, Start]


class Pair:
    """A `Subject`. `choices` are the calls and the states to try, in order."""

    def __init__(
        self,
        runner: Runner,
        services: Services,
        tally: Tally,
        choices: Sequence[Choice],
        distance: Distance,
        rounds: int,
    ) -> None:
        self._runner = runner
        self._observer = runner.observer
        self._services = services
        self._reads = BrokenReads(runner, services)
        self._judge = PairJudge(runner, self._reads, Views(runner), [], self.run_references)
        self._tally = tally
        self._choices = choices
        self._distance = distance
        self._rounds = rounds
        self._writes = choices[0][:2]
        self._start = choices[0][2]
        self.entries = [each.entry for each in self._writes]
        self._serial: Sequence[Run] = ()
        self.pending = self._plan([each.entry.trace for each in self._writes])

    async def run_references(self) -> bool:
        earlier = self._serial
        is_fresh = any(entry.needs_fresh_records for entry in self.entries)
        if is_fresh and not self._start.is_fresh:
            self._choices = [(a, b, at._replace(is_fresh=True)) for a, b, at in self._choices]
            earlier = ()
        for a, b, start in self._choices:
            if serial := await self._in_series(start, a, b):
                self._choices = [(a, b, start)]
                self._writes, self._start, self._serial = (a, b), start, serial
                for old, new in zip(earlier, serial, strict=False):
                    self._observer.relevance.learn_repetition(old.change, new.change)
                self._observer.relevance.learn_counters([run.change for run in serial])
                self._judge.references = [*self._judge.references, serial] if earlier else [serial]
                if not earlier:
                    await self._learn_times()
                    with_locks = lock_trials(self._runner, serial[:2])
                    self.pending = self._plan([each.trace for each in serial[:2]], with_locks)
                await self._reads.prepare(start, orders_of((a, b), has_refusal=True))
                return True
        one, other = (each.entry for each in self._writes)
        # A call that needs the other's result is not expected to work beside it.
        if not earlier and one.works_at >= other.earliest and not self._start.repeated:
            self._tally.apart.append(f"{one.call.name} with {other.call.name}")
        return False

    async def _learn_times(self) -> None:
        """Repeat a call a second later, unless it is known which of its times follow the clock."""
        relevance = self._observer.relevance
        for write, run in zip(self._writes, self._serial, strict=False):
            if not self._start.is_fresh and relevance.has_unknown_time(run.change):
                await asyncio.sleep(CLOCK_STEP)
                again = await self._runner.alone(self._start, write)
                relevance.learn_repetition(run.change, again.change)

    async def _in_series(self, start: Start, a: Write, b: Write) -> Sequence[Run]:
        runner = self._runner
        # A second set of reference runs must show which values are random, so it repeats every run.
        alone = runner.alone if self._serial else runner.shared
        if not runner.has_worked(only_b := await alone(start, b)):
            return ()
        ab = ba = await runner.then(only_b, a)
        only_a = only_b
        if a != b:
            if not runner.has_worked(only_a := await alone(start, a)):
                return ()
            ab = await runner.then(only_a, b)
        # A limiter's refusal says nothing about what the service may store.
        for second, run in {b: ab, a: ba}.items():
            if _was_throttled(run) and not await is_stored_refusal(runner, start, run, second):
                self._tally.void += len(self.pending)
                return ()
        return only_a, only_b, ab, replace(ba, writes=(a, b), replies=ba.replies[::-1])

    def _plan(
        self, traces: Sequence[Sequence[SqlStatement]], with_locks: Iterable[Trial] = ()
    ) -> list[Trial]:
        trials, is_aimed = [], False
        for first in self._directions():
            own, other = self._writes[first].entry, self._writes[1 - first].entry
            is_aimed |= reads_before_change(traces[first], own, other)
            turns, by_group = Counter[Tier](), Counter[tuple[str, bool]]()
            workers = self._workers_in(traces[first], own) if self._serial else set()
            for tier, point in holds(traces[first], own, other):
                sender = point.statement.sender
                # A quick worker may act before the response in one run, and after it in the next.
                is_of_worker = sender in workers
                answered = self._serial[first].answered if self._serial else inf
                is_late = is_of_worker or point.statement.time > answered
                # The many holds of a request or of a queue must not displace those of the job.
                group = (
                    sender,
                    is_of_worker and bool(queried_in([point.statement], tables_of(other))),
                )
                earlier = by_group[group] if tier is Tier.AFTER_READ else turns.total()
                is_needed = earlier < _REQUIRED_HOLDS[self._distance]
                turn = self._distance + turns[tier]
                rank = Rank(Round.SECOND if is_needed else Round.FURTHER, tier, turn)
                held = point.of_job(traces[first]) if is_of_worker else point
                trial = Trial(Method.HOLD, rank, held, first)
                trials.append(trial._replace(is_late=is_late, is_of_worker=is_of_worker))
                turns[tier] += 1
                by_group[group] += 1
            if cached_reads(self._runner.session.reads, own):
                # Two calls may store in a cache in another order than they have committed.
                rank = Rank(Round.SECOND, Tier.OTHER, self._distance)
                trials += (Trial(Method.HOLD, rank, e, first) for e in last_commit(traces[first]))
        trials.sort(key=lambda each: each.rank)
        trials += with_locks
        if self._distance is not Distance.SAME_ROWS:
            # A doubtful read is enough here, or chance would take the place of further holds.
            is_aimed = any(each.rank.tier is Tier.AFTER_READ for each in trials)
        if not all(traces):
            trials += self._without_hold(self._rounds)
        elif not is_aimed:
            # The calls may still race in the service's memory, or inside an insertion.
            trials += self._without_hold(self._rounds // 4)
        best, *others = trials
        return [best._replace(rank=Rank(Round.FIRST, turn=self._distance)), *others]

    def _workers_in(self, trace: Sequence[SqlStatement], write: StudiedCall) -> set[str]:
        """Return the senders of a trace that did not get the request.

        If the called node sends no SQL, it may be a proxy, so only the known workers count.
        """
        senders = {statement.sender for statement in trace}
        called = {node.machine for node in write.call.nodes}
        return senders - called if senders & called else self._services.workers

    def _directions(self) -> range:
        return range(1 if self._writes[0].entry is self._writes[1].entry else 2)

    def _without_hold(self, rounds: int) -> Iterator[Trial]:
        for turn in range(rounds):
            head_start = _HEAD_STARTS[turn // 2 % len(_HEAD_STARTS)]
            rank = Rank(Round.FURTHER, turn=self._distance + turn)
            if self._distance is Distance.SAME_ROWS:
                # An aimed trial comes first, because its evidence has the order of the statements.
                rank = rank._replace(round=Round.SECOND, tier=Tier.OTHER)
            yield Trial(Method.NO_HOLD, rank, None, turn % 2, head_start)

    def _give_up_holds(self) -> None:
        if not any(each.method is Method.NO_HOLD for each in self.pending):
            self.pending += self._without_hold(self._rounds // 2)

    async def attempt(self, trial: Trial) -> list[Alarm]:
        runner, order = self._runner, Order()
        stage = await runner.session.stage(self._start)
        calls: dict[int, asyncio.Task[Reply]] = {}
        held, has_waited, miss = None, False, None
        if may_lock_gaps(self._serial[:2]):
            await self._observer.databases.await_purge()
        began = self._observer.now()
        try:
            if trial.method is Method.HOLD:
                held, has_waited = await self._hold(stage, trial, calls, order)
            elif trial.method is Method.LOCKED_ROWS:
                await self._send_behind_lock(stage, trial, calls, order)
                has_waited = True
            else:
                calls[trial.first] = self._send(stage, trial.first)
                await asyncio.sleep(trial.head_start * self._duration(trial.first))
                calls[1 - trial.first] = self._send(stage, 1 - trial.first)
        except Void as void:
            if not (self.pending or isinstance(void, Needless)):
                self._give_up_holds()
            replies = await asyncio.gather(*calls.values())
            if trial.method is Method.LOCKED_ROWS:
                # A call may have skipped planc's own lock, which no serial order has.
                await runner.conclude(stage, [self._writes[each] for each in calls], replies)
                raise
            miss = void
        held_for = self._observer.now() - began
        if 1 - trial.first not in calls:
            calls[1 - trial.first] = self._send(stage, 1 - trial.first)
        replies = list(await asyncio.gather(calls[0], calls[1]))
        run = await runner.conclude(
            stage, self._writes, replies, has_held_worker=trial.is_of_worker
        )
        alarms = await self._alarms(trial, run, held_for, has_waited=has_waited, miss=miss)
        has_loss = any(each.kind is Harm.LOST_UPDATE for each in alarms)
        if has_loss and await self._is_ignored_repetition(trial, run):
            alarms = [each for each in alarms if each.kind is not Harm.LOST_UPDATE]
        later = run.statements[len(order) :]
        if trial.method is Method.LOCKED_ROWS:
            order += after_release(order, later, trial.first)
            held = next((each for each in later if mentions(each, [trial.locked_table])), None)
        elif held is not None:
            for each in later:
                is_second = has_waited and each.connection != held.connection
                order.append((1 - trial.first if is_second else trial.first, each))
        return unless_missed([replace(each, order=order, held=held) for each in alarms], miss)

    async def _is_ignored_repetition(self, trial: Trial, run: Run) -> bool:
        """Return whether a call and its copy leave the same as when they are sent in series."""
        runner, (a, b), alone = self._runner, self._writes, self._serial[0]
        if a != b or not runner.outcome(run).has_effect_of(runner.outcome(alone)):
            return False
        if a.entry not in self._tally.one_job_at_a_time:
            trials = (trial, *self._plan([alone.trace] * 2))
            in_job = next((each.point for each in trials if each.is_late), None)
            if not await ignores_repetition(runner, alone, self._serial[2], in_job):
                return False
            self._tally.one_job_at_a_time.append(a.entry)
        return True

    def _send(self, stage: Stage, index: int) -> asyncio.Task[Reply]:
        self._runner.keep_anonymous(stage, self._writes[index])
        return asyncio.create_task(self._runner.send(stage, self._writes[index], index))

    def _duration(self, index: int) -> float:
        return self._serial[index].answered - self._serial[index].began

    def _stall(self, index: int) -> float:
        return min(_MAX_STALL, _MIN_STALL + 3 * self._duration(index))

    async def _send_behind_lock(
        self, stage: Stage, trial: Trial, calls: dict[int, asyncio.Task[Reply]], order: Order
    ) -> None:
        """Raises Needless unless both calls wait.

        One that does not may have seen planc's lock, as with `SKIP LOCKED`, and no serial run has.
        """
        observer, table, second = self._observer, trial.locked_table, 1 - trial.first
        rows = rows_to_lock(self._runner, self._serial[:2], stage, table)
        async with locked(observer.databases, table, rows):
            for index in (trial.first, second):
                waits = await observer.databases.lock_waits()
                calls[index] = self._send(stage, index)
                # The first call has no rival yet that could keep it from the rows.
                limit = self._stall(index) + (_MAX_STALL if index == trial.first else 0.0)
                if not await comes_to_wait(observer, calls[index], waits, limit):
                    senders = {each.sender for each in observer.statements[len(order) :]}
                    if index == second and senders <= self._services.workers:
                        await self._check_for_free_worker(index, lambda: not calls[second].done())
                    raise Needless
                order += [(index, each) for each in observer.statements[len(order) :]]
            if calls[trial.first].done():
                raise Needless

    async def _hold(
        self, stage: Stage, trial: Trial, calls: dict[int, asyncio.Task[Reply]], order: Order
    ) -> tuple[SqlStatement, bool]:
        """Return the held statement, and whether the second call had to wait for the first."""
        watch, first, second = self._observer.watch, trial.first, 1 - trial.first
        assert watch is not None
        assert trial.point is not None
        grace = self.entries[first].late.limit if trial.is_late else 0.0

        def is_second_silent() -> bool:
            senders = {each.sender for each in watch.statements[len(order) :]}
            return not calls[second].done() and held.sender not in senders

        parked, hold = None, await watch.hold(trial.point.matcher())
        second_hold, effects = ExitStack(), self._observer.effects
        try:
            calls[first] = self._send(stage, first)
            held = await await_hold(hold, calls[first], grace)
            order += [(first, each) for each in watch.statements]
            sent = effects.count()
            calls[second] = self._send(stage, second)
            if trial.holds_request:
                request = second_hold.enter_context(effects.holding())
                await self._await_request(request.reached, second)
                order += [(second, each) for each in watch.statements[len(order) :]]
                await hold.release()
                await self._await_end_or_lock(calls[first], first)
                await self._await_workers()
                return held, False
            waits_for_lock = await self._await_end_or_lock(calls[second], second)
            is_stalled = not waits_for_lock and is_second_silent()
            if is_stalled:
                await self._check_for_free_worker(second, is_second_silent)
            if calls[first].done() and not trial.is_late:
                # The hold has not stopped the call, as on SQLite without a busy timeout.
                self._give_up_holds()
                raise Void
            if is_stalled and is_second_silent():
                self._tally.behind_mutex.append(self.entries[second].call.name)
            if trial.is_late or any(each.changes for index, each in order if index == first):
                await self._await_workers()
            order += [(second, each) for each in watch.statements[len(order) :]]
            has_waited = not calls[second].done()
            if effects.count() - sent and not self._runner.is_patient:
                rank = trial.rank._replace(round=Round.SECOND)
                self.pending.append(trial._replace(rank=rank, holds_request=True))
            if waits_for_lock and not held.is_embedded:
                # Only one call runs at a time, or the two would race again after the commit.
                parked = await watch.hold(lambda each: each.connection != held.connection)
                await hold.release()
                await self._await_end_or_lock(calls[first], first, parked_on=held.connection)
            return held, has_waited
        finally:
            second_hold.close()
            await hold.release()
            if parked is not None:
                await parked.release()

    async def _check_for_free_worker(self, index: int, is_silent: Callable[[], bool]) -> None:
        """Raises Void if a call is silent because its service handles one request at a time."""
        call = self._writes[index].entry.call
        if is_silent() and not await self._services.has_free_worker(call) and is_silent():
            self._tally.single_workers.add(call.nodes[0].cluster)
            self.pending = [each for each in self.pending if each.method is Method.NO_HOLD]
            self._give_up_holds()
            raise Void

    async def _await_request(self, reached: asyncio.Event, index: int) -> None:
        """Raises Void if a call does not reach a mock this time."""
        limit = self.entries[index].late.limit + 3 * self._duration(index)
        try:
            async with asyncio.timeout(limit):
                await reached.wait()
        except TimeoutError:
            raise Void from None

    async def _await_workers(self) -> None:
        """Keep the hold until a worker has had time to act on what is not committed yet."""
        for entry in self.entries:
            connections = {each.connection for each in entry.statements if not each.is_embedded}
            if entry.late.tables or len(connections) > 1:
                await asyncio.sleep(_WORKER_TIME + max(e.late.seconds for e in self.entries))
                return

    async def _await_end_or_lock(
        self, call: asyncio.Task[Reply], index: int, parked_on: str | None = None
    ) -> bool:
        """Wait until a call ends or stalls, and return whether it waits for a database's lock."""
        observer = self._observer
        stall = self._stall(index)
        began = last = observer.now()
        count = start = len(observer.statements)
        while observer.now() < min(last, began + _MAX_STALL) + stall:
            await asyncio.wait([call], timeout=SHORT_POLL + (observer.now() - began) / 4)
            if call.done():
                break
            # Until the other call is parked, it is the one that waits.
            others = (each.connection != parked_on for each in observer.statements[start:])
            if len(observer.statements) > count:
                count, last = len(observer.statements), observer.now()
            elif (parked_on is None or any(others)) and await observer.databases.has_lock_wait():
                return True
        return False

    async def _alarms(
        self, trial: Trial, run: Run, held_for: float, *, has_waited: bool, miss: Void | None
    ) -> list[Alarm]:
        runner = self._runner
        outcome, serial = runner.outcome(run), self._judge.serial
        if not any(map(outcome.is_like, (serial.ab, serial.ba))):
            run = await runner.later(run)
            if runner.is_patient:
                run = await self._after_delayed_jobs(run)
        # A call that has waited for the held one writes last.
        suspect = self._writes[1 - trial.first if has_waited else trial.first].entry
        references = {"A, then B": self._serial[2], "B, then A": self._serial[3]}
        alarm = Alarm(Harm.NOT_SERIAL, suspect, trial, run, (), references)
        alarms = alarm.of_violations([*await runner.violations(run), *self._stopped_flows(run)])
        were_apart = trial.method is Method.HOLD and not (has_waited or trial.holds_request or miss)
        alarms += await self._judge.alarms(alarm, were_apart=were_apart)
        alarms += await server_errors(runner, alarm, self._serial, held_for)
        has_met_limiter = _was_throttled(run) and not any(map(_was_throttled, self._serial))
        if not alarms and (has_met_limiter or not any(outcome.acknowledged)):
            raise Void
        return alarms

    async def _after_delayed_jobs(self, run: Run) -> Run:
        """A worker that was held may miss a notification, and take that job at its next poll."""
        if self._has_wrong_late_work(run):
            async for _ in self._observer.while_repairable(run.change.tables):
                if not self._has_wrong_late_work(run := await self._runner.reread(run)):
                    break
        return run

    def _has_wrong_late_work(self, run: Run) -> bool:
        late = {table for entry in self.entries for table in entry.late.tables}
        now, *orders = (self._runner.outcome(each).facts for each in (run, *self._serial[2:]))
        return all(late & tables_at(differing(now, facts)) for facts in orders)

    def _stopped_flows(self, run: Run) -> list[Violation]:
        """Return the first `expect` of a flow that has failed, but holds in the reference runs."""
        usual = {each.location for serial in self._serial for each in _violations_in(serial)}
        usual |= self._runner.invariants.broken
        return [each for each in _violations_in(run) if each.location not in usual][:1]


def _was_throttled(run: Run) -> bool:
    return any(map(is_throttled, run.replies))


def _violations_in(run: Run) -> list[Violation]:
    calls = zip(run.writes, run.replies, strict=True)
    return list(filter(None, (violation_in(write.entry, reply) for write, reply in calls)))
