"""TLS layer between a transport and its protocol, for any event loop.

asyncio's implementation costs more than the rest of a workload, and it cannot wrap the connections
of `epoll_transport`.
"""

import asyncio
import ssl
from typing import Any

from planc_runtime.clients.tcp.epoll_transport import StreamProtocol, connect
from planc_runtime.clients.tls.config import TlsConfig
from planc_runtime.clients.tls.errors import (
    ClosedAfterHandshake,
    HandshakeFailed,
    UncleanClose,
    is_handshake_alert,
    reason_of,
)

_MAX_READ = 1 << 18
"""Maximum read size in bytes. A TLS record has at most 16 KiB."""


async def connect_tls(
    inner: StreamProtocol, config: TlsConfig, host: str, port: int | None
) -> None:
    """Connect a protocol and complete the handshake. Raises OSError or HandshakeFailed."""
    secured = TlsLayer(inner, config, host)
    try:
        await connect(lambda: secured, host, port)
        await secured.ready
    except BaseException:
        secured.abort()
        raise


class TlsLayer(asyncio.Protocol):
    """Adapter that acts as a protocol towards the network and as a transport towards its
    protocol.
    """

    def __init__(self, inner: StreamProtocol, config: TlsConfig, host: str) -> None:
        self.ready: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        """Completes after the handshake, or fails with HandshakeFailed."""
        self._inner = inner
        self._config = config
        self._in, self._out = ssl.MemoryBIO(), ssl.MemoryBIO()
        self._tls = config.context().wrap_bio(self._in, self._out, server_hostname=host)
        self._network: Any = None
        self._answered = False
        """True once the peer has sent application data."""

    # The following methods form the transport interface for the inner protocol.

    def write(self, data: bytes) -> None:
        self._tls.write(data)
        self._network.write(self._out.read())

    def abort(self) -> None:
        if self._network is not None:
            self._network.abort()

    # The following methods implement asyncio.Protocol.

    def connection_made(self, transport: Any) -> None:
        self._network = transport
        self._handshake()

    def data_received(self, data: bytes) -> None:
        self._in.write(data)
        if not self.ready.done():
            self._handshake()
        if self.ready.done() and not self.ready.cancelled() and not self.ready.exception():
            self._read()

    def eof_received(self) -> None:
        # Only close_notify ends the data, and `_read` has reported that if it came.
        if self._answered:
            self._inner.connection_lost(UncleanClose("the connection was closed"))

    def connection_lost(self, error: Exception | None) -> None:
        if not self.ready.done():
            self._fail("the server closed the connection during the handshake")
        else:
            self._inner.connection_lost(error if self._answered else ClosedAfterHandshake())

    def _handshake(self) -> None:
        try:
            self._tls.do_handshake()
        except ssl.SSLWantReadError:
            self._flush()
        except ssl.SSLError as error:
            # Send the alert, so that the server also learns the reason.
            self._flush()
            self._fail(reason_of(error, self._config))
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
            self.ready.set_exception(HandshakeFailed(reason))

    def _read(self) -> None:
        """Decrypt all buffered data and pass it on in one call."""
        parts, at_eof = [], False
        try:
            while data := self._tls.read(_MAX_READ):
                parts.append(data)
            at_eof = True
        except ssl.SSLWantReadError:
            pass
        except ssl.SSLZeroReturnError:
            at_eof = True
        except ssl.SSLError as error:
            self._network.abort()
            refused = not self._answered and not parts and is_handshake_alert(error)
            reason = reason_of(error, self._config)
            self._inner.connection_lost(HandshakeFailed(reason) if refused else OSError(reason))
            return
        if parts:
            self._answered = True
            self._inner.data_received(b"".join(parts))
        if at_eof and not self._answered:
            self._network.abort()
            self._inner.connection_lost(ClosedAfterHandshake())
        elif at_eof:
            self._inner.eof_received()
        else:
            self._flush()
