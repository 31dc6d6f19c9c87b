"""A forward proxy whose requests come from the office's address."""

from __future__ import annotations

from typing import Any

import httpx
import uvicorn
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route


async def main(node: Any) -> None:
    """Forward requests until stopped."""
    http = httpx.AsyncClient()

    async def passed_on(request: Request) -> Response:
        url = f"http://{request.path_params['where']}"
        token = {"Authorization": request.headers.get("authorization", "")}
        answer = await http.request(request.method, url, headers=token)
        return Response(answer.content, answer.status_code, media_type="application/json")

    config = uvicorn.Config(
        Starlette(routes=[Route("/to/{where:path}", passed_on)]),
        host=node.ip,
        port=node.ports["exit"],
        log_level="warning",
        access_log=False,
    )
    await uvicorn.Server(config).serve()
