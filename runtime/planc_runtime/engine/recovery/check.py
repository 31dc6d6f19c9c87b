"""The entry point of the judgement of recovery, at a scenario's end or while it goes on."""

from collections.abc import Collection
from dataclasses import dataclass, field, replace
from math import inf

from planc_runtime.engine.loads.flow_expectations import flow_checks
from planc_runtime.engine.loads.operation_proof import proves_operations
from planc_runtime.engine.record.recovery import Restarted, Untestable
from planc_runtime.engine.recovery.commands import CommandRecovery
from planc_runtime.engine.recovery.healing import Healings, has_exited
from planc_runtime.engine.recovery.lasting_errors import LastingErrors
from planc_runtime.engine.recovery.load_extension import Demand, LoadExtension
from planc_runtime.engine.recovery.restarted_nodes import RestartedNodes
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.fault_periods import end_of
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.statements.open_claims import OpenClaims
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.results.verdict_rule import Ending
from planc_vocabulary.implied_checks import REST_SERVES, WORKS_AGAIN, Has
lazy from planc_runtime.engine.recovery.comparison_run import ComparisonRun
lazy from planc_runtime.engine.recovery.interrupted_flows import InterruptedFlows
lazy from planc_runtime.engine.recovery.minorities import Minorities
lazy from planc_runtime.engine.recovery.streams import StreamRecovery
lazy from planc_runtime.engine.recovery.stuck_loads import StuckLoads
lazy from planc_runtime.engine.recovery.untested_operations import UntestedOperations


