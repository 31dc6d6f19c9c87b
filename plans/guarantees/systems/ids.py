"""An id generator without coordination. An id is a time, a node and a sequence number."""

from __future__ import annotations

import time
from typing import Any

from serving import serve

NODES = 16
PER_MILLISECOND = 64


class Ids:
    def __init__(self, node: Any) -> None:
        self.planted: frozenset[str] = node.planted
        # Correct: each node has a unique number.
        self.number = 0 if "same_node_number" in self.planted else node.index
        self.moment = 0
        self.within = 0

    async def issue(self) -> int:
        now = int(time.time() * 1000)
        # Correct: never reuse a timestamp when the clock is set back.
        if now > self.moment or (now < self.moment and "reuses_timestamps" in self.planted):
            self.moment, self.within = now, 0
        else:
            self.within += 1
            if self.within == PER_MILLISECOND:
                self.moment, self.within = self.moment + 1, 0
        return (self.moment * NODES + self.number) * PER_MILLISECOND + self.within


async def main(node: Any) -> None:
    """Issue ids until stopped."""
    await serve(node, Ids(node))
