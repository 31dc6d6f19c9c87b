"""TLS between a connection and its protocol, on any event loop.

asyncio's own costs more than the rest of a load, and cannot lie on connections that share one watch
(`plugs`).
"""

from __future__ import annotations

import asyncio
import ssl
from typing import Any

from planc_runtime.clients.plugs import Talks, connect
from planc_runtime.clients.tls.reasons import (
    LostEarly,
    NoHandshake,
    UncleanClose,
    is_refusal,
    reason_of,
)
from planc_runtime.clients.tls.terms import Terms

_MOST = 1 << 18
"""Bytes that are taken at a time; a record has 16 KiB."""


async def connect_secured(inner: Talks, terms: Terms, host: str, port: int | None) -> None:
    """Connect a protocol, and return when hands are shaken; raises OSError and NoHandshake."""
    secured = Secured(inner, terms, host)
    try:
        await connect(lambda: secured, host, port)
        await secured.ready
    except BaseException:
        secured.abort()
        raise


class Secured(asyncio.Protocol):
    """Plays the protocol to the network, and the network to the protocol."""

    def __init__(self, inner: Talks, terms: Terms, host: str) -> None:
        self.ready: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        """Done when hands are shaken; NoHandshake says why not."""
        self._inner = inner
        self._terms = terms
        self._in, self._out = ssl.MemoryBIO(), ssl.MemoryBIO()
        self._tls = terms.context().wrap_bio(self._in, self._out, server_hostname=host)
        self._network: Any = None
        self._answered = False
        """Whether the other side has said anything but its part of the handshake."""

    # --- what the protocol knows as its transport -------------------------------------------------

    def write(self, data: bytes) -> None:
        self._tls.write(data)
        self._network.write(self._out.read())

    def abort(self) -> None:
        if self._network is not None:
            self._network.abort()

    # --- what the network calls -------------------------------------------------------------------

    def connection_made(self, transport: Any) -> None:
        self._network = transport
        self._shake()

    def data_received(self, data: bytes) -> None:
        self._in.write(data)
        if not self.ready.done():
            self._shake()
        if self.ready.done() and not self.ready.cancelled() and not self.ready.exception():
            self._read()

    def eof_received(self) -> None:
        # Only close_notify ends the data, and `_read` has reported that if it came.
        if self._answered:
            self._inner.connection_lost(UncleanClose("the connection was closed"))

    def connection_lost(self, trouble: Exception | None) -> None:
        if not self.ready.done():
            self._fail("the server closed the connection during the handshake")
        else:
            self._inner.connection_lost(trouble if self._answered else LostEarly())

    def _shake(self) -> None:
        try:
            self._tls.do_handshake()
        except ssl.SSLWantReadError:
            self._flush()
        except ssl.SSLError as trouble:
            # The server is told why, too.
            self._flush()
            self._fail(reason_of(trouble, self._terms))
            self._network.abort()
        else:
            self._flush()
            self._inner.connection_made(self)
            self.ready.set_result(None)

    def _flush(self) -> None:
        if data := self._out.read():
            self._network.write(data)

    def _fail(self, reason: str) -> None:
        if not self.ready.done():
            self.ready.set_exception(NoHandshake(reason))

    def _read(self) -> None:
        """Hand on what has come, all of it at once."""
        parts, over = [], False
        try:
            while data := self._tls.read(_MOST):
                parts.append(data)
            over = True
        except ssl.SSLWantReadError:
            pass
        except ssl.SSLZeroReturnError:
            over = True
        except ssl.SSLError as trouble:
            self._network.abort()
            refused = not self._answered and not parts and is_refusal(trouble)
            why = reason_of(trouble, self._terms)
            self._inner.connection_lost(NoHandshake(why) if refused else OSError(why))
            return
        if parts:
            self._answered = True
            self._inner.data_received(b"".join(parts))
        if over and not self._answered:
            self._network.abort()
            self._inner.connection_lost(LostEarly())
        elif over:
            self._inner.eof_received()
        else:
            self._flush()
