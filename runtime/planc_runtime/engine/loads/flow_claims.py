"""The claims of the flows that one `run` has sent: their deadlines and their `expect` steps."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import cached_property

from planc_runtime.engine.control_hooks import ControlHooks, FlowCheck
from planc_runtime.engine.judge.flows import unexcused_flows, unexplained_flows
from planc_runtime.engine.loads.flow_deadlines import Deadline, flow_deadlines, timed_flows
from planc_runtime.engine.loads.flow_expectations import (
    are_judged_later,
    checked_flows,
    flow_checks,
    flows_of,
    own_requests,
    with_same_flows,
)
from planc_runtime.engine.loads.rival_flows import disturbed_flows, overwritten_flows
from planc_runtime.engine.overload.detector import OverloadMonitor
from planc_runtime.engine.overload.prompt_errors import prompt_errors
from planc_runtime.engine.record.claims import CheckedFlows, Strength, TimedFlows, Unexcused
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.fault_periods import fault_periods
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.operation import Operation
from planc_runtime.history.verdict import Concern, Result
from planc_runtime.plan.declarations.entities import Workload
from planc_runtime.plan.declarations.flows import FlowExpect
from planc_vocabulary.allowances import STOPPED_FLOWS, Allowance
from planc_vocabulary.scenario_runs import Run


@dataclass(frozen=True)
class FlowClaims:
    config: ScenarioConfig
    recorder: Recorder
    oplog: OperationLog
    phases: RunPhases
    faults: ActiveFaults
    overload: OverloadMonitor
    controls: ControlHooks
    workloads: Sequence[Workload]
    since: float

    def record(self) -> None:
        for workload in self.workloads:
            missed = [e for e in flow_deadlines(workload) if not self._state_deadline(workload, e)]
            for name, check in flow_checks(workload):
                if not any(each.is_of(check) for each in missed):
                    self._state_expect(workload, name, check)

    @cached_property
    def _operations(self) -> list[Operation]:
        return [o for o in self.oplog.history if o.invoked >= self.since]

    def _state_deadline(self, workload: Workload, deadline: Deadline) -> bool:
        """Return whether the deadline has passed its check."""
        flows = flows_of([workload], deadline.flow, self._operations)
        if any(map(deadline.is_missed_by, flows)):
            claim = self._with_rivals(workload, deadline, flows)
            detailed = self._with_details(workload, claim, flows, self._operations)
            finding = self.recorder.record_at_once(
                deadline.step.location, claim.wanted, detailed, Concern.LIVENESS
            )
            return finding.result is Result.PASSED
        return True

    def _with_rivals(
        self, workload: Workload, deadline: Deadline, flows: Sequence[Operation]
    ) -> TimedFlows:
        sharing = disturbed_flows(workload, deadline.flow, self.workloads, self._operations)
        overwritten = overwritten_flows(sharing, self.workloads, self._operations)
        periods = fault_periods(self.faults)
        claim = timed_flows(deadline, flows, periods, sharing, overwritten)
        if self.config.run is Run.STRESS and any(e.shares_key for e in unexplained_flows(claim)):
            # The declared run judges the deadline without the overlaps that planc has caused.
            self.recorder.notes.is_partial = True
            return timed_flows(deadline, flows, periods, sharing, rivalled=sharing)
        return claim

    def _state_expect(self, workload: Workload, name: str, check: FlowExpect) -> None:
        rivalled = set[int]()
        if self.config.run is Run.STRESS:
            rivalled = disturbed_flows(workload, name, self.workloads, self._operations)
            # The declared run judges the `expect` without the overlaps that planc has caused.
            self.recorder.notes.is_partial |= bool(rivalled)
        operations = [o for o in self._operations if o.index not in rivalled]
        self.recorder.record_strength(check.location, Strength.INVARIANT)
        flows = flows_of([workload], name, operations)
        if are_judged_later(workload, flows, self.faults):
            # `InterruptedFlows` looks at their work.
            alike = with_same_flows(workload, self.phases.workloads)
            flows += [o for o in flows_of(alike, name, self.oplog.history) if o.succeeded]
        periods = fault_periods(self.faults)
        with self.controls.check(check.location, FlowCheck(workload, name, check)):
            claim = checked_flows(workload, name, check, flows, operations, periods, len(rivalled))
            detailed = self._with_details(workload, claim, flows, operations)
            self.recorder.record_at_once(check.location, claim.wanted, detailed, Concern.SAFETY)

    def _with_details(
        self,
        workload: Workload,
        claim: TimedFlows | CheckedFlows,
        flows: Sequence[Operation],
        operations: list[Operation],
    ) -> TimedFlows | CheckedFlows:
        """Add what is costly to find out, only for the flows for which the judge needs it."""
        by_index = {o.index: o for o in flows}
        if self.config.line_allowing(Allowance(STOPPED_FLOWS, claim.name, workload.name)):
            claim = replace(claim, limited=tuple(each.index for each in unexplained_flows(claim)))
        if not (unexcused := [each.index for each in unexcused_flows(claim)]):
            return claim
        first, is_slow = by_index[unexcused[0]], prompt_errors(operations).isdisjoint(unexcused)
        host_delay = self.overload.explain_delay(self.since) if is_slow else ""
        if isinstance(claim, TimedFlows):
            # A poll repeats its request many times, and the last answer says the most.
            *earlier, last = own_requests(first, operations)
            claim = replace(claim, requests=(*earlier[:1], last))
        return replace(claim, unexcused=Unexcused(first.error, is_slow, host_delay))
