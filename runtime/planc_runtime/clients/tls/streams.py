"""Helper that opens a TCP connection as asyncio streams, with or without TLS."""

import asyncio
import ssl

from planc_runtime.clients.tls.config import TlsConfig
from planc_runtime.clients.tls.errors import HandshakeFailed, reason_of


async def open_streams(
    address: str, port: int | None, tls: TlsConfig | None, *, limit: int = 1 << 16
) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    """Connect to an address. Raises OSError, or HandshakeFailed if only the handshake fails."""
    if tls is None:
        return await asyncio.open_connection(address, port, limit=limit)
    try:
        return await asyncio.open_connection(
            address, port, limit=limit, ssl=tls.context(), server_hostname=address
        )
    except ssl.SSLError as error:
        raise HandshakeFailed(reason_of(error, tls)) from error
