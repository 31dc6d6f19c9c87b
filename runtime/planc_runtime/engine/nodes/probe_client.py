"""HTTP client for repeated probes: readiness, status, metrics and hooks.

It keeps one connection per node, and it encodes requests and parses responses as loads do.
"""

import asyncio
from functools import partial
from typing import Any, cast

from planc_runtime.clients.errors import NoResponse as Unanswered
from planc_runtime.clients.errors import NotSent
from planc_runtime.clients.http.encoder import RequestEncoder
from planc_runtime.clients.http.parser import HttpResponse as HttpResponse
from planc_runtime.clients.http.parser import ResponseParser
from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.clients.tcp.connection import TcpConnection, host_port, resolve_future
from planc_runtime.clients.tls.config import TlsConfig
from planc_runtime.clients.tls.errors import ClosedAfterHandshake, UncleanClose, failure_text
lazy from planc_runtime.clients.tls.encrypted_transport import connect_tls


class ProbeFailed(Exception):
    """A probe got no usable response. The message gives the reason."""


class ProbeClient:
    """A connection to one address, which sends one request at a time and reconnects when needed."""

    def __init__(self, address: str, port: int, tls: TlsConfig | None = None) -> None:
        self._address = address
        self._port = port
        self._tls = tls
        self._requests = RequestEncoder({})
        self._lock = asyncio.Lock()
        self._exchange: _ProbeExchange | None = None
        self._encoded: tuple[HttpRequest, bytes, bool] | None = None
        """The last request, its bytes, and whether it closes the connection."""

    async def ask(
        self,
        request: HttpRequest,
        timeout: float,  # noqa: ASYNC109
        *,
        repeatable: bool = True,
    ) -> HttpResponse:
        """Send a request and return the response. Raises ProbeFailed.

        Only a `repeatable` request is sent again when a reused connection is lost.
        """
        exchange, began = self._exchange, asyncio.get_running_loop().time()
        try:
            if exchange is not None and exchange.idle and not self._lock.locked():
                # This is the common case. The exchange enforces the timeout with one reused timer.
                await self._lock.acquire()
                try:
                    # A probe that was already waiting goes first, and may lose the connection.
                    if exchange.idle:
                        return await self._over(exchange, request, timeout)
                except (OSError, EOFError, ValueError) as lost:
                    # The peer may have closed the idle connection, so retry once on a new one.
                    if isinstance(lost, TimeoutError) or not repeatable:
                        raise
                    self.drop()
                finally:
                    self._lock.release()
            remaining = timeout - (asyncio.get_running_loop().time() - began)
            async with asyncio.timeout(remaining), self._lock:
                if self._exchange is None or not self._exchange.idle:
                    self._exchange = await self._open()
                return await self._over(self._exchange, request, timeout)
        except TimeoutError:
            self.drop()
            raise ProbeFailed(f"no answer within {timeout:g} s") from None
        except NotSent as error:
            raise ProbeFailed(error.word) from None
        except (OSError, EOFError, ValueError) as error:
            self.drop()
            raise ProbeFailed(failure_text(error, self._tls)) from None
        except asyncio.CancelledError:
            self.drop()
            raise

    def drop(self) -> None:
        exchange, self._exchange = self._exchange, None
        if exchange is not None:
            # This fails the request that is in flight.
            exchange.connection_lost(None)

    async def _open(self) -> _ProbeExchange:
        """Connect. Raises OSError, or HandshakeFailed if the TLS handshake fails."""
        loop, tls_config = asyncio.get_running_loop(), self._tls
        exchange = _ProbeExchange(ResponseParser(), host_port(self._address, self._port))
        if tls_config is None:
            await loop.create_connection(lambda: exchange, self._address, self._port)
        else:
            await connect_tls(exchange, tls_config, self._address, self._port)
        return exchange

    async def _over(
        self, exchange: _ProbeExchange, request: HttpRequest, seconds: float
    ) -> HttpResponse:
        """Send a request on an open connection. Raises OSError, EOFError or ValueError."""
        response: asyncio.Future[Any] = asyncio.get_running_loop().create_future()
        if self._encoded is None or self._encoded[0] is not request:
            data = self._requests.encode(exchange.place, request)
            self._encoded = request, data, self._requests.closes(exchange.place, request)
        _, data, closes = self._encoded
        if request.method != "GET":
            cast("ResponseParser", exchange.reader).expect(request.method)
        until = exchange.clock() + seconds
        exchange.begin(data, None, partial(resolve_future, response), until)
        answer: HttpResponse = await response
        if closes:
            exchange.abort()
        return answer


class _ProbeExchange(TcpConnection):
    """An exchange that reports a missing response with the underlying exception."""

    _over = False

    def eof_received(self) -> None:
        self._over = True
        super().eof_received()

    def connection_lost(self, error: Exception | None) -> None:
        if isinstance(error, UncleanClose):
            self._end(self._truncated_response() or EOFError())
        else:
            self._end(error or EOFError())

    def _end(self, result: object) -> None:
        if isinstance(result, ClosedAfterHandshake):
            result = ValueError(result.word)
        elif isinstance(result, Unanswered):
            result = EOFError() if self._over else ValueError(str(result))
        super()._end(result)
