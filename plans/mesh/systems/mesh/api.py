"""The HTTP API, which accepts tasks and returns paginated results.

Status 202 means that a task was accepted, 400 a malformed request, 422 an invalid task, and 429 an
exceeded rate limit. Status 503 means that Redis is down or full or the backlog is too long, so the
client should retry later. An unexpected error gives 500, and its details appear only in the log.
"""

from __future__ import annotations

import json
import re
import time
import traceback
from typing import Any

import redis.asyncio as redis
import uvicorn
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from .tasks import Tasks, connect

LARGEST_PAGE = 100


class Refused(Exception):
    def __init__(self, status: int, why: str) -> None:
        super().__init__(why)
        self.status = status


class Api:
    def __init__(self, node: Any) -> None:
        self.store = connect(node)
        self.params, self.planted = node.params, node.planted
        self.counted: dict[str, int] = {}

    def tasks(self, topic: object) -> Tasks:
        if not isinstance(topic, str) or not re.fullmatch(r"[a-z0-9-]{1,40}", topic):
            raise Refused(400, "a topic is 1 to 40 small letters, digits and dashes")
        return Tasks(self.store, topic, self.planted)

    async def enqueue(self, request: Request) -> Response:
        try:
            wanted = await request.json()
            topic, task = wanted["topic"], wanted["task"]
        except (ValueError, LookupError, TypeError):
            raise Refused(422, "wanted: {topic, task}") from None
        if not isinstance(task, dict):
            raise Refused(422, "a task is an object")
        tasks = self.tasks(topic)
        asked, open_ones = await self.load(request.headers.get("x-client", "anybody"), tasks)
        if asked > self.params["most_asked"]:
            raise Refused(429, "too many requests in this second")
        # Correct: refuse a task on submission if it cannot complete in time.
        if open_ones >= self.params["most_open"] and "no_backpressure" not in self.planted:
            raise Refused(503, "too many tasks are open")
        return JSONResponse({"id": await tasks.add(task)}, 202)

    async def load(self, client: str, tasks: Tasks) -> tuple[int, int]:
        """Return a client's request count in this second, and the number of open tasks."""
        place = f"asked:{client}:{int(time.time())}"
        async with self.store.pipeline(transaction=False) as step:
            step.incr(place)
            step.expire(place, 2)
            step.xlen(tasks.stream)
            asked, _, open_ones = await step.execute()
        # Correct: all API processes share one counter.
        if "limit_per_process" in self.planted:
            asked = self.counted[place] = self.counted.get(place, 0) + 1
        return asked, open_ones

    async def results(self, request: Request) -> Response:
        """Return a page of results, and the cursor `after` for the next page."""
        asked = request.query_params
        count = asked.get("count", "10")
        if not count.isdigit() or not 1 <= int(count) <= LARGEST_PAGE:
            raise Refused(400, f"count is a number from 1 to {LARGEST_PAGE}")
        after = asked.get("after", "0")
        if not re.fullmatch(r"\d+(-\d+)?", after):
            raise Refused(400, "after is what the page before gave")
        # Correct: a page starts after the last result of the previous page.
        begin = after if "overlapping_pages" in self.planted else f"({after}"
        stream = self.tasks(asked.get("topic")).results
        found = await self.store.xrange(stream, begin, "+", int(count))
        page = [{**fields, "value": json.loads(fields["value"])} for _, fields in found]
        return JSONResponse({"results": page, "after": found[-1][0] if found else after})

    async def letters(self, request: Request) -> Response:
        """Return the dead-lettered tasks, each with its reason."""
        dead = self.tasks(request.query_params.get("topic")).dead
        return JSONResponse([fields for _, fields in await self.store.xrange(dead)])

    async def agents(self, request: Request) -> Response:
        """Return the live agents and the number of tasks that each has taken."""
        keys = sorted([key async for key in self.store.scan_iter("agent:*")])
        taken = {key.removeprefix("agent:"): await self.store.get(key) for key in keys}
        return JSONResponse({name: int(count) for name, count in taken.items() if count})

    async def counts(self, request: Request) -> Response:
        return JSONResponse(await self.tasks(request.query_params.get("topic")).counts())

    async def health(self, request: Request) -> Response:
        return JSONResponse({"ok": await self.store.ping()})

    # Build an error response.

    async def refused(self, request: Request, error: Exception) -> Response:
        assert isinstance(error, Refused)
        later = {"retry-after": "1"} if error.status in (429, 503) else None
        # Correct: report errors in the status code, because clients do not parse the message.
        status = 200 if "always_200" in self.planted else error.status
        return JSONResponse({"error": str(error)}, status, later)

    async def away(self, request: Request, error: Exception) -> Response:
        return self.broken(error, 503, "the store is away or full: try again")

    async def unforeseen(self, request: Request, error: Exception) -> Response:
        return self.broken(error, 500, "this should not happen, and is in our log")

    def broken(self, error: Exception, status: int, message: str) -> Response:
        print("".join(traceback.format_exception_only(error)), end="", flush=True)
        # Correct: do not reveal internal errors to callers.
        why = str(error) if "leaks_internals" in self.planted else message
        return JSONResponse({"error": why}, status)


def application(api: Api) -> Starlette:
    pages = (api.results, api.letters, api.agents, api.counts, api.health)
    return Starlette(
        routes=[
            Route("/enqueue", api.enqueue, methods=["POST"]),
            *(Route(f"/{page.__name__}", page) for page in pages),
        ],
        exception_handlers={
            Refused: api.refused,
            redis.ConnectionError: api.away,
            redis.TimeoutError: api.away,
            redis.OutOfMemoryError: api.away,
            redis.RedisError: api.unforeseen,
        },
    )


async def main(node: Any) -> None:
    """Serve the API until it is stopped."""
    config = uvicorn.Config(
        application(Api(node)),
        host=node.ip,
        port=node.ports["http"],
        log_level="warning",
        access_log=False,
        timeout_graceful_shutdown=2,
    )
    await uvicorn.Server(config).serve()
