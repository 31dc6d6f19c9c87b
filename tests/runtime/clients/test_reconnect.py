"""A client reconnects, without an error, after the server has closed an idle connection."""

import asyncio
import random
import time

import pytest

from planc_runtime.clients import ClientSpec, Endpoint, HttpRequest, OperationSpec, connect
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome

pytestmark = pytest.mark.realtime


def test_an_idle_connection_closed_by_the_server_is_reopened() -> None:
    connections = 0
    closed = asyncio.Event()

    async def one_answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        nonlocal connections
        connections += 1
        await reader.readuntil(b"\r\n\r\n")
        writer.write(b"HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n{}")
        await writer.drain()
        writer.close()
        await writer.wait_closed()
        closed.set()

    async def twice() -> list[Reply]:
        listening = await asyncio.start_server(one_answer, "127.0.0.1", 0)
        port = listening.sockets[0].getsockname()[1]
        read = OperationSpec("read", ("k",), build=lambda s: HttpRequest("GET", f"/{s['k']}"))
        connection = connect(
            ClientSpec("kv", "http", {"read": read}, timeout=5.0),
            [Endpoint("n1", "127.0.0.1", port)],
            clock=time.monotonic,
            rng=random.Random(1),
        )
        replies = [await connection.invoke("read", ("x",))]
        await closed.wait()
        for _ in range(10):
            await asyncio.sleep(0)  # Let the client's socket see EOF.
        replies.append(await connection.invoke("read", ("y",)))
        await connection.close()
        listening.close()
        return replies

    assert [reply.outcome for reply in asyncio.run(twice())] == [Outcome.OK, Outcome.OK]
    assert connections == 2


class Counting:
    """A Python client whose first operation breaks the connection, and whose `close` fails."""

    made = 0

    def __init__(self, endpoint: Endpoint) -> None:
        Counting.made += 1
        self.number = Counting.made

    async def read(self, k: str) -> int:
        if self.number == 1:
            raise BrokenPipeError(f"no way to ask for {k}")
        return self.number

    async def close(self) -> None:
        if self.number == 1:
            raise ConnectionResetError("nor to say goodbye")


def test_a_python_client_that_raised_is_recreated() -> None:
    async def twice() -> list[Reply]:
        connection = connect(
            ClientSpec("kv", "python", {"read": OperationSpec("read", ("k",))}, python=Counting),
            [Endpoint("n1", "127.0.0.1", 1)],
            clock=time.monotonic,
            rng=random.Random(1),
        )
        replies = [await connection.invoke("read", ("x",)) for _ in range(3)]
        await connection.close()
        return replies

    first, *others = asyncio.run(twice())
    errors = (first.error or "").partition(" (")
    assert (first.outcome, errors[0]) == (Outcome.UNKNOWN, "BrokenPipeError: no way to ask for x")
    assert "test_reconnect.py:" in errors[2]
    assert [reply.value for reply in others] == [2, 2]
