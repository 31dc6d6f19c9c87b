"""The claims of the flows that one `run` has sent: their deadlines and their `expect` steps."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import cached_property, partial

from planc_runtime.engine.clients.flow_remainder import requests_of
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
from planc_runtime.engine.loads.rival_flows import disturbed_flows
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
from planc_runtime.plan.location import SourceLocation
from planc_vocabulary.measures import ERROR_MEASURES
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
            rivalled = disturbed_flows(workload, deadline.flow, self.workloads, self._operations)
            periods = fault_periods(self.faults)
            look = partial(timed_flows, deadline, flows, periods, rivalled)
            location = deadline.step.location
            return self._state(location, look, flows, self._operations, Concern.LIVENESS)
        return True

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
        look = partial(
            checked_flows, workload, name, check, flows, operations, periods, len(rivalled)
        )
        with self.controls.check(check.location, FlowCheck(workload, name, check)):
            self._state(check.location, look, flows, operations, Concern.SAFETY)

    def _state(
        self,
        location: SourceLocation | None,
        look: Callable[[], TimedFlows | CheckedFlows],
        flows: Sequence[Operation],
        operations: list[Operation],
        concern: Concern,
    ) -> bool:
        """Return whether a claim passes. Look again if it needs a later limit to count flows."""
        recorder = self.recorder
        has_limit = not ERROR_MEASURES.isdisjoint(self.config.declaration.facts.measures)
        claim = self._with_details(look(), flows, operations, lambda _: has_limit)
        finding = recorder.record_at_once(location, claim.wanted, claim, concern)

        def look_again() -> None:
            later = self._with_details(look(), flows, operations, self._was_limited)
            recorder.see_again(finding.number, location, later)

        has_passed = finding.result is Result.PASSED
        takes_measures = self.config.run is not Run.STRESS and self.config.strategy.defect is None
        if takes_measures and has_passed and claim.limited:
            recorder.notes.provisional.append(look_again)
        return has_passed

    def _with_details(
        self,
        claim: TimedFlows | CheckedFlows,
        flows: Sequence[Operation],
        operations: list[Operation],
        is_limited: Callable[[Operation], bool],
    ) -> TimedFlows | CheckedFlows:
        """Add what is costly to find out, only for the flows for which the judge needs it."""
        by_index = {o.index: o for o in flows}
        unexplained = (by_index[each.index] for each in unexplained_flows(claim))
        claim = replace(claim, limited=tuple(o.index for o in unexplained if is_limited(o)))
        if not (unexcused := [each.index for each in unexcused_flows(claim)]):
            return claim
        first, is_slow = by_index[unexcused[0]], prompt_errors(operations).isdisjoint(unexcused)
        host_delay = self.overload.explain_delay(self.since) if is_slow else ""
        if isinstance(claim, TimedFlows):
            # A poll repeats its request many times, and the last answer says the most.
            *earlier, last = own_requests(first, operations)
            claim = replace(claim, requests=(*earlier[:1], last))
        return replace(claim, unexcused=Unexcused(first.error, is_slow, host_delay))

    def _was_limited(self, flow: Operation) -> bool:
        """A limit on one request also judges the flows that an error of that request stopped."""
        if flow.index in self.phases.limited:
            return True
        last = requests_of(flow, self.oplog.history.operations)[-1:]
        return any(each.index in self.phases.limited for each in last)
