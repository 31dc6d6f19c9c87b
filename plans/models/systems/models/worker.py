"""A worker that holds models and a shard of the features, and runs one job step at a time."""

from __future__ import annotations

import asyncio
import hashlib
from pathlib import Path
from typing import Any

import uvicorn
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route


class Worker:
    def __init__(self, node: Any) -> None:
        self.planted = node.planted
        self.folder: Path = node.data / "models"
        self.folder.mkdir(exist_ok=True)
        self.room = node.params["room"][node.index - 1]
        self.pace = node.params["step"]
        self.features: dict[str, Any] = {}
        self.steps: dict[str, int] = {}

    def size(self, name: str) -> int:
        path = self.folder / name
        return path.stat().st_size if path.exists() else 0

    def put(self, path: Path, piece: bytes, at: int) -> None:
        with open(path, "r+b" if path.exists() else "wb") as file:
            file.seek(at)
            file.write(piece)

    async def models(self, request: Request) -> Response:
        """Report the stored bytes of each model, and the free space."""
        sizes = {path.name: path.stat().st_size for path in self.folder.iterdir()}
        return JSONResponse({"models": sizes, "room": self.room - sum(sizes.values())})

    async def model(self, request: Request) -> Response:
        name = request.path_params["name"]
        path = self.folder / name
        if request.method == "DELETE":
            path.unlink(missing_ok=True)
        elif request.method == "PUT":
            piece, at = await request.body(), int(request.query_params["at"])
            used = sum(each.stat().st_size for each in self.folder.iterdir())
            if used - self.size(name) + at + len(piece) > self.room:
                return JSONResponse({"error": "no room"}, 507)
            self.put(path, piece, at)
        found = path.read_bytes() if path.exists() else b""
        return JSONResponse({"size": len(found), "sha256": hashlib.sha256(found).hexdigest()})

    async def answer(self, request: Request) -> Response:
        """Return how often a word occurs in a model."""
        path = self.folder / request.path_params["name"]
        if not path.exists():
            return JSONResponse({"error": "no such model here"}, 404)
        word = (await request.json())["word"]
        return JSONResponse({"times": path.read_text().split().count(word)})

    async def step(self, request: Request) -> Response:
        """Run a job step idempotently, so that the coordinator can retry it."""
        name = request.path_params["name"]
        if name not in self.steps or "reruns_retried_steps" in self.planted:
            self.steps[name] = self.steps.get(name, 0) + 1
            await asyncio.sleep(self.pace)
        return JSONResponse({"done": name})

    async def done(self, request: Request) -> Response:
        return JSONResponse(self.steps)

    async def feature(self, request: Request) -> Response:
        key = request.path_params["key"]
        if request.method == "PUT":
            self.features[key] = (await request.json())["value"]
        elif request.method == "DELETE":
            self.features.pop(key, None)
        return JSONResponse({"value": self.features.get(key)})

    async def keys(self, request: Request) -> Response:
        return JSONResponse(sorted(self.features))


async def main(node: Any) -> None:
    """Serve until it is stopped."""
    worker = Worker(node)
    routes = [
        Route("/models", worker.models),
        Route("/models/{name}", worker.model, methods=["GET", "PUT", "DELETE"]),
        Route("/models/{name}/answer", worker.answer, methods=["POST"]),
        Route("/steps/{name}", worker.step, methods=["POST"]),
        Route("/steps", worker.done),
        Route("/features/{key}", worker.feature, methods=["GET", "PUT", "DELETE"]),
        Route("/features", worker.keys),
    ]
    config = uvicorn.Config(
        Starlette(routes=routes),
        host=node.ip,
        port=node.ports["work"],
        log_level="warning",
        access_log=False,
    )
    await uvicorn.Server(config).serve()
