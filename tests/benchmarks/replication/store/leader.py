"""One term of leadership: replication, commitment, reads and membership changes."""

from __future__ import annotations

import asyncio
import time
from contextlib import suppress
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from .log import Entry
from .machine import Response
from .settings import Bug

if TYPE_CHECKING:
    from .replica import Replica

HEARTBEAT = 0.1
QUORUM_TIMEOUT = 2.0
RING_TIMEOUT = 2.0


@dataclass
class Progress:
    """What the leader knows about a follower."""

    next_index: int
    matched: int = 0
    confirmed_read: int = 0
    heard_at: float = field(default_factory=lambda: time.monotonic())
    fed_at: float = 0.0
    has_work: asyncio.Event = field(default_factory=asyncio.Event)


class Leader:
    def __init__(self, replica: Replica) -> None:
        self.replica = replica
        self.log = replica.log
        self.first_index = self.log.last + 1
        self.followers = {name: Progress(self.first_index) for name in replica.peers}
        self.writes: dict[int, asyncio.Future] = {}
        self.reads: dict[int, asyncio.Future] = {}
        self.last_read = 0
        for name in self.followers:
            replica.tasks.create_task(self._replicate(name))

    def propose(self, command: list) -> asyncio.Future[Response]:
        index = self.log.last + 1
        self.log.put(index, Entry(self.log.term, command))
        response = self.writes[index] = asyncio.Future()
        if self.replica.bug is Bug.NEVER_REPLICATES or (
            self.replica.bug is Bug.UNILATERAL_MEMBERSHIP and command[0] == "members"
        ):
            self.replica.commit(index)
        self._wake_followers()
        self._advance()
        return response

    def confirm(self) -> asyncio.Future[bool]:
        """Ask a majority whether this node still leads, so that its state is current."""
        self.last_read += 1
        confirmed = self.reads[self.last_read] = asyncio.Future()
        self._wake_followers()
        self._advance()
        return confirmed

    async def change_members(self, members: set[str]) -> Response:
        # Majorities overlap only if changes commit one by one, after an entry of this term.
        if self.replica.applied < max([self.first_index, *self.log.memberships]):
            return 503, "an earlier change is not committed"
        if not members:
            return 409, "the last member cannot leave"
        return await self.propose(["members", sorted(members)])

    def must_resign(self) -> bool:
        if self.replica.name not in self.log.members + self.log.members_at(self.replica.applied):
            return True
        now = time.monotonic()
        return now - self._reached_by_majority("heard_at", own=now) > QUORUM_TIMEOUT

    def abandon_requests(self) -> None:
        for response in self.writes.values():
            response.set_result((504, "leadership was lost, so the outcome is unknown"))
        for confirmed in self.reads.values():
            confirmed.set_result(False)

    def _wake_followers(self) -> None:
        for progress in self.followers.values():
            progress.has_work.set()

    def _reached_by_majority(self, measure: str, own):
        values = [
            own if name == self.replica.name else getattr(self.followers[name], measure)
            for name in self.log.members
        ]
        return sorted(values, reverse=True)[len(values) // 2]

    def _advance(self) -> None:
        index = self._reached_by_majority("matched", own=self.log.last)
        if index >= self.first_index:
            self.replica.commit(index)
        if self.replica.applied >= self.first_index:
            confirmed = self._reached_by_majority("confirmed_read", own=self.last_read)
            for number in [each for each in self.reads if each <= confirmed]:
                self.reads.pop(number).set_result(True)

    async def _replicate(self, name: str) -> None:
        progress = self.followers[name]
        while self.replica.leader is self:
            progress.has_work.clear()
            if name in self.log.members and await self._update(name):
                with suppress(TimeoutError):
                    async with asyncio.timeout(HEARTBEAT):
                        await progress.has_work.wait()
            else:
                await asyncio.sleep(HEARTBEAT)

    async def _update(self, name: str) -> bool:
        """Send a follower what it lacks, and return whether it has answered in this term."""
        progress = self.followers[name]
        last_read = self.last_read
        reply = await self.replica.call(name, self._next_message(name))
        if reply is None or self.replica.leader is not self:
            return False
        progress.heard_at = time.monotonic()
        progress.confirmed_read = last_read
        if "matched" in reply:
            progress.matched = reply["matched"]
            progress.next_index = progress.matched + 1
            if not reply["accepted"]:
                progress.has_work.set()
        self._advance()
        return True

    def _next_message(self, name: str) -> dict:
        if self.replica.bug is Bug.NEVER_REPLICATES or (
            self.replica.bug is Bug.RING_REPLICATION and self._waits_for_ring(name)
        ):
            return {"type": "heartbeat"}
        progress = self.followers[name]
        progress.fed_at = time.monotonic()
        message = {"type": "append", "commit": self.replica.applied}
        previous = min(progress.next_index - 1, self.log.last)
        if previous < self.log.snapshot.last_index:
            message["snapshot"] = self.log.snapshot
            previous = self.log.snapshot.last_index
        message["previous"] = [previous, self.log.term_at(previous)]
        message["entries"] = self.log.after(previous)
        return message

    def _waits_for_ring(self, name: str) -> bool:
        """Tell whether entries are stuck at the leader's successor, which should pass them on."""
        ring = sorted({*self.log.members, self.replica.name})
        successor = ring[(ring.index(self.replica.name) + 1) % len(ring)]
        progress = self.followers[name]
        return (
            name != successor
            and self.followers[successor].matched <= progress.matched
            and time.monotonic() < progress.fed_at + RING_TIMEOUT
        )
