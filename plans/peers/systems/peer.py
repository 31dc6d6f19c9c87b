"""A peer that sends messages directly to others, exactly once and in order.

On the wire, a message is a line `SENDER NUMBER SIZE` and its body. The receiver responds with `+`
for every chunk and `!` for the complete message. After a timeout, the sender reconnects and
retransmits. The receiver detects duplicates by their number.
"""

from __future__ import annotations

import asyncio
import itertools
import time
from collections import defaultdict, deque
from typing import Any

PIECE = 16 * 1024
PATIENCE = 3.0
"""Seconds of silence after which a connection is closed."""
HASTE = 0.3
"""The timeout of the planted bug, which suffices only on a LAN."""
PAUSE = 0.1
"""Seconds between two attempts to connect."""
REMEMBERED = 1000
"""The number of messages per sender that are remembered for deduplication."""


class Peer:
    def __init__(self, node: Any) -> None:
        self.name: str = node.name
        self.planted: frozenset[str] = node.planted
        self.peers = {peer.name: (peer.ip, peer.ports["peer"]) for peer in node.peers}
        self.patience = HASTE if "short_timeout" in node.planted else PATIENCE
        # A restarted peer continues with higher numbers.
        self.numbers = itertools.count(time.time_ns())
        self.outboxes: dict[str, asyncio.Queue[tuple[int, bytes]]] = {}
        self.inbox: deque[bytes] = deque()
        self.seen: defaultdict[str, deque[int]] = defaultdict(lambda: deque(maxlen=REMEMBERED))
        self.tasks: list[asyncio.Task[None]] = []

    def send(self, to: str, body: bytes) -> None:
        """Queue a message, which is delivered when its receiver is reachable."""
        if to not in self.outboxes:
            self.outboxes[to] = asyncio.Queue()
            self.tasks.append(asyncio.create_task(self.deliver(to)))
        self.outboxes[to].put_nowait((next(self.numbers), body))

    def receive(self) -> bytes | None:
        return self.inbox.popleft() if self.inbox else None

    # --- sending ------------------------------------------------------------------------------

    async def deliver(self, to: str) -> None:
        outbox = self.outboxes[to]
        while True:
            number, body = await outbox.get()
            while not await self.attempt(to, number, body):
                await asyncio.sleep(PAUSE)
                # Correct: later messages wait until this one is delivered.
                if "requeues_out_of_order" in self.planted:
                    outbox.put_nowait((number, body))
                    break

    async def attempt(self, to: str, number: int, body: bytes) -> bool:
        """Send a message on its own connection, and return whether all of it arrived."""
        writer = None
        try:
            async with asyncio.timeout(self.patience):
                reader, writer = await asyncio.open_connection(*self.peers[to])
            # Correct: send the bytes without encoding overhead.
            sent = body.hex().encode() if "doubles_message_size" in self.planted else body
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
                # Data that is still in flight is no longer useful.
                writer.transport.abort()

    # --- receiving ----------------------------------------------------------------------------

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
                # Correct: a message is complete only when all of its chunks have arrived.
                if "first_chunk_only" in self.planted:
                    break
            self.take(sender, int(number), bytes(body))
            writer.write(b"!")
        except (OSError, ValueError):
            pass
        finally:
            writer.close()

    def take(self, sender: str, number: int, body: bytes) -> None:
        # Correct: drop a duplicate, which arrives when an acknowledgement was lost.
        if number not in self.seen[sender] or "no_dedup" in self.planted:
            self.seen[sender].append(number)
            self.inbox.append(
                bytes.fromhex(body.decode()) if "doubles_message_size" in self.planted else body
            )
