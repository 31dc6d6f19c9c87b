"""Readiness and status probes for Kafka."""

from collections.abc import Callable
from typing import Any

from planc_libraries.async_connections import is_ready, probe, retry, running_peers
from planc_libraries.kafka_connection import Connection

DEADLINE = 120


async def ready(node: Any) -> bool:
    """Return whether a broker responds, which it does once the controller has accepted it."""
    return await is_ready(status(node))


async def status(node: Any) -> dict[str, Any]:
    """Return a broker's view of the partition of the clients' topic."""
    place = node.placement
    return await probe(node, lambda: Connection(place.ip, place.ports["kafka"]), _status)


async def wait_for_brokers(first: Any) -> None:
    """Wait until the first node knows all brokers. The topic would otherwise get fewer replicas."""
    [node] = first
    count = len(await running_peers(node, "kafka"))
    await _wait(node, f"find {count} brokers", lambda seen: seen["brokers"] >= count)


async def wait_for_replicas(first: Any) -> None:
    [node] = first
    await _wait(node, "replicate the topic", lambda seen: 0 < seen["replicas"] == seen["in_sync"])


async def _wait(node: Any, what: str, holds: Callable[[dict[str, Any]], bool]) -> None:
    async def attempt() -> bool:
        return holds(await status(node))

    await retry(what, attempt, DEADLINE)


async def _status(connection: Connection) -> dict[str, Any]:
    metadata = await connection.metadata()
    return {
        "role": "leader" if metadata.exists and await connection.is_leader() else "follower",
        "term": metadata.epoch,
        "leader": metadata.leader if metadata.leader >= 0 else None,
        "replicas": metadata.replicas,
        "in_sync": metadata.in_sync,
        "brokers": metadata.brokers,
    }
