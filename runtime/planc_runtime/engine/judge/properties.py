"""Evaluation of `history is PROPERTY` on the recorded operation history."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Any

from planc_runtime.checkers import NEED_FINAL_READS, NEED_FINAL_READS_OF_EACH_NODE
from planc_runtime.checkers.durability_coverage_check import Fault
from planc_runtime.checkers.probe_evidence import on_route, probe_histories, voided_probes
from planc_runtime.checkers.verdicts import vacuous
from planc_runtime.engine.evidence.convergence_retries import Convergence
from planc_runtime.engine.evidence.final_reads import FinalReads
from planc_runtime.engine.evidence.queue_drain import QueueDrain
from planc_runtime.engine.judge.checker_runner import run_checker
from planc_runtime.engine.judge.combinators import OPPOSITE
from planc_runtime.engine.judge.fault_evidence import (
    OF_MESSAGES,
    faults_of,
    holds_across,
    lacks_sessions,
    lacks_survivors,
    locked_across,
)
from planc_runtime.engine.judge.leases import Leases, as_doubt_about_sessions
from planc_runtime.engine.judge.selection import no_mark, shared_history
from planc_runtime.engine.nodes.cluster_links import lone_nodes
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.client_sessions import session_links
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.state.time_limit import TimeLimit
from planc_runtime.engine.usercode.dispatcher import UserCode
from planc_runtime.engine.usercode.loader import load_reference
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.history import History
from planc_runtime.history.normalize import normalize_operation
from planc_runtime.history.operation import Operation
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.history.windows import Window
from planc_runtime.plan.expectations import HistoryIs
from planc_vocabulary.excuses import AVOIDED_NODE, PROBE_KEY_MISSED
from planc_vocabulary.final_read_properties import NEED_DRAIN
from planc_vocabulary.implied_checks import OF_LOCKS
from planc_vocabulary.windowed_properties import (
    OF_SESSIONS,
    SESSION_PROPERTIES,
    WINDOWED_PROPERTIES,
)

LOST = "no-acknowledged-write-lost"
_WINDOW_EDGE_NOTE = (
    "a change from outside the window is shown as a client of its own, and may end later"
)
_PROBE_NOTE = "planc sent some of these requests itself, to see whether the service works again"
_SURVIVOR_TIMEOUT = 5.0
"""Seconds to wait for a restarted cluster if the property itself requires no final reads."""


@dataclass(frozen=True, slots=True)
class HistoryChecks:
    """Checker of history properties. `DurabilityChecks` builds on it."""

    config: ScenarioConfig
    topology: Topology
    oplog: OperationLog
    phases: RunPhases
    faults: ActiveFaults
    time_limit: TimeLimit
    user_code: UserCode
    final_reads: FinalReads
    queue_drain: QueueDrain
    convergence: Convergence
    gathers: bool = True
    """False to judge the requests that have been sent. Lagging final reads are still repeated."""
    measures_power: bool = True
    keeps_to_route: bool = False
    """True to leave out the final reads that the plan's client could not have sent."""

    async def history_is(self, wanted: HistoryIs, window: Window | None) -> Verdict:
        """Evaluate `history is PROPERTY`, over the whole run or a window."""
        verdict = await self._check_property(wanted, window)
        if verdict.result is Result.FAILED and (left_out := self.reads_off_route(wanted)):
            checks = replace(self, gathers=False, keeps_to_route=True)
            verdict = await checks._check_property(wanted, window)
            verdict = verdict.excused_by(AVOIDED_NODE.used(left_out))
        verdict = await self.unless_refuted_by_probes(wanted, window, verdict)
        if window is None and wanted.prop in NEED_FINAL_READS | NEED_FINAL_READS_OF_EACH_NODE:
            verdict = self.convergence.with_probe_lag(verdict)
        if _may_be_leased(wanted):
            verdict = await self._review_leases(wanted, verdict, window)
        return verdict if wanted.holds else inverted(verdict, f"not {wanted.prop}")

    def reads_off_route(self, wanted: HistoryIs) -> int:
        """Count the reads that can show that data has survived, but violate nothing if stale."""
        if wanted.prop in NEED_FINAL_READS_OF_EACH_NODE:
            return 0
        history = self._operations(wanted)
        return len(history) - len(on_route(wanted.prop, history))

    def unless_replica_failed(self, verdict: Verdict) -> Verdict:
        """Withdraw a pass if a replica has not answered the final reads that it should have."""
        doubts = self.final_reads.replica_doubts
        if doubts and verdict.result is Result.PASSED:
            return Verdict(Result.INCONCLUSIVE, doubts[0], verdict.wanted)
        return verdict

    async def unless_refuted_by_probes(
        self, wanted: HistoryIs, window: Window | None, verdict: Verdict
    ) -> Verdict:
        if verdict.result is Result.FAILED or wanted.prop in NEED_FINAL_READS_OF_EACH_NODE:
            return verdict
        checks, whole = replace(self, measures_power=False), self.history(wanted)
        for history in probe_histories(wanted.prop, wanted.model, whole):
            if window is None:
                found = await checks._check_as_recorded(wanted, history)
            else:
                found = await checks._check_window(wanted, window, history)
            if found.result is Result.FAILED:
                return replace(found, evidence=[*found.evidence, _PROBE_NOTE])
        voided = voided_probes(wanted.prop, wanted.model, whole)
        return verdict.excused_by(PROBE_KEY_MISSED.used(voided))

    async def _check_as_recorded(self, wanted: HistoryIs, history: History) -> Verdict:
        """Run the checker, without the reads and the evidence that the whole run requires."""
        if wanted.prop == LOST:
            options: dict[str, Any] = {"faults": self.applied_faults()}
            verdict = self.check(LOST, history, options)
        else:
            options = {} if wanted.model is None else {"model": wanted.model}
            verdict = await self._run_checker(wanted, history)
        if _has_own_model(wanted):
            return verdict
        return self.unless_paged(wanted.prop, verdict, history, options)

    async def _check_property(self, wanted: HistoryIs, window: Window | None) -> Verdict:
        if window is not None:
            verdict = await self._check_window(wanted, window, self.history(wanted))
        elif _has_own_model(wanted):
            if self.gathers and wanted.prop in NEED_FINAL_READS:
                await self.final_reads.read_finals()
            verdict = await self._run_checker(wanted, self.history(wanted))
        else:
            with self.time_limit.suspended():
                verdict = await self._check_whole_run(wanted)
        return verdict

    def check(self, prop: str, history: History, options: Mapping[str, Any]) -> Verdict:
        return run_checker(prop, history, options, self.config, measures_power=self.measures_power)

    async def _review_leases(
        self, wanted: HistoryIs, verdict: Verdict, window: Window | None
    ) -> Verdict:
        """Check a failure again without the locks of clients that may have ended their session."""
        leases = self._leases()
        history = shared_history(wanted.workload, self.oplog, self.phases)
        if verdict.result is Result.FAILED and leases.may_be_ended_by_clients:
            ended = leases.annotate(history, end_with_clients=True)
            certain = await self._run_checker(wanted, ended)
            if certain.result is not Result.FAILED:
                return as_doubt_about_sessions(verdict)
            verdict = certain if window is None else verdict
        return leases.explain(verdict, history)

    def _leases(self) -> Leases:
        return Leases.of(self.config, self.phases, self.applied_faults())

    async def _check_whole_run(self, wanted: HistoryIs) -> Verdict:
        prop, options = wanted.prop, {} if wanted.model is None else {"model": wanted.model}

        def check() -> Verdict:
            state = {"running": self._undisturbed_nodes()} if each_node else {}
            return self.check(prop, self.history(wanted), {**options, **state})

        faults = self.applied_faults()
        each_node = prop in NEED_FINAL_READS_OF_EACH_NODE
        reads_finals = each_node or prop in NEED_FINAL_READS
        if reads_finals and self.gathers:
            await self.final_reads.read_finals(each_node=each_node)
            await self.final_reads.read_finals_of_calls(each_node=each_node)
        if prop in NEED_DRAIN and self.gathers:
            await self.queue_drain.drain()
        verdict = await self.convergence.converged(check) if reads_finals else check()
        if prop in OF_MESSAGES:
            from planc_runtime.engine.judge.interrupted_takes import unless_interrupted

            verdict = unless_interrupted(verdict, self.history(wanted), self.faults.at_steps())
        passed = self.gathers and prop == "linearizable" and verdict.result is Result.PASSED
        deleted = any(
            map(self.final_reads.reserved_keys.deletes_reserved_keys, self.phases.workloads)
        )
        if passed and (deleted or lacks_survivors(self.history(wanted), faults)):
            await self.final_reads.read_survivors(_SURVIVOR_TIMEOUT)
            await self.queue_drain.drain()
            verdict = check()
        if verdict.result is Result.PASSED and self._needs_reads_for_sessions(wanted):
            await self.final_reads.read_survivors(_SURVIVOR_TIMEOUT)
            verdict = check()
        verdict = self.unless_paged(prop, verdict, self.history(wanted), options)
        if reads_finals:
            verdict = self.unless_replica_failed(verdict)
        if prop == "mutually-exclusive":
            return locked_across(verdict, self.history(wanted), faults)
        return holds_across(prop, verdict, self.history(wanted), faults)

    def unless_paged(
        self, prop: str, verdict: Verdict, history: History, options: Mapping[str, Any]
    ) -> Verdict:
        """Review a failure after the last of its reads, because a lagging list looks paged too."""
        if verdict.result is not Result.FAILED or not any(
            isinstance(each.value, list | tuple) for each in history
        ):
            return verdict
        from planc_runtime.engine.judge.paged_reads import unless_paged
        from planc_runtime.engine.watches.paged_queries import is_api

        def check(rest: History) -> Verdict:
            return self.check(prop, rest, options)

        clients = [
            *(each.client for each in self.phases.workloads),
            *(client for client, _ in self.oplog.calls),
        ]
        return unless_paged(
            prop, verdict, history, check, self.applied_faults(), is_api=any(map(is_api, clients))
        )

    def _needs_reads_for_sessions(self, wanted: HistoryIs) -> bool:
        """Return whether final reads must replace a session."""
        if wanted.prop not in SESSION_PROPERTIES:
            return False
        return self.gathers and lacks_sessions(
            wanted.prop, self.history(wanted), self.applied_faults()
        )

    async def _check_window(
        self, wanted: HistoryIs, window: Window, full_history: History
    ) -> Verdict:
        prop = wanted.prop
        if prop not in WINDOWED_PROPERTIES:
            return Verdict(Result.INCONCLUSIVE, f"{prop} needs the whole run", prop)
        # Calls before and after the load belong to a window as well.
        timeline = self.phases.whole_run()
        try:
            from planc_runtime.checkers.windowed_history import windowed

            history = windowed(
                full_history, timeline, window, prop, own_model=_has_own_model(wanted)
            )
        except KeyError as missing:
            return Verdict(Result.INCONCLUSIVE, no_mark(missing), prop)
        if not len(history):
            return vacuous(prop, f"no operation was made {window}")
        verdict = await self._check_as_recorded(wanted, history)
        if verdict.result is Result.FAILED:
            verdict = replace(verdict, evidence=[*verdict.evidence, _WINDOW_EDGE_NOTE])
        from planc_runtime.engine.watches.windowed_conditions import unless_silent

        return unless_silent(verdict, full_history, window, self.phases)

    def history(self, wanted: HistoryIs) -> History:
        """Return the history that the checker of an expectation examines."""
        history = self._operations(wanted)
        if self.keeps_to_route:
            history = on_route(wanted.prop, history)
        if wanted.prop not in OF_SESSIONS:
            return history
        from planc_runtime.checkers.sessions.across_restarts import in_sessions

        return in_sessions(history, session_links(self.oplog.history, self.phases.workloads))

    def _operations(self, wanted: HistoryIs) -> History:
        """Return the operations that an expectation is about."""
        history = shared_history(wanted.workload, self.oplog, self.phases)
        if _may_be_leased(wanted):
            return self._leases().annotate(history)
        if wanted.workload is None or wanted.prop not in OF_MESSAGES | {"ordered-per-sender"}:
            return history
        # An unnamed queue belongs to its only producer, so include the dequeues of all consumers.
        own = {id(operation) for operation in history}
        puts = [id(o) in own for o in self.oplog.history if _is_unnamed(o, "enqueue", 1)]
        if not puts or not all(puts):
            return history
        return self.oplog.history.where(lambda o: id(o) in own or _is_unnamed(o, "dequeue", 0))

    def _undisturbed_nodes(self) -> set[str]:
        """Return the names of the nodes that run, and that no active fault targets."""
        active = [each.record for each in self.faults.all if each.record.end is None]
        running = {node.display_name for node in self.topology.nodes() if node.running}
        return running.difference(*(each.targets for each in active))

    def applied_faults(self) -> list[Fault]:
        return faults_of([each.record for each in self.faults.all], lone_nodes(self.topology))

    async def _run_checker(self, wanted: HistoryIs, history: History) -> Verdict:
        """Run a checker. A user-defined model (`module:function`) runs wherever user code runs."""
        prop, model = wanted.prop, wanted.model
        if model is None or not _has_own_model(wanted):
            return self.check(prop, history, {} if model is None else {"model": model})
        if prop not in NEED_FINAL_READS:
            from planc_runtime.engine.evidence.own_models import as_client_operations

            history = as_client_operations(history, self.phases.workloads)
        verdict = await self.user_code.check_history(prop, history, model, self.user_code.folders())
        if verdict is not None:
            return verdict
        return self.check(prop, history, {"model": load_reference(model, self.user_code.folders())})


def _may_be_leased(wanted: HistoryIs) -> bool:
    return wanted.prop in OF_LOCKS and wanted.model in (None, "lease")


def _is_unnamed(operation: Operation, verb: str, arguments: int) -> bool:
    normalized = normalize_operation(operation)
    return normalized.f == verb and len(normalized.args) == arguments


def _has_own_model(wanted: HistoryIs) -> bool:
    return ":" in (wanted.model or "")


def inverted(verdict: Verdict, wanted: str) -> Verdict:
    """Invert a verdict, for a known weakness that the run is expected to show."""
    return replace(verdict, result=OPPOSITE[verdict.result], wanted=wanted)
