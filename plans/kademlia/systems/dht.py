"""A Kademlia node that wraps the library from PyPI in a line protocol.

    SET key value   -> OK, or NO if no other node is known that could store it
    GET key         -> the value, or NONE
    KNOWN           -> the routing table's node counts for its own zone and for other zones

A node rejoins through its bootstrap peers periodically. The library drops a peer after one failed
request, and would otherwise search for lost peers only once an hour.
"""

from __future__ import annotations

import asyncio
import copy
import random
from typing import Any

from kademlia.network import Server
from kademlia.utils import digest

RPC_TIMEOUT = 0.5
"""Seconds until an unresponsive node counts as dead. The library's default is five."""
HASTE = 0.05
"""The timeout of the planted bug, which suffices only on a fast network."""
REPLICAS = 8
"""The replication factor, Kademlia's k. The default of twenty would be the whole network."""
AT_ONCE = 100
"""The number of requests that a node serves concurrently."""
REJOIN = 2.0
"""Seconds between attempts to rejoin through a bootstrap peer."""


class Lines:
    def __init__(self, server: Server, node: Any) -> None:
        self.server = server
        self.storing = copy.copy(server)
        # Correct: store a value on several of the nodes nearest to its key.
        self.storing.ksize = 1 if "no_replicas" in node.planted else REPLICAS
        self.stores_nothing = "ack_without_store" in node.planted
        # Correct: run other lookups while one waits for responses.
        self.turn = asyncio.Semaphore(1 if "serial_lookups" in node.planted else AT_ONCE)
        own = {p.zone for p in node.peers if p.name == node.name}
        self.near = {p.ip for p in node.peers if p.zone in own}

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            while line := await reader.readline():
                async with self.turn:
                    answer = await self.answer(line.decode().split())
                writer.write(f"{answer}\n".encode())
                await writer.drain()
        except (ConnectionError, ValueError):
            pass
        finally:
            writer.close()

    async def answer(self, words: list[str]) -> str:
        match words:
            case ["SET", key, value]:
                return "OK" if await self._store(key, value) else "NO"
            case ["GET", key]:
                return str(await self.server.get(key) or "NONE")
            case ["KNOWN"]:
                buckets = self.server.protocol.router.buckets
                known = [contact.ip for bucket in buckets for contact in bucket.get_nodes()]
                near = sum(address in self.near for address in known)
                return f"{near} {len(known) - near}"
        return "WHAT"

    async def _store(self, key: str, value: str) -> bool:
        # Correct: acknowledge only a value that is stored where lookups will find it.
        if self.stores_nothing:
            return True
        return bool(await self.storing.set(key, value))


async def main(node: Any) -> None:
    """Join the network and serve until cancelled."""
    # The node id derives from the name, so that a seed always kills the same part of the key space.
    server = Server(ksize=REPLICAS, node_id=digest(node.name))
    await server.listen(node.ports["udp"], interface=node.ip)
    server.protocol._wait_timeout = HASTE if "short_timeout" in node.planted else RPC_TIMEOUT
    lines = await asyncio.start_server(Lines(server, node).serve, node.ip, node.ports["lines"])
    try:
        await _keep_joining(server, node)
    finally:
        lines.close()
        server.stop()


async def _keep_joining(server: Server, node: Any) -> None:
    draw = random.Random(node.seed)
    others = [(p.ip, p.ports["udp"]) for p in node.peers if p.name != node.name]
    through = others[:1]
    while True:
        await server.bootstrap(through)
        # Correct: rediscover lost peers. Even with the bug, a node retries until it has a peer.
        if "no_peer_refresh" in node.planted and server.bootstrappable_neighbors():
            await asyncio.get_running_loop().create_future()
        await asyncio.sleep(REJOIN * draw.uniform(0.5, 1))
        through = draw.sample(others, 2)
