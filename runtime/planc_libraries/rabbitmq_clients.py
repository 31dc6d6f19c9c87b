"""Client of a RabbitMQ queue. Each instance has one connection, and never resends a message."""

from collections.abc import Mapping
from contextlib import suppress
from typing import Any

import aio_pika
from aio_pika.abc import AbstractChannel, AbstractConnection, AbstractQueue
from aio_pika.exceptions import (
    AuthenticationError,
    ChannelPreconditionFailed,
    ProbableAuthenticationError,
    PublishError,
)

from planc_libraries.async_connections import before_request
from planc_libraries.message_encoding import decode, encode
from planc_runtime.clients.credentials import of_product
from planc_runtime.clients.python import Refused
from planc_vocabulary.products import RABBITMQ

QUEUE = "planc"
_MISCONFIGURED = (AuthenticationError, ProbableAuthenticationError, ChannelPreconditionFailed)
_HEARTBEAT_SECONDS = 5
"""A server requeues the unacknowledged message of an unreachable client after this time."""


async def connect(address: str, port: int, env: Mapping[str, str]) -> AbstractConnection:
    credentials = of_product(RABBITMQ, env)
    return await aio_pika.connect(
        host=address,
        port=port,
        login=credentials.user,
        password=credentials.password,
        virtualhost=credentials.database,
        heartbeat=_HEARTBEAT_SECONDS,
    )


class Queue:
    def __init__(self, endpoint: Any) -> None:
        self._endpoint = endpoint
        self._connection: AbstractConnection | None = None
        self._declared: tuple[AbstractChannel, AbstractQueue] | None = None

    async def create(self) -> bool:
        """Declare the queue. A quorum queue has a member on up to three of the running nodes."""
        await self._open()
        return True

    async def enqueue(self, message: Any) -> None:
        """Publish a message. After a negative confirm, the queue may still have it."""
        mode = 2 if self._endpoint.params.get("persistent", True) else 1
        body = aio_pika.Message(encode(message), delivery_mode=mode)
        channel, _ = await before_request(self._open(), *_MISCONFIGURED)
        try:
            await channel.default_exchange.publish(body, QUEUE, mandatory=True)
        except PublishError as error:
            self._declared = None
            raise Refused("the message was returned, because it reached no queue") from error

    async def dequeue(self) -> Any:
        _, queue = await before_request(self._open(), *_MISCONFIGURED)
        message = await queue.get(fail=False, timeout=None)
        if message is None:
            return None
        # The message was delivered even if this fails, and the server then delivers it again.
        with suppress(Exception):
            await message.ack()
        return decode(message.body)

    async def close(self) -> None:
        connection, self._connection, self._declared = self._connection, None, None
        if connection is not None:
            with suppress(Exception):
                await connection.close()

    async def _open(self) -> tuple[AbstractChannel, AbstractQueue]:
        """Connect and declare the queue, as applications do. A lost queue is then empty."""
        if self._declared is None or self._declared[0].is_closed:
            await self.close()
            endpoint, params = self._endpoint, self._endpoint.params
            self._connection = await connect(endpoint.ip, endpoint.port, endpoint.env)
            confirms = bool(params.get("confirms", True))
            channel = await self._connection.channel(
                publisher_confirms=confirms, on_return_raises=confirms
            )
            arguments: Any = {"x-queue-type": str(params.get("queue_type", "quorum"))}
            queue = await channel.declare_queue(QUEUE, durable=True, arguments=arguments)
            self._declared = channel, queue
        return self._declared
