"""A register whose defects show only under mild conditions, for a short time, or in one field."""

import asyncio
import os
import time

from reference import Service, Status

SLOW = 0.3
LAG = 0.4
STATUS_TIME = 0.6
JAM = 140
MOST_KEYS = 160
ROWS = {
    "omits_field": [{"paid": True, "kind": "a", "size": 1}, {"paid": True}],
    "mistypes_field": [{"paid": True, "kind": 7, "size": "1"}],
}


class Quirky(Service):
    def __init__(self, node):
        super().__init__(node)
        self.values = {}
        self.last_request = self.jammed_at = None
        self.writers = 0

    async def run(self):
        if self.after_restart("starts_slowly"):
            await asyncio.sleep(1)
        await super().run()

    async def on_write(self, key, value):
        if self.has("jams") and await self.is_jammed():
            return Status(500)
        self.values[key] = value, time.monotonic()
        if self.has("fills_up") and len(self.values) > MOST_KEYS:
            os._exit(1)
        return await self.delay()

    async def is_jammed(self):
        """Two overlapping writes leave a lock behind, which expires after a long time."""
        self.writers += 1
        if self.writers > 1 and self.jammed_at is None:
            self.jammed_at = time.monotonic()
        await asyncio.sleep(0.002)
        self.writers -= 1
        return self.jammed_at is not None and time.monotonic() - self.jammed_at < JAM

    async def on_read(self, key):
        value, written = self.values.get(key, (None, 0))
        is_visible = not self.has("lags") or time.monotonic() - written > LAG
        await self.delay()
        return value if is_visible else None

    async def delay(self):
        previous, self.last_request = self.last_request, time.monotonic()
        is_cold = self.has("cools_down") and previous and self.last_request - previous > 0.2
        is_worn = self.has("wears_out") and self.node.name == "n2" and self.elapsed() > 3
        if is_cold or is_worn:
            await asyncio.sleep(SLOW)

    async def on_status(self, key):
        await asyncio.sleep(STATUS_TIME)
        return {"up": True}

    async def on_report(self, key):
        await asyncio.sleep(30)

    async def on_rows(self, key):
        return ROWS[self.behaviour]

    async def on_label(self, key):
        return "box-" + "7" * 60
