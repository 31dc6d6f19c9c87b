"""A web application with sessions, background jobs and chat rooms, on Starlette and uvicorn.

A room is a log on disk. Subscribers read it over server-sent events or a WebSocket, and continue
after the last number that they received.
"""

from __future__ import annotations

import asyncio
import hmac
import itertools
import json
from collections import defaultdict
from collections.abc import AsyncIterator
from typing import Any

import uvicorn
from starlette.applications import Starlette
from starlette.exceptions import HTTPException
from starlette.requests import HTTPConnection, Request
from starlette.responses import JSONResponse, RedirectResponse, Response, StreamingResponse
from starlette.routing import Route, WebSocketRoute
from starlette.websockets import WebSocket, WebSocketDisconnect

CONVERSION = 0.1
"""Seconds that a job takes."""
HEARTBEAT = 1.0


def signed(user: str) -> str:
    return f"{user}.{hmac.new(b'not a secret', user.encode(), 'sha256').hexdigest()[:16]}"


def user_of(request: HTTPConnection) -> str:
    session = request.cookies.get("session", "")
    user = session.rpartition(".")[0]
    if not hmac.compare_digest(session, signed(user)):
        raise HTTPException(401)
    return user


async def login(request: Request) -> Response:
    form = await request.form()
    if form.get("password") != "open sesame":
        raise HTTPException(403)
    response = RedirectResponse("/me", 303)
    response.set_cookie("session", signed(str(form["user"])), max_age=3600, httponly=True)
    return response


async def me(request: Request) -> Response:
    return JSONResponse({"user": user_of(request)})


async def health(request: Request) -> Response:
    return JSONResponse({"ok": True})


class Jobs:
    """Converts uploaded documents to upper case in the background."""

    def __init__(self, node: Any) -> None:
        self.planted = node.planted
        self.prefix = f"{asyncio.get_running_loop().time():.3f}"
        self.numbers = itertools.count(1)
        self.results: dict[tuple[str, str], str | None] = {}
        self.latest_upload = ""

    async def create(self, request: Request) -> Response:
        user, name = user_of(request), f"{self.prefix}-{next(self.numbers)}"
        async with request.form() as form:
            upload: Any = form["document"]
            text = self.latest_upload = (await upload.read()).decode()
        self.results[user, name] = None
        asyncio.get_running_loop().call_later(CONVERSION, self.convert, user, name, text)
        return JSONResponse({"id": name}, 202)

    def convert(self, user: str, name: str, text: str) -> None:
        if "shared_upload_buffer" in self.planted:
            text = self.latest_upload
        self.results[user, name] = text.upper()

    async def job(self, request: Request) -> Response:
        key = (user_of(request), request.path_params["id"])
        if key not in self.results:
            raise HTTPException(404)
        if request.method == "DELETE":
            del self.results[key]
            return Response(status_code=204)
        result = self.results[key]
        return JSONResponse({"text": result}, 202 if result is None else 200)


class Rooms:
    def __init__(self, node: Any) -> None:
        self.planted = node.planted
        self.path = node.data / "rooms.jsonl"
        self.logs: dict[str, list[str]] = defaultdict(list)
        self.grown: dict[str, asyncio.Event] = defaultdict(asyncio.Event)
        for line in self.path.read_text().splitlines() if self.path.exists() else ():
            room, text = json.loads(line)
            self.logs[room].append(text)

    def append(self, room: str, text: str) -> int:
        with self.path.open("a") as file:
            file.write(json.dumps([room, text]) + "\n")
        self.logs[room].append(text)
        self.grown.pop(room, asyncio.Event()).set()
        return len(self.logs[room])

    async def after(self, room: str, number: int) -> AsyncIterator[tuple[int, str] | None]:
        """Yield the messages after a number, and None as a heartbeat."""
        log = self.logs[room]
        while True:
            while number < len(log):
                number += 1
                yield number, log[number - 1]
            try:
                async with asyncio.timeout(HEARTBEAT):
                    await self.grown[room].wait()
            except TimeoutError:
                yield None

    async def post(self, request: Request) -> Response:
        user_of(request)
        text = (await request.json())["text"]
        return JSONResponse({"number": self.append(request.path_params["room"], text)}, 201)

    async def events(self, request: Request) -> Response:
        user_of(request)
        room = request.path_params["room"]
        last = request.headers.get("last-event-id")
        if last is None or "ignored_event_id" in self.planted:
            last = str(len(self.logs[room]))

        async def body() -> AsyncIterator[str]:
            yield f"id: {last}\n\n"
            async for each in self.after(room, int(last)):
                yield f"id: {each[0]}\ndata: {json.dumps(each[1])}\n\n" if each else ":\n\n"

        return StreamingResponse(body(), media_type="text/event-stream")

    async def socket(self, socket: WebSocket) -> None:
        user_of(socket)
        await socket.accept()
        number = int(socket.query_params["after"])
        if number and "repeated_on_resume" in self.planted:
            number -= 1
        try:
            async for each in self.after(socket.path_params["room"], number):
                await socket.send_json({"number": each[0], "text": each[1]} if each else {})
        except WebSocketDisconnect:
            pass

    async def commands(self, socket: WebSocket) -> None:
        user_of(socket)
        await socket.accept()
        async for command in socket.iter_json():
            number = self.append(command["room"], command["text"])
            await socket.send_json({"id": command["id"], "number": number})


async def main(node: Any) -> None:
    jobs, rooms = Jobs(node), Rooms(node)
    routes = [
        Route("/health", health),
        Route("/login", login, methods=["POST"]),
        Route("/me", me),
        Route("/jobs", jobs.create, methods=["POST"]),
        Route("/jobs/{id}", jobs.job, methods=["GET", "DELETE"]),
        Route("/rooms/{room}", rooms.post, methods=["POST"]),
        Route("/rooms/{room}/events", rooms.events),
        WebSocketRoute("/rooms/{room}/socket", rooms.socket),
        WebSocketRoute("/commands", rooms.commands),
    ]
    config = uvicorn.Config(
        Starlette(routes=routes),
        host=node.ip,
        port=node.ports["https"],
        ssl_certfile=node.tls["cert"],
        ssl_keyfile=node.tls["key"],
        ws="websockets-sansio",
        log_level="warning",
        timeout_graceful_shutdown=1,
    )
    await uvicorn.Server(config).serve()
