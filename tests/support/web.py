"""Helpers that bind a client without a scenario, and serve an ASGI application on loopback."""

import asyncio
import random
import socket
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from random import Random
from typing import Any

lazy import uvicorn

import planc_runtime.api as planc
from planc_runtime.clients import ClientSpec, Endpoint, connect
from planc_runtime.engine.clients.factory import _operation
from planc_runtime.engine.clients.flow_binding import with_flows
from planc_runtime.plan.declarations.entities import Operation
from planc_runtime.plan.values.scope import Scope


def client_spec(over: str, *operations: Operation, **settings: Any) -> ClientSpec:
    client, scope = planc.client("c", over=over, operations=operations), Scope()
    bound = with_flows(
        client, {each.name: _operation(each, scope) for each in operations}, scope, Random(0)
    )
    return ClientSpec("c", over, bound, **{"timeout": 30.0, **settings})


@asynccontextmanager
async def connected(spec: ClientSpec, port: int) -> AsyncIterator[Any]:
    nodes = [Endpoint("n1", "127.0.0.1", port)]
    connection = connect(spec, nodes, clock=time.monotonic, rng=random.Random(0))
    try:
        yield connection
    finally:
        await connection.close()


@asynccontextmanager
async def served(application: Any) -> AsyncIterator[int]:
    """Run an application on uvicorn, and yield its port."""
    config = uvicorn.Config(application, log_config=None, lifespan="off", ws="none")
    config.load()
    server = uvicorn.Server(config)
    server.lifespan = config.lifespan_class(config)
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        await server.startup([listener])
        try:
            yield listener.getsockname()[1]
        finally:
            server.servers[0].close()
            for connection in list(server.server_state.connections):
                connection.transport.abort()
            await asyncio.sleep(0)
