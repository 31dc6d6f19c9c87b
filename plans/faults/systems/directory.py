"""A directory service that resolves the names of other nodes on every request."""

from __future__ import annotations

import asyncio
import socket
from typing import Any

import uvicorn
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import PlainTextResponse, Response
from starlette.routing import Route


async def where(request: Request) -> Response:
    try:
        found = await asyncio.get_running_loop().getaddrinfo(request.path_params["name"], None)
    except socket.gaierror as error:
        return PlainTextResponse(str(error), 503)
    return PlainTextResponse(found[0][4][0])


async def health(_: Request) -> Response:
    return PlainTextResponse("here")


async def main(node: Any) -> None:
    """Serve until it is stopped."""
    config = uvicorn.Config(
        Starlette(routes=[Route("/where/{name}", where), Route("/health", health)]),
        host=node.ip,
        port=node.ports["http"],
        log_level="warning",
        access_log=False,
    )
    await uvicorn.Server(config).serve()
