"""A probe for the certificate that a server presents."""

from __future__ import annotations

import asyncio
import hashlib
import ssl


async def shown_by(endpoint: str) -> str:
    """Return the fingerprint of a server's certificate."""
    context = ssl.create_default_context()
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE  # The certificate is only inspected, not trusted.
    host, _, port = endpoint.rpartition(":")
    _, writer = await asyncio.open_connection(host, int(port), ssl=context)
    shown = writer.get_extra_info("ssl_object").getpeercert(binary_form=True)
    writer.close()
    return hashlib.sha256(shown).hexdigest()
