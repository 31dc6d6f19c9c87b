"""Transactions over lists at a switchable isolation level, and a bank."""

import asyncio
import time

from reference import Service, Status

STEP = 0.01
"""Each step takes this long at the weak levels, so that transactions interleave."""
LAG = 0.3
ACCOUNTS = 5


class Database(Service):
    def __init__(self, node):
        super().__init__(node)
        self.lists = {}
        """By key: pairs of the commit time and the element."""
        self.commits = []
        """At the level `snapshot`: the time of each commit, its read keys and its written keys."""
        self.balances = {}

    def read(self, key, at):
        return [value for committed, value in self.lists.get(key, ()) if committed <= at]

    def append(self, key, value):
        self.lists.setdefault(key, []).append((time.monotonic(), value))

    async def on_txn(self, _, steps):
        if not self.has("healthy", "aborts_often", "snapshot"):
            self.expose()
        began = time.monotonic()
        if self.has("stale_snapshots") and all(f == "r" for f, _, _ in steps):
            began -= LAG
        in_place = self.has("dirty_writes")
        written, results = [], []
        for f, key, value in steps:
            if self.has("snapshot", "read_committed", "dirty_writes"):
                await asyncio.sleep(self.random.uniform(0, 2 * STEP))
            if f == "r":
                at = began if self.has("snapshot", "stale_snapshots") else time.monotonic()
                value = self.read(key, at) + [v for k, v in written if k == key]
            elif in_place:
                self.append(key, value)
            else:
                written.append((key, value))
            results.append([f, key, value])
        conflict = self.has("snapshot") and any(
            self.read(key, began) != self.read(key, time.monotonic()) for key, _ in written
        )
        aborted = self.has("aborts_often", "shows_aborted") and self.random.random() < 0.3
        if not conflict and (not aborted or self.has("shows_aborted")):
            for key, value in written:
                self.append(key, value)
            if self.has("snapshot"):
                self._expose_write_skew(began, steps)
        return Status(409) if conflict or aborted else results

    def _expose_write_skew(self, began, steps):
        """A short run may have no write skew, and stay serializable despite its snapshots."""
        reads = {key for f, key, _ in steps if f == "r"}
        writes = {key for f, key, _ in steps if f != "r"}
        for committed, other_reads, other_writes in self.commits:
            if committed > began and reads & other_writes and writes & other_reads:
                self.expose()
        self.commits.append((time.monotonic(), reads, writes))

    async def on_transfer(self, source, target, amount):
        self._book(source, -amount)
        if self.has("torn_transfers"):
            await asyncio.sleep(5 * STEP)
        if self.has("forgets_credits") or (
            self.has("loses_credits") and self.random.random() < 0.1
        ):
            self.expose()
        else:
            self._book(target, amount)

    def _book(self, account, amount):
        number = account.rpartition("-")[2]
        self.balances[number] = self.balances.get(number, 0) + amount

    async def on_balances(self, _):
        if sum(self.balances.values()):
            self.expose()
        return {str(n): 10_000 + self.balances.get(str(n), 0) for n in range(ACCOUNTS)}


async def main(node):
    await Database(node).run()
