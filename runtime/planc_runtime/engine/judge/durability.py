"""The verdict on `no acknowledged write is lost`, for what loads and calls have written."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.durability_coverage_check import Evidence
from planc_runtime.checkers.probe_evidence import unless_keys_dropped
from planc_runtime.engine.judge.catch_up import with_catch_up, with_probe_lag
from planc_runtime.engine.judge.combinators import worst
from planc_runtime.engine.judge.fault_evidence import (
    durable_across,
)
from planc_runtime.engine.judge.needs import CallHistories, ReadsOfLoads, RepeatedCallReads, require
from planc_runtime.engine.judge.properties import PropertyCheck
from planc_runtime.engine.record.entries import CallsRead
from planc_runtime.history.history import History
from planc_runtime.history.normalize import normalize_history
from planc_runtime.history.verdict import Result, Verdict
lazy from planc_runtime.checkers.catch_up_time import probe_times, seconds_to_catch_up


@dataclass(frozen=True, slots=True)
class DurabilityCheck:
    checks: PropertyCheck
    text: str

    def verdict(self) -> Verdict:
        checks = self.checks
        verdict = replace(self, checks=replace(checks, keeps_to_route=True))._on_route()
        verdict = checks.unless_replica_failed(verdict)
        verdict = unless_keys_dropped(checks.unless_refuted_by_probes(verdict), checks.history())
        return with_probe_lag(verdict, checks.record, checks.faults, is_about_loss=True)

    @property
    def _options(self) -> dict[str, Any]:
        seconds = seconds_to_catch_up(len(self.checks.record.nodes))
        probes = probe_times(self.checks.record.history)
        return {"faults": self.checks.faults, "catch_up": seconds, "probes": probes}

    def _on_route(self) -> Verdict:
        checks, record = self.checks, self.checks.record
        obstacle, of_calls = self._read_back()
        if obstacle is not None and not of_calls:
            return Verdict(Result.INCONCLUSIVE, obstacle, self.text)
        verdicts = [self._of_calls(each) for each in of_calls]
        if any(verdict.result is Result.FAILED for verdict in verdicts):
            repeated = require(record, RepeatedCallReads(checks.claim.number, self._shows_loss))
            # Adjacent checks may have used up the time for repetitions.
            of_calls = _histories(repeated) or of_calls
            verdict = worst(*(self._of_calls(each, is_last=True) for each in of_calls))
            verdicts = [with_catch_up(verdict, repeated.catch_up) if repeated.catch_up else verdict]
        keys = {canonical(operation.key) for each in of_calls for operation in each}

        def of_loads() -> History:
            history = checks.history()
            if not keys:
                return history
            return history.where(
                lambda o: bool(o.workload) or o.f == "final_read" or canonical(o.key) not in keys
            )

        if record.workloads:
            verdict = checks.converged(lambda each: each.check(of_loads(), self._options))
            verdicts.insert(0, checks.unless_paged(verdict, of_loads(), self._options))
        histories = [of_loads(), *of_calls]
        verdict = durable_across(worst(*verdicts), histories, checks.faults)
        verdict = self._in_each_cluster(verdict, histories)
        if not checks.may_rest_on_other_shards(verdict):
            return verdict
        return checks.on_held_data(
            verdict, histories, lambda own, fault: durable_across(verdict, own, [fault])
        )

    def _read_back(self) -> tuple[str | None, list[History]]:
        """Return what has kept the keys of loads from being read, and the histories of calls."""
        record, number = self.checks.record, self.checks.claim.number
        if not self.checks.gathers:
            has_reads = record.workloads and record.history.of_operation("final_read")
            return None if has_reads else "nothing was read back", []
        obstacle = require(record, ReadsOfLoads(number))
        if obstacle and record.workloads:
            return obstacle, []
        return obstacle, _histories(require(record, CallHistories(number)))

    def _shows_loss(self, histories: Sequence[History]) -> bool:
        return any(self._of_calls(each).result is Result.FAILED for each in histories)

    def _in_each_cluster(self, verdict: Verdict, histories: list[History]) -> Verdict:
        """Require evidence from each cluster's own data if clients write to several."""
        record = self.checks.record
        used = dict.fromkeys(each.cluster for each in record.workloads)
        if len(record.clusters) > 1:
            used |= dict.fromkeys(o.cluster for each in histories for o in each if o.cluster)
        if len(used) <= 1:
            return verdict
        began = min((o.invoked for history in histories for o in history), default=0.0)
        for cluster in used:
            nodes = record.clusters.get(cluster, set())
            own = [History([o for o in each if o.cluster == cluster]) for each in histories]
            restarts = [
                fault
                for fault in self.checks.faults
                if fault.restarts and fault.start > began and nodes.issuperset(fault.targets)
            ]
            if Evidence(map(normalize_history, own)).changes:
                verdict = durable_across(verdict, own, restarts)
        return verdict

    def _of_calls(self, history: History, *, is_last: bool = False) -> Verdict:
        """Calls are not in the main history, so the verdict has none of their indices."""
        verdict = self.checks.check(history, self._options)
        if is_last:
            verdict = self.checks.unless_paged(verdict, history, self._options)
        data = {k: v for k, v in verdict.data.items() if k not in ("operations", "evidence")}
        return replace(verdict, measured=f"of what calls wrote: {verdict.measured}", data=data)


def _histories(found: CallsRead) -> list[History]:
    return [History(list(each)) for each in found.histories]
