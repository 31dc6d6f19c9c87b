"""A stock price service, which is the gateway's unreliable external dependency."""

from __future__ import annotations

from typing import Any

import uvicorn
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route


async def quote(request: Request) -> Response:
    return JSONResponse({"price": 42})


async def health(request: Request) -> Response:
    return JSONResponse({"ok": True})


async def main(node: Any) -> None:
    """Serve until it is stopped."""
    config = uvicorn.Config(
        Starlette(routes=[Route("/quote", quote), Route("/health", health)]),
        host=node.ip,
        port=node.ports["http"],
        log_level="warning",
        access_log=False,
    )
    await uvicorn.Server(config).serve()
