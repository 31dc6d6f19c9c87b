"""Evaluation of `no acknowledged write is lost`, for what loads and calls have written."""

from __future__ import annotations

from dataclasses import dataclass, replace

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.durability_coverage_check import Evidence
from planc_runtime.engine.evidence.convergence_retries import CatchUp
from planc_runtime.engine.judge.combinators import worst
from planc_runtime.engine.judge.fault_evidence import (
    durable_across,
)
from planc_runtime.engine.judge.properties import LOST, HistoryChecks, inverted
from planc_runtime.history.history import History
from planc_runtime.history.normalize import normalize_history
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.plan.expectations import AcknowledgedWrites, HistoryIs
from planc_vocabulary.excuses import AVOIDED_NODE

_AS_PROPERTY = HistoryIs(None, LOST)


@dataclass(frozen=True, slots=True)
class DurabilityChecks:
    checks: HistoryChecks

    async def acknowledged_writes(self, wanted: AcknowledgedWrites) -> Verdict:
        """Evaluate `no acknowledged write is lost`, or that some is."""
        checks = self.checks
        on_route = replace(checks, keeps_to_route=True)
        with checks.time_limit.suspended():
            verdict = await DurabilityChecks(on_route)._durability(wanted)
        verdict = checks.unless_replica_failed(verdict)
        if verdict.result is Result.PASSED and (left_out := checks.reads_off_route(_AS_PROPERTY)):
            options = {"faults": checks.applied_faults()}
            with_all = checks.check(LOST, checks.history(_AS_PROPERTY), options)
            if with_all.result is Result.FAILED:
                verdict = verdict.excused_by(AVOIDED_NODE.used(left_out))
        verdict = await checks.unless_refuted_by_probes(_AS_PROPERTY, None, verdict)
        verdict = checks.convergence.with_probe_lag(verdict)
        return inverted(verdict, wanted.describe()) if wanted.lost else verdict

    async def _durability(self, wanted: AcknowledgedWrites) -> Verdict:
        unavailable, call_histories = None, []
        if self.checks.gathers:
            unavailable = await self.checks.final_reads.read_finals()
            if not (unavailable and self.checks.phases.workloads):
                call_histories = await self.checks.final_reads.read_called()
        elif not (
            self.checks.phases.workloads and self.checks.oplog.history.of_operation("final_read")
        ):
            unavailable = "nothing was read back"
        if unavailable is not None and not call_histories:
            return Verdict(Result.INCONCLUSIVE, unavailable, wanted.describe())
        verdicts = [self._check_call_durability(each) for each in call_histories]
        if any(verdict.result is Result.FAILED for verdict in verdicts):
            call_histories, catch_up = await self._caught_up_calls()
            verdicts = [self._check_call_durability(e, is_last=True) for e in call_histories]
            verdicts = [catch_up.added_to(worst(*verdicts))]
        keys = {canonical(operation.key) for each in call_histories for operation in each}

        def of_loads() -> History:
            history = self.checks.history(_AS_PROPERTY)
            if not keys:
                return history
            return history.where(
                lambda o: bool(o.workload) or o.f == "final_read" or canonical(o.key) not in keys
            )

        if self.checks.phases.workloads:
            options = {"faults": self.checks.applied_faults()}
            verdict = await self.checks.convergence.converged(
                lambda: self.checks.check(LOST, of_loads(), options)
            )
            verdicts.insert(0, self.checks.unless_paged(LOST, verdict, of_loads(), options))
        histories = [of_loads(), *call_histories]
        verdict = durable_across(worst(*verdicts), histories, self.checks.applied_faults())
        return self._durable_in_each_cluster(verdict, histories)

    async def _caught_up_calls(self) -> tuple[list[History], CatchUp]:
        """Repeat the final reads of what calls wrote, and return the histories that count."""
        counted: list[History] = []

        async def is_good(turn: int | None = None) -> bool:
            histories = await self.checks.final_reads.read_called(turn)
            results = {self._check_call_durability(each).result for each in histories}
            # A node that does not answer a confirmation takes nothing away.
            if turn is None or Result.FAILED in results:
                counted[:] = histories
            return Result.FAILED not in results

        return counted, await self.checks.convergence.catch_up(is_good, is_good)

    def _durable_in_each_cluster(self, verdict: Verdict, histories: list[History]) -> Verdict:
        """Require evidence from each cluster's own data if clients write to several."""
        clusters = dict.fromkeys(
            [
                *(each.on.name for each in self.checks.phases.workloads),
                *self.checks.oplog.call_histories,
            ]
        )
        if len(clusters) <= 1:
            return verdict
        began = min((o.invoked for history in histories for o in history), default=0.0)
        for cluster in clusters:
            nodes = {node.display_name for node in self.checks.topology.nodes_of(cluster)}
            own = [History([o for o in each if o.cluster == cluster]) for each in histories]
            restarts = [
                fault
                for fault in self.checks.applied_faults()
                if fault.restarts and fault.start > began and nodes.issuperset(fault.targets)
            ]
            if Evidence(map(normalize_history, own)).changes:
                verdict = durable_across(verdict, own, restarts)
        return verdict

    def _check_call_durability(self, history: History, *, is_last: bool = False) -> Verdict:
        """Check the durability of calls. They are not in the main history, so their indices are
        dropped.
        """
        options = {"faults": self.checks.applied_faults()}
        verdict = self.checks.check(LOST, history, options)
        if is_last:
            verdict = self.checks.unless_paged(LOST, verdict, history, options)
        data = {k: v for k, v in verdict.data.items() if k not in ("operations", "evidence")}
        return replace(verdict, measured=f"of what calls wrote: {verdict.measured}", data=data)
