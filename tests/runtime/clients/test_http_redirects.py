"""Redirects are followed as HTTP clients follow them, but only within the cluster."""

import asyncio
import random
import time
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from typing import Any

import pytest

from planc_runtime.clients import (
    ClientSpec,
    Endpoint,
    HttpRequest,
    OperationSpec,
    RedisCommand,
    connect,
)
from planc_runtime.clients.login.http_auth import Login, TokenAuthTransport
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome

Answer = Callable[[str, list[int]], tuple[int, str, str]]
"""Maps "METHOD path" and the ports of all nodes to a status, a Location and a body."""


@asynccontextmanager
async def node(answer: Answer, ports: list[int], log: list[str]) -> AsyncIterator[None]:
    place = len(ports) + 1

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            while True:
                head = (await reader.readuntil(b"\r\n\r\n")).decode()
                length = next(
                    (int(line[16:]) for line in head.lower().split("\r\n")
                     if line.startswith("content-length: ")), 0)  # fmt: skip
                body = (await reader.readexactly(length)).decode()
                asked = head.split(" HTTP/")[0]
                log.append(f"n{place} {asked} {body}".strip())
                status, location, text = answer(asked, ports)
                extra = f"Location: {location}\r\n" if location else ""
                extra += f"Content-Length: {len(text)}\r\n"
                writer.write(f"HTTP/1.1 {status} -\r\n{extra}\r\n{text}".encode())
        except asyncio.IncompleteReadError, ConnectionError:
            pass
        finally:
            writer.close()

    listening = await asyncio.start_server(serve, "127.0.0.1", 0)
    ports.append(listening.sockets[0].getsockname()[1])
    try:
        yield
    finally:
        listening.close()


def write(*answers: Answer, route: str = "sticky", **more: object) -> tuple[Reply, list[str]]:
    """Send one write to nodes with these responses. Return the reply and the requests received."""
    log: list[str] = []

    async def run() -> Reply:
        ports: list[int] = []
        operation = OperationSpec(
            "write", ("k", "v"), lambda s: HttpRequest("POST", f"/kv/{s['k']}", body=s["v"])
        )
        spec = ClientSpec("kv", "http", {"write": operation}, timeout=30.0, route=route, **more)  # type: ignore[arg-type]
        async with AsyncExitStack() as stack:
            for each in answers:
                await stack.enter_async_context(node(each, ports, log))
            nodes = [Endpoint(f"n{i}", "127.0.0.1", port) for i, port in enumerate(ports, 1)]
            connection = connect(spec, nodes, clock=time.monotonic, rng=random.Random(1))
            try:
                return await connection.invoke("write", ("x", "7"))
            finally:
                await connection.close()

    return asyncio.run(run()), log


def ok(asked: str, ports: list[int]) -> tuple[int, str, str]:
    return 200, "", "{}"


def test_a_401_behind_a_303_does_not_repeat_the_write() -> None:
    enter = OperationSpec("enter", (), lambda _: HttpRequest("POST", "/login"), lambda _: "token")
    login = Login(ClientSpec("session", "http", {"enter": enter}), "enter", (), lambda _: {})
    statuses = {"POST /login": 200, "POST /kv/x": 303, "GET /there": 401}

    class LoggedIn(TokenAuthTransport):
        async def ask(self, endpoint: Endpoint, operation: OperationSpec, scope: Any) -> Reply:
            await self.prepare(endpoint)
            return await super().ask(endpoint, operation, scope)

    reply, log = write(
        lambda asked, _: (statuses[asked], "/there", ""),
        transport=lambda spec: LoggedIn(spec, login),
    )
    assert reply.outcome is Outcome.UNKNOWN
    assert log == ["n1 POST /login", "n1 POST /kv/x 7", "n1 GET /there"]


