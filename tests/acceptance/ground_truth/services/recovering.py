"""A store whose behaviour is a list of traits, such as `breaks=write error=503`.

breaks   what fails after a restart or a disk error: `all`, `key`, or operations, joined by commas
life     the only start of the node that is broken; the first restart begins life 2
until    the seconds after which the outage ends by itself
moment   when it works nevertheless: `requests:N`, `seconds:FROM:TO` or `every:N`
flaps    the seconds for which the port is open and then closed after a restart, as `OPEN:CLOSED`
error    a status, a Redis error, a gRPC code, `lost` or `hang`; `read_error` is that of `read`
noise    errors with or without a fault: `random:PERCENT` or `every:N`
conflicts  the N for which every Nth `enqueue` gets 409
race     the number of requests after which three overlapping ones have the effect of a restart
quota    the number of writes that has that effect
key_quota  the number of writes to a key after which it gets the error
limit    the requests that a rate limiter admits each second
backend  what it does when its connection to BACKEND breaks: `reconnects` or `gives_up`
leads    `always`, or `once` if n1 is the leader only until it restarts
group    what the loss of a peer does: `quorum` works with a majority, `all` cannot write, `wedges`
         never serves again, `resigns` has no leader, `primary` needs n1, and `shards` loses keys
"""

import asyncio
import json
import os
import time
from collections import Counter
from pathlib import Path
from urllib.parse import urlsplit

from reference import FOREVER, Service, Status

_STEPS = ("status", "role", "exit")
"""The requests that only a scenario's steps send. No trait affects them."""


