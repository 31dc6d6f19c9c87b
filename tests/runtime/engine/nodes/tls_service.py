"""A TLS test service that responds with the name in the client's certificate."""

from __future__ import annotations

import asyncio
import ssl
from typing import Any

ASKS = {"nobody": ssl.CERT_NONE, "everybody": ssl.CERT_REQUIRED}


async def main(node: Any) -> None:
    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        shown = writer.get_extra_info("peercert")
        body = shown["subject"][0][0][1].encode() if shown else b"nobody"
        try:
            while await reader.readuntil(b"\r\n\r\n"):
                writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n" % len(body) + body)
        except (asyncio.IncompleteReadError, OSError):
            writer.close()

    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=node.tls["ca"])
    # Debian's Python leaves it to OpenSSL.
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    context.load_cert_chain(node.tls[node.params["shows"]], node.tls["key"])
    context.verify_mode = ASKS[node.params["asks"]]
    server = await asyncio.start_server(serve, node.address, node.ports["https"], ssl=context)
    await server.serve_forever()
