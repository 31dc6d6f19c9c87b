"""HTTP clients against a real server on loopback that answers, refuses, stalls and hangs up."""

import asyncio
import random
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from dataclasses import replace
from typing import Any

import pytest

import planc_runtime.api as planc
from planc_runtime.clients import ClientSpec, Endpoint, HttpRequest, OperationSpec, connect
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.plan.expressions.expr import value_of
from planc_runtime.plan.values.scope import Scope
from support import loop_clock

pytestmark = pytest.mark.realtime

Answer = Callable[[bytes], bytes | None]
TIMEOUT = 30.0


def answer(status: str, body: str) -> bytes:
    head = f"HTTP/1.1 {status}\r\ncontent-type: application/json\r\ncontent-length: {len(body)}"
    return f"{head}\r\n\r\n{body}".encode()


@asynccontextmanager
async def server(respond: Answer) -> AsyncIterator[int]:
    """Serve HTTP; `respond` returning None hangs up without an answer, b"" never answers."""
    stalled = asyncio.Event()

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            while request := await reader.readuntil(b"\r\n\r\n"):
                if (reply := respond(request)) is None:
                    break
                if not reply:
                    await stalled.wait()
                writer.write(reply)
        except asyncio.IncompleteReadError, ConnectionError:
            pass
        finally:
            writer.close()

    listening = await asyncio.start_server(serve, "127.0.0.1", 0)
    try:
        yield listening.sockets[0].getsockname()[1]
    finally:
        stalled.set()
        listening.close()


def spec(**more: object) -> ClientSpec:
    read = OperationSpec(
        "read",
        ("k",),
        build=lambda scope: HttpRequest("GET", f"/kv/{scope['k']}"),
        returns=lambda scope: scope["json"]["value"],
        fails_when=lambda scope: scope["json"].get("refused", False),
    )
    return ClientSpec("kv", "http", {"read": read}, timeout=TIMEOUT, **more)  # type: ignore[arg-type]


def ask(client: ClientSpec, *ports: int) -> Awaitable[Reply]:
    async def once() -> Reply:
        endpoints = [Endpoint(f"n{i}", "127.0.0.1", port) for i, port in enumerate(ports, 1)]
        connection = connect(client, endpoints, clock=loop_clock.now, rng=random.Random(1))
        try:
            return await connection.invoke("read", ("x",))
        finally:
            await connection.close()

    return once()


async def asked(respond: Answer, client: ClientSpec | None = None) -> Reply:
    async with server(respond) as port:
        return await ask(client or spec(), port)


def test_returns_extracts_the_value_of_a_response() -> None:
    reply = asyncio.run(asked(lambda _: answer("200 OK", '{"value": 7}')))
    assert (reply.outcome, reply.value, reply.node) == (Outcome.OK, 7, "n1")


def test_fails_when_makes_an_operation_fail() -> None:
    reply = asyncio.run(asked(lambda _: answer("200 OK", '{"refused": true}')))
    assert reply.outcome is Outcome.FAIL


def test_an_unreadable_response_is_unknown() -> None:
    reply = asyncio.run(asked(lambda _: answer("200 OK", '{"other": 7}')))
    assert reply.outcome is Outcome.UNKNOWN
    assert "cannot read the answer" in (reply.error or "")


def test_a_server_error_is_unknown() -> None:
    reply = asyncio.run(asked(lambda _: answer("503 Unavailable", "{}")))
    assert reply.outcome is Outcome.UNKNOWN


@pytest.mark.parametrize(
    ("condition", "body", "outcome"),
    [
        (planc.or_none(planc.var("json")["done"]) != True, '{"error": "EOF"}', Outcome.UNKNOWN),  # noqa: E712
        (planc.var("json")["done"] == False, '{"done": false}', Outcome.FAIL),  # noqa: E712
        (planc.var("text") != "done", "down", Outcome.UNKNOWN),
        (planc.var("text") == "full", "full", Outcome.FAIL),
        (planc.var("code") == 503, "{}", Outcome.FAIL),
        (planc.var("code") != 200, "{}", Outcome.FAIL),
    ],
)
def test_a_missing_field_in_a_server_error_is_not_a_rejection(
    condition: Any, body: str, outcome: Outcome
) -> None:
    client = spec()
    operation = replace(
        client.operations["read"], fails_when=lambda names: value_of(condition, Scope(names))
    )
    client = replace(client, operations={"read": operation})
    reply = asyncio.run(asked(lambda _: answer("503 Unavailable", body), client))
    assert reply.outcome is outcome


