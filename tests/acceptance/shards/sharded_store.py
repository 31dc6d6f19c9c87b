"""A store whose key `NAME-N` belongs to the shard N modulo their number. Other keys go by length.

The first node of a shard serves it, and the others keep copies. Any other node redirects.
"""

import asyncio
import json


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

    def keep(self, key, body):
        self.values[key] = json.loads(body)
        if self.settings["durable"]:
            self.file.write_text(json.dumps(self.values))

    async def answer(self, method, path, body):
        _, kind, key = path.split("/", 2)
        members = self.members(key)
        names = [each.name for each in members]
        if kind == "copy":
            if self.settings["copies"]:
                self.keep(key, body)
        elif kind == "local":
            if self.node.name not in names or self.settings["disowns"]:
                return 421, "", None
        elif self.node.name != names[0] and not self.settings["anywhere"]:
            return 307, f"Location: http://{members[0].ip}:8000{path}\r\n", None
        elif method == "PUT":
            self.keep(key, body)
            for replica in members[1:]:
                await put(replica, f"/copy/{key}", body)
        return 200, "", self.values.get(key)

    async def serve(self, reader, writer):
        try:
            while head := (await reader.readuntil(b"\r\n\r\n")).decode():
                method, path, _ = head.split(" ", 2)
                size = head.lower().partition("content-length:")[2].partition("\r")[0]
                body = await reader.readexactly(int(size or 0))
                code, headers, value = await self.answer(method, path, body)
                text = json.dumps({"value": value})
                length = f"Content-Length: {len(text)}"
                writer.write(f"HTTP/1.1 {code} -\r\n{headers}{length}\r\n\r\n{text}".encode())
        except asyncio.IncompleteReadError, OSError:
            writer.close()


async def put(peer, path, body):
    reader, writer = await asyncio.open_connection(peer.ip, 8000)
    writer.write(f"PUT {path} HTTP/1.1\r\nContent-Length: {len(body)}\r\n\r\n".encode() + body)
    await reader.readuntil(b"\r\n\r\n")
    writer.close()


async def main(node):
    server = await asyncio.start_server(Store(node).serve, node.ip, 8000)
    await server.serve_forever()
