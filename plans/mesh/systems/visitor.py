"""A typical API client, which submits tasks and reads all results page by page."""

from __future__ import annotations

from typing import Any

import httpx

from planc_runtime.clients.python import Refused


class Visitor:
    def __init__(self, endpoint: Any) -> None:
        url = f"http://{endpoint.ip}:{endpoint.port}"
        self.http = httpx.AsyncClient(base_url=url, timeout=5, verify=False)

    async def add(self, element: str) -> str:
        """Submit an echo task and return its id."""
        task = {"do": "echo", "value": element}
        answer = await self.http.post("/enqueue", json={"topic": "work", "task": task})
        if "retry-after" in answer.headers:
            raise Refused(answer.text)
        number: str = answer.raise_for_status().json()["id"]
        return number

    async def read(self) -> list[Any]:
        """Return the values of all results, in the order in which they were read."""
        found: list[Any] = []
        after = "0"
        while True:
            where = {"topic": "work", "count": 100, "after": after}
            page = (await self.http.get("/results", params=where)).raise_for_status().json()
            if not page["results"] or page["after"] == after:
                return found
            found += [result["value"] for result in page["results"]]
            after = page["after"]

    async def close(self) -> None:
        await self.http.aclose()
