"""The trials in which one write meets one incident. The stack recovers, and the tables are judged.

A restart is slow, so one write, the *witness*, meets what depends more on the stack than on the
write: the crash of a database, a new version, and a start of the service during an outage.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.errors import StepFailed
from planc_runtime.interfaces.client import Reply
from planc_runtime.optional.databases.contents import DatabaseError
from planc_runtime.optional.overlaps.answers import is_broken, is_throttled
from planc_runtime.optional.overlaps.broken_reads import distinct
from planc_runtime.optional.overlaps.incidents import Incidents
from planc_runtime.optional.overlaps.interruption_trials import Interruptions
from planc_runtime.optional.overlaps.oracle import Difference, Outcome
from planc_runtime.optional.overlaps.points import Point, commits_of_records, points_of, tables_of
from planc_runtime.optional.overlaps.repeatability import repeatable_run
from planc_runtime.optional.overlaps.runs import Run, Runner
from planc_runtime.optional.overlaps.sql_traces import named_in
from planc_runtime.optional.overlaps.stages import Entry, Stage
from planc_runtime.optional.overlaps.trials import (
    Advisory,
    Alarm,
    Method,
    Rank,
    Round,
    Tally,
    Trial,
    Void,
)
from planc_runtime.plan.actions import Fault
from planc_runtime.plan.upgrades import Upgrade
from planc_vocabulary.overlaps import Harm, Incident

_OUTAGE = 1.0
"""The most seconds for which an outage awaits the answer to its write."""
_PATIENCE, _POLL = 30.0, 0.1
"""Seconds in which a write must work again, in addition to the time for some starts."""
_SUCCESSES = 2
"""Each worker of a service may have to notice a broken connection of its own."""


class IncidentTrials(Interruptions):
    def __init__(
        self, runner: Runner, incidents: Incidents, tally: Tally, whole: Run, *, is_witness: bool
    ) -> None:
        super().__init__(runner, incidents.services, tally, whole)
        self._incidents = incidents
        self._was_disturbed = self._is_polled = False
        self._sound_reads: list[Entry] = []
        self.pending = [
            trial
            for turn, fault in enumerate(incidents.faults)
            for trial in _trials(fault, turn, is_witness=is_witness)
            if trial.is_thorough or not incidents.is_slow(fault)
        ]

    @property
    def _servers(self) -> list[ClusterNode]:
        return list(self._entry.call.nodes)

    async def attempt(self, trial: Trial) -> list[Alarm]:
        try:
            return await self._attempt(trial)
        except Void:
            # The late work of the last run may have held a lock, or the hold caused a timeout.
            await asyncio.sleep(_OUTAGE)
            assert trial.incident is not None
            is_crash = trial.incident.kind == Incident.CRASH
            return await self._attempt(trial._replace(is_thorough=trial.is_thorough or is_crash))

    async def _attempt(self, trial: Trial) -> list[Alarm]:
        runner, fault = self._runner, trial.incident
        assert fault is not None
        nodes = self._incidents.nodes_of(fault)
        if self._starts != self._services.starts and not await self.study():
            raise Void
        if trial.is_thorough and (runner.is_patient or not self._sound_reads):
            self._sound_reads = await self._working_reads()
        stage, starts = await runner.session.stage(self._start), self._services.starts
        self._was_disturbed, self._is_polled = (
            fault.kind in (Incident.PAUSE, Incident.RESTART),
            False,
        )
        if fault.kind == Incident.PAUSE:
            reply = await self._send_in_stall(stage, nodes, self._incidents.seconds_of(fault))
        elif fault.kind == Incident.RESTART:
            reply = await self._send_in_outage(stage, nodes, trial)
        elif (answer := await self._send_before_end(stage, nodes, trial)) is None:
            return []
        else:
            reply = answer
        if starts != self._services.starts:
            await runner.sender.close()
        run = await self._read_outcome(stage, reply, fault)
        alarm = Alarm(Advisory.REMAINDER, self._entry, trial, run, (), {"whole": self._whole})
        alarms = await self._judge(alarm)
        remainder = next((each for each in alarms if self._needs_retry(each)), None)
        if self._incidents.unrecoverable.intersection(nodes):
            # That is reported already, and waiting for it again would cost a minute per write.
            await self._services.restart(self._servers)
            await runner.sender.close()
        if failure := await self._await_recovery(self._sound_reads if trial.is_thorough else ()):
            if runner.is_patient:
                self._incidents.unrecoverable.update(nodes)
            await self._services.restart(self._servers)
            await runner.sender.close()
            return [*alarms, replace(alarm, kind=Harm.NO_RECOVERY, broken=failure)]
        if remainder and (difference := self._difference(remainder.run)):
            await self._return_to(remainder.run)
            alarms = await self._judge_retry(remainder, difference)
        if runner.invariants.checks and not stage.start.is_fresh:
            await runner.session.return_to(run.end)
            alarms += alarm.of_violations(await runner.violations(run))
        return alarms

    async def _send_in_stall(
        self, stage: Stage, nodes: Sequence[ClusterNode], seconds: float
    ) -> Reply:
        async with self._incidents.paused(nodes):
            call = asyncio.create_task(self._runner.send(stage, self._write))
            await asyncio.wait([call], timeout=seconds)
        reply = await call
        # An attempt that the service has given up may still be on its way.
        await asyncio.sleep(self._runner.session.quiet)
        return reply

    async def _send_in_outage(
        self, stage: Stage, nodes: Sequence[ClusterNode], trial: Trial
    ) -> Reply:
        """A service that acknowledges a write without its database has it only in memory."""
        await self._incidents.stop(nodes)
        call = asyncio.create_task(self._runner.send(stage, self._write))
        await asyncio.wait([call], timeout=_OUTAGE + self._whole.answered - self._whole.began)
        is_acknowledged = call.done() and self._entry.acknowledgement.matches(call.result())
        crashed = []
        if is_acknowledged or trial.is_thorough:
            crashed = [node for node in self._mortal_servers() if node not in nodes]
            await self._incidents.crash(crashed)
        if crashed and trial.is_thorough:
            await self._services.start_alone(crashed)
            crashed = []
        await self._services.restart(nodes)
        await self._services.restart(crashed)
        return await call

    def _mortal_servers(self) -> list[ClusterNode]:
        """Return the nodes of the write that the block allows to crash."""
        crashes = [fault for fault in self._incidents.faults if fault.kind == Incident.CRASH]
        mortal = [node for fault in crashes for node in self._incidents.nodes_of(fault)]
        return [node for node in self._servers if node in mortal]

    async def _send_before_end(
        self, stage: Stage, nodes: Sequence[ClusterNode], trial: Trial
    ) -> Reply | None:
        """Return None if the answer waits for the last commit, so that no crash can precede it."""
        runner, watch = self._runner, self._runner.observer.watch
        point = None if trial.is_thorough else self._before_last_commit(nodes)
        hold = await watch.hold(point.matcher()) if watch and point else None
        call = asyncio.create_task(runner.send(stage, self._write))
        try:
            await asyncio.wait(
                [call], timeout=_POLL + 2 * (self._whole.answered - self._whole.began)
            )
            is_early = call.done() if hold else self._commits_late()
            if hold and not is_early:
                await hold.release()
            if not self._entry.acknowledgement.matches(reply := await call):
                raise Void
            if not (trial.is_thorough or is_early or self._entry.late.tables):
                return None
            if isinstance(trial.incident, Upgrade):
                await self._incidents.replace(nodes, trial.incident)
            else:
                await self._incidents.crash(nodes)
        finally:
            if hold:
                await hold.release()
        await self._services.restart(nodes)
        return reply

    def _before_last_commit(self, nodes: Sequence[ClusterNode]) -> Point | None:
        machines = {node.machine for node in nodes}
        points = [e for e in points_of(self._whole.trace) if e.statement.sender in machines]
        if not (commits := list(commits_of_records(points, self._entry))):
            return None
        earlier, connection = points[: points.index(commits[-1])], commits[-1].statement.connection
        return next((e for e in reversed(earlier) if e.statement.connection == connection), None)

    def _commits_late(self) -> bool:
        whole = self._whole
        return not whole.trace or any(e.commits and e.time > whole.answered for e in whole.trace)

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

    def _outcome(self, run: Run) -> Outcome:
        """A start may clear locks, sessions or caches, which no write of the block is about."""
        records = {table for entry in self._runner.session.writes for table in tables_of(entry)}
        outcome = super()._outcome(run)
        facts = {place: fact for place, fact in outcome.facts.items() if place.table in records}
        return replace(outcome, facts=facts, all_facts=facts)

    async def _judge(self, alarm: Alarm) -> list[Alarm]:
        """Reads and the retry have to wait, because the service may not have recovered yet."""
        run, observer = alarm.run, self._runner.observer
        if (first := self._difference(run)) is None:
            return []
        if self._runner.is_patient:
            observer.clear()
            run = await self._after_repairs(run, first)
            self._is_polled = bool(named_in(observer.statements, run.change.tables))
        if (difference := self._difference(run)) is None:
            return [replace(alarm, kind=Advisory.REPAIRED, places=first.places)]
        alarm = replace(alarm, run=run, places=difference.places)
        has_failed = not self._outcome(run).acknowledged[0]
        if difference.harm.needs_decision and (has_failed or difference.needs_read):
            return [alarm]
        return [replace(alarm, kind=self._kind_of(run, difference))]

    def _needs_retry(self, alarm: Alarm) -> bool:
        """Fresh records cannot be brought back once the service has recovered."""
        has_failed = not self._outcome(alarm.run).acknowledged[0]
        return alarm.kind is Advisory.REMAINDER and has_failed and not self._start.is_fresh

    def _kind_of(self, run: Run, difference: Difference) -> Harm | Advisory:
        is_late = self._entry.late.tables.issuperset(place.table for place in difference.places)
        is_unfinished = difference.harm in (Harm.PARTIAL_WRITE, Harm.UNFINISHED_WRITE)
        if is_unfinished and is_late and (self._is_polled or self._services.workers):
            # The job may be delivered again once its lease has ended.
            return Advisory.DOUBTFUL_ACKNOWLEDGEMENT
        return super()._kind_of(run, difference)

    def _may_tell(self, run: Run) -> bool:
        """A page that came before the fault cannot have reported an error."""
        return self._was_disturbed and super()._may_tell(run)

    async def _working_reads(self) -> list[Entry]:
        stage = (await self._runner.alone(self._start, self._write)).stage
        reads = distinct(self._runner.session.reads)
        broken = await self._broken(stage, reads)
        return [read for read in reads if read not in broken]

    async def _broken(self, stage: Stage, reads: Sequence[Entry]) -> dict[Entry, Reply]:
        replies = {read: await self._runner.sender.send(stage.call_of(read)) for read in reads}
        return {read: reply for read, reply in replies.items() if is_broken(reply)}

    async def _await_recovery(self, reads: Sequence[Entry]) -> dict[Entry, Reply]:
        """Repeat the write until it works, and return what keeps failing. Raises Void."""
        runner, now = self._runner, self._runner.observer.now
        deadline = now() + _PATIENCE + 3 * self._services.longest_start
        successes, pause = 0, _POLL / 4
        while successes < _SUCCESSES:
            for node in self._servers:
                await self._start_if_down(node)
            run = await runner.alone(self._start, self._write)
            is_refused = not (runner.has_worked(run) or is_broken(run.replies[0]))
            if is_refused and self._starts != self._services.starts:
                # The restart may have ended the login.
                run = await repeatable_run(runner, self._entry) or run
            failure = {self._entry: run.replies[0]}
            if runner.has_worked(run):
                failure = {} if successes else await self._broken(run.stage, reads)
            elif is_throttled(run.replies[0]):
                raise Void
            successes = 0 if failure else successes + 1
            if failure and now() > deadline:
                if is_refused and self._starts != self._services.starts:
                    raise Void
                return failure
            if failure:
                await asyncio.sleep(pause := min(2 * pause, _OUTAGE))
        return {}


def _trials(fault: Fault, turn: int, *, is_witness: bool) -> Iterator[Trial]:
    """Those that restart the service come last, because they may end its sessions."""
    yield Trial(Method.INCIDENT, Rank(Round.INCIDENTS, turn=turn), incident=fault)
    if fault.kind != Incident.PAUSE:
        rank = Rank(Round.RESTARTS if is_witness else Round.MORE_RESTARTS, turn=turn)
        yield Trial(Method.INCIDENT, rank, incident=fault, is_thorough=True)
