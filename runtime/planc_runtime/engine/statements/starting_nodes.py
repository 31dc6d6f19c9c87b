"""The wait of a line for the nodes that it uses, if they were started again and are not ready yet.

A fault does not wait by itself, because a plan may test what happens while a node starts, or that
a damaged node never gets ready. Only the line that needs the node waits, and so does the next
turn of a fault that takes one node after another.
"""

import asyncio
import math
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from planc_runtime.engine.calls.default_cluster import DefaultCluster
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.restart_state import UNPROBED_START
from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.startup.start_waiter import StartWaiter
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.stopwatch import spends
from planc_runtime.engine.task_groups import run_concurrently
from planc_runtime.errors import CannotRun, StepFailed
from planc_runtime.faults.active_fault_registry import INSTANT_FAULTS, ActiveFault, ActiveFaults
from planc_runtime.faults.fault_target import FaultTarget
from planc_runtime.interfaces.node import NodeState
from planc_runtime.plan.declarations.requests import Python
from planc_runtime.plan.expressions.call_conditions import CallCondition
from planc_runtime.plan.expressions.expr import Probe
from planc_runtime.plan.statements.actions import Step
from planc_runtime.plan.statements.status_reads import all_parts, named_nodes, status_reads
from planc_runtime.plan.values.nodeset import NodeView
from planc_runtime.results.progress_messages import Phase
lazy from planc_runtime.engine.calls.target_node_resolver import DEFAULT_NODES


class _Use(NamedTuple):
    nodes: Sequence[ClusterNode]
    needs_one: bool
    """True if the line cannot work unless one of them is ready. A program may only read files."""


class _MissedStart(NamedTuple):
    error: CannotRun
    faults: tuple[bool, ...]
    """Which faults had ended. The node gets another wait only after that has changed."""


