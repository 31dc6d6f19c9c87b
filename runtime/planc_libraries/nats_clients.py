"""Clients of a JetStream stream. Each instance has one connection, which never reconnects."""

import asyncio
import json
from base64 import b64decode
from typing import Any

import nats
from nats.errors import Error as NatsError
from nats.js.api import AckPolicy, ConsumerConfig, StorageType, StreamConfig
from nats.js.errors import APIError, NotFoundError, ServerError, ServiceUnavailableError

from planc_libraries.message_encoding import decode, encode
from planc_runtime.clients.credentials import option

RECOVERY_POLLS = 20
"""The number of polls, 250 ms apart, after which an unknown stream counts as lost."""
_NOT_CLUSTERED = 10074
"""The error code for several replicas on a server that is not in a cluster."""
_NO_MESSAGE = 10037
_LONG = 1000
"""The length from which a stream is worth the setup of a consumer."""
_PLACEMENTS = 20
_WINDOW = 256
"""The requests that a read has in flight. A server drops all requests if 10,000 are waiting."""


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
        await js.publish(self.name, encode(element))

    async def read(self) -> list[Any]:
        """Read all messages of the stream from its leader, in order.

        A sequence number without a message is skipped, so that the checkers see the loss. A stream
        that is permanently lost has no messages.
        """
        connection = await self._connected()
        js = connection.jetstream(timeout=5)
        try:
            if (before := await self._info(js)) is None:
                return []
            numbers = range(max(1, before.state.first_seq), before.state.last_seq + 1)
            bodies = await _consumed(connection, before) if len(numbers) > _LONG else None
            if bodies is None:
                bodies = await _requested(connection, self.name, numbers)
            # A new leader may not have applied all messages yet, which would look like a gap.
            if len(bodies) < len(numbers) and _leader(await self._info(js)) != _leader(before):
                raise ConnectionError("the stream's leader changed during the read")
        except APIError as error:
            raise ConnectionError(str(error)) from error
        return list(map(decode, bodies))

    async def _info(self, js: Any) -> Any:
        """Return the leader's description of the stream, or None if the stream does not exist.

        Servers that have just started may not yet know which streams exist.
        """
        for _ in range(RECOVERY_POLLS):
            try:
                info = await js.stream_info(self.name)
            except NotFoundError:
                await asyncio.sleep(0.25)
                continue
            # Without a leader, any replica responds with its own state.
            if info.config.num_replicas > 1 and not _leader(info):
                raise ConnectionError("the stream has no leader")
            return info
        return None

    async def close(self) -> None:
        if self._nats is not None:
            await self._nats.close()

    async def _connected(self) -> Any:
        if self._nats is None or not self._nats.is_connected:
            await self.close()
            endpoint = self._endpoint
            try:
                self._nats = await nats.connect(
                    f"nats://{endpoint.ip}:{endpoint.port}",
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


def _leader(info: Any) -> str | None:
    return info.cluster.leader if info is not None and info.cluster is not None else None


async def _consumed(connection: Any, stream: Any) -> list[bytes] | None:
    """Return the messages in order, or None if no consumer was placed on the leader.

    The servers place a consumer on a random replica, which may differ from the leader.
    """
    js = connection.jetstream(timeout=5)
    for _ in range(_PLACEMENTS):
        inbox = connection.new_inbox()
        config = ConsumerConfig(
            deliver_subject=inbox, ack_policy=AckPolicy.NONE, num_replicas=1, mem_storage=True
        )
        # A consumer delivers nothing before the subscription, and expires without one.
        consumer = await js.add_consumer(stream.config.name, config)
        if stream.config.num_replicas == 1 or _leader(consumer) == _leader(stream):
            break
    else:
        return None
    count, messages, progress = stream.state.messages, list[Any](), asyncio.Event()

    async def receive(message: Any) -> None:
        messages.append(message)
        progress.set()

    subscription = await connection.subscribe(inbox, cb=receive)
    try:
        while len(messages) < count:
            progress.clear()
            async with asyncio.timeout(5):
                await progress.wait()
    finally:
        if connection.is_connected:
            await subscription.unsubscribe()
    # A client that falls behind drops deliveries, which must not look like a loss.
    if count and messages[count - 1].metadata.sequence.consumer != count:
        return None
    return [each.data for each in messages[:count]]


async def _requested(connection: Any, stream: str, numbers: range) -> list[bytes]:
    """Return the messages that exist, in order. Only the leader answers this request."""
    inbox, found = connection.new_inbox(), {}
    replies = await connection.subscribe(inbox)
    try:
        for start in range(0, len(numbers), _WINDOW):
            window = numbers[start : start + _WINDOW]
            for number in window:
                request = b'{"seq":%d}' % number
                await connection.publish(f"$JS.API.STREAM.MSG.GET.{stream}", request, inbox)
            for _ in window:
                if not (data := (await replies.next_msg(timeout=5)).data):
                    raise ConnectionError("no server responds for the stream")
                reply = json.loads(data)
                if "message" in reply:
                    found[reply["message"]["seq"]] = b64decode(reply["message"].get("data", ""))
                elif reply["error"].get("err_code") != _NO_MESSAGE:
                    raise ConnectionError(reply["error"].get("description"))
    finally:
        if connection.is_connected:
            await replies.unsubscribe()
    return [found[number] for number in sorted(found)]


async def _ignore(error: Exception) -> None:
    """Errors are reported by the operations themselves."""
