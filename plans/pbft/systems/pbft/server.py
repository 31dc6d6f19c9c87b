"""The network layer of a replica: datagrams for replicas and clients, and HTTP for operators.

Only the list of decisions is stored on disk. A restarted replica has forgotten what it signed, so
it counts as faulty until it has caught up.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
from pathlib import Path
from typing import Any

import uvicorn
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from .dishonest import Mouth
from .replica import Replica
from .signing import Message, digest_of, opened

TICK = 0.1

Address = tuple[str, int]


class Post(asyncio.DatagramProtocol):
    """The transport of one replica."""

    transport: asyncio.DatagramTransport

    def __init__(self, node: Any) -> None:
        self.addresses: dict[str, Address] = {
            peer.name: (peer.ip, peer.ports["votes"]) for peer in node.peers
        }
        names = sorted(self.addresses)
        self.others = [name for name in names if name != node.name]
        self.mouth = Mouth(node.name, names)
        self.decisions = Path(node.data, "decisions")
        self.decisions.touch()
        self.replica = Replica(
            node.name, names, node.planted, node.params["patience"], self.post, self.decided
        )

    def connection_made(self, transport: Any) -> None:
        self.transport = transport

    def post(self, message: Message, to: str | None) -> None:
        for name in self.others if to is None else [to]:
            for said in self.mouth.says(message, name) if name in self.addresses else []:
                self.transport.sendto(json.dumps(said.wire).encode(), self.addresses[name])

    def decided(self, number: int, digest: str) -> None:
        with self.decisions.open("a") as file:
            print(number, digest, file=file)

    def datagram_received(self, data: bytes, address: Address) -> None:
        # A malformed message is Byzantine or was corrupted in transit.
        with contextlib.suppress(ValueError, LookupError, TypeError, AttributeError):
            message = opened(json.loads(data))
            if message.kind == "request":
                self.addresses[message.by] = address
                for forged in self.mouth.blurts(message):
                    self.post(forged, message.by)
            self.replica.hear(message)

    async def tick(self) -> None:
        while True:
            await asyncio.sleep(TICK)
            self.replica.tick()


def application(post: Post) -> Starlette:
    replica, hooks = post.replica, post.mouth.hooks

    async def status(request: Request) -> Response:
        primary = replica.primary(replica.view) == replica.name and replica.wanted == replica.view
        return JSONResponse(
            {
                "ok": True,
                "role": "primary" if primary else "backup",
                "term": replica.view,
                "decided": len(replica.decisions),
                "data": digest_of([[key, str(replica.data[key])] for key in sorted(replica.data)]),
                "culprits": sorted(replica.culprits),
            }
        )

    async def members(request: Request) -> Response:
        return JSONResponse({name: post.addresses[name] for name in replica.names})

    async def hook(request: Request) -> Response:
        change = hooks.add if request.method == "POST" else hooks.discard
        change(request.path_params["name"])
        return JSONResponse(sorted(hooks))

    return Starlette(
        routes=[
            Route("/status", status),
            Route("/members", members),
            Route("/hooks/{name}", hook, methods=["POST", "DELETE"]),
        ]
    )


async def main(node: Any) -> None:
    """Serve one replica until it is stopped."""
    loop = asyncio.get_running_loop()
    address = node.ip, node.ports["votes"]
    _, post = await loop.create_datagram_endpoint(lambda: Post(node), local_addr=address)
    ticking = asyncio.create_task(post.tick())
    config = uvicorn.Config(
        application(post),
        host=node.ip,
        port=node.ports["http"],
        log_level="warning",
        access_log=False,
    )
    try:
        await uvicorn.Server(config).serve()
    finally:
        ticking.cancel()
