"""The choice of the trials in which one write meets one incident.

A restart is slow, so one write, the *witness*, meets what depends more on the stack than on the
write: the crash of a database, a new version, a start of the service during an outage, and all
calls of the block during an outage.
"""

from collections.abc import Iterator
from dataclasses import replace

from planc_runtime.races.act.incidents import (
    EndAfterAnswer,
    EndInJob,
    Isolation,
    Outage,
    Stall,
    StopOfBusyWorker,
    UnderIncident,
)
from planc_runtime.races.act.job_claims import BusyMoment, busy_moment
from planc_runtime.races.act.routine import perform
from planc_runtime.races.act.whole_session import (
    WITH_WHOLE_SESSION,
    CrowdUnderIncident,
    SessionUnderIncident,
)
from planc_runtime.races.evidence.scenes import Scenes
from planc_runtime.races.record.attempts import Attempt, Miss, Scene
from planc_runtime.races.record.needs import Perform
from planc_runtime.races.record.sql_traces import nests_connections
from planc_runtime.races.record.trials import (
    BlockIncident,
    Method,
    Rank,
    Round,
    SubjectKind,
    Trial,
    as_variation,
)
from planc_runtime.races.search.interruptions import SingleWrite
from planc_runtime.races.search.series import SearchContext
from planc_runtime.races.stack.stages import Stage, StagedRun
from planc_runtime.races.study.cache_filling import CacheFilling
from planc_vocabulary.overlaps import Incident


class IncidentTrials(SingleWrite):
    def __init__(
        self, context: SearchContext, scenes: Scenes, whole: StagedRun, *, is_witness: bool
    ) -> None:
        super().__init__(context, SubjectKind.INCIDENT, whole)
        self._incidents, self._scenes = context.incidents, scenes
        self._filling = CacheFilling(self._runner, self.cache, self._write)
        self.pending = [
            trial
            for fault in self._incidents.all
            for trial in self._trials(fault, is_witness=is_witness)
            if trial.is_thorough or not fault.is_slow
        ]
        if is_witness:
            self.pending += self._trials_of_session()
        if nests_connections(whole.statements, self._services.workers):
            self.pending += self._trial_of_crowd()

    def _trials(self, fault: BlockIncident, *, is_witness: bool) -> Iterator[Trial]:
        """Those that restart the service come last, because they may end its sessions."""
        trial = Trial(Method.INCIDENT, Rank(Round.INCIDENTS, turn=fault.number), incident=fault)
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
        is_variation = not is_witness and self._is_variation(fault)
        yield as_variation(trial) if is_variation else trial
        if fault.kind not in (Incident.PAUSE, Incident.ISOLATE):
            rank = Rank(Round.RESTARTS if is_witness else Round.MORE_RESTARTS, turn=fault.number)
            yield trial._replace(rank=rank, is_thorough=True)

    def _is_variation(self, fault: BlockIncident) -> bool:
        """Return whether the incident of a database can show little that lost answers do not.

        It can if the write also uses another service. A stall can also make it store twice.
        """
        entry = self._entry
        is_of_database = set(fault.machines).issubset(self._services.sql_servers)
        senders = {each.sender for each in entry.statements} - self._services.workers
        is_direct = bool(senders) and senders.issubset(entry.call.machines)
        if not (is_of_database and is_direct) or entry.late.places or entry.sent:
            return False
        if self._cached_reads or len(self._services.stores) > len(self._services.sql_servers):
            return False
        return fault.kind is not Incident.PAUSE or entry.change.is_repeatable

    def _trials_of_session(self) -> Iterator[Trial]:
        """Each dependency gets one, under the incident in which calls fail the soonest."""
        faults, met = self._incidents.all, set[tuple[str, ...]]()
        for fault in (e for kind in WITH_WHOLE_SESSION for e in faults if e.kind is kind):
            is_called = not set(fault.machines).isdisjoint(self._entry.call.machines)
            if not (is_called or self._incidents.hits_worker(fault, self._entry)):
                when = Round.MORE_RESTARTS if fault.machines in met else Round.RESTARTS
                rank = Rank(when, turn=len(faults) + fault.number)
                yield Trial(Method.INCIDENT, rank, incident=fault, has_whole_session=True)
                met.add(fault.machines)

    def _trial_of_crowd(self) -> list[Trial]:
        """A stall lets each copy take a connection from the pool, and none can get its second."""
        faults, servers = self._incidents.all, set(self._services.sql_servers)
        stalls = (e for e in faults if e.kind is Incident.PAUSE and servers.issuperset(e.machines))
        if (stall := next(stalls, None)) is None or not self._runner.session.may_restore:
            return []
        rank = Rank(Round.RESTARTS, turn=2 * len(faults) + stall.number)
        return [
            Trial(Method.INCIDENT, rank, incident=stall, has_whole_session=True, is_crowded=True)
        ]

    async def perform(self, need: Perform) -> Attempt:
        trial, fault, runner, entry = need.trial, need.trial.incident, self._runner, self._entry
        assert fault is not None
        moment = None
        if trial.is_between_statements:
            moment = busy_moment(self._whole, fault.machines, runner.session.ledger)
            if moment is None:
                return Attempt(None, Miss.NEEDLESS)
        needs_reads = trial.is_thorough or trial.has_whole_session
        reads = await self._scenes.sound_reads(entry) if needs_reads else ()
        others = await self._scenes.other_writes(entry) if need.with_other_writes else ()
        if trial.has_whole_session and not trial.is_crowded:
            # The reads of its record need the write, or they would end early with 404.
            after = entry.start._replace(position=runner.session.after(entry))
            stage, cache = await runner.session.stage(after), None
        elif not trial.is_thorough and self._incidents.may_hit_cache(fault, entry):
            stage, cache = await self._filling.prepare(entry.start)
        else:
            stage, cache = await runner.session.stage(entry.start), None
        services, starts = self._services, self._services.starts
        running = [each.machine for each in services.nodes if each.running]
        disturbance = self._disturbance(need, stage, moment)
        attempt = await perform(runner, entry.start, [self._write], disturbance)
        has_uncalled = bool(services.uncalled_by([entry.call]))
        scene = Scene(starts, running, has_uncalled, services.longest_start, reads, others, cache)
        return replace(attempt, scene=scene)

    def _disturbance(self, need: Perform, stage: Stage, moment: BusyMoment | None) -> UnderIncident:
        trial, fault = need.trial, need.trial.incident
        assert fault is not None
        common = self._incidents, fault, self._whole, stage, self._services.starts
        if trial.has_whole_session:
            return (CrowdUnderIncident if trial.is_crowded else SessionUnderIncident)(*common)
        if moment:
            return StopOfBusyWorker(*common, moment)
        if trial.is_of_worker:
            return EndInJob(*common)
        match fault.kind:
            case Incident.PAUSE:
                return Stall(*common, need.stall or self._incidents.seconds_of(fault))
            case Incident.ISOLATE:
                return Isolation(*common)
            case Incident.RESTART:
                return Outage(*common, trial.is_thorough)
            case Incident.CRASH | Incident.UPGRADE:
                return EndAfterAnswer(*common, trial.is_thorough)
