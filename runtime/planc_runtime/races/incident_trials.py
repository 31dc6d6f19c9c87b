"""The trials in which one write meets one incident. The stack recovers, and the tables are judged.

A restart is slow, so one write, the *witness*, meets what depends more on the stack than on the
write: the crash of a database, a new version, and a start of the service during an outage.
"""

import asyncio
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Self

from planc_runtime.databases.contents import DatabaseError
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.errors import StepFailed
from planc_runtime.interfaces.client import Reply
from planc_runtime.plan.statements.actions import Fault
from planc_runtime.races.answers import is_broken, is_throttled
from planc_runtime.races.broken_reads import distinct
from planc_runtime.races.changes import Aspect, Place, tables_at
from planc_runtime.races.incident_timing import OUTAGE, IncidentTiming
from planc_runtime.races.incidents import (
    LONGEST_REPAIR,
    Incidents,
    LostJob,
    NoRecovery,
    WholeRecovery,
)
from planc_runtime.races.interruption_trials import Interruptions
from planc_runtime.races.job_claims import busy_moment
from planc_runtime.races.lost_jobs import undone
from planc_runtime.races.oracle import Difference, RunOutcome
from planc_runtime.races.points import tables_of
from planc_runtime.races.repeatability import repeatable_run
from planc_runtime.races.runs import Run, Runner
from planc_runtime.races.session import NoFreshRecords
from planc_runtime.races.sql_traces import named_in
from planc_runtime.races.stages import Stage, StudiedCall
from planc_runtime.races.stale_reads import StaleReads
from planc_runtime.races.trials import (
    Advisory,
    Alarm,
    Method,
    Needless,
    Rank,
    Round,
    Tally,
    Trial,
    Void,
    unless_missed,
)
from planc_runtime.races.views import View
from planc_vocabulary.overlaps import Harm, Incident

_PATIENCE, _POLL = 30.0, 0.1
"""Seconds in which a write must work again, in addition to the time for some starts."""
_SUCCESSES = 2
"""Each worker of a service may have to notice a broken connection of its own."""
_LAST_ATTEMPT = 0.75
"""The share of its time after which a caller that makes several attempts has sent a retry."""


