"""Connection handling for the probes and clients of libraries whose drivers are asynchronous."""

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import Any, Protocol

from planc_runtime.clients.python import Refused

STATUS_TIMEOUT = 1.0
CONNECT_TIMEOUT = 1.5
"""It is shorter than the clients' timeouts, so that an unsent request is not an unknown one."""
PAUSE = 0.2
"""The seconds between two attempts. Faster polling slows down a server that is starting."""


class Closable(Protocol):
    async def close(self) -> None: ...


_connections: dict[tuple[str, str], tuple[int, Any]] = {}


def describe(error: BaseException) -> str:
    return str(error) or type(error).__name__


async def probe[C: Closable, T](
    node: Any, create: Callable[[], C], query: Callable[[C], Awaitable[T]]
) -> T:
    """Run a query on a node's persistent connection. Raises ConnectionError."""
    key = node.cluster, node.name
    # The connection is taken out, so that concurrent probes never share one.
    starts, connection = _connections.pop(key, (node.starts, None))
    if starts != node.starts:
        await connection.close()
        connection = None
    connection = connection or create()
    try:
        async with asyncio.timeout(STATUS_TIMEOUT):
            result = await query(connection)
        if key not in _connections:
            _connections[key], connection = (node.starts, connection), None
        return result
    except Exception as error:
        raise ConnectionError(f"{node.name}: {describe(error)}") from error
    finally:
        if connection is not None:
            with suppress(Exception):
                await connection.close()


async def is_ready(check: Awaitable[object]) -> bool:
    """Return whether a check has a true result. The pause after a failure slows down polling."""
    with suppress(OSError):
        if await check:
            return True
    await asyncio.sleep(PAUSE)
    return False


async def before_request[T](preparation: Awaitable[T], *rejections: type[Exception]) -> T:
    """Await the steps that precede a request. If they fail, the request was certainly not sent.

    planc records a ConnectionRefusedError as a failure, and tries another node. The history keeps
    the message of the `rejections`, such as a wrong password.
    """
    try:
        async with asyncio.timeout(CONNECT_TIMEOUT):
            return await preparation
    except Exception as error:
        if isinstance(error, (Refused, *rejections)):
            raise Refused(describe(error)) from error
        raise ConnectionRefusedError(describe(error)) from error


async def running_peers(node: Any, port: str) -> list[Any]:
    """Return the nodes of a ready cluster that listen on a port, which a spare node does not."""
    running = []
    for peer in (each for each in node.launch.info.peers if port in each.ports):
        with suppress(OSError):
            (await asyncio.open_connection(peer.ip, peer.ports[port]))[1].close()
            running.append(peer)
    return running


async def retry(what: str, attempt: Callable[[], Awaitable[object]], seconds: float) -> None:
    """Repeat an idempotent step until its result is true. The error gives the last failure."""
    last = "no attempt completed"
    try:
        async with asyncio.timeout(seconds):
            while True:
                try:
                    if await attempt():
                        return
                    last = "the server is still working on it"
                except Exception as error:
                    last = describe(error)
                await asyncio.sleep(PAUSE)
    except TimeoutError:
        raise ConnectionError(f"could not {what} within {seconds:g} s: {last}") from None
