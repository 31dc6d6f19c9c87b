"""A tiered object store that keeps hot objects on a fast node and the rest on a cheap one.

The tiers are separate nodes (`shelf.py`). Each version of an object is its own blob. A write and a
move follow the same steps: write the new blob, update the index, and delete the old blob. After any
interruption, the index therefore points to an existing blob. Unreferenced blobs are
garbage-collected.
"""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections import Counter, defaultdict, deque
from collections.abc import AsyncIterator
from decimal import Decimal
from pathlib import Path
from typing import Any

import httpx
from blobs import Damaged
from index import Entry, Index
from policy import GB, parse

PERIOD = 1.0
"""Seconds between rounds of rebalancing and garbage collection."""
PATIENCE = 1.0
"""Seconds to wait for a tier."""
SETTINGS = {
    "tiers": [
        {"name": "fast", "storing": "0.20", "reading": "0"},
        {"name": "slow", "storing": "0.02", "reading": "0.0000004"},
        {"name": "tape", "storing": "0.001", "reading": "0.00001"},
    ],
    "hot": 10,
    "cold": 1,
    "window": 10,
}


class Unavailable(Exception):
    """The tier that has the object does not respond."""


class Tiers:
    def __init__(self, node: Any) -> None:
        self.planted: frozenset[str] = node.planted
        self.shelves = {
            peer.name: f"http://{peer.ip}:{peer.ports['http']}"
            for peer in node.peers
            if peer.name != node.name
        }
        self.policy = parse(SETTINGS, set(self.shelves), self.planted)
        self.index = Index(Path(node.data, "index"))
        self.http = httpx.AsyncClient(timeout=PATIENCE)
        self.turns: defaultdict[str, asyncio.Lock] = defaultdict(asyncio.Lock)
        self.reads: Counter[str] = Counter()
        self.reads_of_tier: Counter[str] = Counter()
        self.recent: defaultdict[str, deque[float]] = defaultdict(deque)
        self.arrived: dict[str, float] = {}
        self.moves = 0
        self.moving: set[asyncio.Task[None]] = set()
        self.ready = False

    # --- client requests ----------------------------------------------------------------------

    async def read(self, key: str) -> bytes | None:
        self.be_ready()
        read_before = self.reads[key]
        while entry := self.index.entries.get(key):
            content = await self.fetch(entry.tier, blob(key, entry.version))
            if content is not None:
                # Correct: concurrent reads may have updated the count meanwhile.
                self.reads[key] = 1 + (
                    read_before if "racy_read_counter" in self.planted else self.reads[key]
                )
                self.reads_of_tier[entry.tier] += 1
                self.recent[key].append(time.monotonic())
                return content
            if self.index.entries.get(key) == entry:
                raise Unavailable(f"{key} is not on {entry.tier}")
            # The object moved during the lookup.
        return None

    async def write(self, key: str, content: bytes) -> None:
        self.be_ready()
        async with self.turns[key]:
            old = self.index.entries.get(key)
            # Every attempt has its own version, because one that seemed to fail may still arrive.
            version = max(time.time_ns(), old.version + 1 if old else 0)
            for tier in self.policy.tiers:
                with contextlib.suppress(Unavailable):
                    return await self.place(key, version, content, tier.name)
        raise Unavailable("no tier takes anything")

    def be_ready(self) -> None:
        if not self.ready:
            raise Unavailable("where everything lies is not known yet")

    async def move(self, key: str, tier: str) -> None:
        """Move an object to another tier. It stays in place if either tier does not respond."""
        # Correct: block writes to an object while it moves.
        turn = contextlib.nullcontext() if "writes_during_move" in self.planted else self.turns[key]
        async with turn:
            entry = self.index.entries[key]
            with contextlib.suppress(Unavailable):
                content = await self.fetch(entry.tier, blob(key, entry.version))
                if content is not None and entry.tier != tier:
                    await self.place(key, entry.version, content, tier)
                    self.moves += 1

    def cost(self) -> dict[str, str]:
        """Return the monthly cost at the current usage, by tier and in total."""
        # Correct: use decimal arithmetic for money.
        number = float if "floating_point_costs" in self.planted else Decimal
        costs = {}
        for tier in self.policy.tiers:
            size = sum(e.size for e in self.index.entries.values() if e.tier == tier.name)
            storing = number(tier.storing) * size / GB
            costs[tier.name] = storing + number(tier.reading) * self.reads_of_tier[tier.name]
        return {name: str(cost) for name, cost in [*costs.items(), ("total", sum(costs.values()))]}

    # --- placement ----------------------------------------------------------------------------

    async def place(self, key: str, version: int, content: bytes, tier: str) -> None:
        """Store an object on a tier, and remove its previous blob."""
        old = self.index.entries.get(key)
        # Correct: delete the old blob last.
        if old and "deletes_before_copy" in self.planted:
            await self.ask("DELETE", old.tier, blob(key, old.version))
        await self.ask("PUT", tier, blob(key, version), content)
        self.index.save({key: Entry(version, tier, len(content))})
        self.arrived[key] = time.monotonic()
        if old:
            # If that fails, garbage collection deletes it later.
            with contextlib.suppress(Unavailable):
                await self.ask("DELETE", old.tier, blob(key, old.version))

    async def fetch(self, tier: str, name: str) -> bytes | None:
        try:
            answer = await self.ask("GET", tier, name)
        except Unavailable:
            # Correct: a tier that does not respond may still have the object.
            if "timeout_as_empty" in self.planted:
                return b""
            raise
        return None if answer.status_code == 404 else answer.content

    async def ask(
        self, method: str, tier: str, name: str = "", content: bytes | None = None
    ) -> httpx.Response:
        url = httpx.URL(self.shelves[tier]).copy_with(path=f"/blobs/{name}" if name else "/blobs")
        try:
            answer = await self.http.request(method, url, content=content)
        except httpx.HTTPError as error:
            raise Unavailable(f"{tier} does not answer: {error!r}") from error
        if answer.status_code >= 500:
            raise Unavailable(f"{tier}: {answer.text}")
        return answer

    # --- background tasks ---------------------------------------------------------------------

    async def work(self) -> None:
        """Load or rebuild the index, then rebalance objects continuously."""
        try:
            self.index.load()
        except (FileNotFoundError, Damaged):
            # Correct: rebuild the index from the tiers.
            if "corrupt_index_as_empty" not in self.planted:
                await self.rebuild()
        self.ready = True
        while True:
            await asyncio.sleep(PERIOD)
            for key in list(self.index.entries):
                await self.follow_use(key)
            # Correct: clean up after operations that a crash interrupted.
            if "no_crash_cleanup" not in self.planted:
                await self.sweep()

    async def follow_use(self, key: str) -> None:
        """Move a hot or cold object by one tier."""
        recent, policy, now = self.recent[key], self.policy, time.monotonic()
        while recent and recent[0] < now - policy.window:
            recent.popleft()
        known = now - self.arrived.setdefault(key, now) >= policy.window
        # Correct: an object between the thresholds stays in place.
        cold = policy.hot - 1 if "no_hysteresis" in self.planted else policy.cold
        step = -1 if len(recent) >= policy.hot else 1 if known and len(recent) <= cold else 0
        if step and (tier := policy.beside(self.index.entries[key].tier, step)):
            await self.move(key, tier)

    async def rebuild(self) -> None:
        """Rebuild the index from the tiers, once all of them respond."""
        while True:
            with contextlib.suppress(Unavailable):
                newest: dict[str, Entry] = {}
                async for tier, name in self.everything():
                    key, version = name.rsplit("@", 1)
                    if key not in newest or newest[key].version < int(version):
                        content = await self.fetch(tier, name)
                        newest[key] = Entry(int(version), tier, len(content or b""))
                return self.index.save(newest)
            await asyncio.sleep(PERIOD / 10)

    async def sweep(self) -> None:
        with contextlib.suppress(Unavailable):
            async for tier, name in self.everything():
                key, version = name.rsplit("@", 1)
                async with self.turns[key]:
                    entry = self.index.entries.get(key)
                    if entry is None or (entry.tier, entry.version) != (tier, int(version)):
                        await self.ask("DELETE", tier, name)

    async def everything(self) -> AsyncIterator[tuple[str, str]]:
        for tier in self.shelves:
            for name in (await self.ask("GET", tier)).json()["names"]:
                yield tier, name


def blob(key: str, version: int) -> str:
    return f"{key}@{version}"
