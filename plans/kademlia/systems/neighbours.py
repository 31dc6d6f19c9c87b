"""A probe for the size of a node's routing table, over its line protocol."""

from __future__ import annotations

import asyncio
from typing import Any


async def known(node: Any) -> dict[str, int]:
    """Return the routing table's node counts: in its own zone, in other zones, and in total."""
    async with asyncio.timeout(1.0):
        address, port = node.ip, node.placement.ports["lines"]
        reader, writer = await asyncio.open_connection(address, port)
        try:
            writer.write(b"KNOWN\n")
            near, far = map(int, (await reader.readline()).split())
        finally:
            writer.close()
    return {"near": near, "far": far, "known": near + far}