@dataclass(frozen=True, slots=True)
class Recovery:
    config: ScenarioConfig
    recorder: Recorder
    phases: RunPhases
    healings: Healings
    commands: CommandRecovery
    extension: LoadExtension
    lasting_errors: LastingErrors
    restarted_nodes: RestartedNodes
    claims: OpenClaims
    _examined_flows: set[int] = field(default_factory=set)

    async def check_before_heal(self, *, completed: bool) -> None:
        """Judge what the last heal would hide. `completed` is False after an error."""
        kept = (e for e in self.healings.applied if e.is_permanent and e.record.end is None)
        self.recorder.notes.faults_for_good = [each.record for each in kept]
        if self.config.comparison_of:
            # A step of a comparison run fails if it relies on a fault.
            if completed or self.recorder.notes.ending is Ending.FAILED_STEP:
                await self._confirm_refusals()
        elif completed and not self.recorder.has_ended_early:
            self._leave_out_calls()
            if found := self._minorities():
                await found.check_before_heal()

    def _leave_out_calls(self) -> None:
        """Record it if a scenario has only single requests, and nothing follows its last heal."""
        oplog, circumstances = self.lasting_errors.oplog, self.lasting_errors.circumstances
        has_load = self.phases.workloads or any(each.driven for each in self.phases.blocks)
        if has_load or not (oplog.calls or oplog.has_http_steps) or self.recorder.has_failed:
            return
        last = max(self.healings.applied, key=end_of, default=None)
        if last is None or end_of(last) == inf or self.recorder.has_looked_since_fault:
            return
        if any(o.invoked >= end_of(last) for each in oplog.calls.values() for o in each):
            return
        nodes = self.healings.topology.nodes()
        clusters = dict.fromkeys(e.cluster for e in nodes if self.healings.targets(last, [e]))
        subject = ", ".join(filter(None, clusters)) or "the system"
        circumstances.leave_unchecked(Untestable("no load", line=last.record.line), subject)

    async def _confirm_refusals(self) -> None:
        errors = self.lasting_errors
        comparison = ComparisonRun(errors.oplog.history, self.phases.workloads, errors.probes)
        self.recorder.notes.confirmed = await comparison.confirmed(self.config.comparison_of)

    def _minorities(self) -> Minorities | None:
        """Return the check if a run can have one."""
        if not self.config.strategy.checks_minorities:
            return None
        if not REST_SERVES.applies(self._observed()):
            return None
        return Minorities(self.lasting_errors)

    async def check_at_end(self) -> list[Restarted]:
        """Judge a run whose faults are healed, and whose expectations have all been evaluated.

        Return what has been seen of the restarted nodes.
        """
        if self.config.comparison_of:
            return []
        if self.config.strategy.checks_loads_at_end:
            await self._check_loads()
        nodes, may_ask = self.restarted_nodes, not self.recorder.is_decided
        await nodes.examine(may_ask=may_ask, given_up=self.recorder.notes.given_up)
        self.recorder.remark(*nodes.remarks())
        await self.claims.after_probes()
        return list(nodes.observed())

    async def _check_loads(self) -> None:
        await self.commands.check()
        await self.extension.check(Demand(only_proven=not self._may_precede_requests))
        workloads = list(dict.fromkeys(self.phases.workloads))
        unreached = (each for each in workloads if not self._was_reached(each.on.name))
        if failing := [each for each in unreached if self._had_failures(each.name)]:
            await StuckLoads(self.lasting_errors).check(failing)
        if minorities := self._minorities():
            await minorities.check_after_heal()
        if WORKS_AGAIN.applies(self._observed()):
            endings = await self.lasting_errors.check(workloads)
            if self._doubts_untested_operations:
                await UntestedOperations(self.lasting_errors).check(endings)
            if any(each.subscribers for each in workloads):
                errors = self.lasting_errors
                await StreamRecovery(errors.circumstances, errors.probes).check(workloads)
        await self.check_flows()

    async def check_flows(self) -> None:
        """Judge the flows that a fault has interrupted since the last call."""
        if not any(any(flow_checks(each)) for each in self.phases.workloads):
            return
        errors = self.lasting_errors
        flows = InterruptedFlows(
            self.recorder,
            errors.oplog,
            self.phases,
            self.healings.faults,
            errors.circumstances,
            errors.probes.sender,
            errors.probes.retries,
            self._examined_flows,
        )
        await flows.check()

    async def check_now(self, *, only_proven: bool = False, ignored: Collection[str] = ()) -> None:
        """Judge a run that goes on. `ignored` names the workloads that must not be repeated."""
        await self.commands.check()
        only_proven = only_proven or not self._may_precede_requests
        await self.extension.check(Demand(only_proven, judges_ending=True, ignored=ignored))
        await self.commands.verify_passes()

    async def check_round(self) -> None:
        """Judge a round, as completely as if the cluster were to end with the next one."""
        await self.commands.check()
        demand = Demand(not self._may_precede_requests, judges_ending=True, judges_silence=True)
        if any(each.is_permanent and each.record.end is None for each in self.healings.applied):
            # A success soon after such a fault may have preceded its damage.
            demand = replace(demand, since=self.phases.now())
        await self.extension.check(demand)
        await self.commands.verify_passes()
        await self.check_flows()

    def seconds_taken(self, waited_until: float) -> float:
        """Return the time from the last heal until everything worked and the checks held."""
        return self.extension.seconds_taken(max(waited_until, self.commands.recovered_at))

    def _observed(self) -> Has:
        has_exit = any(map(has_exited, self.healings.topology.nodes()))
        return (
            Has.LOAD.given(self.phases.workloads)
            | Has.FAULT.given(self.healings.applied)
            | Has.ABSENCE.given(self.lasting_errors.circumstances.unhealed or has_exit)
        )

    def _had_failures(self, workload: str) -> bool:
        loads = (e for block in self.phases.blocks for e in block.loads if e.name == workload)
        return any(each.turned_away or each.outcomes[Outcome.OK] < each.sent for each in loads)

    def _was_reached(self, cluster: str) -> bool:
        return self.healings.of(cluster).is_direct

    @property
    def _doubts_untested_operations(self) -> bool:
        """A hunt chooses the times of its faults itself, so no line of the plan could help."""
        errors = self.lasting_errors
        if errors.is_wait_useless or errors.circumstances.extends_loads:
            return False
        has_errors = any(self._had_failures(each.name) for each in self.phases.workloads)
        return has_errors and proves_operations(self.config)

    @property
    def _may_precede_requests(self) -> bool:
        """A fault at a step can break an operation before its first attempt."""
        return bool(self.healings.faults.at_steps())
