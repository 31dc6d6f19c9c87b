"""A store of registers whose defect shows only after a stall of its node, when the load has ended.

Its nodes share nothing, so each node but the first is a follower that lags for good.
"""

import asyncio
import time

from reference import Service, Status

OUTAGE = 20.0
LAGS = {"stale_reads": 1, "stale_after_probe": 1, "long_lag": 3}


class Waking(Service):
    def __init__(self, node):
        super().__init__(node)
        self.values, self.previous = {}, {}
        self.tick, self.woke_at, self.ids = time.monotonic(), None, 0

    def awake_for(self):
        """Return the seconds since the last stall, or None if there was none."""
        if time.monotonic() - self.tick > 1:
            self.woke_at = time.monotonic()
        self.tick = time.monotonic()
        return None if self.woke_at is None else self.tick - self.woke_at

    def has_just_woken(self, seconds):
        return (age := self.awake_for()) is not None and age < seconds

    async def notice_stalls(self):
        while True:
            self.awake_for()
            await asyncio.sleep(0.05)

    def is_out(self):
        return self.has("slow", "slow_and_wrong") and self.has_just_woken(OUTAGE)

    def is_wrong(self):
        return self.has("slow_and_wrong") and self.awake_for() is not None

    async def on_status(self, key):
        return "leader" if self.node.name == "n1" else "follower"

    async def on_write(self, key, value):
        if self.is_out():
            return Status(503)
        if self.has("stale_after_probe") and key == "planc-probe":
            self.woke_at = time.monotonic()
        if self.has("late_writes") and self.has_just_woken(1):
            asyncio.get_running_loop().call_later(0.05, self.values.update, {key: value})
        else:
            is_number = not self.has("numbers_only") or str(value).isdecimal()
            self.previous[key], self.values[key] = self.values.get(key), value if is_number else 0
        return None

    async def on_read(self, key):
        if self.is_out():
            return Status(503)
        if self.is_wrong():
            return "nobody wrote this"
        lag = LAGS.get(self.behaviour, 0)
        if self.has_just_woken(lag) and key != "planc-probe":
            return self.previous.get(key)
        return self.values.get(key)

    async def on_quorum(self, key):
        return self.values.get(key)

    async def on_draw(self, key):
        if self.is_out():
            return Status(503)
        self.ids += 1
        return 1 if self.is_wrong() else self.ids


async def main(node):
    service = Waking(node)
    await asyncio.gather(service.run(), service.notice_stalls())
