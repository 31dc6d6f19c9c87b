"""One tier of the tiered store: a plain blob server."""

from __future__ import annotations

import asyncio
from pathlib import Path
from typing import Any

import uvicorn
from blobs import Blobs, Damaged
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route


def application(blobs: Blobs) -> Starlette:
    async def blob(request: Request) -> Response:
        name = request.path_params["name"]
        try:
            if request.method == "PUT":
                await asyncio.to_thread(blobs.write, name, await request.body())
            elif request.method == "DELETE":
                await asyncio.to_thread(blobs.delete, name)
            else:
                return Response(await asyncio.to_thread(blobs.read, name))
        except FileNotFoundError:
            return Response(status_code=404)
        except Damaged:
            return JSONResponse({"error": f"{name} is damaged"}, status_code=500)
        return Response(status_code=204)

    async def names(request: Request) -> Response:
        return JSONResponse({"names": await asyncio.to_thread(blobs.names)})

    return Starlette(
        routes=[
            Route("/blobs", names),
            Route("/blobs/{name:path}", blob, methods=["GET", "PUT", "DELETE"]),
        ]
    )


async def main(node: Any) -> None:
    """Serve blobs until stopped."""
    app = application(Blobs(Path(node.data, "blobs")))
    config = uvicorn.Config(
        app, host=node.ip, port=node.ports["http"], log_level="warning", access_log=False
    )
    await uvicorn.Server(config).serve()
