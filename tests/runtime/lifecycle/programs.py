"""Small programs for the tests of start-up, restarts, names and upgrades."""

import asyncio
import contextlib
import os
import py_compile
import socket
import sys
from pathlib import Path


async def server(node):
    """Listen after START seconds, and exit after LIFE seconds in the first EXITS incarnations."""
    with (node.data / "starts").open("a") as starts:
        starts.write("x")
        incarnation = starts.tell()
    config = node.data / "app.conf"
    print("incarnation", incarnation, dict(node.params), config.exists() and config.read_text())
    await asyncio.sleep(float(os.environ.get("START", 0)))
    if needed := os.environ.get("NEEDS"):
        await _exit_without(needed)
    if os.environ.get("BROKEN"):
        print("cannot start")
        sys.exit(int(os.environ["BROKEN"]))
    await asyncio.start_server(_resolve, node.address, 7000)
    while needed:
        await asyncio.sleep(0.2)
        await _exit_without(needed)
    if incarnation <= int(os.environ.get("EXITS", 0)):
        await asyncio.sleep(float(os.environ.get("LIFE", 1)))
        sys.exit(int(os.environ.get("STATUS", 3)))
    await asyncio.Event().wait()


async def _exit_without(name):
    try:
        _, writer = await asyncio.open_connection(name, 7000)
    except OSError:
        print("cannot reach", name)
        sys.exit(1)
    writer.close()


async def _resolve(reader, writer):
    """Respond to each name with its sorted addresses."""
    while line := await reader.readline():
        lookup = asyncio.get_running_loop().getaddrinfo
        try:
            found = await lookup(line.decode().strip(), 1, family=socket.AF_INET)
        except OSError:
            found = []
        writer.write(" ".join(sorted({each[4][0] for each in found})).encode() + b"\n")
    writer.close()


async def job(node):
    await asyncio.sleep(float(os.environ.get("START", 0)))
    print("migration of", os.environ.get("SCHEMA", "schema 1"))
    sys.exit(int(os.environ.get("STATUS", 0)))


async def patient(node):
    """Answer each HTTP request after 0.2 s, and log in which half of that time a caller left."""

    async def serve(reader, writer):
        while await reader.read(4096):
            for half in ("first", "second"):
                with contextlib.suppress(TimeoutError):
                    print("left in the", half, "half:", await asyncio.wait_for(reader.read(1), 0.1))
                    break
            else:
                writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
        writer.close()

    await asyncio.start_server(serve, node.address, 7000)
    await asyncio.Event().wait()


async def claimant(node):
    """Report the role that the last POST has named. The second node begins as the leader."""
    role = b"lead" if node.index == 2 else b"rest"

    async def serve(reader, writer):
        nonlocal role
        while request := await reader.read(4096):
            role = request[6:10] if request.startswith(b"POST") else role
            writer.write(b'HTTP/1.1 200 OK\r\nContent-Length: 15\r\n\r\n{"role":"%s"}' % role)
        writer.close()

    await asyncio.start_server(serve, node.address, 8000)
    await asyncio.Event().wait()


async def writer(node, names=("journal",)):
    """Append SIZE bytes to each file for every request, without a sync."""
    files = [os.open(node.data / name, os.O_WRONLY | os.O_CREAT | os.O_APPEND) for name in names]
    for file in files:
        os.fsync(file)

    async def append(reader, client):
        while await reader.readline():
            for file in files:
                with contextlib.suppress(OSError):
                    os.write(file, b"x" * int(os.environ["SIZE"]))
            client.write(b"ok\n")

    await asyncio.start_server(append, node.address, 7000)
    await asyncio.Event().wait()


async def installer(node):
    """Install and compile a module, and then write data beside it."""
    module = node.data / "app/table.py"
    module.parent.mkdir(exist_ok=True)
    module.write_text(f"ROWS = {'r' * 3000!r}")
    # A file that is written in the last tick before the node is ready may be data.
    os.utime(module, (0, module.stat().st_mtime - 1))
    py_compile.compile(str(module))
    await writer(node, ("app/journal", "app/state.py"))


async def unframed(node):
    """Store values over HTTP/1.0, whose bodies end with their connections."""
    values = {}

    async def answer(reader, client):
        with contextlib.closing(client), contextlib.suppress(OSError, asyncio.IncompleteReadError):
            method, path, *_ = (await reader.readuntil(b"\r\n\r\n")).split()
            key, _, value = path.partition(b"?")
            if method == b"PUT":
                values[key] = value
            client.write(b"HTTP/1.0 200 OK\r\n\r\n" + values.get(key, b"null"))
            if path == b"/slow":
                await asyncio.Event().wait()

    await asyncio.start_server(answer, node.address, 7000)
    await asyncio.Event().wait()


async def member(node):
    """Answer HTTP requests on the first node, to which the others redirect."""
    first = f"Location: http://{node.peers[0].address}:7000/"
    head = "200 OK" if node.name == "n1" else f"307 Temporary Redirect\r\n{first}"

    async def serve(reader, writer):
        while await reader.read(4096):
            writer.write(f"HTTP/1.1 {head}\r\nContent-Length: 2\r\n\r\n{node.name}".encode())

    await asyncio.start_server(serve, node.address, 7000)
    await asyncio.Event().wait()


async def replica(node):
    """Serve HTTP requests on n3. The others answer with the statuses that the path lists."""

    async def serve(reader, writer):
        served = 0
        while request := await reader.read(4096):
            statuses = request.split()[1].decode().strip("/").split("-")
            status = 200 if node.name == "n3" else statuses[min(served, len(statuses) - 1)]
            served += 1
            writer.write(f"HTTP/1.1 {status} X\r\nContent-Length: 2\r\n\r\n{node.name}".encode())

    await asyncio.start_server(serve, node.address, 7000)
    await asyncio.Event().wait()


async def store_that_starts_once(node):
    """Serve one value over HTTP, and hang at any later start."""
    marker = Path(node.data) / "started"

    async def serve(reader, writer):
        while await reader.read(4096):
            writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n1")

    if not marker.exists():
        marker.touch()
        await asyncio.start_server(serve, node.address, 7000)
    await asyncio.Event().wait()


async def registers(node):
    """Store values at /kv/KEY. It answers 503 for ELECTION seconds, and hangs after `GET /hang`."""
    values, loop, hangs = {}, asyncio.get_running_loop(), False
    elected = loop.time() + float(os.environ.get("ELECTION", 0))

    def answer(method, path, body):
        if loop.time() < elected:
            return 503, "no leader"
        if path in ("/tables", "/hang"):
            return 200, "[{}, {}]"
        if not path.startswith("/kv/"):
            return {"/conflict": 409, "/login": 401}.get(path, 404), "no such route"
        if method == "PUT":
            values[path] = body
        return (200, f'{{"value": "{values[path]}"}}') if path in values else (404, "no such key")

    async def serve(reader, writer):
        nonlocal hangs
        with contextlib.suppress(OSError, asyncio.IncompleteReadError):
            while head := (await reader.readuntil(b"\r\n\r\n")).decode():
                length = head.lower().partition("content-length:")[2].partition("\r")[0]
                body = (await reader.readexactly(int(length or 0))).decode()
                method, path, _ = head.split(" ", 2)
                if hangs:
                    continue
                hangs = path == "/hang"
                code, text = answer(method, path, body)
                writer.write(
                    f"HTTP/1.1 {code} X\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode()
                )

    await asyncio.start_server(serve, node.address, 7000)
    await asyncio.Event().wait()
