"""A table on n1, of which every node serves a copy. The behaviour applies to the copy on n3."""

import asyncio
import itertools
import json
import time

from reference import FOREVER, Service, Status


class Copies(Service):
    def __init__(self, node):
        super().__init__(node)
        self.rows, self.reads, self.documents, self.merged = {}, itertools.count(), {}, {}
        self.started = time.monotonic()

    @property
    def refuses(self):
        return self.has("followers_refuse") and self.node.name != "n1"

    async def on_place(self, _, value):
        if self.refuses:
            return Status(503)
        self.rows[value] = time.monotonic()
        return None

    async def on_table(self, age):
        return [row for row, at in self.rows.items() if at + int(age or 0) <= time.monotonic()]

    async def on_copy(self, primary):
        if self.refuses:
            return Status(503)
        behaviour = self.behaviour if self.node.name == "n3" else ""
        if behaviour.isdigit():
            return Status(int(behaviour))
        if behaviour.startswith("warms_up") and time.monotonic() < self.started + 20:
            return Status(503)
        if behaviour == "hangs":
            await asyncio.sleep(FOREVER)
        reader, writer = await asyncio.open_connection(primary, self.node.ports["http"])
        age = {"lags": 2, "lags_long": 4, "stale": FOREVER, "warms_up_stale": FOREVER}.get(
            behaviour, 0
        )
        writer.write(b"GET /table/%d HTTP/1.1\r\n\r\n" % age)
        await reader.readuntil(b"\r\n\r\n")
        rows = json.loads(await reader.readuntil(b"}"))["value"]
        writer.close()
        return rows

    async def on_balanced(self, path):
        """Answer as a balancer whose replicas take turns. One of them has an old copy."""
        period, phase, source, *row = path.split("/")
        is_old = next(self.reads) % int(period) == int(phase) and source == "copy"
        rows = await self.on_table((FOREVER if self.has("stale") else 2) if is_old else 0)
        if not row:
            return rows
        return int(row[0]) if int(row[0]) in rows or row != ["1"] else Status(404)

    async def on_put(self, key, value):
        self.documents[key] = value
        self.merged[key] = self.merged.get(key, {}) | value

    async def on_hold(self, key):
        await self.on_put(key, self.documents[key] | {"blocked": True})

    async def on_free(self, key):
        del self.documents[key]["blocked"]

    async def on_stored(self, key):
        return self.documents[key]

    async def on_cached(self, key):
        return (self.merged if self.has("stale") else self.documents)[key] | {"link": key}


async def main(node):
    await Copies(node).run()
