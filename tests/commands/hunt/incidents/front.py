"""Small services over HTTP. Each has one bug if its parameter `broken` is true."""

import asyncio
import contextlib
import json
import os
import signal
import time

LINK_ERRORS = (OSError, asyncio.IncompleteReadError)
LEASE = 2.0


async def _body(reader, head):
    size = int(head.lower().partition(b"content-length:")[2].partition(b"\r")[0] or 0)
    return json.loads(await reader.readexactly(size) or "null")


async def listen(node, answer):
    async def connection(reader, writer):
        with contextlib.suppress(*LINK_ERRORS), contextlib.closing(writer):
            while head := await reader.readuntil(b"\r\n\r\n"):
                method, path, _ = head.decode().split(" ", 2)
                status, value = await answer(method, path[1:], await _body(reader, head))
                text = json.dumps(value).encode()
                writer.write(b"HTTP/1.1 %d -\r\nContent-Length: %d\r\n\r\n" % (status, len(text)))
                writer.write(text)

    return await asyncio.start_server(connection, node.ip, 8000)


async def ask(node, method, key, value=None):
    text = json.dumps(value).encode()
    try:
        async with asyncio.timeout(0.5):
            reader, writer = await asyncio.open_connection(node.params["store"], 8000)
            with contextlib.closing(writer):
                writer.write(f"{method} /{key} HTTP/1.1\r\nContent-Length: {len(text)}".encode())
                writer.write(b"\r\n\r\n" + text)
                head = await reader.readuntil(b"\r\n\r\n")
                return int(head.split()[1]), await _body(reader, head)
    except LINK_ERRORS:
        return 502, None


async def store(node):
    """A healthy store in memory. A version counts from the creation of its key."""
    entries = {}

    async def answer(method, key, value):
        if method == "GET" and not key:
            return 200, entries
        if method == "GET":
            return (200, entries[key]["value"]) if key in entries else (404, None)
        old = entries.pop(key, {"version": 0})
        if method == "PUT":
            entries[key] = {"value": value, "version": old["version"] + 1}
        return 200, None

    await (await listen(node, answer)).serve_forever()


async def retrying(node):
    """The bug: a retry after the status `retried` has lost its body."""

    async def answer(method, key, value):
        for _ in range(3):
            status, result = await ask(node, method, key, value)
            if status in (200, 404, 502):
                return status, result
            if node.params["broken"] and status == int(os.environ["RETRIED"]):
                value = {"value": "nothing"}
        return 502, None

    await (await listen(node, answer)).serve_forever()


async def stopping(node):
    """The bug: the pool is closed while requests still need it."""
    is_stopping = asyncio.Event()
    loop = asyncio.get_running_loop()
    # It serves for some seconds more, until a balancer has noticed.
    loop.add_signal_handler(signal.SIGTERM, loop.call_later, 3, is_stopping.set)

    async def answer(method, key, value):
        if is_stopping.is_set():
            return 500 if node.params["broken"] else 503, None
        return await ask(node, method, key, value)

    server = await listen(node, answer)
    await is_stopping.wait()
    await asyncio.sleep(0.5)
    server.close()


async def caching(node):
    """The bug: an entry counts as changed only if its version differs."""
    cache, field = {}, "version" if node.params["broken"] else "value"

    async def answer(method, key, value):
        if method != "GET":
            return await ask(node, method, key, value)
        return (200, cache[key]["value"]) if key in cache else (404, None)

    await listen(node, answer)
    while True:
        status, entries = await ask(node, "GET", "")
        if status == 200:
            is_same = {k for k in entries if k in cache and cache[k][field] == entries[k][field]}
            cache = {k: cache[k] if k in is_same else entries[k] for k in entries}
        await asyncio.sleep(0.2)


async def leasing(node):
    """The bug: a node judges the end of another's lease by its own wall clock."""
    until, seen, seen_at = 0.0, None, 0.0

    async def answer(method, key, value):
        if key == "status":
            return 200, {"leads": time.monotonic() < until}
        return await ask(node, method, key, value) if time.monotonic() < until else (503, None)

    await listen(node, answer)
    await asyncio.sleep(0.1 * int(node.name[-1]))
    while True:
        began = time.monotonic()
        status, lease = await ask(node, "GET", "lease")
        if status == 200 and lease != seen:
            seen, seen_at = lease, time.monotonic()
        if status == 200 and lease["owner"] != node.name:
            is_over = time.monotonic() > seen_at + LEASE
            is_free = time.time() > lease["end"] if node.params["broken"] else is_over
        else:
            is_free = status in (200, 404)
        if is_free:
            own = {"owner": node.name, "end": time.time() + LEASE}
            await ask(node, "PUT", "lease", own)
            await asyncio.sleep(0.05)
            if await ask(node, "GET", "lease") == (200, own):
                until = began + LEASE
        await asyncio.sleep(0.2)


async def stuck(node):
    """From its second start on, a request never returns to the event loop."""
    mark = node.data / "started"
    is_stuck = mark.exists()
    mark.touch()

    async def answer(method, key, value):
        if is_stuck:
            sum(range(10**12))
        return await ask(node, method, key, value)

    await (await listen(node, answer)).serve_forever()
