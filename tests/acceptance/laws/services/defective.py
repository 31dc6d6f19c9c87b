"""A reference service, or a gateway in front of one, with a defect at a chosen place.

The variable SYSTEM names the service's class, and EFFECT what the defect does to a request. It
acts on every request at its place, which OPERATION, KEY, NODES, SINCE and UNTIL can narrow.
"""

import asyncio
import contextlib
import copy
import importlib
import json
import os
import time
from pathlib import Path

import protocols
from reference import FOREVER, Service, Status
from replicated import Replica

DELAY = 0.3
BACKEND_STREAM_PORT = 8003

protocols.GRPC_STATUSES |= {400: "INVALID_ARGUMENT", 403: "PERMISSION_DENIED", 500: "INTERNAL"}
protocols.REDIS_ERRORS |= {403: "NOPERM", 503: "LOADING"}


class Defect:
    """Mixin that puts the defect in front of a service."""

    def __init__(self, node):
        super().__init__(node)
        self.effect = os.environ.get("EFFECT")
        self.first_answers = {}
        self.began = None

    def age(self):
        """Return the seconds since the node's first request, also across a restart."""
        if self.began is None:
            file = Path(self.node.data, "began")
            if not file.exists():
                file.write_text(str(time.time()))
            self.began = float(file.read_text() or 0)
        return time.time() - self.began

    def acts_on(self, operation, key):
        since, age = os.environ.get("SINCE", "0"), self.age()
        return (
            self.effect is not None
            and os.environ.get("OPERATION", operation) == operation
            and os.environ.get("KEY", key) == key
            and self.node.name in os.environ.get("NODES", self.node.name).split()
            and (self.restarted if since == "restart" else age >= float(since))
            and age < float(os.environ.get("UNTIL", "inf"))
        )

    async def respond(self, operation, key, body):
        healthy = super().respond
        if operation == "metrics" or not self.acts_on(operation, key):
            return await healthy(operation, key, body)
        print(f"the defect acted on {operation} {key}", flush=True)
        match self.effect:
            case status if status.isdigit():
                return Status(int(status), "{}")
            case "resets":
                raise ConnectionError
            case "hangs":
                await asyncio.sleep(FOREVER)
            case "ignores":
                return None
            case "delays":
                await asyncio.sleep(DELAY)
            case "repeats":
                await healthy(operation, key, body)
            case "overcharges":
                host, port = os.environ["BILLING"].split(":")
                await post(host, int(port), "/charges", {"amount": 6})
        answer = await healthy(operation, key, body)
        if self.effect == "caches":
            return self.first_answers.setdefault(key, copy.deepcopy(answer))
        if self.effect == "lists_only_reads" and isinstance(answer, list):
            return [step for step in answer if step[0] == "r"]
        return answer

    async def stream(self, reader, writer):
        if os.environ.get("OPERATION") != "feed" or not self.acts_on("feed", ""):
            await super().stream(reader, writer)
            return
        with contextlib.closing(writer), contextlib.suppress(EOFError, OSError):
            await reader.readuntil(b"\r\n\r\n")
            writer.write(f"HTTP/1.1 {self.effect} X\r\ncontent-length: 0\r\n\r\n".encode())


class Gateway(Service):
    """Has no data of its own, so any number of them keep the guarantees of their backend."""

    async def respond(self, operation, key, body):
        return await forward(os.environ["BACKEND"], operation, key, body)

    async def stream(self, reader, writer):
        with contextlib.closing(writer), contextlib.suppress(EOFError, OSError):
            head = await reader.readuntil(b"\r\n\r\n")
            events, back = await asyncio.open_connection(os.environ["BACKEND"], BACKEND_STREAM_PORT)
            with contextlib.closing(back):
                back.write(head)
                while (chunk := await events.read(4096)) and not reader.at_eof():
                    writer.write(chunk)

    async def run(self):
        await asyncio.start_server(self.stream, self.node.address, self.node.ports["gossip"])
        await super().run()


class Shard:
    """Mixin that serves only some keys. SHARDING says what becomes of the others."""

    async def respond(self, operation, key, body):
        number, peers = key.rpartition("-")[2], list(self.node.peers)
        owner = peers[(int(number) if number.isdigit() else len(key)) % len(peers)]
        if operation == "owners":
            return [owner.name]
        if owner.name == self.node.name:
            return await super().respond(operation, key, body)
        if os.environ["SHARDING"] == "disowns":
            return Status(421, "{}")
        return await forward(owner.ip, operation, key, body)


class GossipingReplica(Replica):
    async def run(self):
        self.transport, _ = await asyncio.get_running_loop().create_datagram_endpoint(
            lambda: self, local_addr=(self.node.address, self.node.ports["gossip"])
        )
        await asyncio.gather(self.gossip(), super().run())


async def forward(host, operation, key, body):
    try:
        code, text = await post(host, 8000, f"/{operation}/{key}", body)
    except (EOFError, OSError):
        return Status(502, "{}")
    return json.loads(text)["value"] if code == 200 else Status(code, text)


async def post(host, port, path, document):
    """Return the status and the text of the response."""
    reader, writer = await asyncio.open_connection(host, port)
    with contextlib.closing(writer):
        body = json.dumps(document)
        headers = f"host: {host}\r\ncontent-type: application/json\r\ncontent-length: {len(body)}"
        writer.write(f"POST {path} HTTP/1.1\r\n{headers}\r\n\r\n{body}".encode())
        head = (await reader.readuntil(b"\r\n\r\n")).decode().lower()
        size = int(head.partition("content-length:")[2].split("\r")[0] or 0)
        return int(head.split()[1]), (await reader.readexactly(size)).decode()


async def main(node):
    module, name = os.environ["SYSTEM"].split(":")
    service = getattr(importlib.import_module(module), name)
    mixins = (Shard, Defect) if "SHARDING" in os.environ else (Defect,)
    await type(name, (*mixins, service), {})(node).run()
