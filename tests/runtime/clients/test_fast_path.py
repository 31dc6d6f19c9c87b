"""The HTTP fast path and the slow path send the same requests and record the same history."""

import asyncio
import contextlib
import itertools
import random
from collections.abc import Sequence
from contextvars import copy_context
from dataclasses import replace
from typing import Any

import pytest

import planc_runtime.api as planc
from planc_runtime.clients import ClientSpec, Endpoint, OperationSpec, connect
from planc_runtime.engine.clients import factory
from planc_runtime.history.history import History
from planc_runtime.plan.declarations.entities import Operation
from planc_runtime.plan.expressions.expr import value_of
from planc_runtime.plan.values.scope import Scope
from planc_runtime.workloads import KeySpace, LoadSpec, OperationShape, drive
from support import loop_clock

HANG_UP = b""
NEVER = None
"""A marker for a response that never arrives."""
K, V, JSON = planc.var("k"), planc.var("v"), planc.var("json")
READ = Operation("read", ("k",), planc.http("GET", planc.text("/kv/", K)), returns=JSON["value"])
WRITE = Operation(
    "write",
    ("k", "v"),
    planc.http("PUT", planc.text("/kv/", K, "?a=1"), json={"value": V, "more": [K, {"n": 1.5}]}),
    fails_when=JSON["ok"] == False,  # noqa: E712
)
CAS = Operation(
    "cas",
    ("k", "old", "new"),
    planc.http(
        "POST",
        planc.text("/", K, "/", planc.var("old"), ";x/", planc.var("new")),
        headers={"X-Own": "a  b"},
        body=planc.text(K, " é ", planc.var("new")),
    ),
    returns=planc.var("headers")["etag"],
    unknown_when=planc.contains(planc.var("text"), "perhaps"),
)


def answer(status: str, body: str = "{}", more: str = "") -> list[bytes]:
    head = f"HTTP/1.1 {status}\r\nContent-Length: {len(body.encode())}\r\n{more}\r\n"
    return [head.encode() + body.encode()]


ANSWERS: dict[str, list[bytes | None]] = {
    "a value": [*answer("200 OK", '{"value": 7, "ok": true}', "ETag: x\r\n")],
    "space around": [*answer("200 OK", ' {"value": "é\\u00e9"}\r\n')],
    "the plan's failure": [*answer("200 OK", '{"ok": false}')],
    "the plan's doubt": [*answer("200 OK", "perhaps")],
    "another form": [*answer("200 OK", '[{"value": 1}]')],
    "nothing": [*answer("200 OK", "null")],
    "no JSON": [*answer("200 OK", "{value: 1}")],
    "no content": [*answer("204 No Content", "")],
    "in chunks": [
        b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n",
        b'7\r\n{"value\r\n5\r\n": 1}\r\n',
        b"0\r\n\r\n",
    ],
    "until the end": [b"HTTP/1.1 200 OK\r\n\r\n", b'{"value": 1}', HANG_UP],
    "kept open no longer": [*answer("200 OK", '{"value": 1}', "Connection: close\r\n"), HANG_UP],
    "closed unasked": [*answer("200 OK", '{"value": 1}'), HANG_UP],
    "cut off": [b'HTTP/1.1 200 OK\r\nContent-Length: 20\r\n\r\n{"value', HANG_UP],
    "no answer": [HANG_UP],
    "malformed": [b"HTTP/1.1 OK\r\n\r\n"],
    "too late": [NEVER],
    "too late in the middle": [b"HTTP/1.1 200 OK\r\nContent-Length: 20\r\n\r\n{", NEVER],
    "done, look there": [*answer("303 See Other", "", "Location: /there\r\n")],
    "somewhere else, then an answer": [
        *answer("307 Temporary Redirect", "", "Location: /there\r\n")
    ],
    "moved": [*answer("302 Found", "", "Location: http://elsewhere.test/\r\n")],
    "not in charge, then an answer": [*answer("421 Misdirected Request")],
    "not found": [*answer("404 Not Found", '{"value": 1}')],
    "a conflict": [*answer("409 Conflict")],
    "called failed": [*answer("418 I'm a teapot")],
    "called unknown": [*answer("299 Perhaps")],
    "server error": [*answer("500 Internal Server Error")],
}


def by_tree(operation: Operation) -> OperationSpec:
    """Bind an operation without compiling it."""

    def bound(tree: Any) -> Any:
        return None if tree is None else lambda names: value_of(tree, Scope(names))

    return replace(
        factory._operation(operation, Scope()),
        returns=bound(operation.returns),
        fails_when=bound(operation.fails_when),
        unknown_when=bound(operation.unknown_when),
        used_names=None,
        template=None,
    )


