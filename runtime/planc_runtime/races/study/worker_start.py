"""The wait for the workers of a service, which rarely have a readiness probe.

A job that nobody takes changes no table, and a restore deletes the rows of a worker's start.
"""

import asyncio
from collections.abc import Collection, Iterable
from dataclasses import dataclass, field

from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.interfaces.backend import CountsConnections, ReportsListeners
from planc_runtime.races.judge.conclusion import LONGEST_START
from planc_runtime.races.record.calls import StudiedCall
from planc_runtime.races.stack.observer import Observer

_LAST_STEPS = 1.5
"""Seconds between the first connection of a worker and its first job."""
_POLL = 0.2


@dataclass(slots=True)
class WorkerStart:
    topology: Topology
    observer: Observer
    silent: set[str] = field(default_factory=set)
    """The workers that have neither opened a connection nor sent SQL."""
    late: set[str] = field(default_factory=set)
    """Those that have connected only after the first call, and so may have missed its job."""
    _starts: dict[str, int] = field(default_factory=dict)
    """How often each awaited worker had been started before the first call."""

    async def wait(self, workers: Collection[str], quiet: float) -> None:
        self.silent = await self._await_activity(set(workers))
        self._starts = {name: self.topology.node_on(name).starts for name in workers}
        await self.observer.settle(quiet)

    async def wait_again(self, uncalled: Collection[str], calls: Iterable[StudiedCall]) -> None:
        """Await the workers that an incident has ended, and those with a port for their probe.

        Only the calls tell the latter from servers, which may connect at their first request.
        """
        senders = {statement.sender for call in calls for statement in call.statements}
        unseen = set(uncalled) - self._starts.keys() - senders
        ended = set()
        for name in self._starts.keys() - self.silent:
            node = self.topology.node_on(name)
            if node.starts != self._starts[name] or not node.running:
                ended.add(name)
        self.observer.clear()
        if awaited := {name for name in unseen | ended if not self._is_server(name)}:
            self.silent |= await self._await_activity(awaited) - senders
            await asyncio.sleep(_LAST_STEPS)

    async def _await_activity(self, names: set[str]) -> set[str]:
        """Return the workers among some nodes that stay silent."""
        deadline = self.observer.now() + LONGEST_START
        while names and self.observer.now() < deadline:
            await asyncio.sleep(_POLL)
            names = names - await self._active(names)
            names = {name for name in names if not self._is_server(name)}
        return names

    async def review(self, calls: Iterable[StudiedCall]) -> None:
        """A worker with SQLite or a probe may show only with a job, so `MissedJobs` judges it."""
        statements = [*call.statements for call in calls]
        self.silent -= {statement.sender for statement in statements if statement.is_embedded}
        active = self.silent & {statement.sender for statement in statements}
        active |= await self._active(self.silent)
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

    async def _active(self, names: set[str]) -> set[str]:
        world = self.topology.world
        active = names & {statement.sender for statement in self.observer.statements}
        if isinstance(world, CountsConnections):
            for name in names - active:
                if self.topology.node_on(name).running and await world.count_connections(name):
                    active.add(name)
        return active