@dataclass(eq=False, slots=True)
class StartingNodes:
    waiter: StartWaiter
    default_cluster: DefaultCluster
    faults: ActiveFaults
    phases: RunPhases
    recorder: Recorder
    _missed: dict[ClusterNode, _MissedStart] = field(default_factory=dict)

    async def wait_for(self, line: Any) -> None:
        """Wait for the nodes that a step or an expression uses. Raises StepFailed.

        If none of them is starting, no time passes and no other task runs.
        """
        if self._starting() and not _tests_the_start(line):
            await self._wait(list(self._uses(line)))

    async def wait_for_all(self) -> None:
        """Wait before a statement that chooses its nodes by itself."""
        await self._wait([_Use(self._all_nodes(), needs_one=False)])

    async def wait_until_back(self, nodes: Sequence[FaultTarget]) -> None:
        """Wait for the nodes that the turns of a fault have started. Raises StepFailed."""
        await run_concurrently(map(self._wait_until_back, self.cluster_nodes(nodes)))

    async def wait_for_share(self, node: FaultTarget, turns: int, end: float) -> None:
        """Wait for a node that may need its peers, and leave them equal shares of the time.

        `turns` counts the node and those peers. `end` is that of the blocks around the fault.
        """
        context = self.waiter.context
        for each in self.cluster_nodes([node]):
            seconds = min(self._start_time(each), end - context.now()) / turns
            context.allow_time(seconds)
            with suppress(CannotRun, TimeoutError):
                async with asyncio.timeout(seconds):
                    await self.waiter.wait_ready(each)

    def cluster_nodes(self, targets: Sequence[FaultTarget]) -> list[ClusterNode]:
        """Return the nodes among some targets. A mock is ready as soon as it has started."""
        return [self.waiter.topology.node_on(each.machine) for each in targets if not each.is_mock]

    async def _wait_until_back(self, node: ClusterNode) -> None:
        context = self.waiter.context
        while not is_kept_down(node):
            began = context.now()
            context.allow_time(self._start_time(node))
            try:
                return await self.waiter.wait_ready(node)
            except CannotRun as error:
                others = [each for each in self.faults.all if _has_lasted_beyond(each, began)]
                # Whether a node may exit, as after damage to its files, is for the judge to say.
                has_exited = not (node.running or node.restarting)
                if has_exited or any(map(_is_active, others)):
                    self.recorder.remark(f"{error.message}; its turn ended all the same")
                    return None
                # A fault that has ended meanwhile earns the node another wait.
                if not others:
                    raise StepFailed(error.message, help=error.help) from None
        return None

    def _start_time(self, node: ClusterNode) -> float:
        """Return the seconds in which a node has to get ready."""
        stated = node.service.job or node.service.ready
        return number(stated.within, self.waiter.context.scope()) if stated else UNPROBED_START

    def _starting(self) -> list[ClusterNode]:
        # `after ready` and `after scenario` have waits of their own, and a timeline has none.
        is_outside_body = bool(DEFAULT_NODES.get()) or not self.recorder.is_recording
        if self.phases.is_in_block or is_outside_body:
            return []
        return [node for node in self._all_nodes() if node.is_starting]

    async def _wait(self, uses: Sequence[_Use]) -> None:
        used = {node for use in uses for node in use.nodes}
        awaited = [each for each in self._starting() if self._serves(each, used)]
        if not awaited:
            return
        await run_concurrently(map(self._wait_ready, awaited))
        for node in (each for each in awaited if each in self._missed):
            error = self._missed[node].error
            is_needed = any(self._has_only(use, node) for use in uses)
            # Another fault may be why it is not ready, and the line may test just that.
            if is_needed and not any(map(_is_active, self.faults.all)):
                raise StepFailed(error.message, help=error.help)
            self.recorder.remark(f"{error.message}; the next line ran all the same")

    @spends(Phase.START)
    async def _wait_ready(self, node: ClusterNode) -> None:
        faults = tuple(each.record.end is not None for each in self.faults.all)
        missed = self._missed.get(node)
        try:
            if missed is None or missed.faults != faults:
                await self.waiter.wait_ready(node)
            elif not (node.running and await self.waiter.readiness.passes_probe(node)):
                return
        except CannotRun as error:
            self._missed[node] = _MissedStart(error, faults)
        else:
            self._missed.pop(node, None)

    def _serves(self, node: ClusterNode, used: set[ClusterNode]) -> bool:
        """Return whether a line uses a node, also through a cluster that depends on it."""
        dependants = self.waiter.topology.dependants_of(node.cluster) - {node.cluster}
        return node in used or any(each.cluster in dependants for each in used)

    def _has_only(self, use: _Use, node: ClusterNode) -> bool:
        """Return whether a line needs a node that is not ready, because no other is either."""
        is_served = any(each.running and not each.is_starting for each in use.nodes)
        return use.needs_one and node in use.nodes and not is_served

    def _uses(self, line: Any) -> Iterator[_Use]:
        for read in status_reads(line, self.waiter.context.scope()):
            yield _Use([self._node(read.node)], read.is_required)
        for part in all_parts(line):
            match part:
                case Step(kind="call", arguments=(client, *_), options={"on": None}):
                    yield _Use(self.default_cluster.nodes_for(client), needs_one=True)
                case Step(kind="call", options={"on": target}):
                    yield _Use(self._named(target), needs_one=True)
                case Step(kind="http", arguments=(_, url)):
                    named = self._named(url)
                    yield _Use(named or self._all_nodes(), needs_one=bool(named))
                case Step(kind="exec"):
                    yield _Use(self._named(part.options["on"]) or self._all_nodes(), False)
                case Python():
                    yield _Use(self._all_nodes(), needs_one=False)
                case Probe(what="metric", arguments=(target, *_)):
                    yield _Use(self._named(target), needs_one=True)

    def _named(self, target: Any) -> list[ClusterNode]:
        return list(map(self._node, named_nodes(target, self.waiter.context.scope())))

    def _node(self, view: NodeView) -> ClusterNode:
        return self.waiter.topology.node_on(view.placement.name)

    def _all_nodes(self) -> list[ClusterNode]:
        return list(self.waiter.topology.nodes())


def _tests_the_start(line: Any) -> bool:
    """Return whether a line expects a call to fail, or asks whether a node is ready."""
    for part in all_parts(line):
        match part:
            case CallCondition(expects_failure=True) | Probe(what="ready"):
                return True
    return False


def is_kept_down(node: ClusterNode) -> bool:
    """Return whether the plan or a control keeps a node from running."""
    return node.killed or node.state is NodeState.PAUSED


def _is_active(fault: ActiveFault) -> bool:
    return _has_lasted_beyond(fault, math.inf)


def _has_lasted_beyond(fault: ActiveFault, moment: float) -> bool:
    has_lasted = fault.record.end is None or fault.record.end > moment
    return fault.is_disturbance and has_lasted and fault.kind not in INSTANT_FAULTS
