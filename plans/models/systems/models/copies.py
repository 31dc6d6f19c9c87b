"""Model replication, which keeps enough intact replicas on workers with free capacity."""

from __future__ import annotations

import asyncio
import hashlib
from collections.abc import Set
from dataclasses import dataclass, field
from pathlib import Path

import httpx

from models.settings import Settings
from models.state import State

PIECE = 32 * 1024
PAUSE = 0.2


@dataclass
class Worker:
    url: str
    alive: bool = False
    room: int = 0
    has: dict[str, int] = field(default_factory=dict)
    """Model -> the number of its bytes that the worker has."""


class Copies:
    def __init__(
        self,
        state: State,
        folder: Path,
        urls: list[str],
        http: httpx.AsyncClient,
        planted: Set[str],
    ) -> None:
        self._state = state
        self._folder = folder
        self._http = http
        self._planted = planted
        self._sent: dict[tuple[str, str], int] = {}
        self._placed: dict[str, set[str]] = {}
        self.workers = [Worker(url) for url in urls]
        self.settings = Settings()
        self.bytes_sent = 0

    def holders(self, name: str) -> list[Worker]:
        size = self._state.models[name]["size"]
        return [each for each in self.workers if each.alive and each.has.get(name) == size]

    async def tend(self) -> None:
        """Poll all workers and create missing replicas, forever."""
        while True:
            await asyncio.gather(*map(self._look_at, self.workers))
            await asyncio.gather(*map(self._spread, self._state.models))
            await asyncio.sleep(PAUSE)

    async def _look_at(self, worker: Worker) -> None:
        try:
            reply = (await self._http.get(f"{worker.url}/models")).json()
            worker.alive, worker.has, worker.room = True, reply["models"], reply["room"]
        except httpx.HTTPError:
            worker.alive = False

    async def _spread(self, name: str) -> None:
        model = self._state.models[name]
        holders = self.holders(name)
        # Correct: a replica counts only while its worker is alive.
        missing = self.settings.copies - len(holders)
        if "counts_dead_replicas" in self._planted:
            missing = self.settings.copies - len(self._placed.get(name, ()))
        free = [each for each in self.workers if each.alive and each not in holders]
        # Correct: respect the capacity of the worker.
        if "ignores_capacity" not in self._planted:
            free = [each for each in free if each.room >= model["size"] - each.has.get(name, 0)]
            # Prefer a worker with a partial replica, then the one with the most free space.
            free.sort(key=lambda each: (-each.has.get(name, 0), -each.room))
        for worker in free[: max(0, missing)]:
            try:
                await self._copy(name, worker)
                self._placed.setdefault(name, set()).add(worker.url)
            except httpx.HTTPError:
                worker.alive = False

    async def _copy(self, name: str, worker: Worker) -> None:
        data = (self._folder / name).read_bytes()
        # Correct: resume from what the worker has, not from what was sent.
        at = worker.has.get(name, 0)
        if "resumes_at_bytes_sent" in self._planted:
            at = self._sent.get((name, worker.url), 0)
        if "no_transfer_resume" in self._planted:
            at = 0
        worker.room -= len(data) - at
        reply = {"sha256": ""}
        while at < len(data) or not reply["sha256"]:
            piece = data[at : at + PIECE]
            answer = await self._http.put(
                f"{worker.url}/models/{name}", params={"at": at}, content=piece, timeout=5
            )
            reply = answer.raise_for_status().json()
            at += len(piece)
            self.bytes_sent += len(piece)
            self._sent[name, worker.url] = at
        if reply["sha256"] == hashlib.sha256(data).hexdigest():
            worker.has[name] = len(data)
        elif "resumes_at_bytes_sent" not in self._planted:
            await self._http.delete(f"{worker.url}/models/{name}")
