"""One-shot HTTP client for `http` steps. It uses its own connection, without proxies or
redirects.
"""

import asyncio
from typing import Any

from planc_runtime.clients.errors import NoResponse
from planc_runtime.clients.http.body import fields_of
from planc_runtime.clients.http.encoder import RequestEncoder
from planc_runtime.clients.http.parser import HttpResponse, ResponseParser
from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.clients.http.urls import SystemTrust, split_url
from planc_runtime.clients.spec import Endpoint
from planc_runtime.clients.tcp.connection import TcpConnection, host_port, open_connection
from planc_runtime.clients.tls.config import TlsConfig
from planc_runtime.faults.reply_cuts import ReplyCuts
from planc_runtime.plan.expressions.undecodable_body import Undecodable

STEP_HEADERS = {"Accept": "*/*", "Accept-Encoding": "gzip, deflate", "User-Agent": "planc"}
"""A step sends these unless it sets them itself, as general-purpose clients do."""


async def send(
    request: HttpRequest,
    seconds: float,
    tls: TlsConfig | None = None,
    cuts: ReplyCuts | None = None,
) -> dict[str, Any]:
    """Return the fields of the response; raises NotSent, NoResponse and TimeoutError.

    `seconds` limits the whole exchange. The authority of `tls` is trusted beside the host's own.
    """
    endpoint, host, request = split_url(request, tls and SystemTrust(tls.ca))
    data = RequestEncoder(STEP_HEADERS).encode(host, request)
    reader = ResponseParser()
    reader.expect(request.method)
    fields = fields_of(await ask_once(endpoint, data, reader, seconds, cuts))
    if isinstance(text := fields["text"], Undecodable) and text.damaged:
        raise NoResponse(text.describe())
    return fields


async def ask_once(
    endpoint: Endpoint,
    data: bytes,
    reader: ResponseParser,
    seconds: float,
    cuts: ReplyCuts | None = None,
) -> HttpResponse:
    """Send an encoded request on a connection of its own. It raises the errors of `send`."""
    was_cut = cuts.watch(endpoint.address, endpoint.port) if cuts else None
    connection = TcpConnection(reader, host_port(endpoint.address, endpoint.port), was_cut)
    try:
        async with asyncio.timeout(seconds):
            await open_connection(connection, endpoint.address, endpoint.port, None, endpoint.tls)
            if not connection.idle:
                raise NoResponse("the server closed the connection before the request was sent")
            response: HttpResponse = await connection.ask(data)
            return response
    finally:
        connection.abort()
