"""Clients of a load balancer, against a real server that counts its connections."""

import asyncio
import itertools
import random
import socket

import pytest

from planc_runtime.clients.connect import connect
from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.clients.spec import BalancedEndpoint, ClientSpec, OperationSpec

GET = OperationSpec("get", (), build=lambda _: HttpRequest("GET", "/"))


@pytest.mark.parametrize(
    ("position", "connections", "outcome"), [(0, 3, "ok"), (1, 1, "ok"), (2, 0, "fail")]
)
def test_clients_mix_connections_and_do_not_fail_over(position, connections, outcome) -> None:
    accepted = []

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        accepted.append(writer)
        while await reader.read(1 << 16):
            writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
        writer.close()

    async def main() -> set[str]:
        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            async with await asyncio.start_server(serve, "127.0.0.1", 0) as server:
                balancers = [
                    BalancedEndpoint("", *e.getsockname()) for e in (*server.sockets, closed)
                ]
                spec, ticks = ClientSpec("c", "http", {"get": GET}, timeout=60), itertools.count()
                client = connect(
                    spec, balancers, clock=lambda: next(ticks), rng=random.Random(0), start=position
                )
                replies = [await client.invoke("get", ()) for _ in range(3)]
                await client.close()
        return {each.outcome.value for each in replies}

    assert asyncio.run(main()) == {outcome}
    assert len(accepted) == connections