def test_a_303_is_followed_with_a_get() -> None:
    reply, log = write(lambda asked, _: (303, "/kv/x", "") if "POST" in asked else (200, "", "7"))
    assert reply.outcome is Outcome.OK
    assert log == ["n1 POST /kv/x 7", "n1 GET /kv/x"]


def test_a_failed_get_after_a_303_does_not_fail_the_write() -> None:
    reply, _ = write(lambda asked, _: (303, "/gone", "") if "POST" in asked else (404, "", ""))
    assert reply.outcome is Outcome.UNKNOWN


@pytest.mark.parametrize("status", [307, 308])
def test_the_redirect_target_gets_the_same_request(status: int) -> None:
    reply, log = write(lambda _, ports: (status, f"http://127.0.0.1:{ports[2]}/kv/x", ""), ok, ok)
    assert (reply.outcome, reply.node) == (Outcome.OK, "n3")
    assert log == ["n1 POST /kv/x 7", "n3 POST /kv/x 7"]


def test_a_redirect_outside_the_cluster_is_not_followed() -> None:
    """The port belongs to a listening server that is not one of the client's nodes."""
    log: list[str] = []

    async def run() -> Reply:
        ports: list[int] = []
        operation = OperationSpec("write", (), lambda _: HttpRequest("POST", "/x"))
        spec = ClientSpec("kv", "http", {"write": operation}, timeout=30.0)
        async with AsyncExitStack() as stack:
            await stack.enter_async_context(
                node(lambda _, ports: (303, f"http://127.0.0.1:{ports[1]}/", ""), ports, log)
            )
            await stack.enter_async_context(node(ok, ports, log))
            only = [Endpoint("n1", "127.0.0.1", ports[0])]
            connection = connect(spec, only, clock=time.monotonic, rng=random.Random(1))
            try:
                return await connection.invoke("write", ())
            finally:
                await connection.close()

    assert asyncio.run(run()).outcome is Outcome.UNKNOWN
    assert log == ["n1 POST /x"]


def test_a_302_to_a_write_is_unknown() -> None:
    reply, log = write(lambda _, __: (302, "/login", ""))
    assert (reply.outcome, len(log)) == (Outcome.UNKNOWN, 1)


def test_a_declared_outcome_takes_precedence_over_a_redirect() -> None:
    reply, log = write(lambda _, __: (303, "/kv/x", ""), fail_on=frozenset({"303"}))
    assert (reply.outcome, len(log)) == (Outcome.FAIL, 1)


def test_a_redirect_loop_ends() -> None:
    reply, log = write(lambda _, __: (303, "/kv/x", ""))
    assert (reply.outcome, len(log)) == (Outcome.UNKNOWN, 6)


@pytest.mark.parametrize(
    "refusal", [b"-READONLY You can't write against a read only replica.\r\n", b"-MOVED 9 a:1\r\n"]
)
def test_a_redis_redirect_moves_to_another_node(refusal: bytes) -> None:
    async def serve(answer: bytes) -> asyncio.Server:
        async def one(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            while sent := await reader.read(65536):
                writer.write(answer if b"SET\r\n" in sent else b"+OK\r\n" * sent.count(b"*"))

        return await asyncio.start_server(one, "127.0.0.1", 0)

    async def run() -> Reply:
        servers = [await serve(refusal), await serve(b"+OK\r\n")]
        nodes = [
            Endpoint(f"n{i}", "127.0.0.1", each.sockets[0].getsockname()[1])
            for i, each in enumerate(servers, 1)
        ]
        operation = OperationSpec("write", (), lambda _: RedisCommand(("SET", "k", "v")))
        spec = ClientSpec("kv", "redis", {"write": operation}, timeout=30.0)
        connection = connect(spec, nodes, clock=time.monotonic, rng=random.Random(1))
        try:
            return await connection.invoke("write", ())
        finally:
            await connection.close()
            for each in servers:
                each.close()

    reply = asyncio.run(run())
    assert (reply.outcome, reply.node) == (Outcome.OK, "n2")
