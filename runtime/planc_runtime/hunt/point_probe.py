"""The probe that traces one operation or one recovery, and injects a fault at one of its steps."""

import asyncio
import contextlib
import math
from collections.abc import AsyncIterator, Awaitable, Callable, Collection, Iterable
from dataclasses import dataclass, replace

from planc_runtime.engine.monitor.unexpected_exits import UnexpectedExits
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.startup.start_waiter import StartWaiter
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.statements.run_block import BlockRunner
from planc_runtime.errors import CannotRun, StepFailed
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.faults.injector import InjectorFactory
from planc_runtime.hunt.point_selection import Trace, is_part_of_start, own_steps
from planc_runtime.interfaces.io_steps import (
    ArmedTrigger,
    StepPattern,
    StepTrace,
    TracedSteps,
    Trigger,
    WatchesSteps,
)
from planc_runtime.plan.declarations.entities import Workload
from planc_runtime.plan.expressions.expr import NamedValue
from planc_runtime.plan.statements.actions import Fault
from planc_runtime.plan.values.nodeset import NodeSet
from planc_runtime.results.failure_points import DOWNTIME, WINDOW, Point, PointTrial
from planc_runtime.results.trial_steps import TrialStep
from planc_vocabulary.faults import POWER_CUTS

_LONGEST_TRACE = 10.0
_SLOW_HEARTBEAT = 5.2
"""Seconds that include one message of the peers that probe each other every 5 s, as etcd's do."""
_START_TIMEOUT = 2.0
_QUIET, _POLL = 0.1, 0.02


@dataclass(frozen=True, slots=True)
class Activity:
    """The operation, or the recovery after it, whose steps are explored."""

    operation: Workload
    follow_up: Workload
    """What is sent after a disk error."""
    recovering: ClusterNode | None
    outage: str
    """The kind of fault from which it recovers."""


