"""Readiness and status probes for Redis servers, sentinels and cluster nodes."""

import json
import re
from typing import Any

from planc_libraries.redis_connection import probe

_NUMBER = re.compile(r"-?(0|[1-9]\d*)(\.\d+)?", re.ASCII)
"""An id that consists of zeros stays a string, and so does a version with three parts."""


async def ready(node: Any) -> bool:
    """Return whether a server has loaded its data. Its port opens before that."""
    try:
        async with probe(node) as connection:
            return (await connection.fields("INFO", "persistence"))["loading"] == "0"
    except OSError:
        return False


async def server(node: Any) -> dict[str, Any]:
    """Return the fields of INFO, with a server's role, its primary and its replication progress."""
    async with probe(node) as connection:
        return _server(await connection.fields("INFO"))


async def shard(node: Any) -> dict[str, Any]:
    """Return the status of a server, and its view of the Redis Cluster."""
    async with probe(node) as connection:
        info = await connection.fields("INFO")
        cluster = _with_numbers(await connection.fields("CLUSTER", "INFO"))
        own_id, slots = _own_entry(await connection.command("CLUSTER", "NODES"))
    return {
        **cluster,
        **_server(info),
        "id": own_id,
        "slots": slots,
        "state": cluster["cluster_state"],
        "nodes": cluster["cluster_known_nodes"],
        "epoch": cluster["cluster_current_epoch"],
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


def _with_numbers(fields: dict[str, str]) -> dict[str, Any]:
    return {k: json.loads(v) if _NUMBER.fullmatch(v) else v for k, v in fields.items()}


def _server(info: dict[str, str]) -> dict[str, Any]:
    primary = info["role"] == "master"
    return {
        **_with_numbers(info),
        "role": "primary" if primary else "replica",
        "follows": None if primary else info["master_host"],
        "linked": not primary and info["master_link_status"] == "up",
        "replicas": int(info["connected_slaves"]),
        "offset": int(info.get("master_repl_offset", 0)),
    }
