"""Redis clients against a real server."""

import asyncio
import os
import random
import shutil
import signal
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from planc_runtime.clients import ClientSpec, Endpoint, OperationSpec, RedisCommand, connect
from planc_runtime.interfaces.client import Connection
from planc_runtime.interfaces.operation_outcome import Outcome
from support import loop_clock

pytestmark = pytest.mark.system

SPEC = ClientSpec(
    "kv",
    "redis",
    {
        "read": OperationSpec(
            "read", ("k",), lambda s: RedisCommand(("GET", s["k"])), lambda s: s["reply"]
        ),
        "write": OperationSpec(
            "write", ("k", "v"), lambda s: RedisCommand(("SET", s["k"], s["v"]))
        ),
        "wrong": OperationSpec("wrong", ("k",), lambda s: RedisCommand(("LPUSH", s["k"], "x"))),
    },
    timeout=30.0,
)


HOST = f"127.0.{os.getpid() >> 8 & 255}.{os.getpid() & 127 | 128}"
"""Use a private loopback address, because an outgoing connection of another process could take a
free port on 127.0.0.1.
"""


def program() -> Path:
    return Path(shutil.which("redis-server") or pytest.skip("redis-server is not installed"))


@pytest.fixture
def server(tmp_path: Path) -> Iterator[tuple[subprocess.Popen[bytes], int]]:
    with socket.socket() as idle:
        idle.bind((HOST, 0))
        port = idle.getsockname()[1]
    argv = [str(program()), "--port", str(port), "--bind", HOST, "--save", ""]
    process = subprocess.Popen(argv, cwd=tmp_path, stdout=subprocess.PIPE)
    assert process.stdout is not None
    for line in process.stdout:
        if b"Ready to accept connections" in line:
            break
    yield process, port
    process.kill()
    process.wait()
    process.stdout.close()


def client(port: int) -> Connection:
    endpoint = Endpoint("n1", HOST, port)
    return connect(SPEC, [endpoint], clock=loop_clock.now, rng=random.Random(1))


def test_commands_and_refusals(server: Any) -> None:
    async def talk() -> list[tuple[Outcome, Any]]:
        connection = client(server[1])
        asked = [("write", ("x", "1")), ("read", ("x",)), ("read", ("y",)), ("wrong", ("x",))]
        replies = [await connection.invoke(name, args) for name, args in asked]
        await connection.close()
        return [(reply.outcome, reply.value) for reply in replies]

    wanted = [(Outcome.OK, None), (Outcome.OK, "1"), (Outcome.OK, None), (Outcome.FAIL, None)]
    assert asyncio.run(talk()) == wanted


def test_a_paused_server_leaves_a_write_unknown_and_a_dead_one_refuses(server: Any) -> None:
    process, port = server

    async def talk() -> list[Outcome]:
        connection = client(port)
        outcomes = [(await connection.invoke("write", ("x", "1"))).outcome]
        process.send_signal(signal.SIGSTOP)
        await asyncio.to_thread(os.waitpid, process.pid, os.WUNTRACED)
        # The connection is open, so the request is sent before the loop runs this callback.
        asyncio.get_running_loop().call_soon(loop_clock.advance, SPEC.timeout)
        outcomes.append((await connection.invoke("write", ("x", "2"))).outcome)
        process.kill()
        process.wait()
        outcomes.append((await connection.invoke("write", ("x", "3"))).outcome)
        await connection.close()
        return outcomes

    assert asyncio.run(talk()) == [Outcome.OK, Outcome.UNKNOWN, Outcome.FAIL]
