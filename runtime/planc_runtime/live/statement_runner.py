"""Execution of single statements on a held cluster, and the judgement of their results."""

import ast
import asyncio
import linecache
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from planc_runtime.engine.evidence.lost_answers import discount_unsent_requests
from planc_runtime.engine.judge.idle_faults import are_idle_faults_allowed, fault_reasons
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.record.entries import Withdrawn
from planc_runtime.engine.recovery.commands import CommandRecovery
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.startup.start_waiter import StartWaiter
from planc_runtime.engine.state.fact_collector import FactCollector
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.statements.interpreter import Interpreter
from planc_runtime.errors import CannotRun
from planc_runtime.faults.active_fault_registry import ActiveFault, ActiveFaults
from planc_runtime.history.verdict import Result
from planc_runtime.interfaces.node import NodeState
from planc_runtime.live.fault_block import FaultBlock
from planc_runtime.results.summary import Reason

_EXIT_DELAY = 0.05
"""Seconds in which the exit of a node that has just closed its connections becomes known."""


@dataclass
class StatementRunner:
    """Its methods raise PlancError. The command gives each statement a number."""

    config: ScenarioConfig
    topology: Topology
    recorder: Recorder
    faults: ActiveFaults
    interpreter: Interpreter
    waiter: StartWaiter
    fact_collector: FactCollector
    commands: CommandRecovery
    names: dict[str, Any] = field(default_factory=dict)
    """The declarations and variables, which all statements share."""
    _actions: dict[int, list[object]] = field(default_factory=dict)
    """The fault actions of each statement that has not been judged yet."""

    async def execute(self, number: int, code: str, clusters: Mapping[str, str]) -> None:
        """Run compiled statements. `clusters` has the cluster of each variable that names one."""
        self.names["s"] = self.interpreter
        for variable, name in clusters.items():
            self.names[variable] = self.topology.clusters[name][0].declaration
        # The source map finds the project from this path.
        file = str(self.config.root / f"<statement {number}>")
        linecache.cache[file] = (len(code), None, code.splitlines(keepends=True), file)
        known, starts = set(map(id, self._all_actions())), self._starts()
        try:
            program = compile(code, file, "exec", flags=ast.PyCF_ALLOW_TOP_LEVEL_AWAIT)
            if (running := eval(program, self.names)) is not None:
                await running
            await self.interpreter.settle()
            self.interpreter.finish_body(completed=True)
            await self.commands.verify_passes()
        finally:
            self._actions[number] = [e for e in self._all_actions() if id(e) not in known]
        await self._wait_ready([node for node in starts if node.starts != starts[node]])

    def block_of(self, number: int, text: str) -> FaultBlock:
        """Return the faults of a statement that has just run."""
        return FaultBlock(text, self.faults, self._actions[number])

    async def undo(self, numbers: Collection[int]) -> None:
        """Heal the faults of some statements, and wait until the nodes are ready again."""
        actions = {id(each) for number in numbers for each in self._actions.get(number, ())}
        if not actions:
            return
        armed, starts = self.faults.armed, self._starts()
        waiting = [each for each in armed.all if id(each.fault) in actions]
        await armed.wait_for_steps(waiting)
        await armed.disarm(waiting)
        await self.faults.heal_where(lambda each: id(each.statement) in actions)
        await self._revive()
        is_healed = not self._has_active_faults()
        await self._wait_ready([n for n in starts if is_healed or n.starts != starts[n]])

    async def wait_ready(self, hosts: Collection[str]) -> None:
        await self._wait_ready([each for each in self.topology.nodes() if each.machine in hosts])

    async def check(self, numbers: Collection[int]) -> None:
        """End a test: undo its statements, and leave running nodes for the next one."""
        await asyncio.sleep(_EXIT_DELAY)
        await self.undo(numbers)
        await self.interpreter.check_invariants()
        await self._wait_ready(await self._revive())

    def take_problems(self) -> Iterator[str]:
        """Yield what would keep a scenario from passing, each thing once."""
        run_results = self.recorder.run_results
        for each in self.recorder.results:
            if each.result is not Result.PASSED:
                headline = f"{each.result.value}: {each.text}: {each.measured}"
                yield "\n  ".join([headline, *each.evidence])
        run_results.append(Withdrawn(tuple(each.number for each in run_results.findings)))
        while omitted := self.recorder.pending.omitted():
            self.recorder.pending.discard(omitted[0])
            yield omitted[0].reason
        waiting = {id(each.fault) for each in self.faults.armed.all if not each.has_fired}
        for number, actions in list(self._actions.items()):
            own = self._faults_of(number)
            if waiting.isdisjoint(map(id, actions)) and all(e.record.end is not None for e in own):
                del self._actions[number]
                yield from (reason.text for reason in self._fault_reasons(own))

    def _fault_reasons(self, own: list[ActiveFault]) -> Iterator[Reason]:
        fact_collector = self.fact_collector
        discount_unsent_requests(
            replace(self.faults, all=own), fact_collector.oplog, fact_collector.phases
        )
        record = fact_collector.current()
        faults = [each for each in record.faults if self.faults.all[each.number] in own]
        return fault_reasons(faults, may_be_idle=are_idle_faults_allowed(faults, (), record.rules))

    def _all_actions(self) -> list[object]:
        return [*(e.statement for e in self.faults.all), *(e.fault for e in self.faults.armed.all)]

    def _faults_of(self, number: int) -> list[ActiveFault]:
        actions = set(map(id, self._actions[number]))
        return [each for each in self.faults.all if id(each.statement) in actions]

    def _starts(self) -> dict[ClusterNode, int]:
        return {node: node.starts for node in self.topology.nodes()}

    def _has_active_faults(self) -> bool:
        return any(each.record.end is None for each in self.faults.all)

    async def _revive(self) -> list[ClusterNode]:
        """Start the nodes that have exited by themselves. A start records the exit."""
        dead = [
            node
            for node in self.topology.nodes()
            if node.state is NodeState.CRASHED
            and not (node.killed or node.restarting or node.service.job)
        ]
        for node in dead:
            await node.start()
        return dead

    async def _wait_ready(self, nodes: Collection[ClusterNode]) -> None:
        for node in nodes:
            if (node.running or node.restarting) and not node.service.job:
                try:
                    await self.waiter.wait_ready(node)
                except CannotRun:
                    # Its probe may depend on a node that another fault still affects.
                    if not self._has_active_faults():
                        raise
