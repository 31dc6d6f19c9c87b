"""The HTTP API of the tiered store."""

from __future__ import annotations

import asyncio
from typing import Any

import uvicorn
from policy import Invalid, parse
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route
from tiers import Tiers, Unavailable


def application(store: Tiers) -> Starlette:
    async def objects(request: Request) -> Response:
        key = request.path_params["key"]
        if request.method == "PUT":
            await store.write(key, await request.body())
            return Response(status_code=204)
        content = await store.read(key)
        return Response(content) if content is not None else Response(status_code=204)

    async def use(request: Request) -> Response:
        key = request.path_params["key"]
        entry = store.index.entries[key]
        return JSONResponse({"reads": store.reads[key], "tier": entry.tier, "size": entry.size})

    async def move(request: Request) -> Response:
        """Start to move an object. Clients poll its usage to see when the move completes."""
        key, tier = request.path_params["key"], request.path_params["tier"]
        if tier not in store.shelves or key not in store.index.entries:
            raise KeyError(key)
        moving = asyncio.create_task(store.move(key, tier))
        store.moving.add(moving)
        moving.add_done_callback(store.moving.discard)
        return Response(status_code=202)

    async def settings(request: Request) -> Response:
        store.policy = parse(await request.json(), set(store.shelves), store.planted)
        return Response(status_code=204)

    async def cost(request: Request) -> Response:
        return JSONResponse(store.cost())

    async def status(request: Request) -> Response:
        return JSONResponse(
            {"ready": store.ready, "moves": store.moves, "objects": len(store.index.entries)}
        )

    def refused(code: int) -> Any:
        return lambda request, error: JSONResponse({"error": str(error)}, status_code=code)

    return Starlette(
        routes=[
            Route("/objects/{key}", objects, methods=["GET", "PUT"]),
            Route("/objects/{key}/use", use),
            Route("/objects/{key}/move/{tier}", move, methods=["POST"]),
            Route("/settings", settings, methods=["PUT"]),
            Route("/cost", cost),
            Route("/status", status),
        ],
        exception_handlers={
            Invalid: refused(400),
            KeyError: refused(404),
            Unavailable: refused(503),
        },
    )


async def main(node: Any) -> None:
    """Serve the store until stopped."""
    store = Tiers(node)
    working = asyncio.create_task(store.work())
    config = uvicorn.Config(
        application(store),
        host=node.ip,
        port=node.ports["http"],
        log_level="warning",
        access_log=False,
    )
    try:
        await uvicorn.Server(config).serve()
    finally:
        working.cancel()
