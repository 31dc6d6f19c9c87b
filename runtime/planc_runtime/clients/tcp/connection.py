"""TCP connections that carry one request at a time, and a per-client pool of them."""

import asyncio
from collections.abc import Callable
from functools import partial
from math import inf
from typing import Any, Protocol

from planc_runtime.clients.errors import MAX_REPLY, NoResponse, NotSent, ReplyTooLarge
from planc_runtime.clients.http.parser import CutResponse, HttpResponse, ResponseParser
from planc_runtime.clients.spec import Endpoint
from planc_runtime.clients.tcp.epoll_transport import SocketTransport, StreamProtocol, connect
from planc_runtime.clients.tls.config import TlsConfig
from planc_runtime.clients.tls.errors import UncleanClose
from planc_runtime.faults.reply_cuts import ReplyCuts, WasCut
lazy from planc_runtime.clients.tls.encrypted_transport import connect_tls

ResultCallback = Callable[[Any], None]
"""Receives the parsed response, NoResponse if the connection was lost, or TimeoutError."""
FastHandler = Callable[[bytes], bool]
"""Fast-path handler for raw response bytes. It returns false if it cannot handle them."""
_SETTLE_ITERATIONS = 2
"""Event loop iterations needed to see pending data: one polls, and one delivers it."""


class Parser(Protocol):
    """An incremental response parser."""

    @property
    def keep_alive(self) -> bool:
        """True if the connection can carry another request after the last response."""

    def feed(self, data: bytes) -> Any:
        """Return the response once it is complete, else None. Raises ValueError if it is malformed.

        Empty `data` signals the end of the connection.
        """

    def reset(self) -> None:
        """Discard the data of an incomplete response."""


class TcpConnection(asyncio.Protocol):
    """A TCP connection with at most one outstanding request."""

    def __init__(
        self, reader: Parser, place: str, was_cut: WasCut | None = None, max_idle: float = inf
    ) -> None:
        """`place` is the remote `host:port`. `was_cut` says whether a fault may have closed it.

        After `max_idle` seconds without data, the connection carries no further request.
        """
        self.place = place
        self._was_cut = was_cut
        self.idle = False
        """True if the connection is open and no request is outstanding."""
        self.reusable = False
        """True once the connection has survived a response. Some servers close it unannounced."""
        self.reader = reader
        self._feed = reader.feed
        self._unparsed = 0
        """The bytes of a response that is still incomplete."""
        self._loop = asyncio.get_running_loop()
        self._transport: asyncio.Transport | None = None
        self.write: Callable[[bytes], None] = lambda _: None
        self.on_result: ResultCallback | None = None
        """The callback of the outstanding request."""
        self._fast_handler: FastHandler | None = None
        self.until = 0.0
        self._timer: asyncio.TimerHandle | None = None
        self.clock: Callable[[], float] = self._loop.time
        """The clock of the deadlines that are passed to `begin`."""
        self.max_idle = max_idle
        self.answered = -inf
        """The time of the last response that the fast path has taken, which sets it by `clock`."""
        self._expiry = inf
        """The end of the idle time after any other response, by the event loop's clock."""

    def is_usable(self) -> bool:
        """Return whether the connection is idle, and its server is not about to close it."""
        return self.idle and (
            self._loop.time() < self._expiry or self.clock() < self.answered + self.max_idle
        )

    def begin(
        self,
        request: bytes,
        fast_handler: FastHandler | None,
        on_result: ResultCallback,
        until: float,
    ) -> None:
        """Send a request. The response goes to the fast-path handler, or else to the callback.

        The callback also receives errors and the timeout. One timer serves many requests, because
        it is rearmed only after it expires.
        """
        self.idle = False
        self._fast_handler = fast_handler
        self.on_result = on_result
        self.until = until
        if self._timer is None:
            self._timer = self._loop.call_at(self._loop_deadline(), self._check_deadline)
        self.write(request)

    async def ask(self, request: bytes) -> Any:
        """Send a request and return its response. Raises NoResponse. The caller enforces the
        timeout.
        """
        assert self._transport is not None
        response = self._loop.create_future()
        self.idle = False
        self._fast_handler = None
        self.on_result = partial(resolve_future, response)
        self._transport.write(request)
        return await response

    async def settle(self) -> None:
        """Check whether the server closed the connection after its first response."""
        for _ in range(_SETTLE_ITERATIONS):
            await asyncio.sleep(0)
        self.reusable = self.idle

    def abort(self) -> None:
        """Close the connection without waiting, because a partitioned peer would never confirm."""
        self.idle = False
        self.on_result = self._fast_handler = None
        # A closed connection lasts until a garbage collection, which large buffers do not trigger.
        self.reader.reset()
        if self._timer is not None:
            self._timer.cancel()
        if self._transport is not None:
            self._transport.abort()

    def retire(self) -> None:
        """Close a connection that has been idle for too long."""
        if isinstance(self._transport, SocketTransport):
            self._transport.release_port()
        self.abort()

    def _loop_deadline(self) -> float:
        """Convert the request's deadline to event loop time."""
        # This clock is read first, so time that passes between the reads cannot shorten the
        # timeout.
        ahead = -self.clock() + self._loop.time()
        return self.until + ahead

    def _check_deadline(self) -> None:
        """Fail the outstanding request if its deadline has passed, or else rearm the timer."""
        self._timer = None
        if self.idle or self.on_result is None:
            return
        if self._loop.time() < (end := self._loop_deadline()):
            self._timer = self._loop.call_at(end, self._check_deadline)
        else:
            self._end(TimeoutError())

    def _end(self, result: object) -> None:
        """Close the connection, and pass the error or the last response to the waiting callback."""
        on_result = None if self.idle else self.on_result
        self.abort()
        if on_result is not None:
            on_result(result)

    def _truncated_response(self) -> HttpResponse | None:
        """Return an HTTP response whose head is complete and whose body may be truncated."""
        return self.reader.cut() if isinstance(self.reader, ResponseParser) else None

    # The following methods implement asyncio.Protocol.

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = transport  # type: ignore[assignment]
        self.write = transport.write  # type: ignore[attr-defined]
        self.idle = True

    def data_received(self, data: bytes) -> None:
        if (fast_handler := self._fast_handler) is not None and not self.idle:
            # The handler reads a clock anyway, and a second reading would slow each request.
            self._expiry = -inf
            if fast_handler(data):
                return
            self._fast_handler = None
        self._expiry = self._loop.time() + self.max_idle
        on_result = self.on_result
        if self.idle or on_result is None:
            # Unsolicited data must not be mistaken for the response to the next request.
            self.abort()
            return
        try:
            response = self._feed(data)
        except ValueError as error:
            self._end(NoResponse(str(error)))
            return
        if response is None:
            self._unparsed += len(data)
            if self._unparsed > MAX_REPLY:
                self._end(ReplyTooLarge())
        else:
            self.on_result, self._unparsed = None, 0
            if self.reader.keep_alive:
                self.idle = True
            else:
                self.abort()
            on_result(response)

    def eof_received(self) -> None:
        if self._was_cut and self._was_cut() and (part := self._truncated_response()):
            self._end(CutResponse(*part))
        else:
            self.data_received(b"")

    def connection_lost(self, error: Exception | None) -> None:
        if isinstance(error, UncleanClose):
            self._end(self._truncated_response() or error)
        elif isinstance(error, NotSent | NoResponse):
            self._end(error)
        else:
            self._end(NoResponse(str(error or "the connection was closed")))


