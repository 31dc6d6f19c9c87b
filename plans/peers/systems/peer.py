"""A peer that sends messages straight to others: each arrives once, and in the order of sending.

Between two peers a message is a line `SENDER NUMBER SIZE` and its body. The receiver answers `+`
for every piece that it gets and `!` for the whole. Who hears nothing for a while connects again and
sends the message again; by its number the receiver knows whether it has it.
"""

from __future__ import annotations

import asyncio
import itertools
import time
from collections import defaultdict, deque
from typing import Any

PIECE = 16 * 1024
PATIENCE = 3.0
"""Seconds of silence after which a connection is given up."""
HASTE = 0.3
"""The same of a planted bug: enough for a network in one room."""
PAUSE = 0.1
"""Seconds between two attempts to connect."""
REMEMBERED = 1000
"""Messages of each sender that are known again."""


class Peer:
    def __init__(self, node: Any) -> None:
        self.name: str = node.name
        self.planted: frozenset[str] = node.planted
        self.peers = {peer.name: (peer.address, peer.ports["peer"]) for peer in node.peers}
        self.patience = HASTE if "hasty" in node.planted else PATIENCE
        # Whoever starts again goes on with higher numbers.
        self.numbers = itertools.count(time.time_ns())
        self.outboxes: dict[str, asyncio.Queue[tuple[int, bytes]]] = {}
        self.inbox: deque[bytes] = deque()
        self.seen: defaultdict[str, deque[int]] = defaultdict(lambda: deque(maxlen=REMEMBERED))
        self.tasks: list[asyncio.Task[None]] = []

    def send(self, to: str, body: bytes) -> None:
        """Take a message over: it will arrive when its receiver can be reached."""
        if to not in self.outboxes:
            self.outboxes[to] = asyncio.Queue()
            self.tasks.append(asyncio.create_task(self.deliver(to)))
        self.outboxes[to].put_nowait((next(self.numbers), body))

    def receive(self) -> bytes | None:
        return self.inbox.popleft() if self.inbox else None

    # --- to others ----------------------------------------------------------------------------

    async def deliver(self, to: str) -> None:
        outbox = self.outboxes[to]
        while True:
            number, body = await outbox.get()
            while not await self.attempt(to, number, body):
                await asyncio.sleep(PAUSE)
                # Right: what comes after a message waits until that has arrived.
                if "to_the_end" in self.planted:
                    outbox.put_nowait((number, body))
                    break

    async def attempt(self, to: str, number: int, body: bytes) -> bool:
        """Send a message on a connection of its own; say whether all of it has arrived."""
        writer = None
        try:
            async with asyncio.timeout(self.patience):
                reader, writer = await asyncio.open_connection(*self.peers[to])
            # Right: a byte is a byte.
            sent = body.hex().encode() if "spells_out" in self.planted else body
            writer.write(f"{self.name} {number} {len(sent)}\n".encode() + sent)
            while True:
                async with asyncio.timeout(self.patience):
                    answer = await reader.read(PIECE)
                if not answer or b"!" in answer:
                    return bool(answer)
        except (OSError, TimeoutError):
            return False
        finally:
            if writer is not None:
                # What is still on its way is of no use any more.
                writer.transport.abort()

    # --- from others --------------------------------------------------------------------------

    async def accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            sender, number, size = (await reader.readline()).decode().split()
            body = bytearray()
            while len(body) < int(size):
                piece = await reader.read(min(PIECE, int(size) - len(body)))
                if not piece:
                    return
                body += piece
                writer.write(b"+")
                # Right: a message is whole when all of it is there, not when a piece is.
                if "one_gulp" in self.planted:
                    break
            self.take(sender, int(number), bytes(body))
            writer.write(b"!")
        except (OSError, ValueError):
            pass
        finally:
            writer.close()

    def take(self, sender: str, number: int, body: bytes) -> None:
        # Right: what comes a second time, because the answer got lost, is known already.
        if number not in self.seen[sender] or "forgets_numbers" in self.planted:
            self.seen[sender].append(number)
            self.inbox.append(
                bytes.fromhex(body.decode()) if "spells_out" in self.planted else body
            )
