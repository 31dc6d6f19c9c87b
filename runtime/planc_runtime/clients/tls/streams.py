"""Helper that opens asyncio streams with or without TLS."""

from __future__ import annotations

import asyncio
import ssl

from planc_runtime.clients.tls.reasons import NoHandshake, reason_of
from planc_runtime.clients.tls.terms import Terms


async def open_streams(
    address: str, port: int | None, tls: Terms | None, *, limit: int = 1 << 16
) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    """Connect to an address. Raises OSError, or HandshakeFailed if only the handshake fails."""
    if tls is None:
        return await asyncio.open_connection(address, port, limit=limit)
    try:
        return await asyncio.open_connection(
            address, port, limit=limit, ssl=tls.context(), server_hostname=address
        )
    except ssl.SSLError as trouble:
        raise NoHandshake(reason_of(trouble, tls)) from trouble
