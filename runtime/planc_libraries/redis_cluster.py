"""Formation of a Redis Cluster from the running nodes of the service `shard`."""

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import AsyncExitStack, closing
from functools import partial
from typing import Any

from planc_libraries.redis_connection import Connection

SLOTS = 16384
DEADLINE = 60
"""The seconds that each step may take."""


async def form(first: Any) -> None:
    """Divide the slots among the first nodes, and attach the other nodes to them as replicas."""
    [node] = first
    if node.external:
        return  # Its chart or its operator forms the cluster.
    info = node.launch.info
    peers = [peer for peer in info.peers if "bus" in peer.ports]
    count = int(info.params["primaries"])
    if not 1 <= count <= len(peers):
        raise ValueError(f"`primaries` is {count}, but the cluster has {len(peers)} nodes")
    async with AsyncExitStack() as stack:
        nodes: list[Connection] = []
        for peer in peers:
            try:
                connection = await Connection.open(peer.ip, peer.ports["redis"])
            except OSError:
                if len(nodes) < count:
                    raise
                continue  # A spare node does not run yet.
            nodes.append(stack.enter_context(closing(connection)))
            await connection.command("CLUSTER", "SET-CONFIG-EPOCH", len(nodes))
            if len(nodes) > 1:
                await nodes[0].command("CLUSTER", "MEET", peer.ip, peer.ports["redis"])
        for index, primary in enumerate(nodes[:count]):
            slots = range(index * SLOTS // count, (index + 1) * SLOTS // count)
            await primary.command("CLUSTER", "ADDSLOTS", *slots)
        await _until("meet", nodes, partial(_knows_roles, len(nodes), 0))
        for index, replica in enumerate(nodes[count:]):
            primary_id = await nodes[index % count].command("CLUSTER", "MYID")
            await replica.command("CLUSTER", "REPLICATE", primary_id)
        await _until("agree", nodes, partial(_knows_roles, len(nodes), len(nodes) - count))
        await _until("replicate", nodes[count:], _is_linked)
        await _until("serve", nodes, _is_serving)


async def _until(
    verb: str, nodes: list[Connection], holds: Callable[[Connection], Awaitable[bool]]
) -> None:
    try:
        async with asyncio.timeout(DEADLINE):
            for node in nodes:
                while not await holds(node):  # noqa: ASYNC110
                    await asyncio.sleep(0.05)
    except TimeoutError:
        raise TimeoutError(f"the nodes did not {verb} within {DEADLINE} s") from None


async def _knows_roles(total: int, replicas: int, node: Connection) -> bool:
    lines = (await node.command("CLUSTER", "NODES")).splitlines()
    flags = [flag for line in lines for flag in line.split()[2].split(",")]
    return (flags.count("master"), flags.count("slave")) == (total - replicas, replicas)


async def _is_linked(node: Connection) -> bool:
    return (await node.fields("INFO", "replication")).get("master_link_status") == "up"


async def _is_serving(node: Connection) -> bool:
    return (await node.fields("CLUSTER", "INFO"))["cluster_state"] == "ok"
