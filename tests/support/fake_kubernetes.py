"""A small Kubernetes API server on loopback, with responses that a test can script.

It stores objects, and implements resource versions, preconditions, pages and label selectors as
the API concepts of the Kubernetes documentation describe them. It has no controllers.
"""

import asyncio
import contextlib
import functools
import inspect
import itertools
import json
from collections.abc import AsyncIterator, Awaitable, Callable
from typing import Any

from aiohttp import web

from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.credentials import Credentials
from planc_runtime.kubernetes_api.resources import Resource

NAMESPACE = "tests"
Handler = Callable[[web.Request], Awaitable[web.StreamResponse | None]]


def status(code: int, message: str = "", **more: Any) -> dict[str, Any]:
    return {"kind": "Status", "status": "Failure", "code": code, "message": message, **more}


def refusal(code: int, message: str = "", headers: Any = None, **more: Any) -> Handler:
    async def respond(_: web.Request) -> web.StreamResponse:
        return web.json_response(status(code, message, **more), status=code, headers=headers)

    return respond


async def as_usual(_: web.Request) -> None:
    """A scripted response that leaves the request to the store."""


class FakeKubernetes:
    def __init__(self) -> None:
        self.objects: dict[str, dict[str, Any]] = {}
        """By URL path."""
        self.requests: list[tuple[str, str, dict[str, str]]] = []
        self.script: list[Handler] = []
        """The handlers of the next requests, in order."""
        self.denied: set[tuple[str, str]] = set()
        """The verbs and resources that access reviews deny."""
        self.url = ""
        self._versions = itertools.count(1)

    def put(self, resource: Resource, name: str, labels: Any = None, **fields: Any) -> Any:
        metadata = {"name": name, "labels": labels or {}, **fields.pop("metadata", {})}
        return self._store(resource.path(NAMESPACE, name), {"metadata": metadata, **fields})

    def names(self, resource: Resource) -> list[str]:
        return [each["metadata"]["name"] for each in self._below(resource.path(NAMESPACE))]

    @property
    def writes(self) -> list[tuple[str, str]]:
        return [
            (method, path)
            for method, path, query in self.requests
            if method != "GET" and "dryRun" not in query and "accessreviews" not in path
        ]

    def _below(self, path: str) -> list[dict[str, Any]]:
        return [
            body for key, body in sorted(self.objects.items()) if key.rpartition("/")[0] == path
        ]

    def _store(self, path: str, body: dict[str, Any]) -> dict[str, Any]:
        version = str(next(self._versions))
        body["metadata"] = {"uid": f"uid-{version}", **body["metadata"], "resourceVersion": version}
        self.objects[path] = body
        return body

    async def handle(self, request: web.Request) -> web.StreamResponse:
        self.requests.append((request.method, request.path, dict(request.query)))
        if self.script and (scripted := await self.script.pop(0)(request)) is not None:
            return scripted
        body = json.loads(await request.read() or "null")
        result = self._apply(request.method, request.path, dict(request.query), body)
        return web.json_response(result, status=result.get("code", 200))

    def _apply(self, method: str, path: str, query: dict[str, str], body: Any) -> dict[str, Any]:
        current = self.objects.get(path)
        if path.endswith("accessreviews"):
            asked = body["spec"]["resourceAttributes"]
            name = "/".join(filter(None, (asked["resource"], asked["subresource"])))
            return {"status": {"allowed": (asked["verb"], name) not in self.denied}}
        if method == "POST":
            path = f"{path}/{body['metadata']['name']}"
            if path in self.objects:
                return status(409, reason="AlreadyExists")
            return body if "dryRun" in query else self._store(path, body)
        if method == "GET" and ("limit" in query or self._below(path)):
            return self._page(path, query)
        if current is None:
            return status(404, "not found")
        expected = (body or {}).get("preconditions" if method == "DELETE" else "metadata", {})
        if any(
            expected.get(k) not in (None, current["metadata"][k])
            for k in ("uid", "resourceVersion")
        ):
            return status(409, reason="Conflict")
        if method == "DELETE":
            return self.objects.pop(path)
        if method == "PATCH":
            body = {**current, "spec": {**current.get("spec", {}), **body.get("spec", {})}}
        return current if method == "GET" or "dryRun" in query else self._store(path, body)

    def _page(self, path: str, query: dict[str, str]) -> dict[str, Any]:
        def selected(body: dict[str, Any]) -> bool:
            terms = (term.partition("=") for term in query.get("labelSelector", "").split(","))
            labels = body["metadata"].get("labels", {})
            return all(
                (labels.get(key.rstrip("!")) == value) != key.endswith("!")
                for key, _, value in terms
                if key
            )

        items, start = list(filter(selected, self._below(path))), int(query.get("continue", 0))
        end = start + int(query.get("limit", len(items)))
        more = {"continue": str(end)} if end < len(items) else {}
        version = str(next(self._versions))
        return {"items": items[start:end], "metadata": {"resourceVersion": version, **more}}


@contextlib.asynccontextmanager
async def fake_kubernetes() -> AsyncIterator[tuple[FakeKubernetes, Client]]:
    server, app = FakeKubernetes(), web.Application()
    app.router.add_route("*", "/{path:.*}", server.handle)
    runner = web.AppRunner(app, shutdown_timeout=0.1)
    await runner.setup()
    try:
        await web.TCPSite(runner, "127.0.0.1", 0).start()
        server.url = f"http://127.0.0.1:{runner.addresses[0][1]}"
        async with Client(Credentials(server.url), NAMESPACE, backoff=0.001) as client:
            yield server, client
    finally:
        await runner.cleanup()


def with_server(test: Callable[..., Awaitable[None]]) -> Callable[..., None]:
    """Run an asynchronous test, whose first two parameters are a new server and its client."""

    @functools.wraps(test)
    def run(**fixtures: Any) -> None:
        async def main() -> None:
            async with fake_kubernetes() as (server, client):
                await test(server, client, **fixtures)

        asyncio.run(main())

    others = list(inspect.signature(test).parameters.values())[2:]
    run.__signature__ = inspect.Signature(others)  # type: ignore[attr-defined]
    return run
