"""Formation of a replica set from the nodes of the service `mongodb`."""

from collections.abc import Mapping
from functools import partial
from typing import Any

from planc_libraries.async_connections import retry, running_peers
from planc_libraries.mongodb_clients import DATABASE, DOCUMENTS, ELEMENTS
from planc_libraries.mongodb_connection import Connection, connect

DEADLINE = 120
"""The seconds that each step may take."""
MAX_VOTERS = 7


async def form(first: Any) -> None:
    """Initiate the replica set, and wait until every member has the clients' collections."""
    [node] = first
    if node.external:
        return  # Its chart or its operator forms the replica set.
    info = node.launch.info
    peers = await running_peers(node, "mongodb")
    members = [
        {"_id": index, "host": f"{peer.ip}:{peer.ports['mongodb']}"}
        | ({} if index < MAX_VOTERS else {"votes": 0, "priority": 0})
        for index, peer in enumerate(peers)
    ]
    timeout = int(info.params["election_timeout_ms"])
    settings = {
        "electionTimeoutMillis": timeout,
        "heartbeatIntervalMillis": min(timeout // 4, 2000),
    }
    connections = [connect(peer.ip, peer.ports["mongodb"], {}) for peer in peers]
    try:
        await retry("connect", partial(connections[0].admin.command, "hello"), DEADLINE)
        config = {"_id": "planc", "members": members, "settings": settings}
        await connections[0].admin.command("replSetInitiate", config)
        await retry("form the replica set", partial(_is_formed, connections), DEADLINE)
        if info.params.get("user"):
            await _create_user(connections, info.params)
    finally:
        for connection in connections:
            await connection.close()


async def _create_user(connections: list[Connection], params: Mapping[str, Any]) -> None:
    """A driver looks the user up in the database of its URL, unless that has `authSource`."""
    roles = [{"role": "root", "db": "admin"}]
    for connection in connections:
        if (await connection.admin.command("hello"))["isWritablePrimary"]:
            for name in {"admin", params["database"] or "admin"}:
                await connection[name].command(
                    "createUser", params["user"], pwd=params["password"], roles=roles
                )


async def _is_formed(connections: list[Connection]) -> bool:
    hellos = [await connection.admin.command("hello") for connection in connections]
    primaries = [c for c, h in zip(connections, hellos, strict=True) if h["isWritablePrimary"]]
    if len(primaries) != 1 or sum(hello["secondary"] for hello in hellos) != len(hellos) - 1:
        return False
    # The first write to a collection is slow, and would otherwise be part of the workload.
    for name in (DOCUMENTS, ELEMENTS):
        concern = {"w": len(connections), "wtimeout": 5000}
        response = await primaries[0][DATABASE].command("create", name, writeConcern=concern)
        if "writeConcernError" in response:
            return False
    return True
