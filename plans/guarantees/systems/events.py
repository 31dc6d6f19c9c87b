"""A watchable key-value store that delivers each write as an event, in revision order."""

from __future__ import annotations

import asyncio
from typing import Any

import httpx
from serving import serve

KEPT = 5
"""The number of events that are kept when the bug is planted."""


class Events:
    def __init__(self, planted: frozenset[str]) -> None:
        self.planted = planted
        self.log: list[dict[str, Any]] = []
        self.first = 1

    async def write(self, k: str, v: str) -> int:
        revision = self.first + len(self.log)
        self.log.append({"key": k, "value": v, "revision": revision})
        # Correct: keep every event that a watcher may still request.
        if "forgets_events" in self.planted and len(self.log) > KEPT:
            self.log.pop(0)
            self.first += 1
        return revision

    async def since(self, revision: int) -> list[dict[str, Any]]:
        """Return the events after a revision, waiting briefly for the first one."""
        for _ in range(20):
            if self.first + len(self.log) > revision + 1:
                break
            await asyncio.sleep(0.01)
        # Correct: start after `revision`, which was already delivered.
        first_new = revision if "repeats_last_event" in self.planted else revision + 1
        found = self.log[max(first_new - self.first, 0) :]
        # Correct: in the order of their revisions.
        return found[::-1] if "newest_first" in self.planted else found


class Watcher:
    """A client that remembers its last revision, and resumes from there."""

    def __init__(self, endpoint: Any) -> None:
        self.http = httpx.AsyncClient(base_url=f"http://{endpoint.ip}:{endpoint.port}")
        self.revision = 0

    async def watch(self) -> list[dict[str, Any]]:
        answer = await self.http.post("/since", json={"revision": self.revision}, timeout=2)
        events: list[dict[str, Any]] = answer.raise_for_status().json()
        self.revision = max([self.revision, *(event["revision"] for event in events)])
        return events

    async def close(self) -> None:
        await self.http.aclose()


async def main(node: Any) -> None:
    """Serve the events until stopped."""
    await serve(node, Events(node.planted))