def resolve_future(response: asyncio.Future[Any], on_result: Any) -> None:
    """Complete a future with a response or an exception."""
    if response.done():
        return
    if isinstance(on_result, Exception):
        response.set_exception(on_result)
    else:
        response.set_result(on_result)


class ConnectionPool:
    """The connections of one client, with at most one per node."""

    def __init__(
        self,
        reader: Callable[[], Parser],
        connect_timeout: float,
        cuts: ReplyCuts | None = None,
        max_idle: float = inf,
    ) -> None:
        """The times are in seconds. A connection that has been idle for `max_idle` is replaced."""
        self._max_idle = max_idle
        self._reader = reader
        self._connect_timeout = connect_timeout
        self._cuts = cuts
        self._connections: dict[str, TcpConnection] = {}

    def ready(self, endpoint: Endpoint) -> TcpConnection | None:
        """Return the connection to a node if it can carry a request immediately."""
        known = self._connections.get(endpoint.node)
        return known if known is not None and known.is_usable() and known.reusable else None

    async def to(self, endpoint: Endpoint, port: int | None) -> TcpConnection:
        """Return a connection to a node. Raises NotSent if none can be opened."""
        known = self._connections.get(endpoint.node)
        if known is not None and not known.reusable:
            await known.settle()
        if known is not None and known.idle and not known.is_usable():
            known.retire()
        if known is None or not known.idle:
            # There is no connection, or it was closed while idle. Nothing was sent on it.
            was_cut = self._cuts.watch(endpoint.address, port) if self._cuts else None
            known = TcpConnection(
                self._reader(), host_port(endpoint.address, port), was_cut, self._max_idle
            )
            await open_connection(
                known, endpoint.address, port, self._connect_timeout, endpoint.tls
            )
            self._connections[endpoint.node] = known
        return known

    def drop(self, endpoint: Endpoint) -> None:
        if known := self._connections.pop(endpoint.node, None):
            known.abort()

    def close(self) -> None:
        for each in self._connections.values():
            each.abort()
        self._connections.clear()


async def open_connection(
    connection: StreamProtocol,
    host: str,
    port: Any,
    seconds: float | None,
    tls: TlsConfig | None = None,
) -> None:
    """Open a connection within a number of seconds. Raises NotSent."""
    try:
        async with asyncio.timeout(seconds):
            if tls is None:
                await connect(lambda: connection, host, port)
            else:
                await connect_tls(connection, tls, host, port)
    except TimeoutError as error:
        raise NotSent(str(error), silence=True) from error
    except OSError as error:
        raise NotSent(str(error)) from error


def host_port(address: str, port: int | None) -> str:
    return f"[{address}]:{port}" if ":" in address else f"{address}:{port}"
