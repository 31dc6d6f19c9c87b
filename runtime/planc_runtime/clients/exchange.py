"""One connection that carries one exchange at a time: bytes out, an answer back."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from functools import partial
from typing import Any, Protocol

from planc_runtime.clients.answers import Reader
from planc_runtime.clients.outcome import NoAnswer, NotSent
from planc_runtime.clients.plugs import connect
from planc_runtime.clients.spec import Endpoint
from planc_runtime.clients.tls.reasons import UncleanClose
from planc_runtime.clients.tls.secured import connect_secured
from planc_runtime.clients.tls.terms import Terms

Told = Callable[[Any], None]
"""Takes the answer, NoAnswer when there will be none, or TimeoutError."""
Takes = Callable[[bytes], bool]
"""Takes an answer as it arrived, see `Asks.heard`."""
_TURNS = 2
"""Of the event loop: one to find what has arrived, one to take it."""


class Reads(Protocol):
    """Puts an answer together from what arrives."""

    @property
    def stays(self) -> bool:
        """Say whether the connection can carry another request after the last answer."""

    def feed(self, data: bytes) -> Any:
        """Return the answer when it is complete, None before; raises ValueError for what is none.

        An empty `data` is the end of the connection.
        """


class Exchange(asyncio.Protocol):
    """A connection; `free` says whether it can carry a request."""

    def __init__(self, reader: Reads, place: str) -> None:
        """`place` is the address and the port that it leads to."""
        self.place = place
        self.free = False
        """Whether nobody waits for an answer, and one can be asked for."""
        self.lasts = False
        """Whether it has been seen to outlast an answer: some servers close it without a word."""
        self.reader = reader
        self._feed = reader.feed
        self._loop = asyncio.get_running_loop()
        self._transport: asyncio.Transport | None = None
        self.write: Callable[[bytes], None] = lambda _: None
        self.told: Told | None = None
        """Who waits for an answer, unless it is free."""
        self._takes: Takes | None = None
        self.until = 0.0
        self._timer: asyncio.TimerHandle | None = None
        self.clock: Callable[[], float] = self._loop.time
        """By which those who `begin` say until when they wait."""

    def begin(self, request: bytes, takes: Takes, told: Told, until: float) -> None:
        """Send a request. Its answer is taken, or else told, or why there is none by then.

        One timer serves many exchanges: it is set anew only when it has run out.
        """
        self.free = False
        self._takes = takes
        self.told = told
        self.until = until
        if self._timer is None:
            self._timer = self._loop.call_at(self._end_of_time(), self._look)
        self.write(request)

    async def ask(self, request: bytes) -> Any:
        """Send a request and return its answer; raises NoAnswer. Its time is for the caller."""
        assert self._transport is not None
        answer = self._loop.create_future()
        self.free = False
        self._takes = None
        self.told = partial(settle, answer)
        self._transport.write(request)
        return await answer

    async def settle(self) -> None:
        """See whether the server has closed it behind its first answer."""
        for _ in range(_TURNS):
            await asyncio.sleep(0)
        self.lasts = self.free

    def abort(self) -> None:
        """Give the connection up, without waiting: a peer that is cut off would never confirm."""
        self.free = False
        self.told = self._takes = None
        if self._timer is not None:
            self._timer.cancel()
        if self._transport is not None:
            self._transport.abort()

    def _end_of_time(self) -> float:
        """Return until when there is time for this exchange, by the event loop."""
        # This clock is read first: nobody is given up too early because time has passed between.
        ahead = -self.clock() + self._loop.time()
        return self.until + ahead

    def _look(self) -> None:
        """See whether the time of an exchange is over."""
        self._timer = None
        if self.free or self.told is None:
            return
        if self._loop.time() < (end := self._end_of_time()):
            self._timer = self._loop.call_at(end, self._look)
        else:
            self._end(TimeoutError())

    def _end(self, result: object) -> None:
        """Close the connection, and report the error or the last response to whoever waits."""
        told = None if self.free else self.told
        self.abort()
        if told is not None:
            told(result)

    def _cut_answer(self) -> object:
        """Return an HTTP response whose head is complete and whose body may be truncated."""
        return self.reader.cut() if isinstance(self.reader, Reader) else None

    # --- what the event loop calls ---------------------------------------------------------------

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
            # Nobody asked: whatever it is, it is no answer to what is asked next.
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
    """Let a future have an answer, or why there is none."""
    if answer.done():
        return
    if isinstance(told, Exception):
        answer.set_exception(told)
    else:
        answer.set_result(told)


class Exchanges:
    """The connections of one client: one to a node."""

    def __init__(self, reader: Callable[[], Reads], patience: float) -> None:
        """`patience` are the seconds that a connection may take to open."""
        self._reader = reader
        self._patience = patience
        self._kept: dict[str, Exchange] = {}

    def ready(self, endpoint: Endpoint) -> Exchange | None:
        """Return the connection to a node where it can carry a request at once."""
        known = self._kept.get(endpoint.node)
        return known if known is not None and known.free and known.lasts else None

    async def to(self, endpoint: Endpoint, port: int | None) -> Exchange:
        """Return a connection to a node; raises NotSent where none can be opened."""
        known = self._kept.get(endpoint.node)
        if known is not None and not known.lasts:
            await known.settle()
        if known is None or not known.free:
            # None yet, or the server has closed it while it was idle: nothing was sent on it.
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
    """Open a connection within so many seconds; raises NotSent."""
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
