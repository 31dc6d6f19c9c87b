"""The deadline of a `within` block, which also holds for the nodes that the block starts.

Each node is probed from its start on, but is awaited only after the block's last line. It can
therefore need a peer that a later line starts, and a late end of the block does not make it late.

A fault at an I/O step and a restart policy start a node without a line. Any request may have caused
that, so each block that is running then awaits the node.
"""

import asyncio
from collections.abc import AsyncIterator, Callable, Iterator, Sequence
from contextlib import asynccontextmanager, contextmanager, suppress
from dataclasses import dataclass, field

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.start_report import describe_start
from planc_runtime.engine.probes.readiness import PAUSE
from planc_runtime.engine.statements.line_times import LineTimes
from planc_runtime.engine.statements.starting_nodes import StartingNodes, is_kept_down
from planc_runtime.errors import CannotRun, Inconclusive, Overloaded, PlancError, StepFailed
from planc_runtime.faults.active_fault_registry import DEADLINES
from planc_runtime.faults.fault_target import FaultTarget
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.sourcemap import PlanLine
from planc_runtime.plan.statements.rules import ROUNDING, TimeBound
from planc_vocabulary.faults import FREEZING, HEALED_BY_START


@dataclass(eq=False, slots=True)
class BlockDeadline:
    """See `Deadline`."""

    starting: StartingNodes
    now: Callable[[], float]
    explain_delay: Callable[[float], str]
    """Returns how a busy host may explain a delay since some time, if it may."""
    seconds: float
    location: SourceLocation | None
    is_alone: bool
    """False if other lines or a load run beside the block."""
    line_of: Callable[[SourceLocation], PlanLine]
    _time: TimeBound = field(init=False)
    _lines: LineTimes = field(init=False)
    _is_open: bool = True
    _faults: list[asyncio.Task[None]] = field(default_factory=list)
    """The faults beside its lines that have yet to start a node."""
    _probes: dict[ClusterNode, asyncio.Task[str]] = field(default_factory=dict)
    _started_at: dict[ClusterNode, float] = field(default_factory=dict)
    _own: set[ClusterNode] = field(default_factory=set)
    """The nodes whose start is certainly the work of this block."""
    _earlier_exits: set[tuple[ClusterNode, int]] = field(init=False)

    def __post_init__(self) -> None:
        self._time = TimeBound(self.seconds, self.now)
        self._lines = LineTimes(self.now)
        self._earlier_exits = set(self._exits())

    @property
    def end(self) -> float:
        return self._time.end

    def note_start(self, nodes: Sequence[FaultTarget]) -> None:
        # A fault of the block can outlast it.
        for node in self.starting.cluster_nodes(nodes) if self._is_open else ():
            if node in self._probes:
                self._probes[node].cancel()
            self._probes[node] = asyncio.create_task(self._probe(node), name="deadline")
            self._started_at[node] = self.now()
            if self.is_alone or self in DEADLINES.get():
                self._own.add(node)

    def note_fault(self, task: asyncio.Task[None], duration: float) -> None:
        # A fault that is meant to outlast the block is the setting of its other lines.
        if self._is_open and self.now() + duration < self.end:
            self._faults.append(task)

    @asynccontextmanager
    async def enforced(self) -> AsyncIterator[None]:
        """Interrupt a block at the deadline. Raises StepFailed, or Inconclusive if it is unfair."""
        has_run_lines = False
        try:
            async with asyncio.timeout(self.seconds + ROUNDING) as limit:
                with self._hearing_of_starts():
                    with DEADLINES.set((*DEADLINES.get(), self)), self._lines.measuring():
                        yield
                    has_run_lines = True
                    await self._wait_for_nodes()
        except TimeoutError:
            if not limit.expired():
                raise
        finally:
            self._is_open = False
            unready = [node for node, probe in self._probes.items() if probe.cancel()]
        # Work that never waits cannot be interrupted.
        if limit.expired() or self._time.is_missed():
            raise self._located(self._miss(unready if has_run_lines else []))

    @contextmanager
    def _hearing_of_starts(self) -> Iterator[None]:
        faults, supervisor = self.starting.faults, self.starting.waiter.supervisor
        faults.deadlines.append(self)
        supervisor.listeners.append(self.note_start)
        try:
            yield
        finally:
            faults.deadlines.remove(self)
            supervisor.listeners.remove(self.note_start)

    def _exits(self) -> list[tuple[ClusterNode, int]]:
        """Return the nodes that wait for their restart policy, with the numbers of their starts."""
        nodes = self.starting.waiter.topology.nodes()
        return [(each, each.starts) for each in nodes if each.restarting]

    async def _wait_for_nodes(self) -> None:
        await self.starting.faults.armed.settle()
        while busy := [each for each in self._faults if not each.done()]:
            await asyncio.wait(busy)
        self.note_start([each[0] for each in self._exits() if each not in self._earlier_exits])
        for node in [each for each in self._probes if is_kept_down(each)]:
            self._probes.pop(node).cancel()
        while busy_probes := [each for each in self._probes.values() if not each.done()]:
            await asyncio.wait(busy_probes)
        for node, probe in self._probes.items():
            if (exit_text := probe.result()) and node in self._own:
                raise self._located(StepFailed(exit_text, help=describe_start(node)))

    async def _probe(self, node: ClusterNode) -> str:
        """Wait until a node is ready, and return "" or else how it has ended by itself.

        Only the block's deadline counts, because the node's peers may start much later.
        """
        while True:
            if node.running or node.restarting or node.completed:
                with suppress(CannotRun):
                    await self.starting.waiter.wait_ready(node)
                    if node.running or node.completed:
                        return ""
            elif not (is_kept_down(node) or node.external):
                return f"node {node.display_name} ended before it was ready"
            await asyncio.sleep(PAUSE)

    def _miss(self, unready: Sequence[ClusterNode]) -> PlancError:
        missed = f"the block did not end within {self.seconds:g} s"
        if unready:
            names = ", ".join(each.display_name for each in unready)
            missed += f": {names} {'were' if unready[1:] else 'was'} not ready"
        if cause := self.explain_delay(self._time.since):
            return Overloaded(f"{missed}, but {cause}")
        faults = [self._hit_by(each) for each in unready]
        if faults and all(faults):
            return Inconclusive(f"{missed}, but `{faults[0]}` has interrupted the start")
        if unready and self._own.isdisjoint(unready):
            return Inconclusive(
                f"{missed}, but something beside the block may have caused the start"
            )
        return StepFailed(missed, help=self._advice(unready[0]) if unready else self._slow_line())

    def _slow_line(self) -> str:
        if (slowest := self._lines.slowest()) is None:
            return ""
        line = self.line_of(slowest[0])
        return f"the slowest line took {slowest[1]:.3g} s of that: {line}  {line.text}"

    def _hit_by(self, node: ClusterNode) -> str:
        """Return a fault that has ended or paused a node since the block started it."""
        for fault in self.starting.faults.all:
            is_later = fault.is_disturbance and fault.since > self._started_at[node]
            if is_later and fault.kind in HEALED_BY_START | FREEZING and node in fault.nodes:
                return fault.record.name
        return ""

    def _advice(self, node: ClusterNode) -> str:
        peers = self.starting.waiter.topology.nodes_of(node.cluster)
        if not (down := [each.display_name for each in peers if is_kept_down(each)]):
            return describe_start(node)
        advice = f"if {node.display_name} needs {', '.join(down)}, start them in the same block"
        return f"{advice}\n{describe_start(node)}"

    def _located(self, error: PlancError) -> PlancError:
        error.location = self.location
        return error
