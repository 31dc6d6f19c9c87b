"""The channel between a command and a held cluster, which carries messages and TCP connections.

It is one byte stream, so it needs no route into the test network, and passes through the connection
to a runner. Only the command opens connections. The messages are those of `protocol`:

    to the cluster:    execute, enter, leave, check, flush, open, contact, release
    from the cluster:  held, nodes, log, exited, warning, hint, alive, reply, released
    in both ways:      data, ack, eof, reset
"""

import asyncio
import socket
import struct
import sys
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import dataclass, field
from enum import IntEnum
from functools import partial
from typing import TypedDict

from planc_runtime.remote import protocol
from planc_runtime.remote.outflow import Outflow

MESSAGE_LIMIT = 2**26
_SYN_TIMEOUT = 1.0
_LAST_DATA_TIMEOUT = 1.0
_NO_LINGER = struct.pack("HH" if sys.platform == "win32" else "ii", 1, 0)

Connect = Callable[[], Awaitable[socket.socket]]


class Contact(IntEnum):
    """The strength of the evidence that a test has used its cluster."""

    NONE = 0
    POSSIBLE = 1
    CERTAIN = 2


class HeldSandbox(TypedDict):
    holder: int
    """See `SandboxRequest.holder`."""
    env: dict[str, str]
    """The variables that the plan gives the node."""


class HeldNode(TypedDict):
    host: str
    """Its name in the test network, which is unique."""
    name: str
    cluster: str
    ports: dict[str, int]
    tls: list[int]
    is_up: bool
    pid: int | None
    log: str
    """The path of its log from the report directory, which gets it when the cluster stops."""
    private_log: str
    """The path of its log until then, on the host of the session."""
    aliases: list[str]
    sandbox: HeldSandbox | None


@dataclass
class _Stream:
    inbox: asyncio.Queue[protocol.Message] = field(default_factory=asyncio.Queue)
    outflow: Outflow | None = None
    """None until the socket is connected."""
    has_ended: bool = False
    """Whether the other side has sent all that it will."""
    awaits_answer: bool = False
    """Whether the last data came from the other side."""


class Tunnel:
    """One end of the channel. It needs a loop that has `add_reader`."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._reader, self._writer = reader, writer
        self._streams: dict[int, _Stream] = {}
        self._tasks: set[asyncio.Task[None]] = set()
        self.on_data: Callable[[], None] = lambda: None
        """Called whenever a connection carries data, in either direction."""

    @classmethod
    async def over(cls, channel: socket.socket) -> Tunnel:
        return cls(*await asyncio.open_connection(sock=channel, limit=MESSAGE_LIMIT))

    def send(self, kind: str, payload: bytes = b"", /, **fields: object) -> None:
        if not self._writer.is_closing():
            self._writer.write(protocol.encode(kind, payload, **fields))

    async def receive(self) -> protocol.Message | None:
        """Return the next message that belongs to no connection, or None at the end."""
        while (message := await protocol.receive(self._reader)) and "stream" in message.fields:
            if message.kind == "data":  # Even if it has crossed the reset of its connection.
                self.on_data()
            if (stream := self._streams.get(message.fields["stream"])) is None:
                continue
            if message.kind != "ack":
                stream.has_ended = message.kind != "data"
                stream.awaits_answer |= message.kind == "data"
                stream.inbox.put_nowait(message)
            elif stream.outflow is not None:
                stream.outflow.acknowledge()
        return message

    def flush(self) -> None:
        """Send what the sockets have received, so that the next message cannot overtake it."""
        for stream in self._streams.values():
            if stream.outflow is not None:
                stream.outflow.flush()

    def connections(self) -> dict[int, bool]:
        """Return whether the other side awaits an answer, for each connection that it has open."""
        return {n: each.awaits_answer for n, each in self._streams.items() if not each.has_ended}

    def attach(self, number: int, connect: Connect) -> None:
        """Join a non-blocking socket with the one that has this number at the other end."""
        stream = self._streams[number] = _Stream()
        task = asyncio.create_task(self._relay(number, stream, connect))
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def reset_all(self) -> None:
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)

    async def close(self) -> None:
        await self.reset_all()
        self._writer.close()
        with suppress(OSError):
            await self._writer.wait_closed()

    async def _relay(self, number: int, stream: _Stream, connect: Connect) -> None:
        now = asyncio.get_running_loop().time
        began = now()
        try:
            with await connect() as peer:
                # A client that gave up during a fault would never have sent its request.
                if stream.has_ended and now() - began >= _SYN_TIMEOUT:
                    raise ConnectionAbortedError
                await self._exchange(number, stream, peer)
        except* OSError:
            self.send("reset", stream=number)
        finally:
            del self._streams[number]

    async def _exchange(self, number: int, stream: _Stream, peer: socket.socket) -> None:
        stream.outflow = outflow = Outflow(peer, partial(self._pass_on, number, stream))
        try:
            peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            async with asyncio.TaskGroup() as group:
                reading = group.create_task(outflow.wait())
                writing = group.create_task(self._write(number, stream, peer, reading))
                await asyncio.wait([writing])
                # A reset can still follow the end of the data.
                late = group.create_task(self._write(number, stream, peer, reading))
                await asyncio.wait([reading])
                late.cancel()
        except BaseException:
            # An orderly close would make a truncated reply look complete.
            with suppress(OSError):
                peer.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, _NO_LINGER)
            raise
        finally:
            outflow.close()

    def _pass_on(self, number: int, stream: _Stream, kind: str, data: bytes) -> None:
        self.send(kind, data, stream=number)
        if data:
            stream.awaits_answer = False
            self.on_data()

    async def _write(
        self, number: int, stream: _Stream, peer: socket.socket, reading: asyncio.Task[None]
    ) -> None:
        while (message := await stream.inbox.get()).kind == "data":
            try:
                await asyncio.get_running_loop().sock_sendall(peer, message.payload)
            except OSError:
                # A server may have replied before it closed, as to a request that is too large.
                await asyncio.wait([reading], timeout=_LAST_DATA_TIMEOUT)
                raise
            self.send("ack", stream=number)
        if message.kind == "reset":
            raise ConnectionResetError
        with suppress(OSError):  # The reader notices a broken connection.
            peer.shutdown(socket.SHUT_WR)
