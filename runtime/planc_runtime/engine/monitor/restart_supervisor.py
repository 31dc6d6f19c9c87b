"""Supervisor that applies restart policies and reports the completion of jobs."""

import asyncio
import contextlib
from collections.abc import Callable, Sequence

from planc_runtime.engine.monitor.unexpected_exits import UnexpectedExits, describe_exit
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.state.notifier import Notifier
from planc_runtime.errors import CannotRun, PlancError
from planc_runtime.interfaces.node import NodeState

_RETRY = 0.1
_LONGEST_DOWNTIME = 60.0


class RestartSupervisor:
    def __init__(self, now: Callable[[], float], exits: UnexpectedExits) -> None:
        self._now = now
        self._exits = exits
        self._tasks: set[asyncio.Task[None]] = set()
        self._closed = False
        self._restarted = Notifier()
        self.errors: dict[ClusterNode, str] = {}
        """The reason why an automatic restart could not launch a node."""
        self.listeners: list[Callable[[Sequence[ClusterNode]], None]] = []
        """These hear of the nodes that have been restarted automatically."""

    def watch(self, node: ClusterNode) -> None:
        """Supervise the incarnation that has just started."""
        node.restarts.since = self._now()
        self._restarted.notify_all()
        for listener in self.listeners if node.restarts.attempts else ():
            listener([node])
        has_policy = node.service.job or node.service.restart.when != "no"
        if not self._closed and (has_policy or node.external):
            work = self._follow(node) if node.external else self._supervise(node)
            task = asyncio.create_task(work, name=f"supervise {node.display_name}")
            node.restarts.waiting = task
            self._tasks.add(task)
            task.add_done_callback(self._tasks.discard)

    async def wait_restarted(self, node: ClusterNode) -> None:
        """Wait until a node that has exited runs again. Raises CannotRun if it cannot start."""
        incarnation = node.starts
        while node.starts == incarnation and node.restarting:
            if node in self.errors:
                raise CannotRun(self.errors[node])
            await self._restarted.wait()

    async def is_started_again(self, node: ClusterNode, incarnation: int) -> bool:
        """Wait until the end of a fault starts a node, and return whether that happened."""
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(_LONGEST_DOWNTIME):
                while node.starts == incarnation:
                    await self._restarted.wait()
        return node.starts != incarnation

    async def close(self, nodes: Sequence[ClusterNode]) -> None:
        self._closed = True
        for node in nodes:
            await node.restarts.interrupt()
        tasks = list(self._tasks)
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)

    async def _follow(self, node: ClusterNode) -> None:
        """Record the exit of an external node, and the start that its orchestrator then makes."""
        incarnation = node.starts
        status = await node.node.wait_exit()
        crashed = node.state is NodeState.CRASHED
        if node.starts != incarnation or node.killed:
            return
        self._exits.check(node)
        if not crashed:
            node.forget()
            node.emit_state(f"{node.display_name} is being replaced")
        reason = f"restarted by its orchestrator after {describe_exit(status)}" if crashed else ""
        while node.starts == incarnation and not (node.killed or node.held_down):
            # A start gives up after a while, but a fault may keep the node down for longer.
            with contextlib.suppress(CannotRun):
                await node.begin_incarnation(reason)
            await asyncio.sleep(_RETRY)

    async def _supervise(self, node: ClusterNode) -> None:
        incarnation, restarts = node.starts, node.restarts
        status = await node.node.wait_exit()
        if node.starts != incarnation:
            return
        if node.completed:
            node.emit_state("the job completed with exit status 0", completed=True)
        self._exits.check(node)
        if not node.restarting:
            return
        await asyncio.sleep(restarts.record_exit(self._now()))
        try:
            # Meanwhile, the plan may have started the node, or a fault may hold it down.
            if node.starts == incarnation and node.restarting and not self._closed:
                restarts.starting = True
                reason = f"automatic restart {restarts.total + 1} after {describe_exit(status)}"
                await node.begin_incarnation(reason)
        except PlancError as error:
            self.errors[node] = f"node {node.display_name} could not be restarted: {error.message}"
        finally:
            restarts.starting = False
            self._restarted.notify_all()
