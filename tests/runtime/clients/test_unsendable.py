"""Line and command clients with arguments that are binary, or that cannot be encoded at all."""

import asyncio
import random
import time
from types import SimpleNamespace
from typing import Any

import pytest

from planc_runtime.clients import ClientSpec, Endpoint, OperationSpec, connect
from planc_runtime.clients.spec import Command, Line
from planc_runtime.engine.calls.unsent_call_detection import why_unsent
from planc_runtime.interfaces.operation_outcome import Outcome

pytestmark = pytest.mark.process

ECHO = {
    "tcp": OperationSpec("echo", ("v",), lambda s: Line(s["v"]), lambda s: s["reply"]),
    "exec": OperationSpec("echo", ("v",), lambda s: Command(("echo", s["v"]))),
}


@pytest.mark.parametrize(
    ("over", "text", "outcome"),
    [
        ("tcp", "\udcff\udcfe", Outcome.OK),
        ("tcp", "\ud800", Outcome.FAIL),
        ("exec", "a\0b", Outcome.FAIL),
    ],
    ids=["binary line", "half a character", "NUL in an argument"],
)
def test_a_string_is_sent_unchanged_or_not_at_all(over: str, text: str, outcome: Outcome) -> None:
    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writer.write(await reader.readline())
        writer.close()

    async def run() -> None:
        async with await asyncio.start_server(serve, "127.0.0.1", 0) as server:
            nodes = [Endpoint("n1", "127.0.0.1", server.sockets[0].getsockname()[1])]
            spec = ClientSpec("c", over, {"echo": ECHO[over]}, timeout=30.0)
            client = connect(spec, nodes, clock=time.monotonic, rng=random.Random(1))
            reply = await client.invoke("echo", (text,))
            await client.close()
        assert reply.outcome is outcome
        if outcome is Outcome.OK:
            assert reply.value == text
        else:
            declared: Any = SimpleNamespace(over=over, program=None)
            assert why_unsent(declared, reply, declared).startswith("cannot be sent")

    asyncio.run(run())
