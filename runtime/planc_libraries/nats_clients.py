"""Clients of a JetStream stream. Each instance has one connection, which never reconnects."""

from __future__ import annotations

import asyncio
import json
from typing import Any

import nats
from nats.errors import Error as NatsError
from nats.js.api import StorageType, StreamConfig
from nats.js.errors import APIError, NotFoundError, ServerError, ServiceUnavailableError

from planc_runtime.clients.credentials import option

RECOVERY_POLLS = 20
"""The number of polls, 250 ms apart, after which an unknown stream counts as lost."""
_NOT_CLUSTERED = 10074
"""The error code for several replicas on a server that is not in a cluster."""


class Stream:
    """A client of one server, which routes requests to the stream's leader."""

    name = "PLANC"
    storage = StorageType.FILE

    def __init__(self, endpoint: Any) -> None:
        self._endpoint = endpoint
        self._nats: Any = None

    def replicas(self) -> int:
        return int(self._endpoint.params.get("stream_replicas", 3))

    async def create(self) -> bool:
        """Create the stream, unless it exists. A server without a cluster keeps one replica."""
        js = (await self._connected()).jetstream(timeout=5)
        config = StreamConfig(
            self.name, subjects=[self.name], num_replicas=self.replicas(), storage=self.storage
        )
        while True:
            try:
                await js.add_stream(config)
                return True
            except APIError as error:
                if error.err_code == _NOT_CLUSTERED:
                    config.num_replicas = 1
                elif not isinstance(error, ServiceUnavailableError | ServerError) and (
                    "no suitable peers" not in str(error)
                ):
                    raise
            except nats.errors.TimeoutError:
                pass  # The servers have not elected a leader yet.
            await asyncio.sleep(0.1)

    async def add(self, element: Any) -> None:
        """Publish a message and wait until a majority of the replicas has stored it."""
        js = (await self._connected()).jetstream(timeout=2)
        await js.publish(self.name, str(element).encode())

    async def read(self) -> list[Any]:
        """Read all messages of the stream from its leader, in order.

        A stream that is permanently lost has no messages.
        """
        js = (await self._connected()).jetstream(timeout=5)
        try:
            found = []
            for number in range(1, await self._last(js) + 1):
                message = await js.get_msg(self.name, number)
                found.append(_value((message.data or b"").decode()))
            return found
        except APIError as error:
            raise ConnectionError(str(error)) from error

    async def _last(self, js: Any) -> int:
        """Return the sequence number of the last message.

        Servers that have just started may not yet know which streams exist.
        """
        for _ in range(RECOVERY_POLLS):
            try:
                return int((await js.stream_info(self.name)).state.last_seq)
            except NotFoundError:
                await asyncio.sleep(0.25)
        return 0

    async def close(self) -> None:
        if self._nats is not None:
            await self._nats.close()

    async def _connected(self) -> Any:
        if self._nats is None or not self._nats.is_connected:
            await self.close()
            endpoint = self._endpoint
            try:
                self._nats = await nats.connect(
                    f"nats://{endpoint.address}:{endpoint.port}",
                    user=option(endpoint.command, endpoint.env, "--user", "-user") or None,
                    password=option(endpoint.command, endpoint.env, "--pass", "-pass") or None,
                    token=option(endpoint.command, endpoint.env, "--auth", "-auth") or None,
                    allow_reconnect=False,
                    connect_timeout=1,
                    error_cb=_ignore,
                )
            except (NatsError, OSError) as error:
                raise ConnectionRefusedError(str(error)) from error
        return self._nats


class MemoryStream(Stream):
    """A stream in the memory of one server."""

    name = "PLANC_MEMORY"
    storage = StorageType.MEMORY

    def replicas(self) -> int:
        return 1


async def _ignore(error: Exception) -> None:
    """Errors are reported by the operations themselves."""


def _value(text: str) -> Any:
    try:
        return json.loads(text)
    except ValueError:
        return text