class IncidentTrials(Interruptions):
    def __init__(self, runner: Runner, incidents: Incidents, tally: Tally, whole: Run) -> None:
        super().__init__(runner, incidents.services, tally, whole)
        self._incidents = incidents
        self._stale_reads = StaleReads(runner, incidents, self._write)
        self._was_disturbed = False
        self._sound_reads: list[StudiedCall] = []
        self._running: list[ClusterNode] = []
        """The services that were up before the incident. One may exit because of it."""
        self.pending = []

    def plan(self, *, is_witness: bool) -> Self:
        """Choose its trials. That asks the nodes for their ports, which is slow."""
        self.pending = [
            trial
            for turn, fault in enumerate(self._incidents.faults)
            for trial in self._trials(fault, turn, is_witness=is_witness)
            if trial.is_thorough or not self._incidents.is_slow(fault)
        ]
        return self

    def _trials(self, fault: Fault, turn: int, *, is_witness: bool) -> Iterator[Trial]:
        """Those that restart the service come last, because they may end its sessions."""
        trial = Trial(Method.INCIDENT, Rank(Round.INCIDENTS, turn=turn), incident=fault)
        if fault.kind != Incident.UPGRADE and self._incidents.hits_worker(fault, self._entry):
            # Only a write with a job reaches a worker, unless the block has no such write.
            has_job = bool(self._entry.late.places)
            is_substitute = is_witness and not any(
                e.late.places for e in self._runner.session.writes
            )
            if has_job and fault.kind in (Incident.CRASH, Incident.RESTART):
                yield trial._replace(is_of_worker=True)
            if has_job and fault.kind == Incident.RESTART:
                yield trial._replace(is_of_worker=True, is_between_statements=True)
            if is_substitute or (has_job and fault.kind != Incident.CRASH):
                yield trial
            return
        yield trial
        if fault.kind not in (Incident.PAUSE, Incident.ISOLATE):
            rank = Rank(Round.RESTARTS if is_witness else Round.MORE_RESTARTS, turn=turn)
            yield trial._replace(rank=rank, is_thorough=True)

    async def attempt(self, trial: Trial) -> list[Alarm]:
        try:
            return await self._attempt(trial)
        except Needless:
            raise
        except Void:
            # The late work of the last run may have held a lock, or the hold caused a timeout.
            await asyncio.sleep(OUTAGE)
            assert trial.incident is not None
            is_crash = trial.incident.kind == Incident.CRASH and not trial.is_of_worker
            return await self._attempt(trial._replace(is_thorough=trial.is_thorough or is_crash))

    async def _attempt(self, trial: Trial, stall: float | None = None) -> list[Alarm]:
        runner, fault = self._runner, trial.incident
        assert fault is not None
        nodes = self._incidents.nodes_of(fault)
        if self._starts != self._services.starts and not await self.run_references():
            raise Void
        moment = None
        if trial.is_between_statements:
            machines = {node.machine for node in nodes}
            if (moment := busy_moment(self._whole, machines, runner.session.ledger)) is None:
                raise Needless
        if trial.is_thorough and (runner.is_patient or not self._sound_reads):
            self._sound_reads = await self._working_reads()
        others = await self._other_writes(trial)
        stage, old_view = await self._prepare(trial, fault)
        starts, failed_after = self._services.starts, None
        self._running = [each for each in self._services.nodes if each.running]
        timing = IncidentTiming(runner, self._incidents, self._whole, stage, nodes)
        self._was_disturbed = not trial.is_of_worker
        if moment:
            reply = await timing.before_stop_at(moment)
        elif trial.is_of_worker:
            reply = await timing.before_end_in_job(fault.kind)
        elif fault.kind == Incident.PAUSE:
            reply, failed_after = await timing.in_stall(stall or self._incidents.seconds_of(fault))
        elif fault.kind == Incident.ISOLATE:
            reply = await timing.in_isolation()
        elif fault.kind == Incident.RESTART:
            reply = await timing.in_outage(trial)
        else:
            stop, self._was_disturbed = await timing.before_end(trial), False
            if stop.miss:
                return await self._judge_undisturbed(trial, stage, stop)
            reply = stop.reply
        if starts != self._services.starts:
            await runner.sender.close()
        run = await self._read_outcome(stage, reply, fault)
        if trial.is_of_worker:
            # A job that has been queued twice looks right once the first of them is done.
            run = await runner.later(run)
        alarm = Alarm(Advisory.REMAINDER, self._entry, trial, run, (), {"whole": self._whole})
        alarms = await self._judge_and_recover(alarm, nodes, old_view, others)
        if failed_after and stall is None and self._difference(run):
            # The caller has given up its retries. A shorter stall lets the last of them succeed.
            with suppress(Void):
                shorter = await self._attempt(trial, _LAST_ATTEMPT * failed_after)
                if any(each.fails for each in shorter):
                    return shorter
            return alarms
        return self._with_excuse(alarm, alarms)

    async def _other_writes(self, trial: Trial) -> list[IncidentTrials]:
        """Return the other writes that must work after a trial, as they did before it.

        What an incident breaks for them does not depend on the write that is sent during it. So
        they are checked after the first such trial, and in each confirmation.
        """
        runner, undisturbed = self._runner, self._incidents.undisturbed
        if not runner.is_patient and _whole_recovery(trial) in self._incidents.precedents:
            return []
        others = []
        for entry in runner.session.writes:
            if entry is self._entry or entry in self._tally.unrepeatable:
                continue
            whole = undisturbed.get(entry)
            is_outdated = whole and whole.stage.start.is_fresh != entry.needs_fresh_records
            # A confirmation follows a restart, after which the connections must be opened again.
            if runner.is_patient or is_outdated or entry not in undisturbed:
                undisturbed[entry] = await repeatable_run(runner, entry)
            if whole := undisturbed[entry]:
                others.append(IncidentTrials(runner, self._incidents, self._tally, whole))
        return others

    async def _prepare(self, trial: Trial, fault: Fault) -> tuple[Stage, View]:
        """Also return the answers of the reads that have filled a cache, if one may be hit."""
        may_be_stale = not trial.is_thorough and self._incidents.may_hit_cache(fault, self._entry)
        if may_be_stale and await self._stale_reads.run_references(self._start):
            return await self._stale_reads.fill(self._start)
        return await self._runner.session.stage(self._start), {}

    async def _judge_and_recover(
        self,
        alarm: Alarm,
        nodes: Sequence[ClusterNode],
        old_view: View,
        others: Sequence[IncidentTrials],
    ) -> list[Alarm]:
        runner, run = self._runner, alarm.run
        alarms = await self._judge(alarm)
        recoveries = {NoRecovery(node.machine) for node in nodes}
        if recoveries & self._incidents.precedents:
            # That is reported already, and waiting for it again would cost a minute per write.
            await self._restart_all()
        if old_view and self._is_acknowledged(run) and not any(each.fails for each in alarms):
            alarms += await self._judge_cache(alarm, old_view)
        remainder = next((e for e in alarms if e.kind is Advisory.REMAINDER), None)
        view = await self._view_of_job(remainder) if remainder else {}
        if not alarms:
            view = await self._view_of(run)
        try:
            failure = await self._await_recovery(alarm)
        except Void as miss:
            return unless_missed(alarms, miss)
        if not failure:
            if not alarms:
                alarms = await self._judge_reads(alarm, _without_expiring(view))
            if remainder and (difference := self._difference(remainder.run)):
                alarms.remove(remainder)
                alarms += await self._judge_remainder(remainder, difference, view)
            if runner.invariants.checks and not run.stage.start.is_fresh:
                await runner.session.return_to(run.end)
                alarms += alarm.of_violations(await runner.violations(run))
            # They come last, because no restore undoes what they do to the cache of a read.
            failure = await self._await_other_writes(alarm, others)
        if failure:
            if runner.is_patient:
                self._incidents.precedents |= recoveries
            await self._restart_all()
            alarms.append(failure)
        return alarms

    async def _read_outcome(self, stage: Stage, reply: Reply, fault: Fault) -> Run:
        """A database without a readiness probe may still be starting. Raises StepFailed."""
        observer = self._runner.observer
        deadline = observer.now() + _PATIENCE
        while observer.now() < deadline:
            with suppress(DatabaseError):
                await observer.databases.read()
                break
            await asyncio.sleep(_POLL)
        ended = {statement.connection for statement in observer.statements}
        run = await self._runner.conclude(stage, [self._write], [reply], ended)
        if gone := sorted(stage.contents.keys() - run.end.contents.keys()):
            raise StepFailed(
                f"after `{fault.describe()}`, the table {gone[0]} is gone with all of its rows",
                help="keep the files of the database in a volume",
            )
        return run

    def _outcome(self, run: Run) -> RunOutcome:
        """A start may clear locks, sessions or caches, which no write of the block is about."""
        records = {table for entry in self._runner.session.writes for table in tables_of(entry)}
        outcome = super()._outcome(run)
        facts = {place: fact for place, fact in outcome.facts.items() if place.table in records}
        for place in (Place(Aspect.ADDED, table) for table in self._logs_of_job):
            if place in outcome.all_facts:
                facts[place] = outcome.all_facts[place]
        return replace(outcome, facts=facts, all_facts=facts)

    @property
    def _logs_of_job(self) -> frozenset[str]:
        """If a worker adds rows to nothing but a log, they are what its job is for."""
        services, job = self._services, self._entry.late
        workers = set(map(services.cluster_of, services.workers))
        has_worker = any(kind.cluster in workers for kind in job.commits)
        # On SQLite, a quick job shares a read with its request, whose records then seem its own.
        has_request = any(not e.sql and e.cluster not in workers for e in job.commits)
        if not has_worker or not (has_request or job.tables.isdisjoint(tables_of(self._entry))):
            return frozenset()
        return job.tables & self._runner.observer.relevance.bookkeeping.logs

    def _is_acknowledged(self, run: Run) -> bool:
        return self._entry.acknowledgement.matches(run.replies[0])

    def _is_of_job(self, run: Run, difference: Difference) -> bool:
        is_late = self._entry.late.tables.issuperset(tables_at(difference.places))
        return is_late and self._is_acknowledged(run)

    def _difference(self, run: Run) -> Difference | None:
        """A job that is done again may leave traces of that, which count if a read shows them."""
        found = super()._difference(run)
        if not (found and found.harm is Harm.UNFINISHED_WRITE and self._is_of_job(run, found)):
            return found
        outcomes = self._outcome(run), self._outcome(self._whole)
        if not found.needs_read and (places := undone(self._entry, found.places, *outcomes)):
            return Difference(Harm.PARTIAL_WRITE, places)
        return replace(found, needs_read=True)

    def _undone_job(self, run: Run) -> Sequence[Place]:
        # A write that has just turned to fresh records has no run to be compared with yet.
        found = self._difference(run) if run.stage.start == self._whole.stage.start else None
        is_missing = found and found.harm is Harm.PARTIAL_WRITE and self._is_of_job(run, found)
        return found.places if found and is_missing else ()

    async def _after_job(self, run: Run, seconds: float) -> Run:
        """Wait for a job, which may be delivered again once its lease has ended."""
        now = self._runner.observer.now
        deadline = now() + seconds
        while self._undone_job(run) and now() < deadline:
            await self._start_exited()
            await asyncio.sleep(2 * _POLL)
            if not self._undone_job(run := await self._runner.reread(run)):
                return await self._runner.later(run)
        return run

    async def _start_exited(self) -> None:
        if exited := [each for each in self._running if each.killed or not each.running]:
            await self._services.restart_in_order(exited)
            await self._runner.sender.close()

    async def _judge(self, alarm: Alarm) -> list[Alarm]:
        """Reads and the retry have to wait, because the service may not have recovered yet."""
        run, observer = alarm.run, self._runner.observer
        if (first := self._difference(run)) is None:
            return []
        # A job that is left behind would disturb the next trial, so no attempt may be hasty.
        may_come = bool(self._services.uncalled_by([self._entry.call]))
        job = LostJob(self._entry.late.tables, _crashes_worker(alarm.trial))
        if self._runner.is_patient:
            observer.clear()
            run = await self._after_repairs(run, first)
            may_come |= bool(named_in(observer.statements, run.change.tables))
        if may_come and self._undone_job(run):
            is_known = job in self._incidents.precedents
            run = await self._after_job(run, OUTAGE if is_known else LONGEST_REPAIR)
            if self._undone_job(run):
                self._incidents.precedents.add(job)
        if (difference := self._difference(run)) is None:
            repaired = replace(alarm, kind=Advisory.REPAIRED, places=first.places)
            return [repaired] if self._runner.is_patient else []
        alarm = replace(alarm, run=run, places=difference.places)
        has_failed = not self._is_acknowledged(run)
        if difference.harm.needs_decision and (has_failed or difference.needs_read):
            return [alarm]
        if _crashes_worker(alarm.trial) and self._undone_job(run):
            # Many queues drop such a job on purpose, because it may not be safe to run it twice.
            return [replace(alarm, kind=Harm.LOST_JOB)]
        return [replace(alarm, kind=self._kind_of(run, difference))]

    async def _judge_cache(self, alarm: Alarm, old_view: View) -> list[Alarm]:
        if (lag := await self._stale_reads.lag(alarm.run.stage, old_view)) is None:
            return []
        if lag.has_ended:
            return [replace(alarm, kind=Advisory.REPAIRED, discrepancy=lag.discrepancy)]
        read = lag.discrepancy.read
        return [replace(alarm, kind=Harm.STALE_READ, culprit=read, discrepancy=lag.discrepancy)]

    async def _view_of_job(self, remainder: Alarm) -> View:
        difference = self._difference(remainder.run)
        is_of_job = difference and self._is_of_job(remainder.run, difference)
        return await self._views.read(remainder.run.stage) if is_of_job else {}

    async def _judge_remainder(self, alarm: Alarm, found: Difference, view: View) -> list[Alarm]:
        if view:
            return await self._judge_as_it_is(alarm, found, view)
        # Fresh records cannot be brought back once the service has recovered.
        if self._is_acknowledged(alarm.run) or self._start.is_fresh:
            return [alarm]
        await self._return_to(alarm.run)
        return await self._judge_retry(alarm, found)

    def _kind_of(self, run: Run, difference: Difference) -> Harm | Advisory:
        """Only the plan can say whether a table that looks like a log must have each row once."""
        is_in_log = self._logs_of_job.issuperset(tables_at(difference.places))
        if is_in_log and self._is_acknowledged(run):
            is_missing = difference.harm is Harm.PARTIAL_WRITE
            return Harm.LOST_JOB if is_missing else Harm.ALTERED_WRITE
        return super()._kind_of(run, difference)

    def _may_tell(self, run: Run) -> bool:
        """A page that came before the fault cannot have reported an error."""
        return self._was_disturbed and super()._may_tell(run)

    async def _working_reads(self) -> list[StudiedCall]:
        stage = (await self._runner.alone(self._start, self._write)).stage
        reads = distinct(self._runner.session.reads)
        broken = await self._broken(stage, reads)
        return [read for read in reads if read not in broken]

    async def _broken(self, stage: Stage, reads: Sequence[StudiedCall]) -> dict[StudiedCall, Reply]:
        replies = {read: await self._runner.sender.send(stage.call_of(read)) for read in reads}
        return {read: reply for read, reply in replies.items() if is_broken(reply)}

    async def _await_other_writes(
        self, alarm: Alarm, others: Sequence[IncidentTrials]
    ) -> Alarm | None:
        """Return the first write that does not work again."""
        for other in others:
            other._running = self._running
            # A rate limit or a lost login says nothing about the recovery.
            with suppress(Void, NoFreshRecords):
                if failure := await other._await_recovery(alarm):
                    return failure
        self._incidents.precedents.add(_whole_recovery(alarm.trial))
        return None

    async def _await_recovery(self, alarm: Alarm) -> Alarm | None:
        """Repeat the write until it and its job work, or return what keeps failing. Raises Void."""
        runner, now = self._runner, self._runner.observer.now
        is_other = alarm.culprit is not self._entry
        reads = self._sound_reads if alarm.trial.is_thorough else ()
        deadline = now() + _PATIENCE + 3 * self._services.longest_start
        successes, pause = 0, _POLL / 4
        while successes < (1 if is_other else _SUCCESSES):
            await self._start_exited()
            run = await self._after_job(await runner.alone(self._start, self._write), _PATIENCE / 2)
            is_refused = not (runner.has_worked(run) or is_broken(run.replies[0]))
            if is_refused and (is_other or self._starts != self._services.starts):
                # This or an earlier restart may have ended the login.
                run = await repeatable_run(runner, self._entry) or run
            broken = {self._entry: run.replies[0]}
            places = self._undone_job(run)
            if places:
                broken = {}
            elif runner.has_worked(run):
                broken = {} if successes else await self._broken(run.stage, reads)
            elif is_throttled(run.replies[0]):
                raise Void
            successes = 0 if broken or places else successes + 1
            if not successes and now() > deadline:
                if is_refused and self._starts != self._services.starts:
                    raise Void
                failure = replace(alarm, kind=Harm.NO_RECOVERY, culprit=self._entry, broken=broken)
                if places:
                    return replace(
                        failure, run=run, places=places, references={"whole": self._whole}
                    )
                return failure
            if not successes:
                await asyncio.sleep(pause := min(2 * pause, OUTAGE))
        return None


def _whole_recovery(trial: Trial) -> WholeRecovery:
    return WholeRecovery(trial.rank.turn, trial.is_thorough, trial.is_of_worker)


def _without_expiring(view: View) -> View:
    """The lag of these reads is reported already."""
    return {read: reply for read, reply in view.items() if not read.expires}


def _crashes_worker(trial: Trial) -> bool:
    return (
        trial.is_of_worker and trial.incident is not None and trial.incident.kind == Incident.CRASH
    )
