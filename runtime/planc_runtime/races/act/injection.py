"""The faults of a block, as its trials inject them. Like its calls, they are in no history."""

from collections.abc import AsyncIterator, Awaitable, Callable, Collection, Iterable, Sequence
from contextlib import AbstractAsyncContextManager, AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, field
from random import Random

from planc_runtime.engine.calls.target_node_resolver import wait_for_nodes
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.upgrades.version_builder import VersionBuilder
from planc_runtime.errors import Inconclusive
from planc_runtime.faults.capability_checks import require
from planc_runtime.faults.fault_kind_dispatch import apply_fault
from planc_runtime.faults.target_resolver import Targets
from planc_runtime.interfaces.backend import FaultHandle
from planc_runtime.plan.statements.actions import Fault
from planc_runtime.plan.statements.upgrades import Upgrade
from planc_runtime.races.record.calls import StudiedCall
from planc_runtime.races.record.trials import BlockIncident
from planc_runtime.races.stack.services import Services
from planc_runtime.races.study.serial_runs import Runner
from planc_vocabulary.overlaps import Incident


@dataclass(slots=True)
class Incidents:
    faults: Sequence[Fault]
    services: Services
    versions: VersionBuilder
    context: EvalContext
    all: list[BlockIncident] = field(default_factory=list)
    """The faults with their nodes, once those are selected."""

    async def select_nodes(self) -> None:
        """All trials of a fault hit the same nodes, so that each can be repeated."""
        topology = self.services.topology
        for index, fault in enumerate(self.faults):
            groups = [await wait_for_nodes(each, topology, self.context) for each in fault.targets]
            if not (nodes := [*group for group in groups]):
                raise Inconclusive(f"`{fault.describe()}` selected no node")
            if any(node.external for node in nodes):
                raise Inconclusive(
                    f"`{fault.describe()}` is not repeated on a system that planc has not "
                    "started: put it before or after `explore together`"
                )
            machines = tuple(node.machine for node in nodes)
            ends_service = any(node in self.services.nodes for node in nodes)
            kind = Incident(fault.kind)
            self.all.append(BlockIncident(index, kind, fault.describe(), machines, ends_service))

    def nodes_of(self, fault: BlockIncident) -> list[ClusterNode]:
        return list(map(self.services.topology.node_on, fault.machines))

    def hits_worker(self, fault: BlockIncident, write: StudiedCall) -> bool:
        """Return whether its nodes serve nobody. One that does the job may listen for a probe."""
        services, doers = self.services, {kind.cluster for kind in write.late.commits}
        needed = {cluster for _, cluster in services.topology.dependencies}
        return all(
            node in services.nodes
            and node.machine not in write.call.machines
            and (node.cluster in doers - needed or not services.listens(node))
            for node in self.nodes_of(fault)
        )

    def may_hit_cache(self, fault: BlockIncident, write: StudiedCall) -> bool:
        """Return whether the write may go on without its nodes, and leave old answers in them."""
        is_sql = any(node.machine in self.services.sql_servers for node in self.nodes_of(fault))
        is_called = any(node.machine in write.call.machines for node in self.nodes_of(fault))
        is_during_write = fault.kind in (Incident.PAUSE, Incident.RESTART, Incident.ISOLATE)
        return is_during_write and not (is_sql or is_called or self.hits_worker(fault, write))

    def mortal_for(self, write: StudiedCall) -> list[ClusterNode]:
        """Return the servers of a write that the block allows to crash."""
        crashes = (each for each in self.all if each.kind is Incident.CRASH)
        faults = [each for each in crashes if not self.hits_worker(each, write)]
        return [e for e in self.services.nodes if any(e in self.nodes_of(each) for each in faults)]

    def seconds_of(self, fault: BlockIncident) -> float:
        return number(self.faults[fault.number].seconds, self.context.scope())

    async def _inject(self, kind: str, *sides: Sequence[ClusterNode]) -> list[FaultHandle]:
        targets = Targets(tuple(map(tuple, sides)), {})
        return await apply_fault(Fault(kind), targets, self.services.topology, Random(0))

    @asynccontextmanager
    async def _lasting(self, kind: str, *sides: Sequence[ClusterNode]) -> AsyncIterator[None]:
        async with AsyncExitStack() as healing:
            for handle in await self._inject(kind, *sides):
                healing.push_async_callback(handle.heal)
            yield

    def paused(self, nodes: Sequence[ClusterNode]) -> AbstractAsyncContextManager[None]:
        return self._lasting("pause", nodes)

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
        topology = self.services.topology
        for kind in ("isolate", "cut"):
            require(kind, topology.world)
        peers = [e for e in topology.nodes() if others is None or e.machine in others]
        # An empty side would stand for the clients.
        rest = [side] if (side := [each for each in peers if each not in nodes]) else []

        async def reset_connections() -> None:
            if peers:
                await self._inject("cut", nodes, peers)

        async with self._lasting("partition", *([node] for node in nodes), *rest):
            yield reset_connections

    @asynccontextmanager
    async def away(self, incident: BlockIncident) -> AsyncIterator[None]:
        """Keep the nodes of a restart, an isolation or a pause from answering."""
        nodes = self.nodes_of(incident)
        if incident.kind is Incident.RESTART:
            await self.stop(nodes)
            yield
            await self.services.restart(nodes)
        elif incident.kind is Incident.ISOLATE:
            async with self.isolated(nodes) as reset_connections:
                yield
                await reset_connections()
        else:
            async with self.paused(nodes):
                yield

    async def stop(self, nodes: Sequence[ClusterNode]) -> None:
        await self._inject("stop", nodes)

    async def crash(self, nodes: Sequence[ClusterNode]) -> None:
        await self._inject("crash", nodes)

    async def upgrade(self, incident: BlockIncident) -> None:
        """Stop nodes, so that they start with the new version, or else with the old one again."""
        fault, nodes = self.faults[incident.number], self.nodes_of(incident)
        assert isinstance(fault, Upgrade)
        assert fault.version is not None
        await self.stop(nodes)
        for node in nodes:
            new = await self.versions.build(node, fault.version)
            if await self.versions.differs(node, new):
                node.earlier_versions.append(node.current_version())
            elif node.earlier_versions:
                new = node.earlier_versions.pop()
            node.switch_version(new)


async def restart(runner: Runner, services: Services, nodes: Collection[ClusterNode]) -> None:
    await services.restart_in_order(nodes)
    await runner.sender.close()


async def restart_all(runner: Runner, services: Services) -> None:
    """The node that is broken may be behind the one that gets the call."""
    await restart(runner, services, [each for each in services.nodes if not each.killed])


async def start_exited(runner: Runner, services: Services, machines: Iterable[str]) -> None:
    nodes = map(services.topology.node_on, machines)
    if exited := [each for each in nodes if each.killed or not each.running]:
        await restart(runner, services, exited)
