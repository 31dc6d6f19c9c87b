"""A forwarded connection behaves like a direct one, also through the relay of a runner."""

import asyncio
import os
import socket
import struct
from contextlib import AsyncExitStack, asynccontextmanager
from functools import partial

import pytest

from planc_runtime.remote import protocol
from planc_runtime.remote.channel_relay import ChannelRelay
from planc_runtime.remote.tunnel import Tunnel


def run(work):
    with asyncio.Runner(loop_factory=asyncio.SelectorEventLoop) as runner:
        runner.run(work)


@asynccontextmanager
async def tunnels():
    """Yield a function that returns the streams at both ends of a new connection."""
    relays, ends, tasks = [], [], []

    async def send(side, data):
        (reader := asyncio.StreamReader()).feed_data(data)
        relays[side].deliver((await protocol.receive(reader)).payload)

    async def connect(number):
        outer = []
        for end in ends:
            with socket.create_server(("127.0.0.1", 0)) as server:
                outer.append(socket.create_connection(server.getsockname()))
                inner = server.accept()[0]
            inner.setblocking(False)
            end.attach(number, partial(asyncio.sleep, 0, inner))
        streams = [await asyncio.open_connection(sock=each) for each in outer]
        for _, writer in streams:
            stack.callback(writer.close)
        return streams

    async with AsyncExitStack() as stack:
        for side in (0, 1):
            own, other = socket.socketpair()
            relays.append(ChannelRelay(other, 1, partial(send, 1 - side)))
            ends.append(await Tunnel.over(own))
            tasks.append(asyncio.create_task(ends[-1].receive()))
            stack.push_async_callback(relays[-1].close)
            stack.push_async_callback(ends[-1].close)
        yield connect


def test_a_stalled_connection_blocks_no_other_and_each_direction_closes_alone():
    async def main():
        async with tunnels() as connect:
            (_, flood), (stalled, _) = await connect(1)
            flood.write(data := os.urandom(1000) * 20_000)
            flood.write_eof()
            client, server = await connect(2)
            for (_, writer), (reader, _) in ((client, server), (server, client)):
                writer.write(b"text")
                writer.write_eof()
                assert await reader.read() == b"text"
            assert await stalled.read() == data

    run(main())


def test_a_reset_stays_a_reset():
    async def main():
        async with tunnels() as connect:
            (reader, _), (_, writer) = await connect(1)
            peer = writer.get_extra_info("socket")
            peer.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            writer.close()
            with pytest.raises(ConnectionResetError):
                await reader.read()

    run(main())


def test_a_request_counts_although_its_connection_was_reset_meanwhile():
    async def main():
        own, other = socket.socketpair()
        tunnel, requests = await Tunnel.over(own), []
        tunnel.on_data = lambda: requests.append("seen")
        with other:
            other.sendall(protocol.encode("data", b"GET", stream=1) + protocol.encode("leave"))
            assert (await tunnel.receive()).kind == "leave"
        await tunnel.close()
        assert requests == ["seen"]

    run(main())
