"""The loop of one trial: the judge names a need, the gatherer meets it, and the record has both."""

import asyncio
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import nullcontext
from dataclasses import replace
from typing import Any, Protocol

from planc_runtime.engine.stopwatch import spending
from planc_runtime.plan.values.excerpts import EXAMINED, redacted
from planc_runtime.races.act.injection import restart, restart_all, start_exited
from planc_runtime.races.act.overtaking import EarlyRepetition, HoldWithoutRival, empty_cache
from planc_runtime.races.act.routine import perform
from planc_runtime.races.evidence.serial_reads import failing_reads, learn_failing_reads
from planc_runtime.races.judge.alarms import Alarm
from planc_runtime.races.judge.rulings import Ruling
from planc_runtime.races.record.attempts import Attempt
from planc_runtime.races.record.calls import Start, views_among
from planc_runtime.races.record.entries import Abandoned, Answered, Quoted, TrialBegun
from planc_runtime.races.record.facts import EqualRuns, SentTwice, SessionState, ViewInSeries
from planc_runtime.races.record.needs import (
    Alone,
    AtRest,
    CacheUses,
    Confirm,
    EmptyCache,
    FailingAfterOrders,
    FailingReads,
    FailsAfterRestore,
    FurtherTimers,
    HeldAlone,
    Need,
    NeedOfReads,
    NeedOfRuns,
    NeedOfTables,
    NewReferences,
    Perform,
    Read,
    ReadInSeries,
    RepairPause,
    RepeatableRun,
    RepeatBeforeJob,
    Reread,
    Restart,
    Retry,
    RetryWithoutRemainder,
    ReturnTo,
    SerialOrders,
    StartExited,
    StatementsSoFar,
    SwitchToFreshRecords,
    Twice,
    Violations,
    Wait,
    WereNamed,
)
from planc_runtime.races.record.runs import Run, Violation
from planc_runtime.races.record.sql_traces import named_in
from planc_runtime.races.record.trials import NoFreshRecords, Subject, Trial
from planc_runtime.races.stack.services import Services
from planc_runtime.races.stack.stages import StagedRun, staged
from planc_runtime.races.stack.trial_logs import TrialLogs
from planc_runtime.races.study.cache_entries import CacheEntries
from planc_runtime.races.study.repeatability import repeatable_run
from planc_runtime.races.study.serial_runs import Runner
from planc_runtime.results.progress_messages import Phase
from planc_vocabulary.overlaps import Harm


class Performer(Protocol):
    """The subject of a trial, as far as only it knows how to meet a need."""

    @property
    def subject(self) -> Subject: ...

    @property
    def cache(self) -> CacheEntries: ...

    async def run_references(self) -> bool:
        """Make the runs that trials are compared with, and return whether that was possible."""

    async def perform(self, need: Perform) -> Attempt: ...

    async def switch_to_fresh_records(self) -> bool: ...


