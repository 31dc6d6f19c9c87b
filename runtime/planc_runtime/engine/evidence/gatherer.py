"""The gathering of the evidence that the judge asks for.

It sends requests and appends what came of them. It never learns a verdict.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from planc_runtime.engine.evidence.convergence_retries import Convergence
from planc_runtime.engine.evidence.final_reads import FinalReads
from planc_runtime.engine.evidence.queue_drain import QueueDrain
from planc_runtime.engine.judge import needs
from planc_runtime.engine.judge.checker_runner import run_checker
from planc_runtime.engine.record.entries import CallsRead, CatchUp, Gathered, Obtained, Sessions
from planc_runtime.engine.record.facts import ReadBack, Rules
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.client_sessions import session_links
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.usercode.dispatcher import UserCode
from planc_runtime.history import History
from planc_runtime.history.verdict import Verdict
from planc_vocabulary.final_read_properties import NEED_FINAL_READS
lazy from planc_runtime.engine.evidence.baseline_store import BaselineStore, store_for
lazy from planc_runtime.engine.evidence.own_models import as_client_operations
lazy from planc_runtime.engine.usercode.loader import load_reference

_SURVIVOR_TIMEOUT = 5.0
"""Seconds to wait for a restarted cluster if the property itself requires no final reads."""


@dataclass(frozen=True, slots=True)
class Gatherer:
    config: ScenarioConfig
    recorder: Recorder
    phases: RunPhases
    user_code: UserCode
    final_reads: FinalReads
    queue_drain: QueueDrain
    convergence: Convergence

    async def prepare_for_data(self) -> None:
        """Learn what any check of data needs to know about the faults."""
        reads = self.final_reads
        if reads.faults.all and reads.client_factory.topology.may_be_sharded:
            await reads.lookups().for_data()

    async def gather(self, need: needs.Need[Any]) -> None:
        obtained = await self._obtain(need)
        self.recorder.run_results.append(Gathered(*need.key, obtained))
        self._note_read_back()

    def begin_afresh(self) -> None:
        """Give the next check the whole time to converge, because the plan has acted."""
        self.convergence.begin_afresh()
        if self.recorder.run_results.record.read_back.probe_rounds:
            self._note_read_back()

    def _note_read_back(self) -> None:
        doubts, lags = self.final_reads.replica_doubts, self.final_reads.probe_lags
        rounds, seconds = sum(each.rounds for each in lags), sum(each.seconds for each in lags)
        absence = max((each.last_miss - each.first_miss for each in lags), default=0.0)
        delay = self.convergence.extender.overload.explain_delay(lags[0].first_miss) if lags else ""
        read_back = ReadBack(tuple(doubts), rounds, seconds, absence, delay)
        self.recorder.run_results.record.note(read_back)

    async def _obtain(self, need: needs.Need[Any]) -> Obtained:
        reads = self.final_reads
        match need:
            case needs.ReadsOfLoads():
                return await reads.read_finals(each_node=need.each_node)
            case needs.ReadsOfCalls():
                await reads.read_finals_of_calls(each_node=need.each_node)
            case needs.CallHistories():
                return _calls_read(await reads.read_called())
            case needs.Drain():
                await self.queue_drain.drain()
            case needs.Survivors():
                await self._read_survivors(need)
            case needs.OwnersOfData():
                await reads.lookups().for_bystanders()
            case needs.RepeatedReads():
                return await self.convergence.repeat_reads(need)
            case needs.RepeatedCallReads():
                return _calls_read(*await self.convergence.repeat_reads_of_calls(need))
            case needs.SessionsOfClients():
                return Sessions(dict(session_links(reads.oplog.history, self.phases.workloads)))
            case needs.OwnModel():
                return await self._search(need)
            case needs.StoredBaseline():
                return self._baselines(need.name).read()
            case needs.KeptBaseline():
                return self._baselines(need.name).save(need.runs)
        return None

    async def _read_survivors(self, need: needs.Survivors) -> None:
        await self.final_reads.read_survivors(
            need.unread, _SURVIVOR_TIMEOUT, spans_restart=need.spans_restart
        )
        if need.with_queues:
            await self.queue_drain.drain()

    async def _search(self, need: needs.OwnModel) -> Verdict:
        """Run a checker with the plan's model, wherever the user's code runs."""
        history, folders = need.history, self.user_code.folders()
        if need.prop not in NEED_FINAL_READS:
            history = as_client_operations(history, self.phases.workloads)
        if verdict := await self.user_code.check_history(need.prop, history, need.model, folders):
            return verdict
        options, rules = {"model": load_reference(need.model, folders)}, self._rules
        return run_checker(need.prop, history, options, rules, measures_power=need.measures_power)

    @property
    def _rules(self) -> Rules:
        return self.recorder.run_results.record.rules

    def _baselines(self, name: str) -> BaselineStore:
        return store_for(self.config, self.final_reads.world, self.recorder, name)


def _calls_read(histories: Iterable[History], catch_up: CatchUp | None = None) -> CallsRead:
    return CallsRead(tuple(tuple(each) for each in histories), catch_up)
