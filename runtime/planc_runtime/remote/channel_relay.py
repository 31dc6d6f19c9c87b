"""Relay of the channel to a held cluster over the connection between a command and its runner."""

import asyncio
import socket
from collections.abc import Awaitable, Callable
from contextlib import suppress

from planc_runtime.remote import protocol
from planc_runtime.remote.outflow import CHUNK


class ChannelRelay:
    """One side of the relay, which owns its socket. The tunnel's windows bound its queue."""

    def __init__(
        self, channel: socket.socket, session: int, send: Callable[[bytes], Awaitable[None]]
    ) -> None:
        channel.setblocking(False)
        self._channel, self._session, self._send = channel, session, send
        self._received = asyncio.Queue[bytes]()
        self._tasks = asyncio.gather(self._read(), self._write(), return_exceptions=True)
        self._tasks.add_done_callback(lambda _: channel.close())

    def deliver(self, data: bytes) -> None:
        self._received.put_nowait(data)

    async def close(self) -> None:
        self._tasks.cancel()
        with suppress(asyncio.CancelledError):
            await self._tasks

    async def _read(self) -> None:
        while data := await asyncio.get_running_loop().sock_recv(self._channel, CHUNK):
            await self._send(protocol.encode("channel", data, session=self._session))

    async def _write(self) -> None:
        while True:
            data = await self._received.get()
            await asyncio.get_running_loop().sock_sendall(self._channel, data)
