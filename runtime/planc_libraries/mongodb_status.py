"""Readiness and status probes for MongoDB. The command `hello` needs no credentials."""

from typing import Any

from planc_libraries.async_connections import is_ready, probe
from planc_libraries.mongodb_connection import connect


async def ready(node: Any) -> bool:
    """Return whether a server responds. It has no role until its replica set is initiated."""
    return await is_ready(status(node))


async def status(node: Any) -> dict[str, Any]:
    """Return the role of a server. A standalone server is a primary."""
    place = node.placement
    hello = await probe(
        node,
        lambda: connect(place.ip, place.ports["mongodb"], {}),
        lambda connection: connection.admin.command("hello"),
    )
    is_primary = hello["isWritablePrimary"]
    return {
        "role": "primary" if is_primary else "secondary" if hello.get("secondary") else "other",
        "term": hello.get("lastWrite", {}).get("opTime", {}).get("t", 0),
        "primary": hello.get("primary"),
        "members": len(hello.get("hosts", ())),
    }
