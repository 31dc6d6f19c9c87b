"""The faults of a block, as its trials inject them. Like its calls, they are in no history."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Collection, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, field
from typing import NamedTuple

from planc_runtime.engine.calls.target_node_resolver import wait_for_nodes
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.upgrades.version_builder import VersionBuilder
from planc_runtime.errors import Inconclusive
from planc_runtime.faults import process_faults
from planc_runtime.faults.capability_checks import require
from planc_runtime.faults.link_faults import CUT, both_ways, hosts_of, rule_for
from planc_runtime.interfaces.backend import HasLinks
from planc_runtime.plan.statements.actions import Fault
from planc_runtime.plan.statements.upgrades import Upgrade
from planc_runtime.races.runs import Run
from planc_runtime.races.services import Services
from planc_runtime.races.stages import StudiedCall
from planc_vocabulary.overlaps import Incident

LONGEST_REPAIR = 90.0
"""Seconds in which a job must be done again, or a cache expire. Many leases last a minute."""


class NoRecovery(NamedTuple):
    machine: str
    """The service has stayed broken after its absence."""


class LostJob(NamedTuple):
    tables: frozenset[str]
    has_worker_crashed: bool


class StaleRead(NamedTuple):
    read: StudiedCall


class WholeRecovery(NamedTuple):
    """A kind of trial after which all writes of the block have worked again."""

    turn: int
    is_thorough: bool
    is_of_worker: bool


Precedent = NoRecovery | LostJob | StaleRead | WholeRecovery
"""The result of a wait or a check that is too slow to be repeated in each trial."""


@dataclass(slots=True)
class Incidents:
    faults: Sequence[Fault]
    services: Services
    versions: VersionBuilder
    context: EvalContext
    precedents: set[Precedent] = field(default_factory=set)
    undisturbed: dict[StudiedCall, Run | None] = field(default_factory=dict)
    """For a `WholeRecovery`, a run of each write without a fault, if it can be repeated."""

    _nodes: dict[int, list[ClusterNode]] = field(default_factory=dict)

    async def select_nodes(self) -> None:
        """All trials of a fault hit the same nodes, so that each can be repeated."""
        topology = self.services.topology
        for fault in self.faults:
            groups = [await wait_for_nodes(each, topology, self.context) for each in fault.targets]
            self._nodes[id(fault)] = [*group for group in groups]
            if not self.nodes_of(fault):
                raise Inconclusive(f"`{fault.describe()}` selected no node")
            if any(node.external for node in self.nodes_of(fault)):
                raise Inconclusive(
                    f"`{fault.describe()}` is not repeated on a system that planc has not "
                    "started: put it before or after `explore together`"
                )

    def nodes_of(self, fault: Fault) -> list[ClusterNode]:
        return self._nodes[id(fault)]

    def ends_service(self, fault: Fault) -> bool:
        return any(node in self.services.nodes for node in self.nodes_of(fault))

    def hits_worker(self, fault: Fault, write: StudiedCall) -> bool:
        """Return whether its nodes serve nobody. One that does the job may listen for a probe."""
        services, doers = self.services, {kind.cluster for kind in write.late.commits}
        needed = {cluster for _, cluster in services.topology.dependencies}
        return all(
            node in services.nodes
            and node not in write.call.nodes
            and (node.cluster in doers - needed or not services.listens(node))
            for node in self.nodes_of(fault)
        )

    def may_hit_cache(self, fault: Fault, write: StudiedCall) -> bool:
        """Return whether the write may go on without its nodes, and leave old answers in them."""
        is_sql = any(node.machine in self.services.sql_servers for node in self.nodes_of(fault))
        is_called = any(node in write.call.nodes for node in self.nodes_of(fault))
        is_during_write = fault.kind in (Incident.PAUSE, Incident.RESTART, Incident.ISOLATE)
        return is_during_write and not (is_sql or is_called or self.hits_worker(fault, write))

    def mortal_for(self, write: StudiedCall) -> list[ClusterNode]:
        """Return the servers of a write that the block allows to crash."""
        crashes = (each for each in self.faults if each.kind == Incident.CRASH)
        faults = [each for each in crashes if not self.hits_worker(each, write)]
        return [e for e in self.services.nodes if any(e in self.nodes_of(each) for each in faults)]

    def is_slow(self, fault: Fault) -> bool:
        """Return whether each of its trials waits for a new version or a database's recovery."""
        is_crash_of_store = fault.kind == Incident.CRASH and not self.ends_service(fault)
        return is_crash_of_store or fault.kind == Incident.UPGRADE

    def seconds_of(self, fault: Fault) -> float:
        return number(fault.seconds, self.context.scope())

    @asynccontextmanager
    async def paused(self, nodes: Sequence[ClusterNode]) -> AsyncIterator[None]:
        async with AsyncExitStack() as healing:
            for node in nodes:
                handle = await process_faults.pause(node, self.services.topology)
                healing.push_async_callback(handle.heal)
            yield

    @property
    def can_isolate(self) -> bool:
        return {"partition", "cut"} <= set(self.services.topology.world.capabilities)

    @asynccontextmanager
    async def isolated(
        self, nodes: Sequence[ClusterNode], others: Collection[str] | None = None
    ) -> AsyncIterator[Callable[[], Awaitable[None]]]:
        """Drop the packets between some nodes and others, by default all.

        TCP would send them again afterwards, unless the yielded function resets the connections.
        """
        topology, world = self.services.topology, self.services.topology.world
        for kind in ("isolate", "cut"):
            require(kind, world)
        assert isinstance(world, HasLinks)
        peers = hosts_of(topology.nodes()) if others is None else others
        pairs = frozenset(both_ways(hosts_of(nodes), peers))

        async def reset_connections() -> None:
            await (await world.impair(pairs, rule_for("cut", {}))).heal()

        handle = await world.impair(pairs, CUT)
        try:
            yield reset_connections
        finally:
            await handle.heal()

    async def stop(self, nodes: Sequence[ClusterNode]) -> None:
        await asyncio.gather(*(node.stop() for node in nodes))

    async def crash(self, nodes: Sequence[ClusterNode]) -> None:
        await asyncio.gather(*(node.kill() for node in nodes))

    async def replace(self, nodes: Sequence[ClusterNode], fault: Upgrade) -> None:
        """Stop nodes, so that they start with the new version, or else with the old one again."""
        assert fault.version is not None
        await self.stop(nodes)
        for node in nodes:
            new = await self.versions.build(node, fault.version)
            if await self.versions.differs(node, new):
                node.earlier_versions.append(node.current_version())
            elif node.earlier_versions:
                new = node.earlier_versions.pop()
            node.switch_version(new)