async def seen(
    operation: Operation, answers: Sequence[bytes | None], *, compiled: bool
) -> tuple[list[str], list[tuple[Any, ...]]]:
    """Send three operations, and return the requests that the server received and the history."""
    asked: list[str] = []
    over = asyncio.Event()

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            while True:
                head = (await reader.readuntil(b"\r\n\r\n")).decode()
                length = int(head.lower().partition("content-length: ")[2].split("\r\n")[0] or 0)
                asked.append(head + (await reader.readexactly(length)).decode())
                once = "/there" in head or (b" 421 " in (answers[0] or b"") and not len(asked) % 2)
                for piece in answer("200 OK") if once else answers:
                    if piece is NEVER:
                        loop_clock.advance(spec.timeout)
                        await over.wait()
                    if not piece:
                        return
                    writer.write(piece)
                    await writer.drain()
        except asyncio.IncompleteReadError, ConnectionError:
            pass
        finally:
            writer.close()

    server = await asyncio.start_server(serve, "127.0.0.1", 0)
    port = server.sockets[0].getsockname()[1]
    bound = factory._operation(operation, Scope()) if compiled else by_tree(operation)
    assert compiled == (bound.template is not None)
    spec = ClientSpec(
        "kv", "http", {operation.name: bound}, timeout=30.0, headers={"X-All": "1"},
        fail_on=frozenset({"418"}), unknown_on=frozenset({"299"}),
    )  # fmt: skip
    shape = OperationShape(operation.name, operation.parameters)
    wanted = LoadSpec(
        "w", {operation.name: shape}, {operation.name: 1.0}, keys=KeySpace(2), limit=3
    )
    nodes = [Endpoint("n1", "127.0.0.1", port)]
    connection = connect(spec, nodes, clock=loop_clock.now, rng=random.Random(1))
    history = History()
    await drive(
        wanted, [connection], [copy_context()], history=history, clock=loop_clock.now,
        rng=random.Random(2), values=itertools.count(1), processes=itertools.count(), seconds=None,
    )  # fmt: skip
    await connection.close()
    over.set()
    server.close()
    rows = [(o.process, o.f, o.args, o.outcome, o.value, o.error, o.node) for o in history]
    return [each.replace(str(port), "PORT") for each in asked], rows


@pytest.mark.sampled(26)
@pytest.mark.parametrize("operation", [READ, WRITE, CAS], ids=lambda each: each.name)
@pytest.mark.parametrize("answers", ANSWERS.values(), ids=ANSWERS)
def test_the_fast_and_slow_paths_agree(operation: Operation, answers: list[bytes | None]) -> None:
    async def both() -> tuple[Any, Any]:
        return (
            await seen(operation, answers, compiled=True),
            await seen(operation, answers, compiled=False),
        )

    compiled, as_it_stands = asyncio.run(both())
    assert compiled == as_it_stands
    assert len(compiled[1]) == 3


TELL = Operation("tell", ("k",), planc.http("GET", planc.text("/", K)), returns=K)
MIXED = ["a value", "space around", "the plan's failure", "no JSON", "in chunks", "another form"]
"""Responses that keep the connection open."""


async def mixed(
    operations: Sequence[Operation], answers: Sequence[str], *, compiled: bool
) -> list[tuple[Any, ...]]:
    """Send mixed operations until the responses run out, and return the history."""
    left = iter(answers)
    served: list[asyncio.Task[Any] | None] = []

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        served.append(asyncio.current_task())
        with contextlib.suppress(asyncio.IncompleteReadError, ConnectionError):
            while True:
                head = (await reader.readuntil(b"\r\n\r\n")).decode().lower()
                length = int(head.partition("content-length: ")[2].split("\r\n")[0] or 0)
                await reader.readexactly(length)
                for piece in ANSWERS[next(left)]:
                    writer.write(piece or b"")
                    await writer.drain()
        writer.close()

    server = await asyncio.start_server(serve, "127.0.0.1", 0)
    bound = {o.name: factory._operation(o, Scope()) if compiled else by_tree(o) for o in operations}
    spec = ClientSpec("kv", "http", bound)
    shapes = {each.name: OperationShape(each.name, each.parameters) for each in operations}
    wanted = LoadSpec("w", shapes, dict.fromkeys(shapes, 1.0), keys=KeySpace(5), limit=len(answers))
    nodes = [Endpoint("n1", "127.0.0.1", server.sockets[0].getsockname()[1])]
    connection = connect(spec, nodes, clock=loop_clock.now, rng=random.Random(1))
    history = History()
    done = await drive(
        wanted, [connection], [copy_context()], history=history, clock=loop_clock.now,
        rng=random.Random(2), values=itertools.count(1), processes=itertools.count(), seconds=None,
    )  # fmt: skip
    await connection.close()
    await asyncio.wait(filter(None, served))
    server.close()
    assert done.sent == len(history) == sum(done.outcomes.values())
    return [
        (o.process, o.f, o.args, o.outcome, o.value, o.error, o.node, o.began, o.ended)
        for o in history
    ]


@pytest.mark.parametrize("operations", [(READ, WRITE, TELL), (READ, WRITE, TELL, CAS)], ids=len)
def test_consecutive_operations_are_recorded_identically(operations: Sequence[Operation]) -> None:
    answers = random.Random(len(operations)).choices(MIXED, [12, 2, 1, 1, 2, 1], k=60)

    async def both() -> tuple[Any, Any]:
        return (
            await mixed(operations, answers, compiled=True),
            await mixed(operations, answers, compiled=False),
        )

    compiled, as_it_stands = asyncio.run(both())
    assert compiled == as_it_stands


def test_a_response_to_head_has_a_length_and_no_body() -> None:
    look = Operation("look", ("k",), planc.http("HEAD", planc.text("/kv/", K)))
    answers = [b"HTTP/1.1 200 OK\r\nContent-Length: 20\r\n\r\n"]
    _, rows = asyncio.run(seen(look, answers, compiled=True))
    assert {outcome.value for _, _, _, outcome, *_ in rows} == {"ok"}


@pytest.mark.parametrize("compiled", [True, False])
def test_a_status_that_returns_tests_produces_a_value(compiled: bool) -> None:
    nothing = planc.if_else(planc.var("code") == 404, "nothing", planc.var("text"))
    read = Operation("read", ("k",), planc.http("GET", planc.text("/", K)), returns=nothing)
    for status_line, wanted in (
        ("404 Not Found", ("ok", "nothing")),
        ("400 Bad Request", ("fail", None)),
    ):
        _, rows = asyncio.run(seen(read, answer(status_line, "in words"), compiled=compiled))
        assert {(outcome.value, value) for _, _, _, outcome, value, *_ in rows} == {wanted}
