"""The client HTTP API of a peer, on a separate port from peer traffic."""

from __future__ import annotations

import asyncio
from typing import Any

import uvicorn
from peer import Peer
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route


def application(peer: Peer) -> Starlette:
    async def send(request: Request) -> Response:
        to = request.path_params["to"]
        if to not in peer.peers:
            return JSONResponse({"error": f"there is no {to}"}, status_code=404)
        peer.send(to, await request.body())
        return Response(status_code=202)

    async def receive(request: Request) -> Response:
        body = peer.receive()
        return Response(body) if body is not None else Response(status_code=204)

    async def status(request: Request) -> Response:
        return JSONResponse({"waiting": len(peer.inbox)})

    return Starlette(
        routes=[
            Route("/to/{to}", send, methods=["POST"]),
            Route("/inbox", receive, methods=["POST"]),
            Route("/status", status),
        ]
    )


async def main(node: Any) -> None:
    """Send and receive until stopped."""
    peer = Peer(node)
    server = await asyncio.start_server(peer.accept, node.ip, node.ports["peer"])
    config = uvicorn.Config(
        application(peer),
        host=node.ip,
        port=node.ports["http"],
        log_level="warning",
        access_log=False,
    )
    try:
        await uvicorn.Server(config).serve()
    finally:
        server.close()
        for task in peer.tasks:
            task.cancel()
