"""The trials of a write that stops half-way: it loses an answer of its database, or it crashes."""

import asyncio
from collections import Counter
from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.interfaces.sql_statements import AnswerHold, SqlStatement
from planc_runtime.races.amounts import is_unbalanced, taken_again, taken_amounts
from planc_runtime.races.answers import is_broken, is_page
from planc_runtime.races.broken_reads import BrokenReads
from planc_runtime.races.changes import (
    Aspect,
    Facts,
    Place,
    change_between,
    is_amount,
)
from planc_runtime.races.commits import Commits
from planc_runtime.races.ledger import Ledger
from planc_runtime.races.mock_stops import MockStop, mock_stops
from planc_runtime.races.oracle import (
    Difference,
    RunOutcome,
    differing,
    is_missing,
    judge_interruption,
    judge_retry,
)
from planc_runtime.races.points import (
    Point,
    Tier,
    cached_reads,
    commits_of_records,
    gaps_between_commits,
    points_of,
)
from planc_runtime.races.repeatability import repeatable_run
from planc_runtime.races.runs import Run, Runner
from planc_runtime.races.services import Services
from planc_runtime.races.stages import Stage, Start, Write
from planc_runtime.races.stops import Stop
from planc_runtime.races.trials import (
    Advisory,
    Alarm,
    Excuse,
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
from planc_runtime.races.views import Order, View, Views
from planc_vocabulary.overlaps import Harm

_RECONNECTION_PAUSES = (0.0, 0.02, 0.1, 0.4, 1.0, 1.5)
_SURE_COMMITS, _SURE_CRASHES = 4, 3
"""The lost commits and the restarts of one write that are not left to the round `FURTHER`."""


class Interruptions:
    """A `Subject`. `whole` is a run of the write without a fault."""

    def __init__(self, runner: Runner, services: Services, tally: Tally, whole: Run) -> None:
        self._runner = runner
        self._services = services
        self._reads = BrokenReads(runner, services)
        self._views = Views(runner)
        self._tally = tally
        self._whole = whole
        self._twice: list[Run] = []
        """Equal runs of the write and its repetition, which are made on demand."""
        self._remainders: list[tuple[Facts, Counter[Place]]] = []
        self._crashes = 0
        self._starts = services.starts
        self._write = whole.writes[0]
        self._entry = self._write.entry
        self._orders: Sequence[tuple[Write, ...]] = [(), (self._write,)]
        own = _points_of_request(whole, runner.session.ledger)
        losable = [each for each in own if not each.statement.is_embedded]
        commits = [each for each in losable if each.statement.commits]
        sure = list(commits_of_records(losable, self._entry))[:_SURE_COMMITS]
        changes = [e for e in losable if e.statement.changes and not e.statement.commits]
        self.entries = [self._entry]
        self.pending = [
            Trial(method, rank._replace(turn=turn), point)
            for method, rank, points in (
                (Method.LOST_ANSWER, Rank(Round.SECOND), sure),
                (Method.LOST_ANSWER, Rank(Round.FURTHER), [e for e in commits if e not in sure]),
                (Method.LOST_ANSWER, Rank(Round.FURTHER, Tier.AFTER_CONFLICT), changes),
                (Method.CRASH, Rank(Round.CRASHES), gaps_between_commits(own)),
            )
            for turn, point in enumerate(points, start=1)
        ]
        self.pending += mock_stops(whole)

    @property
    def _start(self) -> Start:
        return Start(self._entry.works_at, self._entry.needs_fresh_records)

    async def run_references(self) -> bool:
        whole = await repeatable_run(self._runner, self._entry)
        done = self._tally.done
        if whole is None and (done[Method.LOST_ANSWER] or done[Method.INCIDENT]):
            # An earlier trial may have left a broken connection in a pool.
            await self._restart_all()
            whole = await repeatable_run(self._runner, self._entry)
        if whole is None:
            self._tally.unrepeatable.append(self._entry)
            return False
        if whole.stage.start == self._whole.stage.start:
            self._runner.observer.relevance.learn_repetition(self._whole.change, whole.change)
        self._whole, self._starts, self._twice = whole, self._services.starts, []
        await self._reads.prepare(self._start, self._orders)
        return True

    async def _has_server_error(self) -> bool:
        return is_broken((await self._runner.alone(self._start, self._write)).replies[0])

    async def _restart_all(self) -> None:
        """The node that is broken may be behind the one that gets the call."""
        await self._services.restart_in_order([e for e in self._services.nodes if not e.killed])
        await self._runner.sender.close()

    async def attempt(self, trial: Trial) -> list[Alarm]:
        judged = len(self._remainders)
        try:
            alarms = await self._interrupt(trial)
        except Needless:
            self._tally.interrupted.add((self._entry, trial.method))
            raise
        except Void:
            # This trial may not have left its remainder, so its repetition must not be skipped.
            del self._remainders[judged:]
            if self._is_needed(trial):
                self._tally.missed_interruptions.add((self._entry, trial.method))
            raise
        self._tally.interrupted.add((self._entry, trial.method))
        return alarms

    def _is_needed(self, trial: Trial) -> bool:
        """A timer may have fired during the run from which the trial's statement was chosen."""
        session = self._runner.session
        if trial.point is not None and trial.point.statement.changes:
            [kind] = session.ledger.kinds_of([trial.point.statement])
            if kind.sql and kind in session.job_finder.periodic_writes.idle:
                return False
        if trial.method is Method.CRASH:
            return bool(gaps_between_commits(list(points_of(self._entry.trace))))
        return trial.rank.round is not Round.FURTHER

    async def _interrupt(self, trial: Trial) -> list[Alarm]:
        runner, watch = self._runner, self._runner.observer.watch
        assert watch is not None
        # An earlier crash may have ended the login.
        if self._starts != self._services.starts and not await self.run_references():
            raise Void
        stage = await runner.session.stage(self._start)
        if cached := cached_reads(runner.session.reads, self._entry):
            # Only a cache that has the old answer can keep it.
            await self._views.read(stage, among=cached)
            runner.observer.clear()
        if trial.request is not None:
            is_new = partial(self._is_new_remainder, stage, lost=[trial.request])
            mock = MockStop(runner, self._services, self._whole, trial.request)
            stop = await mock.crash(stage, is_new)
        else:
            stop = await self._stop_at_statement(stage, trial)
        reply, held, miss = stop
        if held is None or miss:
            return await self._judge_undisturbed(trial, stage, stop)
        node = self._services.topology.node_on(held.sender)
        order = [(0, each) for each in watch.statements if each.sender == held.sender]
        await self._start_if_down(node)
        run = await runner.conclude(stage, [self._write], [reply], [held.connection])
        alarm = Alarm(
            Advisory.REMAINDER, self._entry, trial, run, (), {"whole": self._whole}, order, held
        )
        alarms = alarm.of_violations(await runner.violations(run)) + await self._judge(alarm)
        if trial.method is Method.LOST_ANSWER and not await self._has_reconnected(node):
            await self._restart(node)
            alarms = alarms or [replace(alarm, kind=Advisory.NEEDS_RESTART)]
        return self._with_excuse(alarm, alarms)

    async def _judge_undisturbed(self, trial: Trial, stage: Stage, stop: Stop) -> list[Alarm]:
        """Judge a write that was at most delayed, which may have made its service repeat a step."""
        run = await self._runner.conclude(stage, [self._write], [stop.reply])
        order, whole = [(0, each) for each in run.statements], {"whole": self._whole}
        alarm = Alarm(Advisory.REMAINDER, self._entry, trial, run, (), whole, order)
        alarm = replace(alarm, is_undisturbed=True)
        alarms = alarm.of_violations(await self._runner.violations(run))
        if self._difference(run):
            alarms += await self._judge(alarm)
        return unless_missed(alarms, stop.miss)

    def _with_excuse(self, trial: Alarm, alarms: list[Alarm]) -> list[Alarm]:
        """If a write is stored but for some bookkeeping, that is an excuse and no remainder."""
        if any(each.kind is not Advisory.REMAINDER for each in alarms):
            return alarms
        now, whole = map(self._runner.outcome, (trial.run, self._whole))
        notes = self._runner.observer.relevance.bookkeeping.notes_in(whole.change)
        places = [
            each
            for each in differing(now.all_facts, whole.all_facts)
            if each.table in whole.change.tables and each not in whole.change.shared
        ]
        records = (each for each in places if each in now.facts or each in whole.facts)
        has_all_records = all(not each.row and each.table in notes for each in records)
        if places and now.facts and has_all_records and now.sent >= whole.sent:
            return [replace(trial, kind=Excuse.BOOKKEEPING, places=places)]
        return alarms

    async def _stop_at_statement(self, stage: Stage, trial: Trial) -> Stop:
        runner, watch = self._runner, self._runner.observer.watch
        assert watch is not None
        assert trial.point is not None
        hold = await watch.hold(trial.point.matcher())
        call = asyncio.create_task(runner.send(stage, self._write))
        held, miss = None, None
        try:
            held = await await_hold(hold, call, 0.1)
            await self._inject(trial, stage, hold, held)
        except Void as void:
            miss = void
        finally:
            await hold.release()
            reply = await call
        return Stop(reply, held, miss)

    async def _inject(
        self, trial: Trial, stage: Stage, hold: AnswerHold, held: SqlStatement
    ) -> None:
        """Raises Needless if a crash would leave nothing new."""
        if trial.method is Method.CRASH:
            if not await self._is_new_remainder(stage):
                raise Needless
            self._count_crash()
            await self._services.topology.node_on(held.sender).kill()
        await hold.release(lose=trial.method is Method.LOST_ANSWER)

    def _count_crash(self) -> None:
        self._crashes += not self._runner.is_patient
        if self._crashes == _SURE_CRASHES:
            later = Rank(Round.FURTHER, Tier.OTHER)
            self.pending = [
                each._replace(rank=later) if each.method is Method.CRASH else each
                for each in self.pending
            ]

    async def _is_new_remainder(self, stage: Stage, lost: Sequence[Place] = ()) -> bool:
        """Return whether a crash is worth its restart. Many commits change nothing that matters."""
        observer = self._runner.observer
        part = change_between(stage.contents, await observer.databases.read(), stage.fresh)
        sent = observer.effects.count() - stage.sent - Counter(lost)
        relevance, whole = observer.relevance, self._runner.outcome(self._whole)
        facts, of_whole = relevance.of(part), whole.facts
        # What looks like a log may be a purchase that an amount pays for, or show in a read.
        may_show = facts and any(read.is_view for read in self._runner.session.reads)
        if self._runner.invariants.checks or may_show or any(is_amount(e, facts) for e in facts):
            facts, of_whole = relevance.with_bookkeeping(part), whole.all_facts
        known = [({}, sent), (of_whole, whole.sent), *self._remainders]
        self._remainders.append((facts, sent))
        return self._runner.is_patient or (facts, sent) not in known

    async def _start_if_down(self, node: ClusterNode) -> None:
        if node.killed or not node.running:
            await self._restart(node)

    async def _restart(self, node: ClusterNode) -> None:
        await self._services.restart([node])
        await self._runner.sender.close()

    async def _has_reconnected(self, node: ClusterNode) -> bool:
        """Repeat the write until it works, which also clears a pool of the broken connection."""
        for pause in _RECONNECTION_PAUSES:
            await asyncio.sleep(pause)
            await self._start_if_down(node)
            if not await self._has_server_error():
                return True
        return False

    def _outcome(self, run: Run) -> RunOutcome:
        """A service that starts again may send requests of its own to other routes."""
        outcome, routes = self._runner.outcome(run), self._whole.sent
        return replace(
            outcome, sent=Counter({e: n for e, n in outcome.sent.items() if e in routes})
        )

    def _difference(self, run: Run) -> Difference | None:
        outcome = self._outcome(run)
        difference = judge_interruption(outcome, self._outcome(self._whole))
        if difference and difference.needs_read and not outcome.facts:
            return difference if _may_block_retry(outcome) else None
        return difference

    async def _judge(self, alarm: Alarm) -> list[Alarm]:
        runner, run = self._runner, alarm.run
        if runner.is_patient and (first := self._difference(run)) is not None:
            run = await self._after_repairs(run, first)
            if self._difference(run) is None:
                return [replace(alarm, kind=Advisory.REPAIRED, places=first.places)]
        if (difference := self._difference(run)) is None:
            return await self._judge_reads(alarm, await self._view_of(run))
        alarm = replace(alarm, run=run, places=difference.places)
        view, stages = await self._views.read(run.stage), runner.session.stages
        broken, is_in_memory = await self._reads.after(run.stage, self._start, self._orders)
        is_proven = not difference.harm.needs_decision
        if broken and not is_in_memory:
            kind = difference.harm if is_proven else Harm.BROKEN_REMAINDER
            return [replace(alarm, kind=kind, broken=broken)]
        if is_proven or self._outcome(run).acknowledged[0]:
            return await self._judge_as_it_is(alarm, difference, view)
        # The check of the reads may have replaced the remainder.
        if runner.session.stages != stages and not await self._return_to(run):
            return [] if difference.needs_read else [alarm]
        return await self._judge_retry(alarm, difference)

    def _orders_like(self, run: Run) -> Sequence[Order]:
        """No restore empties a cache, so it may have a write that this trial has not stored."""
        return self._orders[1:] if self._outcome(run).facts else self._orders

    async def _view_of(self, run: Run) -> View:
        if self._runner.is_patient:
            return await self._views.await_usual(run.stage, self._start, self._orders_like(run))
        return await self._views.read_after_fault(run.stage)

    async def _judge_reads(self, alarm: Alarm, view: View) -> list[Alarm]:
        """Judge the reads after a trial whose tables are right. This replaces the tables."""
        orders = self._orders_like(alarm.run)
        if not (discrepancy := await self._views.discrepancy(view, self._start, orders)):
            return []
        kind = Harm.ALTERED_WRITE if alarm.is_acknowledged else Advisory.STALE_AFTER_ERROR
        return [replace(alarm, kind=kind, discrepancy=discrepancy)]

    async def _judge_as_it_is(self, alarm: Alarm, found: Difference, view: View) -> list[Alarm]:
        """Judge a write that nobody retries, or whose harm is beyond doubt."""
        run = alarm.run
        if not found.needs_read:
            return [replace(alarm, kind=self._kind_of(run, found))]
        if not (discrepancy := await self._views.discrepancy(view, self._start, self._orders[1:])):
            return [] if self._is_bookkeeping(found, run) else [alarm]
        now, whole = (self._outcome(each).with_bookkeeping() for each in (run, self._whole))
        found = judge_interruption(now, whole) or found
        return [replace(alarm, kind=self._kind_of(run, found), discrepancy=discrepancy)]

    async def _return_to(self, run: Run) -> bool:
        if not run.stage.start.is_fresh:
            await self._runner.session.return_to(run.end)
        return not run.stage.start.is_fresh

    async def _after_repairs(self, run: Run, difference: Difference) -> Run:
        runner = self._runner
        takes_amount = taken_amounts(runner.outcome(run), runner.outcome(self._whole))
        is_final = self._outcome(run).acknowledged[0] and not difference.needs_read
        if (is_final and difference.harm is not Harm.DOUBLE_WRITE) or takes_amount:
            async for _ in runner.observer.while_repairable(run.change.tables):
                if self._difference(await runner.reread(run)) is None:
                    break
        return await runner.later(run)

    def _kind_of(self, run: Run, difference: Difference) -> Harm | Advisory:
        """A line that accepts what an error leaves must not accept it after a success."""
        outcome = self._outcome(run)
        if difference.harm.needs_decision and outcome.acknowledged[0]:
            return Harm.ALTERED_WRITE
        is_absent = difference.harm is Harm.PARTIAL_WRITE and not outcome.facts
        if is_absent and self._may_tell(run):
            return Advisory.DOUBTFUL_ACKNOWLEDGEMENT
        return difference.harm

    def _may_tell(self, run: Run) -> bool:
        """Return whether the words of the response may report an error that its status does not."""
        return is_page(run.replies[0])

    def _are_notes(self, difference: Difference) -> bool:
        notes = self._runner.observer.relevance.bookkeeping.notes_in(self._whole.change)
        return all(not place.row and place.table in notes for place in difference.places)

    def _is_bookkeeping(self, difference: Difference, run: Run) -> bool:
        records = {*self._outcome(run).facts, *self._outcome(self._whole).facts}
        return records.isdisjoint(difference.places)

    async def _retried(self, run: Run) -> Run:
        """Send the write again, as its user would."""
        for _ in range(3):
            run = await self._runner.extended(run, self._write)
            if not is_broken(run.replies[-1]):
                break
        return run

    async def _judge_retry(self, alarm: Alarm, before: Difference) -> list[Alarm]:
        """Retry the write in the state that it has left, and compare it with the whole write."""
        runner, part = self._runner, self._outcome(alarm.run)
        if before.needs_read and part.facts and not self._may_matter(part):
            return []
        retried = at_once = await self._retried(alarm.run)
        if runner.is_patient:
            retried = await self._after_repairs_of_retry(retried)
        view = await self._views.read(retried.stage)
        is_locked_out = await self._is_locked_out(alarm, retried)
        if (found := await self._difference_of_retry(retried)) is None:
            was_wrong = retried is not at_once and await self._difference_of_retry(at_once)
            return [replace(alarm, kind=Advisory.REPAIRED)] if was_wrong else []
        if is_locked_out:
            return [] if before.needs_read else [alarm]
        alarm = replace(alarm, references={**alarm.references, "retried": retried})
        outcome, whole = self._outcome(retried), self._outcome(self._whole)
        lost = taken_again(part, outcome, whole)
        if is_unbalanced(part, whole):
            lost = taken_amounts(part, whole)
        if found.needs_read:
            orders = [(self._write,), (self._write, self._write)]
            if not (discrepancy := await self._views.discrepancy(view, self._start, orders)):
                is_routine = self._is_bookkeeping(found, retried) and not lost
                kind = Excuse.BOOKKEEPING if is_routine else alarm.kind
                return [replace(alarm, kind=kind, places=found.places)]
            alarm = replace(alarm, discrepancy=discrepancy)
            runs = (retried, self._whole, self._twice[-1])
            found = judge_retry(*(self._outcome(e).with_bookkeeping() for e in runs)) or found
        if lost:
            return [replace(alarm, kind=Harm.LOST_AMOUNT, places=lost, counterparts=before.places)]
        alarm = replace(alarm, kind=found.harm, places=found.places, retry=retried.replies[-1])
        rows = (each for each in before.places if each.aspect is Aspect.ADDED)
        missing = [each for each in rows if is_missing(each, part.facts, whole.facts)]
        alarm = replace(alarm, counterparts=missing)
        if outcome.acknowledged[-1] and self._are_notes(found) and not found.needs_read:
            return [replace(alarm, kind=Advisory.MISSING_NOTE)]
        return [alarm]

    def _may_matter(self, part: RunOutcome) -> bool:
        """Return whether a retry or a read can show that some wrong bookkeeping does harm."""
        has_view = any(read.is_view for read in self._runner.session.reads)
        return has_view or any(is_amount(place, part.facts) for place in part.facts)

    async def _after_repairs_of_retry(self, retried: Run) -> Run:
        """A sweeper may finish the first attempt, which leaves the write stored twice."""
        runner = self._runner
        async for _ in runner.observer.while_repairable(retried.change.tables):
            if self._outcome(retried).has_effect_of(self._outcome(self._whole)):
                break
            retried = await runner.reread(retried)
        return retried

    async def _is_locked_out(self, alarm: Alarm, retried: Run) -> bool:
        """Return whether the retry is refused without the remainder too, as if logged out."""
        runner, session = self._runner, self._runner.session
        has_restarted = alarm.trial.method is not Method.LOST_ANSWER
        if self._outcome(retried).acknowledged[-1] or not (has_restarted and session.may_restore):
            return False
        await session.return_to(retried.end._replace(contents=retried.stage.contents))
        return not self._entry.acknowledgement.matches(
            await runner.send(retried.stage, self._write)
        )

    async def _difference_of_retry(self, retried: Run) -> Difference | None:
        """This may replace the state of the tables."""
        runner, outcome = self._runner, self._outcome

        def difference() -> Difference | None:
            twice = self._twice[-1] if self._twice else self._whole
            return judge_retry(outcome(retried), outcome(self._whole), outcome(twice))

        if (
            difference()
            and self._starts != self._services.starts
            and not await self.run_references()
        ):
            raise Void
        while difference() and len(self._twice) < 2:
            self._twice.append(await runner.in_order(self._start, (self._write, self._write)))
            runner.observer.relevance.learn_repetition(
                self._twice[0].change, self._twice[-1].change
            )
        return difference()


def _points_of_request(whole: Run, ledger: Ledger) -> list[Point]:
    """Return the points at which a write is stopped. Only an incident stops its job.

    A job may be delivered again minutes later, so the trials leave out what workers send.
    """
    points, entry = list(points_of(whole.trace)), whole.writes[0].entry
    in_time = [each for each in points if each.statement.time <= whole.answered]
    # A quick job may precede the response in one run, also on a node that has a port.
    of_job = (e for e in whole.trace if e.sql and ledger.kinds_of([e]) & entry.late.commits)
    called = {node.machine for node in entry.call.nodes}
    workers = {*ledger.workers, *(each.sender for each in of_job if each.sender not in called)}
    # A server behind a proxy may do a job too, but the first commit is that of the request.
    workers -= {e.sender for e in Commits().new_in(whole.trace)[:1]}.difference(ledger.workers)
    own = [
        e for e in (in_time if entry.late.tables else points) if e.statement.sender not in workers
    ]
    # If only nodes without a port store something, they may get the request over a Unix socket.
    return own if any(e.statement.changes or e.statement.commits for e in own) else in_time


def _may_block_retry(part: RunOutcome) -> bool:
    """Return whether a write has added bookkeeping, which may be its idempotency key.

    One that has removed some may have used up the token of its form, which a user fetches again.
    """
    aspects = {place.aspect for place in part.all_facts}
    return Aspect.ADDED in aspects and Aspect.REMOVED not in aspects
