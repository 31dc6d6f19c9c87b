"""The checks of the flows that one `run` has sent: their deadlines and their `expect` steps."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import cached_property, partial

from planc_runtime.engine.clients.flow_remainder import requests_of
from planc_runtime.engine.control_hooks import ControlHooks, FlowCheck
from planc_runtime.engine.loads.flow_deadlines import Deadline, deadline_verdict, flow_deadlines
from planc_runtime.engine.loads.flow_expectations import (
    ALL_TOO_SLOW,
    IsLimited,
    are_judged_later,
    flow_checks,
    flow_verdict,
    flows_of,
    with_same_flows,
)
from planc_runtime.engine.loads.rival_flows import disturbed_flows
from planc_runtime.engine.overload.detector import OverloadMonitor
from planc_runtime.engine.record.claims import Seen, Strength
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.fault_periods import fault_periods
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.operation import Operation
from planc_runtime.history.verdict import Concern, Result, Verdict
from planc_runtime.plan.entities import Workload
from planc_runtime.plan.flows import FlowExpect
from planc_runtime.plan.location import SourceLocation
from planc_vocabulary.excuses import LIMITED_ERRORS, RIVAL_FLOW
from planc_vocabulary.measures import ERROR_MEASURES
from planc_vocabulary.result_kinds import ResultKind
from planc_vocabulary.scenario_runs import Run


@dataclass(frozen=True)
class FlowJudge:
    config: ScenarioConfig
    recorder: Recorder
    oplog: OperationLog
    phases: RunPhases
    faults: ActiveFaults
    overload: OverloadMonitor
    controls: ControlHooks
    workloads: Sequence[Workload]
    since: float

    def record_verdicts(self) -> None:
        for workload in self.workloads:
            missed = [e for e in flow_deadlines(workload) if not self._judge_deadline(workload, e)]
            for name, check in flow_checks(workload):
                if not any(each.is_of(check) for each in missed):
                    self._judge_expect(workload, name, check)

    @cached_property
    def _operations(self) -> list[Operation]:
        return [o for o in self.oplog.history if o.invoked >= self.since]

    def _judge_deadline(self, workload: Workload, deadline: Deadline) -> bool:
        """Return whether the deadline has passed its check."""
        flows = flows_of([workload], deadline.flow, self._operations)
        if any(map(deadline.is_missed_by, flows)):
            rivalled = disturbed_flows(workload, deadline.flow, self.workloads, self._operations)
            periods = fault_periods(self.faults)
            judge = partial(deadline_verdict, deadline, flows, self._operations, periods, rivalled)
            return self._record(deadline.step.location, judge, Concern.LIVENESS) is Result.PASSED
        return True

    def _judge_expect(self, workload: Workload, name: str, check: FlowExpect) -> None:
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

        def judge(is_limited: IsLimited) -> Verdict:
            verdict = flow_verdict(workload, name, check, flows, operations, periods, is_limited)
            return verdict.excused_by(RIVAL_FLOW.used(len(rivalled)))

        with self.controls.check(check.location, FlowCheck(workload, name, check)):
            self._record(check.location, judge, Concern.SAFETY)

    def _record(
        self,
        location: SourceLocation | None,
        judge: Callable[[IsLimited], Verdict],
        concern: Concern,
    ) -> Result:
        """Record a verdict, and look again if it relies on a later limit to count its flows."""
        recorder = self.recorder
        has_limit = not ERROR_MEASURES.isdisjoint(self.config.declaration.facts.measures)
        verdict = self._unless_busy(judge(lambda _: has_limit))
        number = recorder.record_expectation(location, verdict.wanted, verdict, concern).number

        def look_again() -> None:
            recorder.see_again(number, location, Seen(self._unless_busy(judge(self._was_limited))))

        takes_measures = self.config.run is not Run.STRESS and self.config.strategy.defect is None
        if takes_measures and any(each.name == LIMITED_ERRORS.name for each in verdict.excuses):
            recorder.notes.provisional.append(look_again)
        return verdict.result

    def _was_limited(self, flow: Operation) -> bool:
        """A limit on one request also judges the flows that an error of that request stopped."""
        if flow.index in self.phases.limited:
            return True
        last = requests_of(flow, self.oplog.history.operations)[-1:]
        return any(each.index in self.phases.limited for each in last)

    def _unless_busy(self, verdict: Verdict) -> Verdict:
        """Leave a verdict open if only slowness has stopped its flows, and the host was busy."""
        if verdict.data.get(ALL_TOO_SLOW) and (delay := self.overload.explain_delay(self.since)):
            measured = f"{verdict.measured}, but {delay}"
            return replace(
                verdict, result=Result.INCONCLUSIVE, measured=measured, kind=ResultKind.OVERLOAD
            )
        return verdict
