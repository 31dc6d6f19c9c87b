"""Waiting for a started node until it is ready or its job completes, across automatic restarts."""

import asyncio
from collections.abc import Awaitable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field

from planc_runtime.backends.catalog import traits_of
from planc_runtime.engine.monitor.restart_supervisor import RestartSupervisor
from planc_runtime.engine.monitor.unexpected_exits import UnexpectedExits, describe_exit
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.restart_state import STABLE, UNPROBED_START
from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.probes.readiness import Readiness
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.errors import CannotRun, StartTimedOut, StepFailed
from planc_runtime.interfaces.images import ImageProgress
lazy from planc_runtime.engine.nodes.start_report import describe_start

NOTICE_AFTER = 15.0
"""The seconds of start-up after which the awaited nodes are named."""
_POLL = 0.02
_HOPELESS_RESTARTS = 4
_UNPROBED_UPTIME = 1.0


@dataclass(slots=True)
class StartWaiter:
    topology: Topology
    context: EvalContext
    readiness: Readiness
    supervisor: RestartSupervisor
    exits: UnexpectedExits
    report: ImageProgress | None = None
    _starting: set[ClusterNode] = field(default_factory=set)
    _progress: float = 0.0
    """The last time at which a node began to start or became ready."""
    first_ready: dict[str, float] = field(default_factory=dict)
    """The time at which each host was first ready."""

    @contextmanager
    def reporting_slow_start(self, nodes: Sequence[ClusterNode]) -> Iterator[None]:
        """Print one progress line with the awaited nodes if the block takes long in real time."""
        if self.report is None or traits_of(self.topology.world.name).simulated:
            yield
            return
        task = asyncio.create_task(self._name_awaited(nodes, self.report), name="slow start")
        try:
            yield
        finally:
            task.cancel()

    async def _name_awaited(self, nodes: Sequence[ClusterNode], report: ImageProgress) -> None:
        await asyncio.sleep(NOTICE_AFTER)
        while True:
            if names := [
                each.display_name for each in nodes if each in self._starting or each.restarting
            ]:
                return report(f"waiting for {', '.join(names)} to be ready", True)
            await asyncio.sleep(_POLL)

    async def unless_stranded(self, nodes: Sequence[ClusterNode], start: Awaitable[None]) -> None:
        """Await the first start of some nodes. Raises StepFailed if one waits for a dead node.

        That exit has failed the scenario, and a set-up or a probe may wait for it for minutes.
        """
        early_end = asyncio.timeout(None)
        watcher = asyncio.create_task(self._find_stranded(nodes, early_end), name="stranded")
        try:
            async with early_end:
                await start
        except TimeoutError:
            if not early_end.expired():
                raise
            raise StepFailed(watcher.result()) from None
        finally:
            watcher.cancel()

    async def _find_stranded(self, nodes: Sequence[ClusterNode], end: asyncio.Timeout) -> str:
        while True:
            await self.context.observed()
            failures = {e.node: e.at for e in self.exits.all if e.status and not e.cause}
            for dead in (e for e in self.topology.dead_nodes() if e.display_name in failures):
                users = self.topology.dependants_of(dead.cluster)
                waiting = [e for e in nodes if e.cluster in users and not e.usable.is_set()]
                names = ", ".join(e.display_name for e in waiting if not (e.spare or e is dead))
                # A node may not need its dependency to start, and the run can then show more.
                idle = self.context.now() - max(failures[dead.display_name], self._progress)
                if names and idle > STABLE:
                    end.reschedule(0)
                    cause = self.topology.all_dead([dead])
                    return f"the wait for the start of {names} ended early, because {cause}"

    async def wait_ready(self, node: ClusterNode) -> None:
        """Wait until a node that has just started is ready. Raises CannotRun."""
        self._starting.add(node)
        self._progress = self.context.now()
        try:
            if node.service.job is not None:
                within = number(node.service.job.within, self.context.scope())
                await self._wait_completed(node, within)
            else:
                await self._wait_for_probe(node)
            self.first_ready.setdefault(node.machine, self.context.now())
        finally:
            self._starting.discard(node)
            self._progress = self.context.now()

    async def wait_replaced(self, node: ClusterNode) -> None:
        """Wait until a new version is ready. Without a probe, it must stay up for a moment."""
        await self.wait_ready(node)
        if node.service.job is not None:
            return
        if node.service.ready is None and not node.service.ports:
            await asyncio.sleep(_UNPROBED_UPTIME)
        if node.restarting or node.restarts.attempts:
            await self.wait_settled([node])
        if not node.running:
            status = node.node.exit_status
            raise CannotRun(
                f"it is {node.state.value}"
                if status is None
                else f"it ended with {describe_exit(status)}",
                help=describe_start(node),
            )

    async def wait_settled(self, nodes: Sequence[ClusterNode]) -> None:
        """Wait for the nodes that exited after they had been counted as ready. Raises CannotRun.

        A node with a probe must pass it again. A node without one must stay up for a while.
        """
        checked: dict[ClusterNode, int] = {}
        while True:
            restarted = [each for each in nodes if each.restarts.total or each.restarting]
            node = next((each for each in restarted if self._is_unsettled(each, checked)), None)
            if node is None:
                return
            if node.restarting:
                await self._wait_for_restart(node)
            elif checked.get(node) != node.starts:
                await self._wait_for_probe(node)
                checked[node] = node.starts
            else:
                await asyncio.sleep(_POLL)

    def _is_unsettled(self, node: ClusterNode, checked: dict[ClusterNode, int]) -> bool:
        if node.service.job or node.service.mortal or not (node.running or node.restarting):
            return False
        if node.restarting or checked.get(node) != node.starts:
            return True
        young = self.context.now() - node.restarts.since < node.restarts.settle_time
        return young and node.service.ready is None

    async def _wait_for_probe(self, node: ClusterNode) -> None:
        while True:
            incarnation = node.starts
            try:
                return await self.readiness.wait_ready(node)
            except CannotRun:
                if not (node.restarting or node.killed) and node.starts == incarnation:
                    raise
                # A triggered fault has ended it, and is going to start it again.
                if node.killed and not await self.supervisor.is_started_again(node, incarnation):
                    raise
            await self._wait_for_restart(node)

    async def _wait_for_restart(self, node: ClusterNode) -> None:
        """Wait for the next incarnation, unless the node has had enough time to get ready.

        The time in which other nodes start does not count, because it may be waiting for them.
        """
        ready = node.service.ready
        within = number(ready.within, self.context.scope()) if ready else UNPROBED_START
        if node.restarts.attempts >= _HOPELESS_RESTARTS:
            # A generous deadline is meant for a slow start, and not for one that keeps failing.
            unprobed = self.topology.has_unprobed(besides=node)
            within = min(within, UNPROBED_START if unprobed else STABLE)
        busy = any(each.running and not each.restarts.streak for each in self._starting - {node})
        if not busy and self.context.now() - self._progress > within and node.restarting:
            raise StartTimedOut(
                f"node {node.display_name} is in a crash loop: "
                f"it was not ready within {within:g} s and "
                f"exited {node.restarts.attempts + 1} times, "
                f"last with {describe_exit(node.node.exit_status)}",
                help=describe_start(node),
            )
        await self.supervisor.wait_restarted(node)

    async def _wait_completed(self, node: ClusterNode, within: float) -> None:
        try:
            async with asyncio.timeout(within):
                while await node.node.wait_exit() and node.restarting:
                    await self.supervisor.wait_restarted(node)
        except TimeoutError:
            attempts = f" and {node.restarts.attempts} restarts" if node.restarts.attempts else ""
            message = f"the job {node.display_name} did not complete within {within:g} s{attempts}"
            raise StartTimedOut(message, help=describe_start(node)) from None
        if not node.completed:
            attempts = f" after {node.restarts.attempts} restarts" if node.restarts.attempts else ""
            status = describe_exit(node.node.exit_status)
            raise CannotRun(
                f"the job {node.display_name} failed with {status}{attempts}",
                help=describe_start(node),
            )
