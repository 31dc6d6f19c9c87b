"""The wait for the workers of a service, which rarely have a readiness probe.

A job that nobody takes changes no table, and a restore deletes the rows of a worker's start.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from dataclasses import dataclass, field

from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.overlaps.observer import Observer
from planc_runtime.engine.overlaps.stages import Entry
from planc_runtime.interfaces.backend import CountsConnections, ReportsListeners

LONGEST_START = 20.0
_POLL = 0.2


@dataclass(slots=True)
class WorkerStart:
    topology: Topology
    observer: Observer
    silent: set[str] = field(default_factory=set)
    """The workers that have neither opened a connection nor sent SQL."""
    late: set[str] = field(default_factory=set)
    """Those that have connected only after the first call, and so may have missed its job."""

    async def wait(self, workers: Iterable[str], quiet: float) -> None:
        observer, self.silent = self.observer, set(workers)
        deadline = observer.now() + LONGEST_START
        while self.silent and observer.now() < deadline:
            await asyncio.sleep(_POLL)
            self.silent -= await self._active()
            self.silent -= {name for name in self.silent if self._is_server(name)}
        await observer.settle(await observer.read(), quiet)

    async def review(self, calls: Iterable[Entry]) -> None:
        """A worker on SQLite may show only with a job. A probe shows that one was ready for it."""
        statements = [statement for call in calls for statement in call.statements]
        self.silent -= {statement.sender for statement in statements if statement.is_embedded}
        active = self.silent & {statement.sender for statement in statements}
        active |= await self._active()
        self.silent -= active
        self.late = {name for name in active if self.topology.node_on(name).service.ready is None}

    def _is_server(self, name: str) -> bool:
        """A server may declare no port. A worker that listens needs a queue, and has no users."""
        topology, node = self.topology, self.topology.node_on(name)
        needs_others = any(user == node.cluster for user, _ in topology.dependencies)
        is_needed = any(needed == node.cluster for _, needed in topology.dependencies)
        if (needs_others and not is_needed) or not node.running:
            return False
        return isinstance(topology.world, ReportsListeners) and bool(topology.world.listeners(name))

    async def _active(self) -> set[str]:
        world = self.topology.world
        active = self.silent & {statement.sender for statement in self.observer.statements}
        if isinstance(world, CountsConnections):
            for name in self.silent - active:
                if self.topology.node_on(name).running and await world.count_connections(name):
                    active.add(name)
        return active
