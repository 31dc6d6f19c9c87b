"""Clients of every protocol over TLS, against real servers on loopback."""

import asyncio
import random
import ssl
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

import pytest

from planc_runtime.clients import (
    ClientSpec,
    Endpoint,
    HttpRequest,
    Line,
    OperationSpec,
    RedisCommand,
    connect,
)
from planc_runtime.clients.tls.certificate_authority import CertificateAuthority, key_pem
from planc_runtime.clients.tls.config import TlsConfig
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome

LONG = "x" * 100_000
HTTP = f"HTTP/1.1 200 OK\r\ncontent-length: {len(LONG)}\r\n\r\n{LONG}".encode()


@asynccontextmanager
async def server(
    folder: Path, answer: bytes, *, tls: bool = True, hangs_up: bool = False
) -> AsyncIterator[Endpoint]:
    """Respond to every request with the same bytes."""
    authority = CertificateAuthority()
    key = authority.new_key()
    cert = folder / "cert.pem"
    cert.write_text(authority.certify(key, "n1", ["127.0.0.1"]) + key_pem(key))
    (folder / "ca.pem").write_text(authority.certificate)

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        while not hangs_up and await reader.read(1 << 16):
            writer.write(answer)
        writer.close()

    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    context.load_cert_chain(cert)
    listening = await asyncio.start_server(serve, "127.0.0.1", 0, ssl=context if tls else None)
    port = listening.sockets[0].getsockname()[1]
    try:
        yield Endpoint("n1", "127.0.0.1", port, tls=TlsConfig(str(folder / "ca.pem")))
    finally:
        listening.close()


async def asked(folder: Path, over: str, build: Any, answer: bytes, **more: Any) -> list[Reply]:
    """Send three operations through one client."""
    returned = (
        (lambda names: len(names["text"])) if over == "http" else lambda names: names["reply"]
    )
    read = OperationSpec("read", (), build=lambda scope: build, returns=returned)
    spec = ClientSpec("c", over, {"read": read}, timeout=5.0)
    async with server(folder, answer, **more) as endpoint:
        client = connect(spec, [endpoint], clock=time.monotonic, rng=random.Random(1))
        try:
            return [await client.invoke("read", ()) for _ in range(3)]
        finally:
            await client.close()


@pytest.mark.parametrize(
    ("over", "build", "answer", "value"),
    [
        ("http", HttpRequest("GET", "/"), HTTP, len(LONG)),
        ("http", HttpRequest("GET", "/", {"Connection": "keep-alive"}), HTTP, len(LONG)),
        ("redis", RedisCommand(("GET", "k")), b"$2\r\nok\r\n", "ok"),
        ("tcp", Line("GET k"), b"ok\n", "ok"),
    ],
)
def test_every_protocol_supports_tls(
    tmp_path: Path, over: str, build: Any, answer: bytes, value: Any
) -> None:
    replies = asyncio.run(asked(tmp_path, over, build, answer))
    assert [(reply.outcome, reply.value) for reply in replies] == [(Outcome.OK, value)] * 3


@pytest.mark.parametrize(
    ("over", "build"),
    [
        ("http", HttpRequest("GET", "/")),
        ("http", HttpRequest("GET", "/", {"Connection": "keep-alive"})),
        ("redis", RedisCommand(("GET", "k"))),
        ("tcp", Line("GET k")),
    ],
)
def test_no_request_is_sent_to_a_server_without_tls(tmp_path: Path, over: str, build: Any) -> None:
    reply = asyncio.run(asked(tmp_path, over, build, b"+what\r\n", tls=False))[0]
    assert (reply.outcome, reply.error) == (
        Outcome.FAIL,
        "no TLS: the server does not speak TLS",
    )


def test_a_close_right_after_the_handshake_is_unknown(tmp_path: Path) -> None:
    reply = asyncio.run(asked(tmp_path, "http", HttpRequest("GET", "/"), b"", hangs_up=True))[0]
    assert reply.outcome is Outcome.UNKNOWN
    assert "right after the TLS handshake" in str(reply.error)
