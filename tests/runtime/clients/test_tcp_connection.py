"""Tests that a closed connection keeps nothing of an incomplete reply."""

import asyncio
import tracemalloc

import pytest

from planc_runtime.clients.http.parser import ResponseParser
from planc_runtime.clients.redis.protocol import ReplyParser
from planc_runtime.clients.tcp.connection import Parser, TcpConnection

SIZE = 1_000_000


async def closed_after(parser: Parser, start: bytes) -> TcpConnection:
    connection = TcpConnection(parser, "n1:80")
    connection.begin(b"", None, lambda _: None, connection.clock() + 60)
    connection.data_received(start)
    connection.data_received(b"x" * SIZE)
    connection.connection_lost(None)
    return connection


@pytest.mark.parametrize(
    "start", [b"HTTP/1.1 200 OK\r\n\r\n", b"HTTP/1.1 200 OK\r\nContent-Length: 9000000\r\n\r\n"]
)
def test_an_incomplete_http_response_is_freed(start: bytes) -> None:
    tracemalloc.start()
    try:
        connection = asyncio.run(closed_after(ResponseParser(), start))
        used, _ = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert not connection.idle
    assert used < SIZE / 2


def test_an_incomplete_redis_reply_is_discarded() -> None:
    connection = asyncio.run(closed_after(ReplyParser(), b"$9000000\r\n"))
    assert connection.reader.feed(b"+OK\r\n") is not None
