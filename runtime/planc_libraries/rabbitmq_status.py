"""Readiness and status probes for RabbitMQ.

The status comes from the Prometheus plug-in, which the official image enables. It uses only the
node's own state, whereas the management API blocks while another node is unreachable.
"""

import asyncio
from functools import partial
from typing import Any

import httpx
from prometheus_client.parser import text_string_to_metric_families

from planc_libraries.async_connections import is_ready, probe, retry, running_peers
from planc_libraries.rabbitmq_clients import QUEUE, connect
from planc_runtime.interfaces.node import environment_of

_PATH = "/metrics/detailed?family=queue_coarse_metrics"
_STARTING = "planc_starting"
"""The server property that the service `rabbitmq` has until its start is complete."""


class _Scraper:
    def __init__(self, address: str, port: int) -> None:
        self._url = f"http://{address}:{port}{_PATH}"
        # Loading the CA certificates would cost more than the request, which does not use TLS.
        self._client = httpx.AsyncClient(trust_env=False, verify=False)

    async def scrape(self) -> str:
        return (await self._client.get(self._url)).raise_for_status().text

    async def close(self) -> None:
        await self._client.aclose()


async def ready(node: Any) -> bool:
    """Return whether a node accepts a client, which it does after it has joined its cluster."""
    return await is_ready(_accepts_client(node))


async def _accepts_client(node: Any) -> bool:
    address, port = node.ip, node.placement.ports["amqp"]
    try:
        async with asyncio.timeout(5):
            # The driver would log every refused connection.
            (await asyncio.open_connection(address, port))[1].close()
            connection: Any = await connect(address, port, environment_of(node.launch))
            async with connection:
                return _STARTING not in connection.transport.connection.server_properties
    except Exception:
        return False


async def wait_for_cluster(first: Any) -> None:
    """Wait until every node has the queue. A node whose discovery fails starts on its own."""
    [node] = first

    async def has_queue(peer: Any) -> bool:
        env = environment_of(node.launch)
        async with await connect(peer.ip, peer.ports["amqp"], env) as connection:
            await (await connection.channel()).declare_queue(QUEUE, passive=True)
        return True

    for peer in await running_peers(node, "amqp"):
        await retry(f"find the queue on {peer.name}", partial(has_queue, peer), 60)


async def status(node: Any) -> dict[str, Any]:
    place = node.placement
    page = await probe(node, lambda: _Scraper(place.ip, place.ports["prometheus"]), _Scraper.scrape)
    return status_of(page)


def status_of(page: str) -> dict[str, Any]:
    """Return a node's role for the clients' queue. Only the leader counts its messages."""
    samples = {
        sample.name.removeprefix("rabbitmq_detailed_queue_"): sample
        for family in text_string_to_metric_families(page)
        for sample in family.samples
        if sample.labels.get("queue") == QUEUE
    }
    messages = int(samples["messages"].value) if "messages" in samples else None
    # RabbitMQ 3 does not report the membership.
    info = samples.get("info")
    is_leader = info.labels["membership"] == "leader" if info else messages is not None
    return {"role": "leader" if is_leader else "follower", "messages": messages}
