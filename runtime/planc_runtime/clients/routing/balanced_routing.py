"""Routing of a client whose requests go to a load balancer, such as a Kubernetes Service.

A balancer chooses a node for each connection. Only a new connection meets a node that was added too
early or removed too late, and only a kept one meets a node that ends without closing it in order.
Half of the HTTP clients therefore keep their connection, and the others replace it.
"""

import math
import random
from collections.abc import Callable, Sequence
from typing import Any

from planc_runtime.clients.routing.router import RoutedConnection
from planc_runtime.clients.spec import ClientSpec, Endpoint
from planc_runtime.clients.transport import Transport
from planc_runtime.interfaces.client import FastSender, OperationObserver, Reply

SHORTEST_LIFETIME = 0.005
"""The n-th client that replaces its connection does so after n * n times this many seconds.

All clients together thus open fewer than 330 connections per second. Each occupies a port for a
minute, and a host has about 28,000 ports for one destination.
"""


def balanced_connection(
    spec: ClientSpec,
    endpoints: Sequence[Endpoint],
    transport: Transport,
    *,
    clock: Callable[[], float],
    rng: random.Random,
    start: int,
) -> RoutedConnection:
    """Return the connection of the client with the index `start`.

    A client has one balancer, so it cannot hide a refusal by failing over to another.
    """
    pair, keeps = divmod(start, 2)
    own = [endpoints[pair % len(endpoints)]]
    # The connections of other protocols carry the state of a session.
    if keeps or spec.over != "http":
        return RoutedConnection(spec, own, transport, clock=clock, rng=rng)
    connection = _RenewedConnection(spec, own, transport, clock=clock, rng=rng)
    connection.lifetime = SHORTEST_LIFETIME * (pair + 1) ** 2
    return connection


class _RenewedConnection(RoutedConnection):
    lifetime = 0.0
    _expiry = -math.inf

    async def invoke(self, operation: str, args: Sequence[Any]) -> Reply:
        if (now := self._clock()) >= self._expiry:
            self._expiry = now + self.lifetime
            await self._transport.drop(self._endpoints[0])
        return await super().invoke(operation, args)

    def sender(self, operation: str, observer: OperationObserver) -> FastSender | None:
        """The fast path would keep the connection."""
        return None
