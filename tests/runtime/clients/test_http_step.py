"""The timeout of an `http` step covers the whole exchange."""

import asyncio

import pytest

from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.clients.http.step_client import send
from support import loop_clock


def test_a_trickling_response_times_out() -> None:
    """Each fragment arrives within the timeout, but the tenth is too late. The server never
    ends.
    """
    sent = []

    async def drip(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.readuntil(b"\r\n\r\n")
        writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 1000000\r\n\r\n")
        try:
            while True:
                writer.write(b"x")
                await writer.drain()
                sent.append(1)
                loop_clock.advance(3.0)
                await asyncio.sleep(0.02)
        except ConnectionError:
            pass

    async def run() -> None:
        server = await asyncio.start_server(drip, "127.0.0.1", 0)
        port = server.sockets[0].getsockname()[1]
        try:
            with pytest.raises(TimeoutError):
                await send(HttpRequest("GET", f"http://127.0.0.1:{port}/"), 30.0)
        finally:
            server.close()

    asyncio.run(run())
    assert sent
