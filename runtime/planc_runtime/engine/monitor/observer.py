"""The observer, which polls the status of every running node at a fixed period.

It stores the latest status on the node, updates the `Observations`, and wakes the tasks that are
waiting for a condition.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from planc_runtime.engine.monitor.unexpected_exits import UnexpectedExits
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.probe_client import ProbeFailed
from planc_runtime.engine.probes.status import read_status, role_of
from planc_runtime.engine.state.observations import Observations
from planc_runtime.plan.nodeset import NodeSet, field_of
from planc_runtime.plan.scope import Missing

if TYPE_CHECKING:
    from planc_runtime.engine.stage import Stage

PERIOD = {"sim": 0.05}
"""Seconds between two polls of a node, in virtual time on `sim` and in real time elsewhere."""
REAL_PERIOD = 0.1
FIRST_STATUS_TIMEOUT = 5.0
"""Seconds to wait for the first status of a node that has just started."""


class Bell:
    """A notification that wakes all waiting tasks at once."""

    def __init__(self) -> None:
        self._waiting: list[asyncio.Future[None]] = []

    def ring(self) -> None:
        waiting, self._waiting = self._waiting, []
        for future in waiting:
            if not future.done():
                future.set_result(None)

    async def wait(self) -> None:
        future: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._waiting.append(future)
        await future


@dataclass(slots=True)
class RoleHolders:
    """The nodes that were seen in one role, with the last time, by the value of one status
    field.
    """

    values: dict[str, Any] = field(default_factory=dict)
    seen: dict[str, dict[ClusterNode, float]] = field(default_factory=dict)

    def add(self, value: Any, node: ClusterNode, now: float) -> None:
        # Most values are integers, such as terms or versions.
        key = str(value) if type(value) is int else _encode(value)
        self.values[key] = value
        self.seen.setdefault(key, {})[node] = now

    def most(self, since: float) -> tuple[Any, tuple[ClusterNode, ...]]:
        best: tuple[Any, tuple[ClusterNode, ...]] = (None, ())
        for key, nodes in self.seen.items():
            recent = tuple(node for node, last in nodes.items() if last >= since)
            if len(recent) > len(best[1]):
                best = (self.values[key], recent)
        return best


_encode = json.JSONEncoder(sort_keys=True, default=repr).encode


class Observer:
    def __init__(self, stage: Stage) -> None:
        self._stage = stage
        self._period = PERIOD.get(stage.world.name, REAL_PERIOD)
        self._tasks: dict[ClusterNode, asyncio.Task[None]] = {}
        self._sightings: dict[tuple[str, str, str], RoleHolders] = {}
        self._closed = False
        self.bell = Bell()
        self.sights = Observations(stage.world.now)
        self.deaths = UnexpectedExits(stage)

    def watch(self, node: ClusterNode) -> None:
        """Start polling a node, unless it is already being polled."""
        if node not in self._tasks:
            name = f"observe {node.name}"
            self._tasks[node] = asyncio.create_task(self._watch(node), name=name)

    async def close(self) -> None:
        # A user's status function may swallow the cancellation, and the loop must still end.
        self._closed = True
        for task in self._tasks.values():
            task.cancel()
        await asyncio.gather(*self._tasks.values(), return_exceptions=True)
        for node in self._tasks:
            self._stage.arrivals.look(node)
            node.forget()

    def notice_deaths(self) -> None:
        """Check all nodes for unexpected exits once more."""
        for node in self._tasks:
            self.deaths.look(node)

    def most_seen(self, cluster: str, role: str, by: str, since: float) -> tuple[Any, NodeSet]:
        """Evaluate `count(ROLE(cluster) by FIELD)`. The field is tracked from the first call on."""
        key = (cluster, role, by)
        if key not in self._sightings:
            self._sightings[key] = RoleHolders()
            for node in self._stage.nodes_of(cluster):
                self._sight(node)
        value, nodes = self._sightings[key].most(since)
        return value, NodeSet(nodes)

    async def first_sight(self, nodes: Sequence[ClusterNode]) -> None:
        """Wait briefly until every running node has reported a status, so that roles are known."""
        asked = [node for node in nodes if node.service.status is not None]
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(FIRST_STATUS_TIMEOUT):
                while any(node.running and not node.known for node in asked):
                    await self.bell.wait()

    async def look_at_all(self) -> None:
        """Poll every running node now, so that an expectation sees the current state."""
        running = [node for node in self._tasks if node.running]
        await asyncio.gather(*(self.look(node) for node in running))

    async def look(self, node: ClusterNode) -> None:
        """Poll a node now, and discard its status if it does not respond."""
        if node.service.status is None:
            return
        life = node.starts
        try:
            status = await read_status(node, self._stage)
        except (ProbeFailed, Missing, OSError) as silent:
            known = node.known
            node.forget(str(silent))
            if known:
                self._stage.tell("status", node=node.name, role=None, fields=None)
                self.bell.ring()
            return
        if node.running and node.starts == life:
            self._learn(node, status)

    async def _watch(self, node: ClusterNode) -> None:
        clock = self._stage.world.now
        while not self._closed:
            began = clock()
            if node.running:
                await self.look(node)
            self._stage.arrivals.look(node)
            self.deaths.look(node)
            self.sights.note(node)
            # A condition may also depend on files, logs or time, so it is evaluated after every
            # poll.
            self.bell.ring()
            late = clock() - began
            await asyncio.sleep(max(self._period - late % self._period, 0.001))

    def _learn(self, node: ClusterNode, status: Any) -> None:
        role, unclear = role_of(node, status)
        if unclear and role == "follower" and not self.sights.held(node.cluster, "leader"):
            # No leader has been recognized yet, so this node could be one.
            role = None
        changed = node.learn(status, role)
        self.sights.answered(node, unclear)
        if changed:
            node.note_changes(self._stage.world.now())
            self._stage.tell("status", node=node.name, role=node.role, fields=status)
            self.bell.ring()
        self._sight(node)

    def _sight(self, node: ClusterNode) -> None:
        if not node.known:
            return
        for (cluster, role, by), sightings in self._sightings.items():
            if node.cluster == cluster and node.role == role:
                with contextlib.suppress(Missing):
                    sightings.add(field_of(node.status, by), node, self._stage.world.now())