class Recovering(Service):
    def __init__(self, node):
        super().__init__(node)
        self.traits = dict(word.split("=") for word in self.behaviour.split() if "=" in word)
        lives = Path(node.data, "lives")
        self.life = len(lives.read_text()) + 1 if lives.exists() else 1
        lives.write_text("x" * self.life)
        is_hit = self.life > 1 and int(self.traits.get("life", self.life)) == self.life
        self.hit_at = time.monotonic() if is_hit else None
        self.affected = self.in_flight = self.writes = self.enqueues = 0
        self.data = dict(self.recorded())
        self.first_key = next(iter(self.data), None)
        self.tokens, self.refilled = 1.0, time.monotonic()
        self.backend, self.backend_lock = None, asyncio.Lock()
        self.has_given_up = False
        self.exiting = asyncio.Event()
        self.key_writes = Counter()
        self.members = sorted({node.name, *(each.name for each in node.peers)})
        self.lost, self.has_lost = set(), False

    async def run(self):
        if "flaps" in self.traits and self.hit_at:
            await self.flap(*map(float, self.traits["flaps"].split(":")))
        await super().run()

    async def flap(self, open_for, closed_for):
        while self.age() < float(self.traits.get("until", FOREVER)):
            port = self.node.ports["http"]
            server = await asyncio.start_server(self._serve, self.node.address, port)
            await asyncio.sleep(open_for)
            server.close()
            server.close_clients()
            self.expose()
            await asyncio.sleep(closed_for)

    async def watch(self, peer):
        while True:
            await asyncio.sleep(0.5)
            try:
                async with asyncio.timeout(0.3):
                    (await asyncio.open_connection(peer.address, 8000))[1].close()
                self.lost.discard(peer.name)
            except OSError:
                self.lost.add(peer.name)
                self.has_lost = True

    def lacks_peer(self, operation, key):
        return {
            "quorum": 2 * len(self.lost) >= len(self.members),
            "all": self.lost and operation == "write",
            "wedges": self.has_lost or self.life > 1,
            "resigns": self.lost,
            "primary": "n1" in self.lost,
            "shards": self.members[sum(key.encode()) % len(self.members)] in self.lost,
        }.get(self.traits.get("group"))

    async def respond(self, operation, key, body):
        if operation in _STEPS:
            return await super().respond(operation, key, body)
        is_noise = self.is_noise()
        self.writes += operation == "write"
        has_raced = self.in_flight > 1 and self.requests > float(self.traits.get("race", "inf"))
        if has_raced or self.writes > float(self.traits.get("quota", "inf")):
            self.hit_at = self.hit_at or time.monotonic()
        self.in_flight += 1
        await asyncio.sleep(0.005)
        self.in_flight -= 1
        if self.is_limited():
            return Status(429)
        self.key_writes[key] += operation == "write"
        is_used_up = self.key_writes[key] > float(self.traits.get("key_quota", "inf"))
        if self.lacks_peer(operation, key) or (is_used_up and operation == "write"):
            return await self.error(operation)
        has_backend = await self.reaches_backend()
        if self.is_broken(operation, key) and not self.is_good_moment():
            self.expose()
            return await self.error(operation)
        # An app that has given up lacks its dependency in all but its good moments.
        if is_noise or not (has_backend or (self.has_given_up and self.hit_at)):
            return await self.error(operation)
        return await super().respond(operation, key, body)

    def is_broken(self, operation, key):
        if self.hit_at is None or self.age() > float(self.traits.get("until", FOREVER)):
            return False
        parts = self.traits.get("breaks", "").split(",")
        is_torn = "key" in parts and operation == "read" and key == self.first_key
        return self.has_given_up or "all" in parts or operation in parts or is_torn

    def age(self):
        return time.monotonic() - self.hit_at

    def is_good_moment(self):
        self.affected += 1
        match self.traits.get("moment", "").split(":"):
            case "requests", count:
                return self.affected <= int(count)
            case "seconds", start, end:
                return float(start) <= self.age() < float(end)
            case "every", count:
                return self.affected % int(count) == 0
        return False

    def is_noise(self):
        match self.traits.get("noise", "").split(":"):
            case "random", percent:
                return self.random.random() * 100 < int(percent)
            case "every", count:
                return self.requests % int(count) == 0
        return False

    def is_limited(self):
        if "limit" not in self.traits:
            return False
        now = time.monotonic()
        self.tokens = min(2, self.tokens + (now - self.refilled) * int(self.traits["limit"]))
        self.refilled = now
        if self.tokens < 1:
            return True
        self.tokens -= 1
        return False

    async def error(self, operation):
        error = self.traits.get(f"{operation}_error", self.traits.get("error", "500"))
        if error == "hang":
            await asyncio.sleep(FOREVER)
        if error == "lost":
            raise ConnectionResetError
        if error.isdigit():
            return Status(int(error))
        # Most nodes do without it, and each simulated node imports its own copy.
        from protocols import GRPC_STATUSES, REDIS_ERRORS  # noqa: PLC0415

        GRPC_STATUSES[500] = REDIS_ERRORS[500] = error
        return Status(500)

    async def reaches_backend(self):
        """Send a request on the one connection to the dependency, if there is one."""
        if "backend" not in self.traits:
            return True
        async with self.backend_lock:
            if self.has_given_up and self.hit_at:
                return False
            try:
                if self.backend is None:
                    url = urlsplit(os.environ["BACKEND"])
                    self.backend = await asyncio.open_connection(url.hostname, url.port)
                    if self.has_given_up:
                        # A moment counts from the time at which the dependency is back.
                        self.hit_at = time.monotonic()
                reader, writer = self.backend
                writer.write(b"GET /read/any HTTP/1.1\r\n\r\n")
                words = (await reader.readuntil(b"\r\n\r\n")).split()
                await reader.readexactly(int(words[-1]))
            except (OSError, EOFError):
                self.has_given_up |= bool(self.backend) and self.traits["backend"] == "gives_up"
                self.backend = None
                return False
            return words[1] == b"200"

    def recorded(self):
        """A damaged journal ends at its first incomplete line."""
        lines = self._journal.read_text().splitlines(keepends=True)
        return [json.loads(line) for line in lines if line.endswith("\n")]

    async def on_read(self, key):
        return self.data.get(key)

    async def on_write(self, key, value):
        try:
            with self._journal.open("a") as journal:
                journal.write(json.dumps([key, value]) + "\n")
                journal.flush()
                os.fsync(journal.fileno())
        except OSError:
            self.hit_at = self.hit_at or time.monotonic()
            return Status(500)
        self.data[key] = value
        return None

    async def on_enqueue(self, _, value):
        self.enqueues += 1
        return None if self.enqueues % float(self.traits.get("conflicts", "inf")) else Status(409)

    async def on_dequeue(self, _):
        return None

    async def on_page(self, _):
        return "text"

    async def on_export(self, _):
        return Status(501)

    async def on_status(self, code):
        return Status(int(code))

    async def on_role(self, _):
        if group := self.traits.get("group"):
            first = "n1" if group == "primary" else min({*self.members} - self.lost)
            has_resigned = group == "resigns" and self.lost
            return "leader" if self.node.name == first and not has_resigned else "follower"
        leads = self.traits.get("leads") == "always" or self.life == 1
        return "leader" if leads and self.node.name == "n1" else "follower"

    async def on_exit(self, _):
        asyncio.get_running_loop().call_later(0.05, self.exiting.set)


async def main(node):
    service = Recovering(node)
    peers = [each for each in node.peers if "group" in service.traits and each.name != node.name]
    tasks = [asyncio.create_task(each) for each in (service.run(), *map(service.watch, peers))]
    await service.exiting.wait()
    for each in tasks:
        each.cancel()
    raise SystemExit(1)
