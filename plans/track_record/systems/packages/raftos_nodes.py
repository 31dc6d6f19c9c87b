"""Registers replicated by raftos. Only the leader responds; the others return 421."""

import asyncio
import types

import raftos
from aiohttp import web
from http_front import require_version, serve
from raftos.cryptors import DummyCryptor
from raftos.serializers import JSONSerializer

# raftos passes loop= to asyncio.Queue, which Python 3.10 removed.
raftos.server.asyncio = types.SimpleNamespace(
    **vars(asyncio) | {"Queue": lambda loop: asyncio.Queue()}
)
# It also expects this name in a module from which Python 3.8 removed it.
asyncio.futures.InvalidStateError = asyncio.InvalidStateError


async def main(node):
    require_version("raftos", "0.2.6")

    def address(n):
        return f"{n.ip}:{n.ports['raft']}"

    raftos.configure(
        {"log_path": str(node.data), "serializer": JSONSerializer, "cryptor": DummyCryptor}
    )
    await raftos.register(address(node), cluster=[address(p) for p in node.peers])

    def must_lead():
        if raftos.get_leader() != address(node):
            raise web.HTTPMisdirectedRequest

    async def read(k):
        must_lead()
        return await raftos.Replicated(name=k).get()

    async def write(k, v):
        must_lead()
        await raftos.Replicated(name=k).set(v)

    async def status():
        return {
            "leads": raftos.get_leader() == address(node),
            "term": raftos.server.Node.nodes[0].state.storage.term,
        }

    await serve(node, status=status, read=read, write=write)
