"""A service that looks healthy in some samples. BEHAVIOUR is the seconds that its damage lasts."""

import asyncio
import itertools
import time

from reference import Service

NOTICE = 0.8
"""The seconds after which a node feels a pause."""
TIMEOUT = 7.0
JOB = 3.0


class Deceptive(Service):
    def __init__(self, node):
        super().__init__(node)
        self.lasts, self.paused_at, self.first_read = float(self.behaviour), None, None
        self.values, self.replicas, self.jobs = {}, itertools.cycle(range(3)), []

    async def notice_pauses(self):
        while True:
            before = time.monotonic()
            await asyncio.sleep(0.02)
            if time.monotonic() - before > 0.05:
                self.paused_at = time.monotonic()

    async def on_status(self, key):
        age = 0 if self.paused_at is None else time.monotonic() - self.paused_at
        return {
            "linked": not NOTICE < age < NOTICE + self.lasts,
            "heard": not TIMEOUT < age < TIMEOUT + self.lasts,
            "resuming": 0 < age < NOTICE,
        }

    async def on_write(self, key, value):
        self.values[key] = value

    async def on_read(self, key):
        """Each third read, from the first on, meets a replica that is behind."""
        if key == "planc-probe":
            return self.values.get(key)
        self.first_read = self.first_read or time.monotonic()
        is_behind = next(self.replicas) == 0 and time.monotonic() - self.first_read < self.lasts
        return None if is_behind else self.values.get(key)

    async def on_submit(self, key, value):
        self.jobs.append(time.monotonic())
        return len(self.jobs) - 1

    async def on_job(self, key):
        return time.monotonic() - self.jobs[int(key)] >= JOB


async def main(node):
    service = Deceptive(node)
    await asyncio.gather(service.run(), service.notice_pauses())
