"""A store whose key `NAME-N` belongs to the shard N modulo their number. Other keys go by length.

The first node of a shard serves it, and the others keep copies. The parameter `others` says what
any other node does with a request: `redirect`, `disown`, `refuse`, `forward` or `serve`.
"""

import asyncio
import json
import os
from types import SimpleNamespace


class Store:
    def __init__(self, node):
        self.node, self.settings = node, node.params
        self.file = node.data / "values.json"
        self.values = json.loads(self.file.read_text()) if self.file.exists() else {}

    def members(self, key):
        number, shards = key.rpartition("-")[2], self.settings["shards"]
        return list(self.node.peers)[
            (int(number) if number.isdigit() else len(key)) % shards :: shards
        ]

    async def primary(self, members):
        for each in members if self.settings["fails_over"] else ():
            if each.name == self.node.name or (await send(each, "GET", "/ping/"))[0] == 200:
                return each
        return members[0]

    def keep(self, key, body):
        self.values[key] = json.loads(body)
        if self.settings["durable"]:
            self.file.write_text(json.dumps(self.values))

    async def answer(self, method, path, body):
        _, kind, key = path.split("/", 2)
        names = [each.name for each in self.members(key)]
        match kind:
            case "kv":
                return await self.request(method, key, body)
            case "owners":
                return 200, "", names
            case "role":
                place = [each.name for each in self.node.peers].index(self.node.name)
                primary = await self.primary(self.members(f"shard-{place}"))
                return 200, "", "leader" if primary.name == self.node.name else "follower"
            case "copy" if self.settings["copies"]:
                self.keep(key, body)
            case "local" if self.node.name not in names or self.disowns(key):
                return 421, "", None
        return 200, "", self.values.get(key)

    def disowns(self, key):
        nodes, _, ending = self.settings["disowns"].partition(":")
        return self.node.name in nodes.split() and key.endswith(ending)

    async def request(self, method, key, body):
        members, path = self.members(key), f"/kv/{key}"
        primary = await self.primary(members)
        match "serve" if primary.name == self.node.name else self.settings["others"]:
            case "redirect":
                return 307, f"Location: http://{primary.ip}:8000{path}\r\n", None
            case "disown":
                return 421, "", None
            case "refuse":
                return 400, "", None
            case "forward":
                code, value = await send(primary, method, path, body)
                return code, "", value
        if method == "PUT":
            self.keep(key, body)
            for replica in (each for each in members[1:] if each.name != self.node.name):
                await send(replica, "PUT", f"/copy/{key}", body)
        return 200, "", self.values.get(key)

    async def serve(self, reader, writer):
        try:
            while head := (await reader.readuntil(b"\r\n\r\n")).decode():
                method, path, _ = head.split(" ", 2)
                code, headers, value = await self.answer(method, path, await body_of(head, reader))
                text = json.dumps({"value": value})
                length = f"Content-Length: {len(text)}"
                writer.write(f"HTTP/1.1 {code} -\r\n{headers}{length}\r\n\r\n{text}".encode())
        except asyncio.IncompleteReadError, OSError:
            writer.close()


class Router(Store):
    """A proxy in another cluster, which has no copy of its own."""

    async def answer(self, method, path, body):
        if path.startswith("/local/"):
            return 200, "", None
        code, value = await send(SimpleNamespace(ip=os.environ["STORE"]), method, path, body)
        return code, "", value


async def body_of(head, reader):
    size = head.lower().partition("content-length:")[2].partition("\r")[0]
    return await reader.readexactly(int(size or 0))


async def send(peer, method, path, body=b""):
    try:
        reader, writer = await asyncio.open_connection(peer.ip, 8000)
        head = f"{method} {path} HTTP/1.1\r\nContent-Length: {len(body)}\r\n\r\n"
        writer.write(head.encode() + body)
        head = (await reader.readuntil(b"\r\n\r\n")).decode()
        value = json.loads(await body_of(head, reader))["value"]
    except asyncio.IncompleteReadError, OSError:
        return 503, None
    writer.close()
    return int(head.split()[1]), value


async def main(node):
    server = await asyncio.start_server(Store(node).serve, node.ip, 8000)
    await server.serve_forever()


async def route(node):
    server = await asyncio.start_server(Router(node).serve, node.ip, 8000)
    await server.serve_forever()
