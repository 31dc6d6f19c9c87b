"""Generated sequences of socket calls give the same results on the simulator and on loopback."""

import asyncio
import errno
import os
import socket
import struct
from collections.abc import Awaitable, Callable
from random import Random
from typing import Any

import pytest

SEQUENCES = int(os.environ.get("PLANC_SEQUENCES", "100"))
HOST = "127.77.0.1"
RESET_ON_CLOSE = struct.pack("ii", 1, 0)

Settle = Callable[[], Awaitable[None]]
Trace = list[tuple[Any, ...]]


async def settle_on_linux() -> None:
    """Loopback delivers within the system call, so a few loop iterations see everything."""
    for _ in range(12):
        await asyncio.sleep(0)


async def settle_on_sim() -> None:
    await asyncio.sleep(0.002)


class End(asyncio.Protocol):
    transport: Any = None

    def __init__(self, stays_open: bool) -> None:
        self.stays_open = stays_open
        self.received = b""
        self.events: list[str] = []

    def connection_made(self, transport: Any) -> None:
        self.transport = transport

    def data_received(self, data: bytes) -> None:
        self.received += data

    def eof_received(self) -> bool:
        self.events.append("eof")
        return self.stays_open

    def connection_lost(self, exc: Exception | None) -> None:
        self.events.append(type(exc).__name__)

    def act(self, call: str, data: bytes) -> None:
        transport, sock = self.transport, self.transport.get_extra_info("socket")
        if call == "write":
            transport.write(data)
        elif call == "linger":
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, RESET_ON_CLOSE)
        elif call.startswith("SHUT"):
            sock.shutdown(getattr(socket, call))
        else:
            getattr(transport, call)()


async def outcome(call: Callable[..., Any], *arguments: Any, **keywords: Any) -> tuple[str, Any]:
    """Return "ok" and the result of a call, or the name of its error."""
    try:
        result = call(*arguments, **keywords)
        return "ok", await result if asyncio.iscoroutine(result) else result
    except OSError as error:
        return errno.errorcode[error.errno or 0], None
    except RuntimeError:
        return "RuntimeError", None


CALLS = ["write"] * 5 + ["write_eof", "close", "abort", "linger", "pause_reading"]
CALLS += ["resume_reading", "SHUT_RD", "SHUT_WR", "SHUT_RDWR"]


async def connection(draw: Random, settle: Settle) -> Trace:
    """Act on both ends of a connection, then see whether it still holds the server's port."""
    loop = asyncio.get_running_loop()
    ends = [End(draw.random() < 0.7), End(draw.random() < 0.7)]
    server = await loop.create_server(lambda: ends[1], HOST, 0, reuse_address=False)
    port = server.sockets[0].getsockname()[1]
    await loop.create_connection(lambda: ends[0], HOST, port)
    await settle()
    server.close()
    trace: Trace = []
    for step in range(10):
        side, call = draw.randrange(2), draw.choice(CALLS)
        data = bytes([65 + step]) * draw.choice((1, 3000))
        if not ends[side].transport.is_closing():
            result, _ = await outcome(ends[side].act, call, data)
            await settle()
            with socket.socket() as again:
                rebound, _ = await outcome(again.bind, (HOST, port))
            seen = [(len(end.received), hash(end.received), *end.events) for end in ends]
            trace.append((side, call, result, rebound, seen))
    for end in ends:
        end.transport.abort()
    await settle()
    return trace


class Port:
    """Sockets that compete for one port, and the connections that are made to it."""

    def __init__(self, draw: Random, settle: Settle) -> None:
        self.draw, self.settle = draw, settle
        self.loop = asyncio.get_running_loop()
        self.number = 0
        self.sockets: dict[socket.socket, Any] = {}
        """Socket -> None while it is only bound, then "listening", then its server."""
        self.clients: list[End] = []
        self.accepted: list[End] = []

    async def bind(self) -> str:
        sock = socket.socket()
        options = [self.draw.random() < 0.6, self.draw.random() < 0.3]
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, options[0])
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, options[1])
        result, _ = await outcome(sock.bind, (HOST, self.number))
        if result == "ok":
            self.number, self.sockets[sock] = sock.getsockname()[1], None
        else:
            sock.close()
        return f"{options} {result}"

    async def listen(self, sock: socket.socket) -> str:
        result, _ = await outcome(sock.listen, self.draw.randrange(2))
        if result == "ok" and self.sockets[sock] is None:
            self.sockets[sock] = "listening"
        return result

    async def serve(self, sock: socket.socket) -> None:
        def accept() -> End:
            self.accepted.append(End(stays_open=False))
            return self.accepted[-1]

        if self.sockets[sock] == "listening":
            self.sockets[sock] = await self.loop.create_server(accept, sock=sock)

    async def close(self, sock: socket.socket) -> None:
        server = self.sockets.pop(sock)
        (server if isinstance(server, asyncio.AbstractServer) else sock).close()

    async def connect(self, _: socket.socket) -> str:
        if sum(state is not None for state in self.sockets.values()) > 1:
            return "any listener may get it"
        end = End(stays_open=False)
        task = asyncio.ensure_future(
            outcome(self.loop.create_connection, lambda: end, HOST, self.number)
        )
        await self.settle()
        if task.cancel():
            return "no answer"
        if end.transport is not None:
            self.clients.append(end)
        return task.result()[0]

    async def hang_up(self, _: socket.socket) -> None:
        for end in self.draw.choice((self.clients, self.accepted)):
            end.transport.close()


async def port(draw: Random, settle: Settle) -> Trace:
    """Bind, listen, accept late and close, with and without the options for sharing."""
    one = Port(draw, settle)
    trace: Trace = []
    for _ in range(16):
        call = draw.choice(["bind", "listen"] * 2 + ["connect"] * 4 + ["serve", "close", "hang_up"])
        if call == "bind" or not one.sockets:
            call, result = "bind", await one.bind()
        else:
            result = await getattr(one, call)(draw.choice(list(one.sockets)))
        await settle()
        trace.append((call, result, len(one.accepted), [(*end.events,) for end in one.clients]))
    for sock in list(one.sockets):
        await one.close(sock)
    for end in (*one.clients, *one.accepted):
        end.transport.abort()
    await settle()
    return trace


@pytest.mark.parametrize("sequence", [connection, port])
def test_the_simulator_answers_as_linux_does(stage: Any, sequence: Any) -> None:
    async def traces(settle: Settle) -> list[Trace]:
        return [await sequence(Random(seed), settle) for seed in range(SEQUENCES)]

    real = asyncio.run(traces(settle_on_linux))
    simulated = stage.run(lambda: traces(settle_on_sim))

    for seed, pair in enumerate(zip(simulated, real, strict=True)):
        for step, (found, expected) in enumerate(zip(*pair, strict=True)):
            assert found == expected, f"seed {seed}: {[each[:3] for each in pair[1][: step + 1]]}"
