"""The faults of a block, as its trials inject them. Like its calls, they are in no history."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, field

from planc_runtime.engine.calls.target_node_resolver import wait_for_nodes
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.upgrades.version_builder import VersionBuilder
from planc_runtime.errors import Inconclusive
from planc_runtime.faults import process_faults
from planc_runtime.optional.overlaps.services import Services
from planc_runtime.plan.actions import Fault
from planc_runtime.plan.upgrades import Upgrade
from planc_vocabulary.overlaps import Incident


@dataclass(slots=True)
class Incidents:
    faults: Sequence[Fault]
    services: Services
    versions: VersionBuilder
    context: EvalContext
    unrecoverable: set[ClusterNode] = field(default_factory=set)
    """The nodes after whose absence the service is known to stay broken."""

    _nodes: dict[int, list[ClusterNode]] = field(default_factory=dict)

    async def select_nodes(self) -> None:
        """All trials of a fault hit the same nodes, so that each can be repeated."""
        topology = self.services.topology
        for fault in self.faults:
            groups = [await wait_for_nodes(each, topology, self.context) for each in fault.targets]
            self._nodes[id(fault)] = [node for group in groups for node in group]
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
