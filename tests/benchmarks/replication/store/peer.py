"""Calls to another node, as lines of JSON on one persistent connection."""

import asyncio
import json

LINE_LIMIT = 64 * 2**20
CALL_TIMEOUT = 1.5


def frame(message: dict | None) -> bytes:
    return json.dumps(message).encode() + b"\n"


class Peer:
    def __init__(self, ip: str, port: int, own_ip: str) -> None:
        self.address = (ip, port)
        self.own_ip = own_ip
        self.streams = None
        self.turn = asyncio.Lock()

    async def call(self, message: dict) -> dict | None:
        """Return the reply, or None if there is none in time."""
        try:
            async with asyncio.timeout(CALL_TIMEOUT), self.turn:
                return await self._exchange(message)
        except (OSError, EOFError):
            return None

    async def _exchange(self, message: dict) -> dict | None:
        if self.streams is None:
            self.streams = await asyncio.open_connection(
                *self.address, local_addr=(self.own_ip, 0), limit=LINE_LIMIT
            )
        reader, writer = self.streams
        try:
            writer.write(frame(message))
            return json.loads(await reader.readuntil())
        except BaseException:
            # A late reply would be taken for that of the next call.
            writer.transport.abort()
            self.streams = None
            raise
