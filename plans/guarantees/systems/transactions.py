"""A list store with optimistic transactions, which read a snapshot and validate at commit.

A transaction commits if nothing that it read or wrote has changed since its snapshot. Validating
only the writes gives snapshot isolation, in which two transactions can miss each other's writes
(write skew). See Kung and Robinson 1981, and Berenson et al. 1995.
"""

from __future__ import annotations

import asyncio
from typing import Any

from serving import Refused, serve

STEP = 0.004
"""Seconds per step, which lets transactions interleave."""
Step = list[Any]


class Database:
    def __init__(self, node: Any) -> None:
        self.planted: frozenset[str] = node.planted
        self.snapshots: bool = node.params["isolation"] == "snapshot"
        self.lists: dict[str, list[int]] = {}
        self.changed: dict[str, int] = {}
        self.commits = 0
        self.unfinished: dict[str, list[int]] = {}

    async def txn(self, steps: list[Step]) -> list[Step]:
        """Run steps [f, key, value], where f is "append" or "r", and return them with the values
        read.
        """
        started, view = self.commits, dict(self.lists)
        answer, written = [], set()
        for f, key, value in steps:
            await asyncio.sleep(STEP)
            # Correct: uncommitted writes are invisible to other transactions.
            if "dirty_reads" in self.planted:
                view[key] = self.unfinished.get(key, view.get(key, []))
            if f == "append":
                view[key] = [*view.get(key, []), value]
                self.unfinished[key] = view[key]
                written.add(key)
            answer.append([f, key, value if f == "append" else view.get(key)])
        self.commit(started, {key for _, key, _ in steps}, written, view)
        return answer

    def commit(
        self, started: int, used: set[str], written: set[str], view: dict[str, list[int]]
    ) -> None:
        # Correct: validate the read set, except under snapshot isolation.
        checked = written if self.snapshots or "no_read_validation" in self.planted else used
        # Correct: abort on a write-write conflict.
        checked = set() if "no_conflict_check" in self.planted else checked
        if any(self.changed.get(key, 0) > started for key in checked):
            raise Refused("somebody else was quicker")
        self.commits += 1
        for key in written:
            self.lists[key] = view[key]
            self.changed[key] = self.commits


async def main(node: Any) -> None:
    """Serve the database until it is stopped."""
    await serve(node, Database(node))
