"""The epoll transport delivers all data in both directions and reports each close once."""

import asyncio
import socket
import struct
from typing import Any

import pytest

from planc_runtime.clients.tcp import epoll_transport


class Listener:
    def __init__(self) -> None:
        self.on_data = bytearray()
        self.events: list[str] = []
        self.over = asyncio.Event()
        self.transport: Any = None

    def connection_made(self, transport: Any) -> None:
        self.transport = transport

    def data_received(self, data: bytes) -> None:
        self.on_data += data

    def eof_received(self) -> None:
        self.events.append("end")

    def connection_lost(self, error: Exception | None) -> None:
        self.events.append(type(error).__name__)
        self.over.set()


async def talk(serve: Any, *chunks: bytes) -> Listener:
    """Send data to a server, and return everything that is received until EOF."""
    server = await asyncio.start_server(serve, "127.0.0.1", 0)
    listener = Listener()
    try:
        await epoll_transport.connect(lambda: listener, *server.sockets[0].getsockname()[:2])
        for part in chunks:
            listener.transport.write(part)
        await listener.over.wait()
    finally:
        server.close()
    return listener


def test_data_larger_than_the_buffers_arrives_whole() -> None:
    parts = [bytes([n]) * 3_000_000 for n in range(3)]

    async def echo(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        whole = await reader.readexactly(9_000_000)
        writer.write(whole)
        await writer.drain()
        writer.close()

    listener = asyncio.run(talk(echo, *parts))
    assert listener.on_data == b"".join(parts)
    assert listener.events == ["end", "NoneType"]


def test_a_reset_is_reported_as_a_reset() -> None:
    async def reset(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.readexactly(1)
        at_once = struct.pack("ii", 1, 0)
        writer.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, at_once)
        writer.transport.abort()

    assert asyncio.run(talk(reset, b"?")).events == ["ConnectionResetError"]


def test_nothing_is_delivered_after_an_abort() -> None:
    async def run() -> list[str]:
        closed = asyncio.Event()

        async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            writer.write(b"unasked")
            await reader.read()
            writer.close()
            closed.set()

        server = await asyncio.start_server(serve, "127.0.0.1", 0)
        listener = Listener()
        await epoll_transport.connect(lambda: listener, *server.sockets[0].getsockname()[:2])
        listener.transport.abort()
        listener.transport.abort()
        listener.transport.write(b"too late")
        await closed.wait()
        server.close()
        return listener.events

    assert asyncio.run(run()) == []


def test_a_refused_connection_raises() -> None:
    with socket.socket() as taken:
        taken.bind(("127.0.0.1", 0))
        with pytest.raises(ConnectionRefusedError):
            asyncio.run(epoll_transport.connect(Listener, *taken.getsockname()))


def test_an_exception_in_one_protocol_does_not_affect_others() -> None:
    """Both responses have arrived when the poller runs, so they are read in one batch."""

    class Raises(Listener):
        def data_received(self, data: bytes) -> None:
            raise RuntimeError("on purpose")

    async def run() -> tuple[list[str], bytearray]:
        reported: list[str] = []
        loop = asyncio.get_running_loop()
        loop.set_exception_handler(lambda _, what: reported.append(what["message"]))
        with socket.create_server(("127.0.0.1", 0)) as server:
            listeners = [Raises(), Listener()]
            for each in listeners:
                await epoll_transport.connect(lambda each=each: each, *server.getsockname())  # type: ignore[misc]
            peers = [server.accept()[0] for _ in listeners]
            for peer in peers:
                peer.sendall(b"x")
                peer.close()
            await listeners[1].over.wait()
        return reported, listeners[1].on_data

    assert asyncio.run(run()) == (["on purpose"], b"x")
