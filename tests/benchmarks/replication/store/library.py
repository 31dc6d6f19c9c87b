"""The store's client library for lists, in the form of a planc client."""

import asyncio
import json
from contextlib import closing, suppress

from .settings import Bug
from .wire import format_message, read_message

ATTEMPT_TIMEOUT = 1.0


class Lists:
    def __init__(self, endpoint) -> None:
        self.endpoint = endpoint

    async def append(self, k, v) -> None:
        if self.endpoint.env.get("BUG") == Bug.LIBRARY_RETRIES:
            with suppress(OSError, EOFError):
                await self._request("POST", k, v)
                return
        await self._request("POST", k, v)

    async def read(self, k) -> list[str]:
        return json.loads(await self._request("GET", k))

    async def _request(self, method: str, key: str, body: str = "") -> str:
        async with asyncio.timeout(ATTEMPT_TIMEOUT):
            reader, writer = await asyncio.open_connection(self.endpoint.ip, self.endpoint.port)
            with closing(writer):
                writer.write(format_message(f"{method} /list/{key} HTTP/1.1", body))
                (_, status, *_), text = await read_message(reader)
        if status == "503":
            # This error is certain, and also sends the client to another node.
            raise ConnectionRefusedError(text)
        if status != "200":
            raise ConnectionError(text)
        return text
