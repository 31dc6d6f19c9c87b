"""The HTTP API of the agent on each host."""

from __future__ import annotations

import contextlib
from typing import Any

import uvicorn
from hypervisor import Host, Refused
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route


def application(host: Host) -> Starlette:
    async def machine(request: Request) -> Response:
        name = request.path_params["name"]
        if request.method == "GET":
            return JSONResponse(await host.look(name))
        if request.method == "DELETE":
            await host.remove(name)
        else:
            host.create(name, int(request.query_params["memory"]))
        return JSONResponse({})

    async def change(request: Request) -> Response:
        name, event = request.path_params["name"], request.path_params["event"]
        return JSONResponse({"state": await host.change(name, event)})

    async def clone(request: Request) -> Response:
        await host.clone(request.path_params["name"], request.path_params["copy"])
        return JSONResponse({})

    async def migrate(request: Request) -> Response:
        name, to, how = (request.path_params[part] for part in ("name", "to", "how"))
        await host.migrate(name, to, how)
        return JSONResponse({})

    async def arrival(request: Request) -> Response:
        name = request.path_params["name"]
        if request.method == "PUT":
            await host.take_over(name, request.query_params["state"])
            return JSONResponse({})
        memory = int(request.query_params["memory"])
        return JSONResponse({"port": await host.expect(name, memory, await request.body())})

    async def status(request: Request) -> Response:
        return JSONResponse({name: machine.state for name, machine in host.machines.items()})

    async def refused(request: Request, error: Exception) -> Response:
        return JSONResponse({"error": str(error)}, status_code=409)

    return Starlette(
        routes=[
            Route("/machines", status),
            Route("/machines/{name}", machine, methods=["GET", "PUT", "DELETE"]),
            Route("/machines/{name}/clone/{copy}", clone, methods=["POST"]),
            Route("/machines/{name}/migrate/{how}/{to}", migrate, methods=["POST"]),
            Route("/machines/{name}/{event}", change, methods=["POST"]),
            Route("/arrivals/{name}", arrival, methods=["POST", "PUT"]),
        ],
        exception_handlers={Refused: refused},
    )


async def main(node: Any) -> None:
    """Serve a host until it is stopped."""
    host = Host(node)
    config = uvicorn.Config(
        application(host),
        host=node.ip,
        port=node.ports["http"],
        log_level="warning",
        access_log=False,
    )
    try:
        await uvicorn.Server(config).serve()
    finally:
        for name in list(host.machines):
            with contextlib.suppress(Refused):
                await host.remove(name)
