"""Readiness and status probes for Redis servers, sentinels and cluster nodes."""

from typing import Any

from planc_libraries.redis_connection import probe


async def ready(node: Any) -> bool:
    """Return whether a server has loaded its data. Its port opens before that."""
    try:
        async with probe(node) as connection:
            return (await connection.fields("INFO", "persistence"))["loading"] == "0"
    except OSError:
        return False


async def server(node: Any) -> dict[str, Any]:
    """Return the role of a server, its primary and its replication progress."""
    async with probe(node) as connection:
        return _replication(await connection.fields("INFO", "replication"))


async def shard(node: Any) -> dict[str, Any]:
    """Return the status of a server, and its view of the Redis Cluster."""
    async with probe(node) as connection:
        replication = _replication(await connection.fields("INFO", "replication"))
        cluster = await connection.fields("CLUSTER", "INFO")
        own_id, slots = _own_entry(await connection.command("CLUSTER", "NODES"))
    return {
        **replication,
        "id": own_id,
        "slots": slots,
        "state": cluster["cluster_state"],
        "nodes": int(cluster["cluster_known_nodes"]),
        "epoch": int(cluster["cluster_current_epoch"]),
    }


async def sentinel(node: Any) -> dict[str, Any]:
    """Return the primary that a sentinel reports, and that primary's state."""
    async with probe(node, "sentinel") as connection:
        info = await connection.fields("INFO", "sentinel")
    line = dict(pair.split("=", 1) for pair in info["master0"].split(","))
    return {
        "primary": line["address"].rsplit(":", 1)[0],
        "primary_state": line["status"],
        "replicas": int(line["slaves"]),
        "sentinels": int(line["sentinels"]),
    }


def _own_entry(nodes: str) -> tuple[str, list[list[int]]]:
    """Return a node's id, and the first and last slot of each range that it serves."""
    entries = (line.split() for line in nodes.splitlines())
    own = next(each for each in entries if "myself" in each[2].split(","))
    # A slot that is moving has a second entry, in brackets.
    ranges = (each.split("-") for each in own[8:] if not each.startswith("["))
    return own[0], [[int(each[0]), int(each[-1])] for each in ranges]


def _replication(info: dict[str, str]) -> dict[str, Any]:
    primary = info["role"] == "master"
    return {
        "role": "primary" if primary else "replica",
        "follows": None if primary else info["master_host"],
        "linked": not primary and info["master_link_status"] == "up",
        "replicas": int(info["connected_slaves"]),
        "offset": int(info.get("master_repl_offset", 0)),
    }
