"""A leaderless block store that keeps three replicas and verifies checksums on every read.

The replicas of a block belong on the three reachable nodes that rank first for its key. A write is
acknowledged when three nodes have synced it, so a read that reaches all but two nodes, counting its
own, sees the newest version. A read repairs an under-replicated block before it responds. Corrupt
and lost replicas are copied again.
"""

from __future__ import annotations

import asyncio
import contextlib
import hashlib
import json
import time
from collections import defaultdict
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from blobs import Blobs, Damaged
from wire import Wire

COPIES = 3
PATIENCE = 1.0
"""Seconds to wait for another node."""
HASTE = 0.1
"""Seconds to wait for it once a quorum has responded."""
DOUBT = 1.0
"""Seconds for which an unresponsive node is skipped."""
PERIOD = 1.0
"""Seconds between repair rounds."""
CHECKED = 20
"""The number of replicas whose checksums are verified in each round."""


class TooFew(Exception):
    """Too few nodes responded to form a quorum."""


class Volume:
    """One node of the store."""

    def __init__(self, node: Any) -> None:
        self.name: str = node.name
        self.planted: frozenset[str] = node.planted
        self.machines = [peer.name for peer in node.peers]
        self.wire = Wire({p.name: (p.ip, p.ports["peer"]) for p in node.peers}, PATIENCE)
        # Correct: every set of this many nodes includes one with the newest version.
        self.enough = (
            1 if "trusts_first_version" in node.planted else len(self.machines) - COPIES + 1
        )
        self.copies = 2 if "only_two_copies" in node.planted else COPIES
        self.blobs = Blobs(Path(node.data, "blocks"))
        self.held: dict[str, str] = {}
        """This node's version of each block."""
        for name in self.blobs.names():
            key, version = name.rsplit("@", 1)
            self.held[key] = max(version, self.held.get(key, ""))
        self.damaged: set[str] = set()
        """Blocks of which this node had a replica whose version is now unknown."""
        self.writing: defaultdict[str, asyncio.Lock] = defaultdict(asyncio.Lock)
        self.keeping: defaultdict[str, asyncio.Lock] = defaultdict(asyncio.Lock)
        self.doubted: dict[str, float] = {}
        self.reads = self.fetches = 0

    # --- client requests ----------------------------------------------------------------------

    async def read(self, key: str) -> bytes | None:
        self.reads += 1
        while versions := await self.versions(key):
            newest = max(versions.values())
            holders = [name for name, version in versions.items() if version == newest]
            # Correct: one replica is enough if its checksum is valid.
            if "reads_every_copy" in self.planted:
                await asyncio.gather(*(self.fetch(name, key, newest) for name in holders))
            # Try the local replica first, because it is the nearest.
            for name in sorted(holders, key=lambda name: name != self.name):
                content = await self.fetch(name, key, newest)
                if content is not None:
                    await self.spread(key, newest, content, holders)
                    return content
                holders.remove(name)
        return None

    async def write(self, key: str, content: bytes) -> None:
        async with self.writing[key]:
            newest = max((await self.versions(key)).values(), default="0-")
            number = int(newest.split("-")[0]) + 1
            await self.spread(key, f"{number:012}-{self.name}", content, [])

    async def versions(self, key: str) -> dict[str, str]:
        """Return the version on each responding node that has the block."""
        answers = await self.ask_all("version", key)
        return {name: version.decode() for name, version in answers.items() if version}

    async def spread(self, key: str, version: str, content: bytes, holders: list[str]) -> None:
        """Ensure that enough nodes have a version."""
        others = [name for name in self.ranking(key) if name not in holders]
        missing = self.copies - len(holders)
        while missing > 0:
            asked, others = others[:missing], others[missing:]
            if not asked:
                raise TooFew(f"{missing} of {self.copies} copies found no place")
            missing -= sum(
                await asyncio.gather(*(self.send(name, key, version, content) for name in asked))
            )

    # --- local replicas -----------------------------------------------------------------------

    async def answer(
        self, what: str, key: str = "", version: str = "", *, content: bytes = b""
    ) -> bytes | None:
        """Handle a local or remote request. Return None if this node cannot respond."""
        match what:
            case "version":
                # Correct: a node with a corrupt replica can report neither a version nor its
                # absence.
                return None if key in self.damaged else self.held.get(key, "").encode()
            case "held":
                return json.dumps(self.held).encode()
            case "keep":
                await self.keep(key, version, content)
                return b""
            case _:
                return await self.look(key, version)

    async def keep(self, key: str, version: str, content: bytes) -> None:
        async with self.keeping[key]:
            old = self.held.get(key, "")
            if version > old:
                await asyncio.to_thread(self.blobs.write, f"{key}@{version}", content)
                self.held[key] = version
                self.damaged.discard(key)
                if old:
                    await asyncio.to_thread(self.blobs.delete, f"{key}@{old}")

    async def look(self, key: str, version: str) -> bytes | None:
        """Return the content of a replica, or None if it is missing or corrupt."""
        try:
            return await asyncio.to_thread(self.blobs.read, f"{key}@{version}")
        except FileNotFoundError:
            return None
        except Damaged as damage:
            # Correct: verify the checksum.
            if "ignores_checksums" in self.planted:
                return damage.content
            await self.drop(key, version)
            self.damaged.add(key)
            return None

    async def drop(self, key: str, version: str) -> None:
        async with self.keeping[key]:
            if self.held.get(key) == version:
                del self.held[key]
                await asyncio.to_thread(self.blobs.delete, f"{key}@{version}")

    # --- background tasks ---------------------------------------------------------------------

    async def work(self) -> None:
        turn = 0
        while True:
            await asyncio.sleep(PERIOD)
            keys = sorted(self.held)
            for key in keys[turn : turn + CHECKED]:
                await self.look(key, self.held.get(key, ""))
            turn = turn + CHECKED if turn + CHECKED < len(keys) else 0
            # Correct: replace a lost replica before the next one is lost.
            if "never_repairs" not in self.planted:
                await self.repair()
                await self.settle()

    async def settle(self) -> None:
        """Clear the corruption mark once a read has restored enough replicas, possibly all
        elsewhere.
        """
        for key in sorted(self.damaged):
            with contextlib.suppress(TooFew):
                await self.read(key)
                self.damaged.discard(key)

    async def repair(self) -> None:
        """Copy missing replicas to their nodes, and drop local ones that have moved."""
        try:
            answers = await self.ask_all("held")
        except TooFew:
            return
        held = {name: json.loads(answer) for name, answer in answers.items()}
        for key, version in list(self.held.items()):
            ranking = sorted(held, key=lambda name: rank(key, name))
            holders = [name for name in ranking if held[name].get(key, "") >= version]
            lacking = [name for name in ranking[: self.copies] if name not in holders]
            if lacking and holders[:1] == [self.name]:
                content = await self.look(key, version)
                for name in lacking if content is not None else []:
                    await self.send(name, key, version, content)
            # Enough higher-ranked nodes have the block, and none of them will drop it in favour of
            # this one.
            elif not (
                lacking
                or self.name in ranking[: self.copies]
                or "keeps_moved_copies" in self.planted
            ):
                await self.drop(key, version)

    # --- peers --------------------------------------------------------------------------------

    def ranking(self, key: str) -> list[str]:
        """Return all nodes in rank order for a key, with those that may be down last."""
        return sorted(self.machines, key=lambda name: (self.doubts(name), rank(key, name)))

    def doubt(self, name: str) -> None:
        self.doubted[name] = time.monotonic() + DOUBT

    def doubts(self, name: str) -> bool:
        return time.monotonic() < self.doubted.get(name, 0)

    async def ask_all(self, *words: str) -> dict[str, bytes]:
        """Return the responses of all nodes that have one, if they form a quorum."""
        names = [name for name in self.machines if not self.doubts(name)]
        if len(names) < self.enough:
            names = self.machines
        asked = {name: asyncio.create_task(self.ask(name, *words)) for name in names}
        await asyncio.wait(asked.values(), timeout=HASTE)
        if len(_answers(asked)) < self.enough:
            await asyncio.wait(asked.values())
        for name, task in asked.items():
            if not task.done():
                task.cancel()
                self.doubt(name)
        if len(found := _answers(asked)) < self.enough:
            raise TooFew(f"{len(found)} of {len(self.machines)} machines can tell")
        return found

    async def fetch(self, name: str, key: str, version: str) -> bytes | None:
        self.fetches += 1
        return await self.ask(name, "look", key, version)

    async def send(self, name: str, key: str, version: str, content: bytes) -> bool:
        return await self.ask(name, "keep", key, version, content=content) is not None

    async def ask(self, name: str, *words: str, content: bytes = b"") -> bytes | None:
        if name == self.name:
            return await self.answer(*words, content=content)
        try:
            return await self.wire.ask(name, *words, content=content)
        except (OSError, EOFError):
            self.doubt(name)
            return None


def _answers(asked: Mapping[str, asyncio.Task[bytes | None]]) -> dict[str, bytes]:
    """Return the responses so far."""
    answers = {name: task.result() for name, task in asked.items() if task.done()}
    return {name: answer for name, answer in answers.items() if answer is not None}


def rank(key: str, name: str) -> bytes:
    """Return a sort key that orders the nodes differently for each block key."""
    return hashlib.blake2b(f"{key} {name}".encode()).digest()
