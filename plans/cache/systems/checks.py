"""Python extensions of the cache plan: a history checker, a step and a client."""

from __future__ import annotations

import asyncio
from typing import Any


def every_read_was_written(history: list[Any]) -> bool | str:
    """Return True, or a description of a value that was read but never written."""
    written = {op.args[1] for op in history if op.f == "write"}
    for op in history:
        found = op.f == "read" and op.outcome == "ok" and op.value is not None
        if found and op.value not in written:
            return f"{op.value!r} was read and never written"
    return True


def twice(number: int) -> int:
    """Double a number. This is an example of a custom step."""
    return 2 * number


class Pinger:
    """A hand-written client that sends one line and reads one line."""

    def __init__(self, endpoint: Any) -> None:
        self.endpoint = endpoint

    async def ping(self) -> str:
        reader, writer = await asyncio.open_connection(self.endpoint.ip, self.endpoint.port)
        try:
            writer.write(b"*1\r\n$4\r\nPING\r\n")
            return (await reader.readline()).decode().strip()
        finally:
            writer.close()
