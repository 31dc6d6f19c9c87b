"""A replicated store of blocks: each is on three machines, and is checked whenever it is read.

No leader. The copies of a block belong on the three machines that rank first for its key among
those that answer. A write is acknowledged when three machines have synced it; so whoever hears of
all machines but two, itself included, hears of the newest version. A read hands on what too few
have before it answers. What rots on a disk, and what is lost with a machine, is copied again.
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
"""Seconds that another machine may take."""
HASTE = 0.1
"""Seconds that it may take when others have said enough."""
DOUBT = 1.0
"""Seconds for which one that did not answer is not asked again."""
PERIOD = 1.0
"""Seconds between two looks at what should be copied."""
CHECKED = 20
"""Copies that are read each time to see whether they are still right."""


class TooFew(Exception):
    """Not enough machines answer to be sure."""


class Volume:
    """One machine of the store."""

    def __init__(self, node: Any) -> None:
        self.name: str = node.name
        self.planted: frozenset[str] = node.planted
        self.machines = [peer.name for peer in node.peers]
        self.wire = Wire({p.name: (p.address, p.ports["peer"]) for p in node.peers}, PATIENCE)
        # Right: any so many machines have one among them that has the newest version.
        self.enough = 1 if "asks_one" in node.planted else len(self.machines) - COPIES + 1
        self.copies = 2 if "two_will_do" in node.planted else COPIES
        self.blobs = Blobs(Path(node.data, "blocks"))
        self.held: dict[str, str] = {}
        """The version that this machine has of each block."""
        for name in self.blobs.names():
            key, version = name.rsplit("@", 1)
            self.held[key] = max(version, self.held.get(key, ""))
        self.damaged: set[str] = set()
        """Blocks of which it had a version, and cannot say which."""
        self.writing: defaultdict[str, asyncio.Lock] = defaultdict(asyncio.Lock)
        self.keeping: defaultdict[str, asyncio.Lock] = defaultdict(asyncio.Lock)
        self.doubted: dict[str, float] = {}
        self.reads = self.fetches = 0

    # --- what clients ask for -----------------------------------------------------------------

    async def read(self, key: str) -> bytes | None:
        self.reads += 1
        while versions := await self.versions(key):
            newest = max(versions.values())
            holders = [name for name, version in versions.items() if version == newest]
            # Right: one copy is enough, where it is what was written.
            if "reads_all" in self.planted:
                await asyncio.gather(*(self.fetch(name, key, newest) for name in holders))
            # Its own copy first, for it is the nearest.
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
        """Return which version each machine has, of those that answer and have one."""
        answers = await self.ask_all("version", key)
        return {name: version.decode() for name, version in answers.items() if version}

    async def spread(self, key: str, version: str, content: bytes, holders: list[str]) -> None:
        """See to it that enough machines have a version."""
        others = [name for name in self.ranking(key) if name not in holders]
        missing = self.copies - len(holders)
        while missing > 0:
            asked, others = others[:missing], others[missing:]
            if not asked:
                raise TooFew(f"{missing} of {self.copies} copies found no place")
            missing -= sum(
                await asyncio.gather(*(self.send(name, key, version, content) for name in asked))
            )

    # --- what this machine has ----------------------------------------------------------------

    async def answer(
        self, what: str, key: str = "", version: str = "", *, content: bytes = b""
    ) -> bytes | None:
        """Answer a question, of this machine or of another one; None if there is nothing to say."""
        match what:
            case "version":
                # Right: who has a damaged copy does not know what it had, nor that it had none.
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
        """Return the content of a copy, or None if it is not there, or no longer right."""
        try:
            return await asyncio.to_thread(self.blobs.read, f"{key}@{version}")
        except FileNotFoundError:
            return None
        except Damaged as damage:
            # Right: what is on the disk is what was written.
            if "trusts_disks" in self.planted:
                return damage.content
            await self.drop(key, version)
            self.damaged.add(key)
            return None

    async def drop(self, key: str, version: str) -> None:
        async with self.keeping[key]:
            if self.held.get(key) == version:
                del self.held[key]
                await asyncio.to_thread(self.blobs.delete, f"{key}@{version}")

    # --- what goes on by itself ---------------------------------------------------------------

    async def work(self) -> None:
        turn = 0
        while True:
            await asyncio.sleep(PERIOD)
            keys = sorted(self.held)
            for key in keys[turn : turn + CHECKED]:
                await self.look(key, self.held.get(key, ""))
            turn = turn + CHECKED if turn + CHECKED < len(keys) else 0
            # Right: a copy that is lost is made again before the next one is.
            if "never_repairs" not in self.planted:
                await self.repair()
                await self.settle()

    async def settle(self) -> None:
        """Forget damage once a read has seen to enough copies: nobody may owe this machine one."""
        for key in sorted(self.damaged):
            with contextlib.suppress(TooFew):
                await self.read(key)
                self.damaged.discard(key)

    async def repair(self) -> None:
        """Copy what is missing where it belongs, and drop what others have in its place."""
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
            # Enough that rank before this one have it, and none of those will drop it for this one.
            elif not (lacking or self.name in ranking[: self.copies] or "hoards" in self.planted):
                await self.drop(key, version)

    # --- other machines -----------------------------------------------------------------------

    def ranking(self, key: str) -> list[str]:
        """Return all machines, the best for a key first, and last those that may be down."""
        return sorted(self.machines, key=lambda name: (self.doubts(name), rank(key, name)))

    def doubt(self, name: str) -> None:
        self.doubted[name] = time.monotonic() + DOUBT

    def doubts(self, name: str) -> bool:
        return time.monotonic() < self.doubted.get(name, 0)

    async def ask_all(self, *words: str) -> dict[str, bytes]:
        """Return the answers of all machines that have one, if they are enough to be sure."""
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
    """Return what has been answered so far."""
    answers = {name: task.result() for name, task in asked.items() if task.done()}
    return {name: answer for name, answer in answers.items() if answer is not None}


def rank(key: str, name: str) -> bytes:
    """Return what puts the machines into an order that is another one for each key."""
    return hashlib.blake2b(f"{key} {name}".encode()).digest()
