"""Persistent SQL connections for status probes. A new connection per poll would load the server."""

import asyncio
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress
from typing import Any

TIMEOUT = 1.0


class _Session:
    """One connection and its thread, because the drivers block while a node is paused."""

    def __init__(self) -> None:
        self.thread = ThreadPoolExecutor(1)
        self.pending: Future[Any] | None = None
        self.connection: Any = None

    def run[T](self, connect: Callable[[], Any], query: Callable[[Any], T]) -> T:
        try:
            self.connection = self.connection or connect()
            return query(self.connection)
        except Exception as error:
            connection, self.connection = self.connection, None
            if connection is not None:
                with suppress(Exception):
                    connection.close()
            raise ConnectionError(str(error)) from error


_sessions: dict[tuple[str, str, int], _Session] = {}


async def probe[T](node: Any, connect: Callable[[], Any], query: Callable[[Any], T]) -> T:
    """Run a query on a node's connection. Raises ConnectionError."""
    key = node.cluster, node.ip, node.starts
    if key not in _sessions:
        _sessions[key] = _Session()
    session = _sessions[key]
    try:
        async with asyncio.timeout(TIMEOUT):
            if session.pending is not None and not session.pending.done():
                # An earlier poll still blocks the thread, and its result is out of date.
                with suppress(ConnectionError):
                    await asyncio.wrap_future(session.pending)
            session.pending = session.thread.submit(session.run, connect, query)
            result: T = await asyncio.wrap_future(session.pending)
            return result
    except TimeoutError:
        raise ConnectionError(f"{node.name} does not respond") from None
