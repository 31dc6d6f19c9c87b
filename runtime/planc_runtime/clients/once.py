"""One-shot HTTP client for `http` steps. It uses its own connection, without proxies or
redirects.
"""

from __future__ import annotations

import asyncio
from typing import Any

from planc_runtime.clients.answers import Reader
from planc_runtime.clients.bodies import fields_of
from planc_runtime.clients.errors import NoAnswer
from planc_runtime.clients.exchange import Exchange, connected
from planc_runtime.clients.requests import Requests
from planc_runtime.clients.spec import HttpRequest
from planc_runtime.clients.tls.terms import Terms
from planc_runtime.clients.urls import SystemTrust, located
from planc_runtime.plan.undecodable_body import Undecodable

STEP_HEADERS = {"Accept": "*/*", "Accept-Encoding": "gzip, deflate", "User-Agent": "planc"}
"""A step sends these unless it sets them itself, as general-purpose clients do."""


async def send(request: HttpRequest, seconds: float, tls: Terms | None = None) -> dict[str, Any]:
    """Return the fields of the response; raises NotSent, NoAnswer and TimeoutError.

    `seconds` limits the whole exchange. The authority of `tls` is trusted beside the host's own.
    """
    endpoint, host, request = located(request, tls and SystemTrust(tls.ca))
    data = Requests(STEP_HEADERS).encoded(host, request)
    reader = Reader()
    reader.expect(request.method)
    exchange = Exchange(reader, host)
    try:
        async with asyncio.timeout(seconds):
            await connected(exchange, endpoint.address, endpoint.port, None, endpoint.tls)
            if not exchange.free:
                raise NoAnswer("the server closed the connection before the request was sent")
            head, end, body = data.partition(b"\r\n\r\n")
            if body:
                # The simulator draws a delay for each write, and pinned seeds rely on these two.
                exchange.write(head + end)
            fields = fields_of(await exchange.ask(body or data))
    finally:
        exchange.abort()
    if isinstance(text := fields["text"], Undecodable) and text.damaged:
        raise NoAnswer(text.describe())
    return fields
