"""The wire protocol between nodes of the replicated store.

A request or response is a line of JSON followed by the content that it announces, often a whole
block. Connections stay open, and each carries one request at a time.
"""

from __future__ import annotations

import asyncio
import json
from collections import defaultdict
from collections.abc import Awaitable, Callable, Mapping

Answer = Callable[..., Awaitable[bytes | None]]
Connection = tuple[asyncio.StreamReader, asyncio.StreamWriter]

LARGEST = 4 * 1024 * 1024
"""Bytes that are buffered before the sender must wait."""


class Wire:
    """A pool of connections to other nodes."""

    def __init__(self, addresses: Mapping[str, tuple[str, int]], patience: float) -> None:
        self.addresses = addresses
        self.patience = patience
        self.idle: defaultdict[str, list[Connection]] = defaultdict(list)

    async def ask(self, name: str, *words: str, content: bytes = b"") -> bytes | None:
        """Return a node's response, or raise OSError or EOFError."""
        async with asyncio.timeout(self.patience):
            reader, writer = await self.connection(name)
            try:
                say(writer, words, content)
                _, answer = await hear(reader)
            except BaseException:
                # A late response on this connection would be mistaken for that of the next request.
                writer.transport.abort()
                raise
        self.idle[name].append((reader, writer))
        return answer

    async def connection(self, name: str) -> Connection:
        while self.idle[name]:
            reader, writer = self.idle[name].pop()
            if not reader.at_eof() and reader.exception() is None:
                return reader, writer
            writer.close()
        return await asyncio.open_connection(*self.addresses[name], limit=LARGEST)


async def listen(address: str, port: int, answer: Answer) -> asyncio.Server:
    """Serve the requests of other nodes."""

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            while True:
                words, content = await hear(reader)
                say(writer, [], await answer(*words, content=content))
        except (OSError, EOFError):
            writer.transport.abort()

    return await asyncio.start_server(serve, address, port, limit=LARGEST)


def say(writer: asyncio.StreamWriter, words: object, content: bytes | None) -> None:
    size = None if content is None else len(content)
    writer.write(json.dumps([words, size]).encode() + b"\n")
    if content:
        writer.write(content)


async def hear(reader: asyncio.StreamReader) -> tuple[list[str], bytes | None]:
    line = await reader.readline()
    if not line:
        raise EOFError("the connection has ended")
    words, size = json.loads(line)
    return words, None if size is None else await reader.readexactly(size)
