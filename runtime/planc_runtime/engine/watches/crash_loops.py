"""Verdict on automatic restarts: a remark for each restarted node, and a failure for a crash loop.

A restart policy exists so that a program can exit while something that it needs is unavailable.
Such exits are expected during start-up and around faults. Repeated exits at any other time are not.
"""

from __future__ import annotations

import math
from dataclasses import dataclass

from planc_runtime.engine.monitor.restart_supervisor import RestartSupervisor
from planc_runtime.engine.monitor.unexpected_exits import NodeExit, UnexpectedExits
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.restart_state import UNPROBED_START
from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.record.claims import Heading
from planc_runtime.engine.scenario_config import ScenarioConfig, locate_scenario
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.faults.active_fault_registry import ActiveFault, ActiveFaults
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.results.verdict_rule import Ending
from planc_vocabulary.faults import HEALED_BY_START
from planc_vocabulary.implied_checks import NO_CRASH_LOOP, Has
from planc_vocabulary.result_kinds import NODE, ResultKind

LOOP = 3
"""The number of exits that make a crash loop."""
RECOVERY, MAX_RECOVERY = 10.0, 60.0
"""Seconds after a fault in which other nodes may still be unavailable."""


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
        summary = self.recorder.summary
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
            if node in self.supervisor.errors:
                self._fail(node, self.supervisor.errors[node])
            elif self._is_looping(node, ended):
                count = len(self._exits_of(node))
                self._fail(
                    node, f"{node.display_name} exited {count} times, and no fault explains it"
                )
            if exits := self._exits_of(node):
                times = "once" if node.restarts.total == 1 else f"{node.restarts.total} times"
                summary.remarks.append(
                    f"{node.display_name} was restarted automatically {times}; "
                    f"it last {exits[-1].description}"
                )

    def _is_unsettled(self, node: ClusterNode, ended: float) -> bool:
        if self._may_loop(node) or node in self.supervisor.errors or self._is_looping(node, ended):
            return False
        young = self.context.now() - node.restarts.since < node.restarts.settle_time
        if node.restarting:
            return True
        # Without the deadline, a node that exits in ever longer intervals could be watched forever.
        return node.running and node.restarts.streak > 0 and young and self._in_time(ended)

    def _in_time(self, ended: float) -> bool:
        return self.context.now() - ended < 2 * MAX_RECOVERY

    def _may_loop(self, node: ClusterNode) -> bool:
        return node.service.mortal or self.config.declaration.mortal

    def _is_looping(self, node: ClusterNode, ended: float) -> bool:
        if self._may_loop(node):
            return False
        unexplained = [each for each in self._exits_of(node) if not self._explains(node, each.at)]
        goes_on = node.restarts.streak >= LOOP and any(each.at >= ended for each in unexplained)
        return goes_on or len(unexplained) >= LOOP

    def _exits_of(self, node: ClusterNode) -> list[NodeExit]:
        return [
            each for each in self.exits.all if each.restarted and each.node == node.display_name
        ]

    def _explains(self, node: ClusterNode, at: float) -> bool:
        """Return whether start-up or a fault explains an exit at this time."""
        unprobed = self.topology.has_unprobed(besides=node)
        if at <= self.topology.ready_at.get(node.cluster, math.inf) + UNPROBED_START * unprobed:
            return True
        if any(start <= at <= end + RECOVERY for start, end in self.recorder.notes.explorations):
            return True
        return any(
            each.record.hold is not InjectionStatus.SKIPPED
            and each.record.start <= at
            and (each.record.end is None or at <= each.record.end + self._recovery(each, node))
            for each in self.faults.all
        )

    def _recovery(self, fault: ActiveFault, node: ClusterNode) -> float:
        """Return the recovery time of a fault, which covers the start of other nodes."""
        deadlines = [
            number(each.service.ready.within, self.context.scope())
            for each in self.topology.nodes()
            if fault.kind in HEALED_BY_START and each in fault.nodes and each is not node
            if each.service.ready
        ]
        return min(max([RECOVERY, *deadlines]), MAX_RECOVERY)

    def _fail(self, node: ClusterNode, measured: str) -> None:
        last = self._exits_of(node)[-1]
        verdict = Verdict(
            Result.FAILED,
            f"{measured}; it last {last.description}",
            f"fewer than {LOOP} such exits, unless the scenario or service is `mortal`",
            [f"the last lines of {last.log}:", *last.last],
            {NODE: node.display_name},
            ResultKind.CRASH_LOOP,
            last.symptom,
        )
        line = str(locate_scenario(self.config.declaration))
        self.recorder.docket.observe(Heading(line, NO_CRASH_LOOP.name, leads=True), verdict)