@dataclass(frozen=True, slots=True)
class PointProbe:
    topology: Topology
    context: EvalContext
    oplog: OperationLog
    faults: ActiveFaults
    exits: UnexpectedExits
    injectors: InjectorFactory
    blocks: BlockRunner
    waiter: StartWaiter

    @property
    def world(self) -> WatchesSteps:
        assert isinstance(self.topology.world, WatchesSteps)
        return self.topology.world

    def node(self, name: str) -> ClusterNode | None:
        """Return the node that a plan calls by a name, which may begin with its cluster."""
        for node in self.topology.nodes():
            if name == node.name or f".{name}".endswith(f".{node.cluster}.{node.name}"):
                return node
        return None

    # --- tracing ----------------------------------------------------------------------------------

    async def idle_steps(self) -> list[StepPattern]:
        """Return the steps that the cluster makes by itself, and for planc's own probes."""
        # In the first window, the operations before may still be causing steps.
        return await self._steps_within(WINDOW) and await self._steps_within(WINDOW)

    async def slow_heartbeats(self) -> list[StepPattern]:
        """Return the messages that the idle cluster sends too seldom for `idle_steps` to see."""
        return [each for each in await self._steps_within(_SLOW_HEARTBEAT) if each.verb.is_message]

    async def _steps_within(self, seconds: float) -> list[StepPattern]:
        async with self._tracing("") as trace:
            await asyncio.sleep(seconds)
            return list(dict.fromkeys(step.pattern for step in (await trace.read()).steps))

    async def trace(
        self, activity: Activity, idle: Collection[StepPattern], earlier: Trace | None
    ) -> tuple[Trace, TracedSteps]:
        """Trace the activity until it is quiet, or has made the steps of an earlier trace."""
        await self._prepare(activity)
        expected = None if earlier is None else dict(own_steps(earlier, idle)).keys()
        async with self._tracing(self._marker()) as recording:
            began = self.context.now()
            await self._begin(activity)
            if activity.recovering:
                await self._until_ready(activity.recovering)
            answered = self.context.now()
            while True:
                traced = await recording.read()
                trace = _of_activity(Trace(traced.steps, began, answered), activity)
                own = dict(own_steps(trace, idle))
                last = max([answered, *(step.time for step in own.values())])
                quiet = _QUIET if expected is not None and expected <= own.keys() else WINDOW
                if self.context.now() >= min(last + quiet, answered + _LONGEST_TRACE):
                    return trace, traced
                await asyncio.sleep(_POLL)

    async def trace_first_start(
        self, launch: Callable[[Callable[[], Awaitable[None]]], Awaitable[None]]
    ) -> tuple[Trace, TracedSteps]:
        """Trace all nodes. `launch` starts them, after it has called its argument."""
        async with contextlib.AsyncExitStack() as stack:
            recordings: list[StepTrace] = []

            async def begin() -> None:
                recordings.append(await stack.enter_async_context(self._tracing("")))

            await launch(begin)
            launched = self.context.now()
            await asyncio.sleep(WINDOW)
            traced = await recordings[0].read()
        # Nothing repeats the steps of `after ready`, so a crash in them tests no service.
        owners = (e for node in self.topology.nodes() for e in (node.service, node.declaration))
        has_setup = any(each is not None and each.after_ready is not None for each in owners)
        ends = self.waiter.first_ready if has_setup else {}
        steps = [
            each
            for each in traced.steps
            if is_part_of_start(each, each.node) and each.time <= ends.get(each.node, math.inf)
        ]
        return Trace(steps, 0.0, launched), traced

    @contextlib.asynccontextmanager
    async def _tracing(self, marker: str) -> AsyncIterator[StepTrace]:
        trace = await self.world.trace_steps(marker)
        try:
            yield trace
        finally:
            await trace.close()

    def _marker(self) -> str:
        return str(self.oplog.values.following)

    # --- trials -----------------------------------------------------------------------------------

    async def perform(
        self,
        steps: Iterable[TrialStep],
        activity: Activity,
        point: Point,
        trial: PointTrial,
        max_delay: float,
        on_reached: Callable[[], None],
    ) -> None:
        """Execute a trial. Its point may come up to `max_delay` seconds after the activity.

        Raises StepFailed if a node does not recover.
        """
        target = self.node(trial.target)
        assert target is not None
        for step in steps:
            match step:
                case TrialStep.TAKE_DOWN:
                    await self._prepare(activity)
                case TrialStep.FAULT_UNDER_LOAD | TrialStep.FAULT_IN_START:
                    if not await self._fault(activity, point, trial, target, max_delay, on_reached):
                        return await self._until_ready(target)
                case TrialStep.AWAIT_START:
                    with contextlib.suppress(CannotRun):
                        await self.waiter.wait_ready(target)
                case TrialStep.SEND_AGAIN:
                    await self.send(activity.follow_up)
                case TrialStep.RESTART:
                    await self._restart(trial.restart, target)
                case TrialStep.AWAIT_READY:
                    await self._until_ready(target)
                case _:
                    raise AssertionError(f"a trial with {step} needs a cluster of its own")
        return None

    async def _fault(
        self,
        activity: Activity,
        point: Point,
        trial: PointTrial,
        target: ClusterNode,
        max_delay: float,
        on_reached: Callable[[], None],
    ) -> bool:
        """Inject the fault at its point, and heal it. Return whether the point has come."""
        peers = frozenset({self._host(point.peer)} if point.peer else ())
        pattern = StepPattern(self._host(point.node), point.verb, point.label, peers)
        marker = self._marker() if point.is_marked else ""
        armed = await self.world.arm(Trigger(trial.moment, pattern, point.occurrence, marker))
        work = asyncio.ensure_future(self._begin(activity))
        try:
            is_reached = await self._reaches(armed, activity, work, max_delay)
            if is_reached:
                on_reached()
                if activity.recovering:
                    # A program can make its first step before its backend has reported the start.
                    await asyncio.wait([work], timeout=_START_TIMEOUT)
                await self._inject(trial.kind, target, outcome=trial.partial, pattern=trial.files)
                self.faults.all[-1].is_at_step = True
            await armed.release(refuse=is_reached and trial.kind == "fill_disk")
            await asyncio.sleep(DOWNTIME)
            await self.faults.heal_all()
            await work
        finally:
            work.cancel()
            await armed.release()
        return is_reached

    async def restart(self, kind: str, node: ClusterNode) -> None:
        await self._restart(kind, node)
        await self._until_ready(node)

    async def _restart(self, kind: str, node: ClusterNode) -> None:
        """A node may have exited because of a disk error."""
        if node.running or kind in POWER_CUTS:
            await self._inject(kind, node)
            await self.faults.heal_all()
        if not node.running:
            await self._inject("start", node)

    async def _reaches(
        self, armed: ArmedTrigger, activity: Activity, work: asyncio.Future[None], max_delay: float
    ) -> bool:
        async def give_up() -> None:
            await asyncio.wait([work])
            if activity.recovering:
                await self._until_ready(activity.recovering)
            await asyncio.sleep(max_delay)

        reached, ended = asyncio.ensure_future(armed.reached()), asyncio.ensure_future(give_up())
        try:
            await asyncio.wait([reached, ended], return_when=asyncio.FIRST_COMPLETED)
            return reached.done()
        finally:
            reached.cancel()
            ended.cancel()
            await asyncio.gather(reached, ended, return_exceptions=True)

    def _host(self, name: str) -> str:
        node = self.node(name)
        return node.machine if node else name

    # --- the activity -----------------------------------------------------------------------------

    async def send(self, workload: Workload) -> None:
        async with self.blocks.block([workload], None, None):
            pass

    def check_exits(self) -> None:
        for node in self.topology.nodes():
            self.exits.check(node)

    async def _prepare(self, activity: Activity) -> None:
        if activity.recovering:
            await self._inject(activity.outage, activity.recovering)

    async def _begin(self, activity: Activity) -> None:
        await (self.faults.heal_all() if activity.recovering else self.send(activity.operation))

    async def _inject(self, kind: str, node: ClusterNode, **options: str) -> None:
        target = NamedValue(NodeSet((node,), single=True), node.display_name)
        params = {name: value for name, value in options.items() if value}
        await self.injectors().perform(Fault(kind, (target,), params=params))

    async def _until_ready(self, node: ClusterNode) -> None:
        try:
            if node.running or node.restarting or not node.service.mortal:
                await self.waiter.wait_ready(node)
            await self.waiter.wait_settled(self.topology.nodes())
        except CannotRun as error:
            self.check_exits()
            raise StepFailed(error.message) from None


def _of_activity(trace: Trace, activity: Activity) -> Trace:
    if (node := activity.recovering) is None:
        return trace
    steps = [e for e in trace.steps if is_part_of_start(e, node.machine)]
    return replace(trace, steps=steps)
