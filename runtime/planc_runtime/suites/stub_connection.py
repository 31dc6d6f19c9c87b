"""One connection of a test command to a stub, which may relay some requests before it breaks."""

import asyncio
import re
from collections.abc import Callable
from contextlib import closing, suppress
from dataclasses import dataclass

from planc_runtime.suites.localhost import reset_on_close

_REQUEST_LINE = re.compile(rb"[A-Z]+ \S+ HTTP/1\.[01]\r?\n")
_BODY = b'{"error": "planc checks that the test command can fail"}'
_ERROR = (
    b"HTTP/1.1 500 Internal Server Error\r\nContent-Type: application/json\r\n"
    b"Connection: close\r\nContent-Length: %d\r\n\r\n%b" % (len(_BODY), _BODY)
)
_CHUNK = 1 << 16
_SILENCE = 1.0
"""Seconds after which a silent client is reset, because it may be waiting for a greeting."""
_RETRY = 0.05


@dataclass(slots=True)
class StubConnection:
    reader: asyncio.StreamReader
    writer: asyncio.StreamWriter
    _is_answered: bool = True
    """Whether the command's next bytes begin a request."""

    async def first_request(self) -> bytes:
        async with asyncio.timeout(_SILENCE):
            return await self.reader.read(_CHUNK)

    async def relay(self, target: tuple[str, int], admits: Callable[[], bool]) -> bytes:
        """Relay until the command closes, or return the first request that is not admitted."""
        from_node, to_node = await _connect(target)
        with closing(to_node):
            answers = asyncio.create_task(self._copy_answers(from_node))
            try:
                while data := await self.reader.read(_CHUNK):
                    if self._is_answered and not admits():
                        return data
                    self._is_answered = False
                    to_node.write(data)
                    await to_node.drain()
                to_node.write_eof()
                await answers
                return b""
            finally:
                answers.cancel()

    async def answer_with_error(self, request: bytes) -> None:
        """Other protocols than HTTP/1 get no answer."""
        if _REQUEST_LINE.match(request):
            self.writer.write(_ERROR)
            # A reset for an unread body would replace the answer.
            while await self.reader.read(_CHUNK):
                pass

    def reset(self) -> None:
        reset_on_close(self.writer)
        self.writer.transport.abort()

    async def _copy_answers(self, from_node: asyncio.StreamReader) -> None:
        with suppress(OSError):
            while data := await from_node.read(_CHUNK):
                self._is_answered = True
                self.writer.write(data)
                await self.writer.drain()
        with suppress(OSError):
            self.writer.write_eof()


async def _connect(target: tuple[str, int]) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    """The node may still be starting after a fault. The execution's deadline ends the wait."""
    while True:
        with suppress(ConnectionRefusedError):
            return await asyncio.open_connection(*target)
        await asyncio.sleep(_RETRY)
