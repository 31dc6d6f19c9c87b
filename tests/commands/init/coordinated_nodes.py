"""Clusters whose nodes keep no files and never talk to each other, and the store that joins them.

Each has a bug that is common with a lease, a lock or a watch. `MODE=fix` corrects it.
"""

import asyncio
import contextlib
import json
import os
from itertools import count

LEASE, TIMEOUT, POLL = 3.0, 0.5, 0.25
LOST = (OSError, TimeoutError, ValueError)


def has_bug():
    return os.environ["MODE"] == "bug"


def now():
    return asyncio.get_running_loop().time()


class Store:
    def __init__(self):
        self.leases, self.values, self.events, self.queue, self.runs = {}, {}, [], [], []

    def holder(self, name):
        owner, end = self.leases.get(name, (None, 0))
        return owner if now() < end else None

    def hold(self, name, owner):
        if self.holder(name) in (None, owner):
            self.leases[name] = owner, now() + LEASE
        return self.holder(name) == owner

    def permits(self, fence):
        """A fence is a lease with its owner. A change without one is always accepted."""
        return fence is None or self.holder(fence[0]) == fence[1]

    def put(self, key, value, fence=None):
        if self.permits(fence):
            self.values[key] = value
            self.events.append((key, value))
        return self.permits(fence)

    def snapshot(self):
        return {k: v for k, v in self.values.items() if v is not None}, len(self.events)

    def changes(self, since):
        return self.events[since:]

    def submit(self, job):
        self.queue.append(job)

    def take(self, owner):
        return next((each for each in self.queue if self.hold(each, owner)), None)

    def record(self, job, fence):
        if self.permits(fence) and not (fence and job in self.runs):
            self.runs.append(job)
            self.queue = [each for each in self.queue if each != job]

    def all_runs(self):
        return self.runs


async def store(node):
    state = Store()

    async def handle(reader, writer):
        with contextlib.suppress(*LOST), contextlib.closing(writer):
            command, *arguments = json.loads(await reader.readline())
            writer.write(json.dumps(getattr(state, command)(*arguments)).encode())

    await (await asyncio.start_server(handle, node.ip, 6379)).serve_forever()


async def ask(*words):
    async with asyncio.timeout(TIMEOUT):
        reader, writer = await asyncio.open_connection("redis.test", 6379)
        with contextlib.closing(writer):
            writer.write(json.dumps(words).encode() + b"\n")
            return json.loads(await reader.read())


async def serve(node, answer, work):
    """Answer HTTP requests, and do some work again and again."""

    async def handle(reader, writer):
        with contextlib.suppress(OSError, asyncio.IncompleteReadError), contextlib.closing(writer):
            while head := (await reader.readuntil(b"\r\n\r\n")).decode():
                length = head.lower().partition("content-length:")[2].split()[:1] or [0]
                body = (await reader.readexactly(int(length[0]))).decode()
                method, path = head.split()[:2]
                try:
                    status, text = await answer(method, path.rpartition("/")[2], body)
                except LOST:
                    status, text = 500, "the store is away"
                reply = f"HTTP/1.1 {status} X\r\nContent-Length: {len(text)}\r\n\r\n{text}"
                writer.write(reply.encode())

    with contextlib.closing(await asyncio.start_server(handle, node.ip, node.ports["http"])):
        while True:
            with contextlib.suppress(*LOST):
                await work()
            await asyncio.sleep(POLL)


async def ids(node):
    """The holder of a lease counts. Bug: it counts on until it hears of another holder."""
    numbers, fence = None, None if has_bug() else ("leader", node.name)

    async def lead():
        nonlocal numbers
        if not await ask("hold", "leader", node.name):
            numbers = None
        elif numbers is None:
            numbers = count((await ask("snapshot"))[0].get("last", 0) + 1)

    async def answer(method, name, body):
        if numbers is None:
            return 503, "not the leader"
        number = next(numbers)
        if has_bug():
            with contextlib.suppress(*LOST):
                await ask("put", "last", number)
        elif not await ask("put", "last", number + 100, fence):
            return 503, "not the leader"
        return 200, str(number)

    await serve(node, answer, lead)


async def keys(node):
    """Reads come from a watched copy. Bug: after a lost watch, the copy keeps deleted keys."""
    copy, revision = {}, None

    async def watch():
        nonlocal copy, revision
        known, revision = revision, None
        if known is None:
            values, revision = await ask("snapshot")
            copy = copy | values if has_bug() else values
        else:
            changes = await ask("changes", known)
            copy, revision = copy | dict(changes), known + len(changes)

    async def answer(method, key, body):
        if method == "GET":
            return (404, "") if copy.get(key) is None else (200, copy[key])
        await ask("put", key, body if method == "PUT" else None)
        return 200, ""

    await serve(node, answer, watch)


async def record(job, lease, node):
    """Repeat until the store is reached. Bug: by then, the lease may have another holder."""
    while True:
        with contextlib.suppress(*LOST):
            return await ask("record", job, None if has_bug() else (lease, node.name))
        await asyncio.sleep(POLL)


async def list_or_submit(method, name, body):
    return 200, json.dumps(await (ask("all_runs") if method == "GET" else ask("submit", body)))


async def jobs(node):
    """A worker locks each job while it runs it."""

    async def work():
        while job := await ask("take", node.name):
            await asyncio.sleep(0.05)
            await record(job, job, node)

    await serve(node, list_or_submit, work)


async def cron(node):
    """The holder of a lease runs a job for each second. Bug: a new holder repeats the last one."""
    done = None

    async def work():
        nonlocal done
        if not await ask("hold", "leader", node.name):
            done = None
            return
        if done is None:
            done = max(await ask("all_runs"), default=0) - has_bug()
        if done < int(now()):
            done += 1
            await record(done, "leader", node)

    await serve(node, list_or_submit, work)
