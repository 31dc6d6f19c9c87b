"""A node of the replicated store, with HTTP for clients and a port for its peers."""

from __future__ import annotations

import asyncio
from typing import Any

import uvicorn
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route
from volumes import TooFew, Volume
from wire import listen


def application(volume: Volume) -> Starlette:
    async def block(request: Request) -> Response:
        key = request.path_params["key"]
        if request.method == "PUT":
            await volume.write(key, await request.body())
            return Response(status_code=204)
        content = await volume.read(key)
        return Response(content) if content is not None else Response(status_code=204)

    async def status(request: Request) -> Response:
        return JSONResponse(
            {
                "copies": len(volume.held),
                "damaged": len(volume.damaged),
                "amplification": round(volume.fetches / max(volume.reads, 1), 1),
            }
        )

    async def unavailable(request: Request, error: Exception) -> Response:
        return JSONResponse({"error": str(error)}, status_code=503)

    return Starlette(
        routes=[
            Route("/blocks/{key}", block, methods=["GET", "PUT"]),
            Route("/status", status),
        ],
        exception_handlers={TooFew: unavailable},
    )


async def main(node: Any) -> None:
    """Serve one node until it is stopped."""
    volume = Volume(node)
    server = await listen(node.ip, node.ports["peer"], volume.answer)
    working = asyncio.create_task(volume.work())
    config = uvicorn.Config(
        application(volume),
        host=node.ip,
        port=node.ports["http"],
        log_level="warning",
        access_log=False,
    )
    try:
        await uvicorn.Server(config).serve()
    finally:
        working.cancel()
        server.close()
