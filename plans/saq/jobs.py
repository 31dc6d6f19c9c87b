"""A worker and a producer on SAQ, a published task queue that runs unmodified."""

from __future__ import annotations

import asyncio
from typing import Any

from redis.asyncio import Redis
from saq import Worker
from saq.queue.redis import RedisQueue


def connect(address: str, port: int) -> RedisQueue:
    return RedisQueue(Redis(host=address, port=port, retry=None))


async def worker(node: Any) -> None:
    broker = node.peers[0]
    queue = connect(broker.ip, broker.ports["redis"])

    async def record(_context: Any, *, element: int) -> None:
        await asyncio.sleep(0.2)
        await queue.redis.sadd("done", element)

    # A sweep requeues the jobs of a worker that has crashed.
    sweep = 3600 if "rare_sweeps" in node.planted else 1
    await Worker(queue, [("record", record)], concurrency=3, timers={"sweep": sweep}).start()


class Producer:
    def __init__(self, endpoint: Any) -> None:
        self._queue = connect(endpoint.ip, endpoint.port)

    async def add(self, element: int) -> None:
        await self._queue.enqueue("record", element=element, timeout=1, retries=5)

    async def read(self) -> list[int]:
        return sorted(map(int, await self._queue.redis.smembers("done")))

    async def close(self) -> None:
        await self._queue.disconnect()
