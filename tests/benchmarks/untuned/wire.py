"""Line protocol and journal that the services of this folder share."""

import asyncio
import json
import os

LOST = (OSError, TimeoutError, ValueError)


async def serve(node, handle):
    """Respond to each line with the result of `handle(*words)`."""

    async def session(reader, writer):
        try:
            while line := await reader.readline():
                try:
                    reply = await handle(*line.decode().split())
                except LOST:
                    reply = "UNSURE"
                writer.write(f"{reply}\n".encode())
        except OSError:
            pass
        writer.close()

    server = await asyncio.start_server(session, node.address, node.ports["lines"])
    await server.serve_forever()


async def ask(peer, *words):
    """Return a peer's response. Raises one of LOST."""
    async with asyncio.timeout(0.3):
        reader, writer = await asyncio.open_connection(peer.address, peer.ports["lines"])
        try:
            writer.write(" ".join(map(str, words)).encode() + b"\n")
            return json.loads(await reader.readline())
        finally:
            writer.close()


def compact(value):
    return json.dumps(value, separators=(",", ":"))


class Journal:
    def __init__(self, node):
        self.file = (node.data / "journal").open("a+b", buffering=0)
        self.syncs = "no_sync" not in node.planted
        self.file.seek(0)
        content = self.file.read()
        self.file.truncate(end := content.rfind(b"\n") + 1)
        self.entries = [json.loads(line) for line in content[:end].splitlines()]
        if self.syncs:
            os.fsync(self.file.fileno())

    def append(self, entry):
        self.file.write(compact(entry).encode() + b"\n")
        if self.syncs:
            os.fsync(self.file.fileno())
