"""Check that the overlapping requests of a stress run have not left an operation stuck.

A deadlock or damaged data outlasts the load, whereas an overload ends with it.
"""

from collections.abc import Sequence
from dataclasses import dataclass

from planc_runtime.engine.judge.exemptions import excuse_for_stress_run, exemption
from planc_runtime.engine.record.recovery import (
    Unserved,
    Untestable,
)
from planc_runtime.engine.recovery.lasting_errors import LastingErrors
from planc_runtime.engine.recovery.probes import Outage
from planc_runtime.engine.recovery.suspects import LoadEnding, Suspect, requests_by_operation
from planc_runtime.plan.declarations.entities import Workload
from planc_vocabulary.implied_checks import NOT_STUCK, Has
from planc_vocabulary.scenario_runs import Run
lazy from planc_runtime.engine.recovery import messages


@dataclass(frozen=True, slots=True)
class StuckLoads:
    errors: LastingErrors

    async def check(self, workloads: Sequence[Workload]) -> None:
        """Judge the workloads that no fault has reached, and that had failures nevertheless."""
        recorder, probes = self.errors.recorder, self.errors.probes
        suspects = [*self._suspects(workload) for workload in workloads]
        if not NOT_STUCK.applies(Has.STRESS.given(recorder.summary.run is Run.STRESS)):
            for each in suspects:
                subject = messages.subject_of(each.workload.on.name, [each.operation])
                if excuse := excuse_for_stress_run(Untestable("fails without a fault"), subject):
                    recorder.notes.outages.setdefault((each.workload.name, each.operation), excuse)
            return
        if recorder.has_failed:
            return
        suspects = [each for each in suspects if not self.errors.is_allowed(each)]
        began = probes.retries.now()
        outages = await probes.outages(suspects, probes.retries.default, self._counts)
        for workload in workloads:
            own = [each for each in outages if each.suspect.workload is workload]
            if outage := min(own, key=lambda each: each.doubts, default=None):
                recorder.notes.is_partial = True
                measured = messages.stuck(outage, probes.retries.now() - began)
                seen = Unserved(measured, is_after_fault=False)
                seen = self.errors.with_replies(seen, outage, own, began)
                self.errors.record(outage.suspect, seen)

    def _suspects(self, workload: Workload) -> list[Suspect]:
        circumstances = self.errors.circumstances
        blocks = circumstances.phases.blocks
        loads = [each for block in blocks for each in block.loads if each.name == workload.name]
        is_busy = any(each.turned_away for each in loads)
        nodes = self.errors.probes.sender.running_nodes(workload)
        requests = requests_by_operation(self.errors.oplog.history, workload)
        ending = LoadEnding(workload, circumstances.healings.of(workload.on.name), nodes, requests)
        return list(ending.stopped(is_busy=is_busy))

    def _counts(self, outage: Outage) -> bool:
        if exemption(reply := self.errors.circumstances.of_outage(outage, is_after_fault=False)):
            self.errors.leave_out_operation(outage.suspect, reply)
            return False
        return not outage.may_be_of_request(self.errors.requests_like(outage.suspect))
