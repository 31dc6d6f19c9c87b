"""TCP connection that queues what a server pushes, for the protocols that have streams."""

import asyncio
from collections import deque
from typing import Any

from planc_runtime.clients.errors import NoResponse, NotSent
from planc_runtime.clients.spec import ClientSpec, Endpoint
from planc_runtime.clients.tcp.connection import open_connection


class Inbox[T]:
    """A queue with one reader, which ends with an error after its last item."""

    def __init__(self) -> None:
        self.items: deque[T] = deque()
        self.error: Exception | None = None
        self._arrived = asyncio.Event()

    def put(self, item: T) -> None:
        if self.error is None:
            self.items.append(item)
            self._arrived.set()

    def end(self, error: Exception) -> None:
        self.error = self.error or error
        self._arrived.set()

    async def get(self) -> T:
        while not self.items:
            if self.error is not None:
                raise self.error
            self._arrived.clear()
            await self._arrived.wait()
        return self.items.popleft()


class StreamConnection[T](asyncio.Protocol):
    """A connection whose subclass decodes the received bytes into `inbox`."""

    def __init__(self) -> None:
        self.inbox: Inbox[T] = Inbox()
        self._transport: Any = None

    async def open(self, endpoint: Endpoint, spec: ClientSpec) -> None:
        """Connect within half of the client's timeout. Raises NotSent."""
        await open_connection(self, endpoint.address, endpoint.port, spec.timeout / 2, endpoint.tls)

    def write(self, data: bytes) -> None:
        if self.inbox.error is None:
            self._transport.write(data)

    def end(self, error: Exception) -> None:
        """Close the connection. The items that have arrived can still be read."""
        self.inbox.end(error)
        if self._transport is not None:
            self._transport.abort()

    def close(self) -> None:
        self.end(NoResponse("the client closed the connection"))

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = transport

    def eof_received(self) -> None:
        self.connection_lost(None)

    def connection_lost(self, error: Exception | None) -> None:
        is_classified = isinstance(error, NotSent | NoResponse)
        self.end(error if error and is_classified else NoResponse(str(error or "it was closed")))
