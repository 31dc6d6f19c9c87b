"""TCP connections that carry one request at a time, and a per-client pool of them."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from functools import partial
from typing import Any, Protocol

from planc_runtime.clients.answers import Reader
from planc_runtime.clients.errors import NoAnswer, NotSent
from planc_runtime.clients.plugs import connect
from planc_runtime.clients.spec import Endpoint
from planc_runtime.clients.tls.reasons import UncleanClose
from planc_runtime.clients.tls.secured import connect_secured
from planc_runtime.clients.tls.terms import Terms

Told = Callable[[Any], None]
"""Receives the parsed response, NoAnswer if the connection was lost, or TimeoutError."""
Takes = Callable[[bytes], bool]
"""Fast-path handler for raw response bytes. It returns false if it cannot handle them."""
_TURNS = 2
"""Event loop iterations needed to see pending data: one polls, and one delivers it."""


class Reads(Protocol):
    """An incremental response parser."""

    @property
    def stays(self) -> bool:
        """True if the connection can carry another request after the last response."""

    def feed(self, data: bytes) -> Any:
        """Return the response once it is complete, else None. Raises ValueError if it is malformed.

        Empty `data` signals the end of the connection.
        """


class Exchange(asyncio.Protocol):
    """A TCP connection with at most one outstanding request."""

    def __init__(self, reader: Reads, place: str) -> None:
        """`address` is the remote `host:port`."""
        self.place = place
        self.free = False
        """True if the connection is open and no request is outstanding."""
        self.lasts = False
        """True once the connection has survived a response. Some servers close it unannounced."""
        self.reader = reader
        self._feed = reader.feed
        self._loop = asyncio.get_running_loop()
        self._transport: asyncio.Transport | None = None
        self.write: Callable[[bytes], None] = lambda _: None
        self.told: Told | None = None
        """The callback of the outstanding request."""
        self._takes: Takes | None = None
        self.until = 0.0
        self._timer: asyncio.TimerHandle | None = None
        self.clock: Callable[[], float] = self._loop.time
        """The clock of the deadlines that are passed to `begin`."""

    def begin(self, request: bytes, takes: Takes, told: Told, until: float) -> None:
        """Send a request. The response goes to the fast-path handler, or else to the callback.

        The callback also receives errors and the timeout. One timer serves many requests, because
        it is rearmed only after it expires.
        """
        self.free = False
        self._takes = takes
        self.told = told
        self.until = until
        if self._timer is None:
            self._timer = self._loop.call_at(self._end_of_time(), self._look)
        self.write(request)

    async def ask(self, request: bytes) -> Any:
        """Send a request and return its response. Raises NoAnswer. The caller enforces the
        timeout.
        """
        assert self._transport is not None
        answer = self._loop.create_future()
        self.free = False
        self._takes = None
        self.told = partial(settle, answer)
        self._transport.write(request)
        return await answer

    async def settle(self) -> None:
        """Check whether the server closed the connection after its first response."""
        for _ in range(_TURNS):
            await asyncio.sleep(0)
        self.lasts = self.free

    def abort(self) -> None:
        """Close the connection without waiting, because a partitioned peer would never confirm."""
        self.free = False
        self.told = self._takes = None
        if self._timer is not None:
            self._timer.cancel()
        if self._transport is not None:
            self._transport.abort()

    def _end_of_time(self) -> float:
        """Convert the request's deadline to event loop time."""
        # This clock is read first, so time that passes between the reads cannot shorten the
        # timeout.
        ahead = -self.clock() + self._loop.time()
        return self.until + ahead

    def _look(self) -> None:
        """Fail the outstanding request if its deadline has passed, or else rearm the timer."""
        self._timer = None
        if self.free or self.told is None:
            return
        if self._loop.time() < (end := self._end_of_time()):
            self._timer = self._loop.call_at(end, self._look)
        else:
            self._end(TimeoutError())

    def _end(self, result: object) -> None:
        """Close the connection, and pass the error or the last response to the waiting callback."""
        told = None if self.free else self.told
        self.abort()
        if told is not None:
            told(result)

    def _cut_answer(self) -> object:
        """Return an HTTP response whose head is complete and whose body may be truncated."""
        return self.reader.cut() if isinstance(self.reader, Reader) else None

    # The following methods implement asyncio.Protocol.

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = transport  # type: ignore[assignment]
        self.write = transport.write  # type: ignore[attr-defined]
        self.free = True

    def data_received(self, data: bytes) -> None:
        if (takes := self._takes) is not None and not self.free:
            if takes(data):
                return
            self._takes = None
        told = self.told
        if self.free or told is None:
            # Unsolicited data must not be mistaken for the response to the next request.
            self.abort()
            return
        try:
            answer = self._feed(data)
        except ValueError as problem:
            self._end(NoAnswer(str(problem)))
            return
        if answer is not None:
            self.told = None
            if self.reader.stays:
                self.free = True
            else:
                self.abort()
            told(answer)

    def eof_received(self) -> None:
        self.data_received(b"")

    def connection_lost(self, trouble: Exception | None) -> None:
        if isinstance(trouble, UncleanClose):
            self._end(self._cut_answer() or trouble)
        elif isinstance(trouble, NotSent | NoAnswer):
            self._end(trouble)
        else:
            self._end(NoAnswer(str(trouble or "the connection was closed")))


def settle(answer: asyncio.Future[Any], told: Any) -> None:
    """Complete a future with a response or an exception."""
    if answer.done():
        return
    if isinstance(told, Exception):
        answer.set_exception(told)
    else:
        answer.set_result(told)


class Exchanges:
    """The connections of one client, with at most one per node."""

    def __init__(self, reader: Callable[[], Reads], patience: float) -> None:
        """`connect_timeout` is in seconds."""
        self._reader = reader
        self._patience = patience
        self._kept: dict[str, Exchange] = {}

    def ready(self, endpoint: Endpoint) -> Exchange | None:
        """Return the connection to a node if it can carry a request immediately."""
        known = self._kept.get(endpoint.node)
        return known if known is not None and known.free and known.lasts else None

    async def to(self, endpoint: Endpoint, port: int | None) -> Exchange:
        """Return a connection to a node. Raises NotSent if none can be opened."""
        known = self._kept.get(endpoint.node)
        if known is not None and not known.lasts:
            await known.settle()
        if known is None or not known.free:
            # There is no connection, or the server closed it while idle. Nothing was sent on it.
            known = Exchange(self._reader(), place_of(endpoint.address, port))
            await connected(known, endpoint.address, port, self._patience, endpoint.tls)
            self._kept[endpoint.node] = known
        return known

    def drop(self, endpoint: Endpoint) -> None:
        if known := self._kept.pop(endpoint.node, None):
            known.abort()

    def close(self) -> None:
        for each in self._kept.values():
            each.abort()
        self._kept.clear()


async def connected(
    exchange: Exchange, host: str, port: Any, seconds: float | None, tls: Terms | None = None
) -> None:
    """Open a connection within a number of seconds. Raises NotSent."""
    try:
        async with asyncio.timeout(seconds):
            if tls is None:
                await connect(lambda: exchange, host, port)
            else:
                await connect_secured(exchange, tls, host, port)
    except TimeoutError as problem:
        raise NotSent(str(problem), silence=True) from problem
    except OSError as problem:
        raise NotSent(str(problem)) from problem


def place_of(address: str, port: int | None) -> str:
    return f"[{address}]:{port}" if ":" in address else f"{address}:{port}"
