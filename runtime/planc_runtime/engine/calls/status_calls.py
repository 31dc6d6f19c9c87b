"""Sender of `status call` and `ready call`, which probe a node with an operation of a client.

These calls are planc's own observations. They are in no history, and neither a fault of the clients
nor a control touches them.
"""

import asyncio
from dataclasses import dataclass, field, replace

from planc_runtime.clients.connect import connect
from planc_runtime.engine.clients.factory import ClientFactory
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import OBSERVER
from planc_runtime.interfaces.client import Connection, Reply
from planc_runtime.plan.declarations.entities import Client
from planc_runtime.plan.expressions.expr import value_of
from planc_runtime.plan.statements.actions import Step
from planc_runtime.plan.values.scope import Scope

_Key = tuple[ClusterNode, Client]


@dataclass(frozen=True, slots=True)
class StatusCalls:
    factory: ClientFactory
    _open: dict[_Key, tuple[object, Connection]] = field(default_factory=dict)
    """Each connection, with the incarnation and address for which it was made."""
    _locks: dict[_Key, asyncio.Lock] = field(default_factory=dict)

    async def send(self, node: ClusterNode, call: Step, scope: Scope) -> Reply:
        client, operation, *arguments = call.arguments
        values = [value_of(each, scope) for each in arguments]
        # An expectation polls beside the poller, and a connection carries one operation at a time.
        async with self._locks.setdefault((node, client), asyncio.Lock()):
            connection = await self._connection(node, client)
            try:
                return await connection.invoke(operation, values)
            except BaseException:
                # A late response must not be mistaken for that of the next poll.
                await self._drop((node, client))
                raise

    async def close(self) -> None:
        for key in list(self._open):
            await self._drop(key)

    async def _drop(self, key: _Key) -> None:
        if key in self._open:
            await self._open.pop(key)[1].close()

    async def _connection(self, node: ClusterNode, client: Client) -> Connection:
        key = node, client
        purpose, context = (node.starts, node.host), self.factory.context
        if key not in self._open or self._open[key][0] != purpose:
            await self._drop(key)
            spec = self.factory.client_spec(client, host=OBSERVER)
            # With another route, a follower that redirects would report the leader's status.
            spec = replace(spec, route="each", intercept=None, filter=None, hang_ups=None)
            endpoints = self.factory.endpoints(client, [node], listed=True)
            rng = context.rng("status", node.machine)
            self._open[key] = purpose, connect(spec, endpoints, clock=context.now, rng=rng)
        return self._open[key][1]
