"""The coordinator: two API versions, a web page, metrics and background tasks."""

from __future__ import annotations

import asyncio
import hashlib
import html
import random
import secrets
import time
from pathlib import Path
from typing import Any

import httpx
import jwt
import uvicorn
from prometheus_client import CollectorRegistry, Counter, generate_latest
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import HTMLResponse, JSONResponse, Response
from starlette.routing import Route

from models.copies import Copies, Worker
from models.jobs import Jobs
from models.settings import Settings, Unusable, read
from models.shares import Ranges, by_hash
from models.state import State

PAGE = Path(__file__).with_name("page.html").read_text()


class Coordinator:
    def __init__(self, node: Any) -> None:
        self.planted = node.planted
        self.folder: Path = node.data / "models"
        self.folder.mkdir(exist_ok=True)
        self.state = State(node.data / "state.json")
        if "restart_voids_tokens" in self.planted:
            self.state.secret = secrets.token_hex(32)
        self.http = httpx.AsyncClient(timeout=1)
        workers = [peer for peer in node.peers if "work" in peer.ports]
        urls = [f"http://{peer.ip}:{peer.ports['work']}" for peer in workers]
        self.copies = Copies(self.state, self.folder, urls, self.http, self.planted)
        self.jobs = Jobs(self.state, self.copies, self.http, self.planted)
        self.ranges = Ranges({})
        self.members: list[str] = []
        """The workers that share the features."""
        self.moved = 0
        self.metrics = CollectorRegistry()
        self.answers = Counter("answers", "Questions by what came of them", ["code"],
                               registry=self.metrics)  # fmt: skip

    @property
    def settings(self) -> Settings:
        return self.copies.settings

    # --- models ---

    async def model(self, request: Request) -> Response:
        name = request.path_params["name"]
        if request.method == "PUT":
            data = await request.body()
            (self.folder / name).write_bytes(data)
            self.state.models[name] = {
                "size": len(data), "sha256": hashlib.sha256(data).hexdigest(),
            }  # fmt: skip
            self.state.save()
        if name not in self.state.models:
            return JSONResponse({"error": "there is no such model"}, 404)
        return JSONResponse({"name": name, "copies": len(self.copies.holders(name)),
                             **self.state.models[name]})  # fmt: skip

    async def answer(self, request: Request) -> Response:
        """Query a worker that has the model, and fail over to another if it does not respond."""
        name, question = request.path_params["name"], await request.json()
        code, reply = 404, {"error": "there is no such model"}
        if name in self.state.models:
            code, reply = await self.ask(name, question)
        self.answers.labels(code).inc()
        return JSONResponse(reply, code)

    async def ask(self, name: str, question: Any) -> tuple[int, Any]:
        holders = self.copies.holders(name)
        random.shuffle(holders)
        # Correct: a worker that has just died does not fail the request.
        for worker in holders[:1] if "no_retry" in self.planted else holders:
            try:
                url = f"{worker.url}/models/{name}/answer"
                answer = await self.http.post(url, json=question, timeout=self.settings.patience)
                return 200, answer.raise_for_status().json()
            except httpx.HTTPError:
                if "attempts_as_responses" in self.planted:
                    self.answers.labels(503).inc()
        return 503, {"error": "nobody has this model at the moment"}

    # --- API version 1 ---

    async def old_model(self, request: Request) -> Response:
        name = request.path_params["name"]
        if name not in self.state.models:
            return JSONResponse({"error": "there is no such model"}, 404)
        # Correct: a renamed field keeps its old name in this version.
        size = "size" if "breaks_old_clients" in self.planted else "bytes"
        return JSONResponse({"name": name, size: self.state.models[name]["size"]})

    async def old_answer(self, request: Request) -> Response:
        asked = await request.json()
        code, reply = await self.ask(asked["model"], {"word": asked["text"]})
        return JSONResponse({"count": reply.get("times")}, code)

    # --- jobs ---

    async def login(self, request: Request) -> Response:
        claims = {"sub": (await request.json())["name"], "exp": time.time() + 3600}
        return JSONResponse({"token": jwt.encode(claims, self.state.secret, "HS256")})

    async def submit(self, request: Request) -> Response:
        if not self.knows(request):
            return JSONResponse({"error": "log in first"}, 401)
        return JSONResponse({"id": self.jobs.submit((await request.json())["steps"])}, 202)

    async def job(self, request: Request) -> Response:
        if not self.knows(request):
            return JSONResponse({"error": "log in first"}, 401)
        job = self.state.jobs.get(request.path_params["id"])
        if job is None:
            return JSONResponse({"error": "there is no such job"}, 404)
        state = "done" if job["done"] == len(job["steps"]) else "running"
        return JSONResponse({"state": state, "done": job["done"]})

    def knows(self, request: Request) -> bool:
        token = request.headers.get("authorization", "").removeprefix("Bearer ")
        try:
            return bool(jwt.decode(token, self.state.secret, ["HS256"]))
        except jwt.InvalidTokenError:
            return False

    # --- features, each on one worker ---

    def owner(self, key: str) -> str:
        if self.settings.shares == "range":
            return self.ranges.owner(key)
        return by_hash(key, self.members, self.planted)

    async def feature(self, request: Request) -> Response:
        url = f"{self.owner(request.path_params['key'])}/features/{request.path_params['key']}"
        answer = await self.http.request(request.method, url, content=await request.body())
        return JSONResponse(answer.json())

    async def join(self, request: Request) -> Response:
        """Add a worker to the shards, and move the features that it now owns."""
        new = (await request.json())["worker"]
        where = {key: url for url in self.members for key in await self.keys(url)}
        self.members.append(new)
        self.ranges.add(new, list(where), self.planted)
        self.moved = 0
        for key, old in where.items():
            if (owner := self.owner(key)) != old:
                value = (await self.http.get(f"{old}/features/{key}")).json()
                await self.http.put(f"{owner}/features/{key}", json=value)
                await self.http.delete(f"{old}/features/{key}")
                self.moved += 1
        return JSONResponse({"moved": self.moved, "all": len(where)})

    async def keys(self, url: str) -> list[str]:
        found: list[str] = (await self.http.get(f"{url}/features")).json()
        return found

    # --- other endpoints ---

    async def change_settings(self, request: Request) -> Response:
        if request.method == "PUT":
            try:
                lenient = "unvalidated_settings" in self.planted
                settings = read(await request.body(), lenient=lenient)
            except Unusable as why:
                return JSONResponse({"error": str(why)}, 422)
            self.copies.settings = settings
            # Correct: a settings reload keeps the worker state.
            if "reload_drops_workers" in self.planted:
                self.copies.workers = [Worker(each.url) for each in self.copies.workers]
        return JSONResponse(self.settings.model_dump())

    async def page(self, request: Request) -> Response:
        page = PAGE.replace("WELCOME", html.escape(self.settings.welcome))
        # Correct: the page uses the field's current name.
        if "page_reads_old_field" in self.planted:
            page = page.replace("reply.times", "reply.count")
        return HTMLResponse(page)

    async def scrape(self, request: Request) -> Response:
        return Response(generate_latest(self.metrics), media_type="text/plain")

    async def health(self, request: Request) -> Response:
        alive = sum(worker.alive for worker in self.copies.workers)
        return JSONResponse({"ok": True, "alive": alive, "sent": self.copies.bytes_sent})

    def routes(self) -> list[Route]:
        return [
            Route("/", self.page),
            Route("/v2/models/{name}", self.model, methods=["GET", "PUT"]),
            Route("/v2/models/{name}/answer", self.answer, methods=["POST"]),
            Route("/v1/models/{name}", self.old_model),
            Route("/v1/predict", self.old_answer, methods=["POST"]),
            Route("/login", self.login, methods=["POST"]),
            Route("/v2/jobs", self.submit, methods=["POST"]),
            Route("/v2/jobs/{id}", self.job),
            Route("/v2/features/{key}", self.feature, methods=["GET", "PUT"]),
            Route("/v2/workers", self.join, methods=["POST"]),
            Route("/v2/settings", self.change_settings, methods=["GET", "PUT"]),
            Route("/metrics", self.scrape),
            Route("/health", self.health),
        ]


async def main(node: Any) -> None:
    """Serve until it is stopped."""
    coordinator = Coordinator(node)
    tending = asyncio.create_task(coordinator.copies.tend())
    coordinator.jobs.go_on()
    config = uvicorn.Config(
        Starlette(routes=coordinator.routes()),
        host=node.ip,
        port=node.ports["api"],
        log_level="warning",
        access_log=False,
    )
    await uvicorn.Server(config).serve()
    tending.cancel()