def test_declared_outcomes_override_the_defaults() -> None:
    client = spec(fail_on=frozenset({"503"}))
    reply = asyncio.run(asked(lambda _: answer("503 Unavailable", "{}"), client))
    assert reply.outcome is Outcome.FAIL


@pytest.mark.parametrize(
    ("name", "status", "body", "error"),
    [
        ("cas", "400 -", '{"refused": true}', "a response that reports a failure"),
        ("cas", "503 -", '{"refused": true}', "503, a response that reports a failure"),
        ("write", "404 -", '{"refused": true}', "404, a response that reports a failure"),
        ("read", "404 -", "[]", "404"),
    ],
)
def test_fails_when_does_not_hide_the_status(name: str, status: str, body: str, error: str) -> None:
    read = spec().operations["read"]
    operation = replace(read, name=name, fails_when=lambda names: names["json"]["refused"])
    client = replace(spec(), operations={"read": operation})
    assert asyncio.run(asked(lambda _: answer(status, body), client)).error == error


def test_a_plan_can_declare_404_unknown() -> None:
    errors = {404: asyncio.run(asked(lambda _: answer("404 Not Found", "{}"))).error}
    client = spec(fail_on=frozenset({"404"}))
    errors["fail on"] = asyncio.run(asked(lambda _: answer("404 Not Found", "{}"), client)).error
    assert errors == {404: "404", "fail on": "404, a response that reports a failure"}


def test_a_connection_lost_after_the_request_is_unknown() -> None:
    reply = asyncio.run(asked(lambda _: None))
    assert (reply.outcome, reply.error) == (Outcome.UNKNOWN, "connection lost")


def test_a_time_out_after_the_request_is_unknown() -> None:
    def stall(request: bytes) -> bytes:
        loop_clock.advance(TIMEOUT)
        return b""

    reply = asyncio.run(asked(stall))
    assert (reply.outcome, reply.error) == (Outcome.UNKNOWN, "timeout")


def test_a_refused_connection_is_a_definite_failure() -> None:
    async def nobody() -> Reply:
        async with server(lambda _: None) as port:
            pass
        return await ask(spec(), port)

    reply = asyncio.run(nobody())
    assert (reply.outcome, reply.error) == (Outcome.FAIL, "connection refused")


def test_a_refused_connection_moves_on_to_the_next_node() -> None:
    async def second() -> Reply:
        async with server(lambda _: None) as gone:
            pass
        async with server(lambda _: answer("200 OK", '{"value": 7}')) as port:
            return await ask(spec(), gone, port)

    reply = asyncio.run(second())
    assert (reply.outcome, reply.node) == (Outcome.OK, "n2")


def test_a_misdirected_request_is_sent_to_each_node_once() -> None:
    asked_follower = []

    def follower(request: bytes) -> bytes:
        asked_follower.append(request)
        return answer("421 Misdirected Request", "{}")

    async def both() -> Reply:
        async with (
            server(follower) as first,
            server(lambda _: answer("200 OK", '{"value": 7}')) as second,
        ):
            return await ask(spec(), first, second)

    reply = asyncio.run(both())
    assert (reply.outcome, reply.node, len(asked_follower)) == (Outcome.OK, "n2", 1)


def test_what_may_have_arrived_is_never_sent_to_another_node() -> None:
    arrived = []

    def other(request: bytes) -> bytes:
        arrived.append(request)
        return answer("200 OK", '{"value": 7}')

    async def both() -> Reply:
        async with server(lambda _: None) as first, server(other) as second:
            return await ask(spec(), first, second)

    assert asyncio.run(both()).outcome is Outcome.UNKNOWN
    assert not arrived