class Gatherer:
    def __init__(self, runner: Runner, services: Services, logs: TrialLogs) -> None:
        self._runner, self._services, self._logs = runner, services, logs
        self._observer, self._journal = runner.observer, runner.observer.journal
        self.on_report: Callable[[], None] = lambda: None
        """It is called as soon as the results have a new alarm."""
        self.on_suspicion: Callable[[Alarm, bool], None] = lambda *_: None
        """It gets each suspicion, and gets it again with True if its trial withdraws it."""
        self._pauses: AsyncIterator[None] | None = None
        self._serial_run: StagedRun | None = None

    async def ruling_on(self, performer: Performer, trial: Trial) -> Ruling:
        """Raises RestoreFailed, DatabaseError and StepFailed."""
        journal, judge, now = self._journal, self._journal.judge, self._observer.now
        self.note_session()
        self._logs.mark()
        journal.add(TrialBegun(performer.subject, trial, now()))
        unconfirmed, earlier = len(judge.results.tally.unconfirmed), len(judge.results.suspicions)
        try:
            while isinstance(need := judge.step, Need):
                reported, suspected = len(judge.results.reported), len(judge.results.suspicions)
                journal.add(await self._answered(need, performer))
                self._take_up([alarm for _, alarm in judge.results.reported[reported:]])
                for alarm in judge.results.suspicions[suspected:]:
                    self.on_suspicion(alarm, False)
        except BaseException:
            journal.add(Abandoned())
            raise
        finally:
            self._runner.is_patient = False
        self._quote(judge.results.tally.unconfirmed[unconfirmed:])
        assert isinstance(judge.step, Ruling)
        if not any(each.fails for each in judge.step.alarms):
            for alarm in judge.results.suspicions[earlier:]:
                self.on_suspicion(alarm, True)
        return judge.step

    def note_session(self) -> None:
        session, invariants = self._runner.session, self._runner.invariants
        state = SessionState(
            reads=tuple(session.reads),
            writes=tuple(session.writes),
            may_restore=session.may_restore,
            has_invariants=bool(invariants.checks),
            broken_invariants=frozenset(invariants.tally.broken),
            starts=self._services.starts,
            clusters={each.machine: each.cluster for each in self._services.topology.nodes()},
            workers=frozenset(self._services.workers),
            idle=frozenset(session.job_finder.periodic_writes.idle),
        )
        if state != self._observer.known.session:
            self._journal.add(state)

    def _take_up(self, alarms: Sequence[Alarm]) -> None:
        """Stop checking what some new alarms have shown to be broken."""
        session = self._runner.session
        for alarm in alarms:
            if isinstance(alarm.kind, Violation):
                self._runner.invariants.tally.broken.add(alarm.location)
            if not session.may_restore:
                session.reads = [each for each in session.reads if each not in alarm.broken]
        if alarms:
            self._quote(alarms)
            self.on_report()

    def _quote(self, alarms: Sequence[Alarm]) -> None:
        statements = (each for alarm in alarms for _, each in alarm.order if each.sql)
        texts = {(e.connection, e.time): redacted(e.sql[:EXAMINED]) for e in statements}
        errors = (each for each in alarms if each.kind is Harm.SERVER_ERROR)
        logged = {each.run.began: self._logs.errors_since_mark() for each in errors}
        if texts or logged:
            self._journal.add(Quoted(texts, logged))

    async def _answered(self, need: Need[Any], performer: Performer) -> Answered:
        answer, lacks_fresh_records = None, False
        try:
            answer = await self._meet(need, performer)
        except NoFreshRecords:
            lacks_fresh_records = True
        self.note_session()
        return Answered(
            type(need), need.question, self._observer.now(), answer, lacks_fresh_records
        )

    async def _meet(self, need: Need[Any], performer: Performer) -> object:
        match need:
            case Perform():
                return await performer.perform(need)
            case Confirm():
                self._runner.is_patient = True
                return await performer.run_references()
            case NewReferences():
                return await performer.run_references()
            case SwitchToFreshRecords():
                return await performer.switch_to_fresh_records()
            case Wait(seconds, is_for_repair):
                with spending(Phase.REPAIRS) if is_for_repair else nullcontext():
                    await asyncio.sleep(seconds)
                return None
            case RepairPause():
                return await self._pause(need)
            case Restart() | StartExited():
                await self._start_nodes(need)
                return None
            case _ if isinstance(need, NeedOfTables):
                return await self._of_tables(need)
            case _ if isinstance(need, NeedOfReads):
                return await self._of_reads(need, performer)
        assert isinstance(need, NeedOfRuns)
        return await self._of_runs(need, performer.subject)

    async def _pause(self, need: RepairPause) -> bool:
        if need.is_first or self._pauses is None:
            self._pauses = self._observer.while_repairable(need.tables)
        return await anext(self._pauses, False) is None

    async def _start_nodes(self, need: Restart | StartExited) -> None:
        runner, services = self._runner, self._services
        if need.machines is None:
            await restart_all(runner, services)
        elif isinstance(need, StartExited):
            await start_exited(runner, services, need.machines)
        else:
            await restart(runner, services, list(map(services.topology.node_on, need.machines)))

    async def _of_tables(self, need: NeedOfTables) -> object:
        runner, session = self._runner, self._runner.session
        match need:
            case Reread(run):
                return await runner.reread(staged(run))
            case AtRest(run):
                return await runner.later(staged(run))
            case ReturnTo(run):
                await session.return_to(staged(run).end)
                return None
            case StatementsSoFar():
                return tuple(self._observer.statements)
            case WereNamed(tables, since):
                return bool(
                    named_in((e for e in self._observer.statements if e.time > since), tables)
                )
            case Violations(run):
                return await runner.violations(staged(run))
            case FurtherTimers(places, runs):
                statements = [*run.statements for run in runs]
                finder = session.job_finder
                return await finder.finds_further_periodic_writes(
                    places, statements, session.writes
                )

    async def _of_reads(self, need: NeedOfReads, performer: Performer) -> object:
        runner, subject = self._runner, performer.subject
        match need:
            case Read(run, reads):
                return await runner.read(staged(run).stage, reads)
            case ReadInSeries(start, order, is_new_run):
                if is_new_run or self._serial_run is None:
                    self._serial_run = await runner.in_order(start, order)
                view = await runner.read(self._serial_run.stage, views_among(runner.session.reads))
                self._observer.learn(ViewInSeries(subject.number, start, order, view))
                return None
            case FailingReads(run, reads):
                return await failing_reads(runner, staged(run).stage, reads)
            case FailsAfterRestore(read):
                stage = await runner.session.stage(Start(read.works_at, is_fresh=False))
                return bool(await failing_reads(runner, stage, [read]))
            case FailingAfterOrders(start, orders):
                await learn_failing_reads(runner, subject, start, orders)
                return None
            case CacheUses(run, read):
                return await performer.cache.uses_of(staged(run).stage, read)

    async def _of_runs(self, need: NeedOfRuns, subject: Subject) -> object:
        runner = self._runner
        match need:
            case Alone(start, write):
                return await runner.alone(start, write)
            case RepeatableRun(entry):
                return await repeatable_run(runner, entry)
            case Twice():
                await self._send_twice(need, subject)
                return None
            case SerialOrders():
                return await self._serial_orders(need)
            case Retry(run):
                return await runner.extended(staged(run), run.writes[0])
            case RetryWithoutRemainder(run):
                stage, end = staged(run).stage, staged(run).end
                await runner.session.return_to(end._replace(contents=stage.contents))
                return await runner.send(stage, run.writes[0])
            case EmptyCache(start, write):
                await empty_cache(runner, start, write)
                return None
            case HeldAlone(start, write, point, seconds):
                attempt = await perform(runner, start, [write], HoldWithoutRival(point, seconds))
                assert attempt.run is not None
                return attempt.run.replies[0]
            case RepeatBeforeJob(start, write, in_job):
                return await perform(runner, start, (write, write), EarlyRepetition(in_job))

    async def _send_twice(self, need: Twice, subject: Subject) -> None:
        run = await self._runner.in_order(need.start, (need.write, need.write))
        self._observer.learn(SentTwice(subject.number, run))
        first = self._observer.known.subjects[subject.number].twice[0]
        self._observer.learn(EqualRuns(first.change, run.change))

    async def _serial_orders(self, need: SerialOrders) -> Sequence[Run]:
        runner, start, (a, b) = self._runner, need.start, need.writes
        ab = await runner.then(only_a := await runner.in_order(start, [a]), b)
        ba = await runner.then(only_b := await runner.in_order(start, [b]), a)
        serial = only_a, only_b, ab, replace(ba, writes=need.writes, replies=ba.replies[::-1])
        for old, new in zip(need.earlier, serial, strict=False):
            self._observer.learn(EqualRuns(old.change, new.change))
        return serial
