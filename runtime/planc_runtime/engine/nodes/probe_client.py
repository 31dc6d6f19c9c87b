"""HTTP client for repeated probes: readiness, status, metrics and hooks.

It keeps one connection per node, and it encodes requests and parses responses as loads do.
"""

from __future__ import annotations

import asyncio
from functools import partial
from typing import Any, cast

from planc_runtime.clients.errors import NoResponse as Unanswered
from planc_runtime.clients.errors import NotSent
from planc_runtime.clients.http_body import fields_of
from planc_runtime.clients.http_encoder import RequestEncoder
from planc_runtime.clients.http_parser import HttpResponse as HttpResponse
from planc_runtime.clients.http_parser import ResponseParser
from planc_runtime.clients.spec import HttpRequest
from planc_runtime.clients.tcp_connection import TcpConnection, host_port, resolve_future
from planc_runtime.clients.tls.config import TlsConfig
from planc_runtime.clients.tls.encrypted_transport import connect_tls
from planc_runtime.clients.tls.errors import ClosedAfterHandshake, UncleanClose, failure_text


class ProbeFailed(Exception):
    """A probe got no usable response. The message gives the reason."""


def names_of(answer: HttpResponse) -> dict[str, Any]:
    """Return the fields of a response without `status`, which in a probe is the node's status."""
    names = fields_of(answer)
    del names["status"]
    return names


class ProbeClient:
    """A connection to one address, which sends one request at a time and reconnects when needed."""

    def __init__(self, address: str, port: int, tls: TlsConfig | None = None) -> None:
        self._address = address
        self._port = port
        self._tls = tls
        self._requests = RequestEncoder({})
        self._turn = asyncio.Lock()
        self._line: _ProbeExchange | None = None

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
        line, began = self._line, asyncio.get_running_loop().time()
        try:
            if line is not None and line.idle and not self._turn.locked():
                # This is the common case. The exchange enforces the timeout with one reused timer.
                async with self._turn:
                    try:
                        return await self._over(line, request, timeout)
                    except (OSError, EOFError, ValueError) as lost:
                        # The peer may have closed the idle connection, so retry once on a new one.
                        if isinstance(lost, TimeoutError) or not repeatable:
                            raise
                        self.drop()
            left = timeout - (asyncio.get_running_loop().time() - began)
            async with asyncio.timeout(left), self._turn:
                if self._line is None or not self._line.idle:
                    self._line = await self._open()
                return await self._over(self._line, request, timeout)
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
        line, self._line = self._line, None
        if line is not None:
            # This fails the request that is in flight.
            line.connection_lost(None)

    async def _open(self) -> _ProbeExchange:
        """Connect. Raises OSError, or HandshakeFailed if the TLS handshake fails."""
        loop, terms = asyncio.get_running_loop(), self._tls
        line = _ProbeExchange(ResponseParser(), host_port(self._address, self._port))
        if terms is None:
            await loop.create_connection(lambda: line, self._address, self._port)
        else:
            await connect_tls(line, terms, self._address, self._port)
        return line

    async def _over(
        self, line: _ProbeExchange, request: HttpRequest, seconds: float
    ) -> HttpResponse:
        """Send a request on an open connection. Raises OSError, EOFError or ValueError."""
        response: asyncio.Future[Any] = asyncio.get_running_loop().create_future()
        data = self._requests.encode(line.place, request)
        line.expect(request.method)
        until = line.clock() + seconds
        line.begin(data, _in_full, partial(resolve_future, response), until)
        answer: HttpResponse = await response
        if self._requests.closes(line.place, request):
            line.abort()
        return answer


def _in_full(data: bytes) -> bool:
    """Disable the fast path, so that every response is parsed in full."""
    return False


class _ProbeExchange(TcpConnection):
    """An exchange that reports a missing response with the underlying exception."""

    _over = False

    def expect(self, method: str) -> None:
        """Prepare the parser for the response to a request with this method."""
        if method != "GET":
            cast("ResponseParser", self.reader).expect(method)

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
