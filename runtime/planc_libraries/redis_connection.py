"""Minimal Redis connection for the library's probes and clients. It never resends a command."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any

from planc_runtime.clients.credentials import of_launch
from planc_runtime.clients.redis.protocol import ReplyParser, encode_command
from planc_runtime.clients.redis.transport import NO_PASSWORD
from planc_vocabulary.products import REDIS


class ErrorReply(ConnectionError):
    """The server responded with an error."""


class Connection:
    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._reader, self._writer = reader, writer
        self._parser = ReplyParser()

    @classmethod
    async def open(cls, address: str, port: int, password: str = "") -> Connection:
        connection = cls(*await asyncio.open_connection(address, port))
        try:
            if password:
                await connection.command("AUTH", password)
        except BaseException as error:
            if not isinstance(error, ErrorReply) or NO_PASSWORD not in str(error):
                connection.close()
                raise
        return connection

    @property
    def is_closed(self) -> bool:
        return self._reader.at_eof() or self._writer.is_closing()

    async def command(self, *words: object) -> Any:
        """Return the reply to a command. Raises ErrorReply or another ConnectionError."""
        self._writer.write(encode_command(words))
        while data := await self._reader.read(1 << 16):
            if (reply := self._parser.feed(data)) is not None:
                if reply.error is not None:
                    raise ErrorReply(reply.error)
                return reply.value
        raise ConnectionResetError("the server closed the connection")

    async def fields(self, *words: object) -> dict[str, str]:
        """Return the `name:value` lines of a reply, such as that of INFO."""
        lines = str(await self.command(*words)).splitlines()
        return dict(line.split(":", 1) for line in lines if ":" in line)

    def close(self) -> None:
        self._writer.close()


@asynccontextmanager
async def probe(node: Any, port: str = "redis") -> AsyncIterator[Connection]:
    """Connect to a node for at most a second. Raises ConnectionError."""
    place = node.placement
    password = of_launch(REDIS, node.launch).password
    try:
        async with asyncio.timeout(1.0):
            connection = await Connection.open(place.ip, place.ports[port], password)
            try:
                yield connection
            finally:
                connection.close()
    except TimeoutError as error:
        raise ConnectionError(f"{node.name} does not respond") from error
