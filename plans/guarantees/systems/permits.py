"""A semaphore service with three permits."""

from __future__ import annotations

import asyncio
from typing import Any

from semaphore import PERMITS
from serving import Refused, serve


class Permits:
    def __init__(self, planted: frozenset[str]) -> None:
        self.planted = planted
        self.taken = 0

    async def take(self) -> bool:
        if self.taken == PERMITS:
            raise Refused("all are out")
        # Correct: the check and the acquisition are atomic.
        if "racy_acquire" in self.planted:
            await asyncio.sleep(0.01)
        self.taken += 1
        return True

    async def give(self) -> bool:
        # Correct: only a granted permit can be released.
        if self.taken == 0 and "unchecked_release" not in self.planted:
            raise Refused("none is out")
        self.taken -= 1
        return True


async def main(node: Any) -> None:
    """Grant permits until stopped."""
    await serve(node, Permits(node.planted))
