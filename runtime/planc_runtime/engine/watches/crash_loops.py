"""The watch over the nodes that a restart policy has started again, at the end of a run."""

import math
from dataclasses import dataclass

from planc_runtime.engine.judge.exits import MAX_RECOVERY, judge_restarts
from planc_runtime.engine.monitor.restart_supervisor import RestartSupervisor
from planc_runtime.engine.monitor.unexpected_exits import UnexpectedExits
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.restart_state import UNPROBED_START
from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.record.claims import Heading
from planc_runtime.engine.record.entries import Restarts
from planc_runtime.engine.scenario_config import ScenarioConfig, locate_scenario
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.faults.active_fault_registry import ActiveFault, ActiveFaults
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.results.verdict_rule import Ending
from planc_vocabulary.faults import HEALED_BY_START
from planc_vocabulary.implied_checks import NO_CRASH_LOOP, Has


@dataclass(frozen=True, slots=True)
class CrashLoops:
    config: ScenarioConfig
    topology: Topology
    context: EvalContext
    recorder: Recorder
    faults: ActiveFaults
    exits: UnexpectedExits
    supervisor: RestartSupervisor

    async def check(self) -> None:
        """Watch recently restarted nodes until they stay up or loop, and record the outcome."""
        undecided = self.recorder.notes.ending is Ending.UNDECIDED
        nodes = [
            each
            for each in self.topology.nodes()
            if NO_CRASH_LOOP.applies(Has.RESTART_POLICY.given(each.service.restart.when != "no"))
        ]
        ended = self.context.now()
        watching = undecided and not (self.recorder.has_failed or self.recorder.has_ended_early)
        while watching and any(self._is_unsettled(node, ended) for node in nodes):
            await self.context.observed()
        for node in nodes:
            self.exits.check(node)
            if restarts := self._restarts(node, ended):
                line = str(locate_scenario(self.config.declaration))
                self.recorder.run_results.sight(
                    Heading(line, NO_CRASH_LOOP.name, leads=True), restarts
                )
                times = "once" if node.restarts.total == 1 else f"{node.restarts.total} times"
                self.recorder.remark(
                    f"{node.display_name} was restarted automatically {times}; "
                    f"it last {restarts.last.description}"
                )

    def _is_unsettled(self, node: ClusterNode, ended: float) -> bool:
        if self._is_mortal(node) or node in self.supervisor.errors:
            return False
        if (restarts := self._restarts(node, ended)) and judge_restarts(restarts):
            return False
        if node.restarting:
            return True
        now = self.context.now()
        young = now - node.restarts.since < node.restarts.settle_time
        # Without the deadline, a node that exits in ever longer intervals could be watched forever.
        in_time = now - ended < 2 * MAX_RECOVERY
        return node.running and node.restarts.streak > 0 and young and in_time

    def _is_mortal(self, node: ClusterNode) -> bool:
        return node.service.mortal or self.config.declaration.mortal

    def _restarts(self, node: ClusterNode, ended: float) -> Restarts | None:
        exits = [e for e in self.exits.all if e.restarted and e.node == node.display_name]
        if not exits:
            return None
        unprobed = self.topology.has_unprobed(besides=node)
        explorations = ((start, end, 0.0) for start, end in self.recorder.notes.explorations)
        faults = (
            (each.record.start, each.record.end, self._start_of_others(each, node))
            for each in self.faults.all
            if each.record.hold is not InjectionStatus.SKIPPED
        )
        return Restarts(
            tuple(each.at for each in exits),
            exits[-1].observed(),
            self.supervisor.errors.get(node, ""),
            self._is_mortal(node),
            node.restarts.streak,
            self.topology.ready_at.get(node.cluster, math.inf) + UNPROBED_START * unprobed,
            ended,
            (*explorations, *faults),
        )

    def _start_of_others(self, fault: ActiveFault, node: ClusterNode) -> float:
        """Return the seconds in which the other nodes that a fault has restarted must be ready."""
        deadlines = (
            number(each.service.ready.within, self.context.scope())
            for each in self.topology.nodes()
            if fault.kind in HEALED_BY_START and each in fault.nodes and each is not node
            if each.service.ready
        )
        return max(deadlines, default=0.0)
