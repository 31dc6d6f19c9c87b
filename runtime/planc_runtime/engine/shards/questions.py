"""The requests with which planc asks single nodes about the owners of keys.

They are in no history, and neither a fault of the clients nor a control touches them.
"""

import asyncio
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Protocol

from planc_runtime.checkers.shards import Key
from planc_runtime.clients.connect import connect
from planc_runtime.clients.routing.places import at_place
from planc_runtime.clients.spec import Arguments, OperationSpec
from planc_runtime.engine.clients.factory import ClientFactory
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import OBSERVER
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.reply_class import UNANSWERED, ReplyClass
from planc_runtime.plan.declarations.entities import Client
from planc_vocabulary.additions import Added

Owners = dict[Key, frozenset[ClusterNode]]

_START, _PAUSE = 5.0, 0.1
"""Seconds in which a node that has just been started may open its port, and between two tries."""


class Source(Protocol):
    """A way to learn the owners of keys."""

    async def owners(self, keys: Sequence[Key]) -> Owners:
        """Return the present owners. A key is left out if no node reports them."""


@dataclass(frozen=True, slots=True)
class Questions:
    factory: ClientFactory
    client: Client
    nodes: Sequence[ClusterNode]
    """Those that can be asked with the client, while they run."""

    @property
    def running(self) -> list[ClusterNode]:
        return [each for each in self.nodes if each.running]

    def operation(self, name: str) -> OperationSpec:
        return self.factory.client_spec(self.client, host=OBSERVER).operations[name]

    async def ask(
        self, node: ClusterNode, operation: OperationSpec, calls: Iterable[Arguments]
    ) -> list[Reply]:
        """Return the replies of a node to some calls, up to the first that it leaves unanswered."""
        host = self.factory.topology.world.host(OBSERVER)
        return await asyncio.create_task(self._ask(node, operation, calls), context=host)

    async def _ask(
        self, node: ClusterNode, operation: OperationSpec, calls: Iterable[Arguments]
    ) -> list[Reply]:
        factory, now = self.factory, self.factory.context.now
        spec = factory.client_spec(self.client, host=OBSERVER)
        operations = {**spec.operations, operation.name: operation}
        # With another route, the client would follow a redirect.
        spec = replace(
            spec, operations=operations, route="each", intercept=None, filter=None, hang_ups=None
        )
        endpoints = factory.endpoints(self.client, [node], listed=True)
        connection = connect(spec, endpoints, clock=now, rng=factory.context.rng("owners"))
        replies: list[Reply] = []
        deadline = now() + _START
        try:
            for arguments in calls:
                factory.config.added[Added.OWNER_LOOKUP] += 1
                reply = await connection.invoke(operation.name, arguments)
                while _is_starting(node, reply) and now() < deadline:
                    await asyncio.sleep(_PAUSE)
                    reply = await connection.invoke(operation.name, arguments)
                if reply.reply_class in UNANSWERED:
                    break
                replies.append(reply)
        finally:
            await connection.close()
        return replies


def _is_starting(node: ClusterNode, reply: Reply) -> bool:
    return node.running and reply.reply_class is ReplyClass.CONNECTION_REFUSED


def node_at(place: str, nodes: Sequence[ClusterNode]) -> ClusterNode | None:
    return at_place(place, nodes, _names, lambda node: list(node.placement.ports.values()))


def _names(node: ClusterNode) -> list[str]:
    names = [node.name, f"{node.cluster}.{node.name}", node.machine, node.host, node.ip]
    return [*names, node.ip6] if isinstance(node.ip6, str) else names
