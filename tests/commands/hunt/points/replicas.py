"""Lists on a fixed primary, n3. The others forward requests, and fetch a snapshot if they lag."""

import asyncio
import contextlib
import json
import os
import uuid

MAX_LAG = 50


class Primary:
    def __init__(self, node):
        self.path, self.bugs = node.data / "log", node.planted
        self.path.touch()
        self.entries = [json.loads(each) for each in self.path.read_text().splitlines()]

    async def answer(self, request):
        identity, key, value = request
        is_repeated = any(each[0] == identity for each in self.entries)
        if value and (not is_repeated or "applies_retries" in self.bugs):
            with self.path.open("a") as file:
                print(json.dumps(request), file=file, flush=True)
                os.fsync(file.fileno())
            self.entries.append(request)
        return [each[2] for each in self.entries if key in (each[1], "all")]

    async def serve_peer(self, reader, writer):
        with contextlib.suppress(ConnectionError):
            while line := await reader.readline():
                writer.write(json.dumps(await self.answer(json.loads(line))).encode() + b"\n")
        writer.close()


class Follower:
    def __init__(self, node, primary):
        self.node, self.primary, self.idle = node, primary, []
        self.partial, self.count = node.data / "snapshot.part", node.data / "count"
        if "trips_over_transfer" in node.planted:
            assert not self.partial.exists(), "the snapshot is incomplete"

    async def answer(self, request):
        with contextlib.suppress(ConnectionError):
            return await self.forward(request)
        self.idle.clear()
        return await self.forward(request)

    async def forward(self, request):
        reader, writer = self.idle.pop() if self.idle else await self.connect()
        writer.write(json.dumps(request).encode() + b"\n")
        if not (line := await reader.readline()):
            raise ConnectionError
        self.idle.append((reader, writer))
        return json.loads(line)

    def connect(self):
        return asyncio.open_connection(self.primary.ip, self.node.ports["peer"])

    async def follow(self):
        known = self.count.stat().st_size if self.count.exists() else 0
        while True:
            await asyncio.sleep(0.3)
            with contextlib.suppress(OSError):
                values = await self.answer(["", "all", ""])
                if len(values) - known > MAX_LAG:
                    self.partial.write_text(json.dumps(values))
                    self.partial.rename(self.partial.with_suffix(""))
                known = len(values)
                with self.count.open("a") as file:
                    file.truncate(known)


async def main(node):
    [primary] = (each for each in node.peers if each.name == "n3")
    role = Primary(node) if node.name == "n3" else Follower(node, primary)

    async def serve(reader, writer):
        with contextlib.suppress(OSError, asyncio.IncompleteReadError):
            while request := await reader.readuntil(b"\r\n\r\n"):
                key, _, value = request.decode().split()[1][1:].partition("/")
                body = json.dumps(await role.answer([uuid.uuid4().hex, key, value]))
                head = f"HTTP/1.1 200 OK\r\nContent-Length: {len(body)}\r\n\r\n"
                writer.write((head + body).encode())
        writer.close()

    await asyncio.start_server(serve, node.ip, node.ports["http"])
    if isinstance(role, Follower):
        await role.follow()
    else:
        server = await asyncio.start_server(role.serve_peer, node.ip, node.ports["peer"])
        await server.serve_forever()
