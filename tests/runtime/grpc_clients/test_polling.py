"""Flows that wait for an error status, which must work over gRPC as it does over HTTP."""

import asyncio
import socket
from typing import Any

import pytest
from grpclib.health.service import Health
from grpclib.server import Server

import planc_runtime.api as planc
from planc.analysis.protobuf.embedding import embed, health_protocol
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_vocabulary.grpc_statuses import HEALTH_CHECK
from support.web import client_spec, connected

CODE = planc.var("code")


@pytest.mark.parametrize(
    ("until", "holds"),
    [
        (CODE == "NOT_FOUND", True),
        (planc.is_in(CODE, ["ABORTED", "NOT_FOUND"]), True),
        (planc.contains(planc.items(["NOT_FOUND"]), CODE), True),
        (CODE != "UNAVAILABLE", False),
    ],
)
def test_an_error_ends_a_poll_that_tests_for_its_status(until: Any, holds: bool) -> None:
    proto = health_protocol()
    schema = embed(proto.services[0].methods[0], proto)
    check = planc.request("grpc", HEALTH_CHECK, {"service": "gone"}, {}, schema)
    poll = planc.flow(planc.flow_call("inspect", until=until, within=0))
    spec = client_spec(
        "grpc", planc.operation("inspect", (), check), planc.operation("poll", (), poll)
    )

    async def outcome() -> Outcome:
        server, listener = Server([Health()]), socket.create_server(("127.0.0.1", 0))
        await server.start(sock=listener)
        try:
            async with connected(spec, listener.getsockname()[1]) as connection:
                return (await connection.invoke("poll", ())).outcome
        finally:
            server.close()

    assert (asyncio.run(outcome()) is Outcome.OK) == holds
