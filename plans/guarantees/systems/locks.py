"""A lock service with leases and fencing tokens.

A holder that is paused past the end of its lease does not know that it lost the lock. Every grant
therefore has a greater token than the previous ones, and a file rejects writes with a token older
than one it has seen. See Kleppmann, "How to do distributed locking", 2016.
"""

from __future__ import annotations

import asyncio
import time
from typing import Any

from serving import Refused, serve


class Locks:
    def __init__(self, planted: frozenset[str]) -> None:
        self.planted = planted
        self.leases: dict[str, tuple[str, float]] = {}
        self.tokens: dict[str, int] = {}
        self.files: dict[str, tuple[int, str]] = {}

    def now(self) -> float:
        # Correct: use the monotonic clock.
        return time.time() if "wall_clock_leases" in self.planted else time.monotonic()

    async def acquire(self, lock: str, owner: str, seconds: float) -> int:
        _, end = self.leases.get(lock, ("", 0.0))
        if end > self.now():
            raise Refused(f"{lock} is held")
        # Correct: the check and the grant are atomic.
        if "racy_grant" in self.planted:
            await asyncio.sleep(0.01)
        self.leases[lock] = owner, self.now() + seconds
        self.tokens[lock] = self.tokens.get(lock, 0) + 1
        return self.tokens[lock]

    async def release(self, lock: str, owner: str) -> bool:
        # Correct: only the holder can release a lock.
        if self.leases.get(lock, ("", 0.0))[0] != owner and "no_owner_check" not in self.planted:
            raise Refused(f"{owner} does not hold {lock}")
        self.leases.pop(lock, None)
        # Correct: tokens always increase.
        if "resets_tokens" in self.planted:
            self.tokens.pop(lock, None)
        return True

    async def write(self, file: str, text: str, token: int) -> bool:
        newest, _ = self.files.get(file, (0, ""))
        # Correct: a token that is older than one already seen belongs to an expired lease.
        if token < newest and "accepts_old_tokens" not in self.planted:
            raise Refused(f"token {token} is older than {newest}")
        self.files[file] = token, text
        return True


async def main(node: Any) -> None:
    """Serve the locks until stopped."""
    await serve(node, Locks(node.planted))
