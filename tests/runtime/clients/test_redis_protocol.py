"""The RESP parser and both client paths agree with redis-py, however a reply is fragmented."""

import asyncio
import itertools
import random
import re
import time
from contextvars import copy_context
from dataclasses import replace
from typing import Any

import pytest
import redis._parsers
import redis.asyncio
from hypothesis import given
from hypothesis import strategies as st

import planc_runtime.api as planc
from planc_runtime.clients import ClientSpec, Endpoint, connect
from planc_runtime.clients.redis.protocol import RedisReply, ReplyParser, encode_command
from planc_runtime.engine.clients import factory
from planc_runtime.history.history import History
from planc_runtime.plan.declarations.entities import Operation
from planc_runtime.plan.values.scope import Scope
from planc_runtime.workloads import LoadSpec, OperationShape, drive

REPLIES = [
    b"+OK\r\n",
    b":-12\r\n",
    b"$5\r\nhel\r\n\r\n",
    b"$0\r\n\r\n",
    b"$-1\r\n",
    b"*-1\r\n",
    b"*0\r\n",
    b"*3\r\n$1\r\na\r\n*1\r\n:1\r\n$-1\r\n",
    b"$2\r\n\xff\xfe\r\n",
    b"+\xc3\xa9\r\n",
]
OTHERS = [b"-ERR unknown command 'X'\r\n", b"!5\r\nhello\r\n", b"$x\r\n", b"$5\r\nhel", b""]


async def by_redis_py(reply: bytes) -> Any:
    """Return redis-py's result for a reply, decoded to strings."""

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writer.write(reply)
        writer.close()

    server = await asyncio.start_server(serve, "127.0.0.1", 0)
    port = server.sockets[0].getsockname()[1]
    connection = redis.asyncio.Connection(
        host="127.0.0.1", port=port, protocol=2,
        decode_responses=True, encoding_errors="surrogateescape", driver_info=None,
        parser_class=redis._parsers._AsyncRESP2Parser,  # Its default would be hiredis too.
    )  # fmt: skip
    try:
        await connection.connect()
        return await connection.read_response()
    finally:
        await connection.disconnect(nowait=True)
        server.close()


@pytest.mark.parametrize("reply", REPLIES)
def test_a_reply_is_what_redis_py_reads(reply: bytes) -> None:
    parsed = ReplyParser().feed(reply)
    assert parsed is not None
    assert parsed.value == asyncio.run(by_redis_py(reply))


@given(st.sampled_from(REPLIES + OTHERS), st.lists(st.integers(0, 40), max_size=4))
def test_a_reply_can_be_fragmented_anywhere(whole: bytes, cuts: list[int]) -> None:
    def first(pieces: list[bytes]) -> Any:
        replies = ReplyParser()
        for piece in [*filter(None, pieces), b""]:
            try:
                if (parsed := replies.feed(piece)) is not None:
                    return parsed, replies.keep_alive
            except ValueError:
                break
        return None

    edges = [0, *sorted(cuts), len(whole)]
    assert first([whole[a:b] for a, b in itertools.pairwise(edges)]) == first([whole])


def test_a_push_is_no_reply_and_false_is_one() -> None:
    parser = ReplyParser()
    assert parser.feed(b">1\r\n+invalidate\r\n") is None
    assert parser.feed(b"#f\r\n") == RedisReply(False)
    assert parser.keep_alive


def test_bytes_after_a_reply_end_the_connection() -> None:
    parser = ReplyParser()
    assert parser.feed(b"+OK\r\n$") == RedisReply("OK")
    assert not parser.keep_alive


@pytest.mark.parametrize("data", [b"HTTP/1.1 400 Bad Request\r\n", b"%1\r\n*0\r\n:1\r\n"])
def test_a_malformed_reply_is_quoted(data: bytes) -> None:
    with pytest.raises(ValueError, match=re.escape(f"no reply of Redis: {data!r}")):
        ReplyParser().feed(data)


def test_a_pipeline_yields_each_reply_once() -> None:
    parser = ReplyParser()
    assert list(parser.values(b":1\r\n-ERR no\r\n*2\r\n:2\r\n")) == [1, "ERR no"]
    assert list(parser.values(b":3\r\n")) == [[2, 3]]


def test_words_are_written_as_redis_py_writes_them() -> None:
    words = ("SET", "é", b"\xff", 5, 2.0, 1e30, "")
    packed = redis.asyncio.Connection().pack_command(*words)
    assert encode_command(words) == b"".join(packed)


def asked(replies: list[bytes], *, compiled: bool) -> tuple[list[bytes], list[Any]]:
    """Run a workload against a server that sends a fixed sequence of replies."""
    k, v = planc.var("k"), planc.var("v")
    operation = Operation(
        "write", ("k", "v"), planc.redis("SET", planc.text("key:", k), v, 1.5),
        returns=planc.var("reply"), fails_when=planc.var("reply") == "no",
    )  # fmt: skip
    bound = factory._operation(operation, Scope())
    bound = bound if compiled else replace(bound, words=None)
    commands: list[bytes] = []

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        while data := await reader.read(65536):
            commands.append(data)
            reply = replies[min(len(commands), len(replies)) - 1]
            if not reply:
                break
            writer.write(reply)
        writer.close()

    async def run() -> History:
        server = await asyncio.start_server(serve, "127.0.0.1", 0)
        nodes = [Endpoint("n1", "127.0.0.1", server.sockets[0].getsockname()[1])]
        spec = ClientSpec("kv", "redis", {"write": bound}, timeout=30.0)
        connection = connect(spec, nodes, clock=time.monotonic, rng=random.Random(1))
        history = History()
        shapes = {"write": OperationShape("write", ("k", "v"))}
        await drive(
            LoadSpec("w", shapes, {"write": 1.0}, limit=8), [connection], [copy_context()],
            history=history, clock=time.monotonic, rng=random.Random(2),
            values=itertools.count(1), processes=itertools.count(), seconds=None,
        )  # fmt: skip
        await connection.close()
        server.close()
        return history

    rows = [(o.process, o.args, o.outcome, o.value, o.error, o.node) for o in asyncio.run(run())]
    return commands, rows


def test_the_fast_and_slow_paths_agree() -> None:
    replies = [
        b"+OK\r\n", b"$2\r\nno\r\n", b"-WRONGTYPE no list\r\n", b"$1\r\na\r\n", b"", b"+OK\r\n",
        b"-LOADING wait\r\n", b"+OK\r\n", b"+OK\r\n",
    ]  # fmt: skip
    compiled, as_it_stands = asked(replies, compiled=True), asked(replies, compiled=False)
    assert compiled == as_it_stands
    assert [outcome for _, _, outcome, *_ in compiled[1]] == [
        "ok", "fail", "fail", "ok", "unknown", "ok", "unknown", "ok",
    ]  # fmt: skip
