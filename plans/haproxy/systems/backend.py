"""A backend for the load balancer, which responds with its name after a configured delay.

PUT /health/503 makes its health check fail. It still serves requests, so that a misrouted one is
visible. On a separate port, an agent reports the share of its weight that the backend can take,
based on its scarcest resource and its recent latency.
"""

from __future__ import annotations

import asyncio
import json
from typing import Any

FAST = 0.05
"""The latency in seconds up to which a backend reports its full weight."""
NEWEST = 0.2
"""The weight of the latest response in the moving average of the latency."""


class Backend:
    def __init__(self, node: Any) -> None:
        self.name = node.name
        self.planted = node.planted
        think = node.params["think"]
        self.think = think[min(node.index, len(think)) - 1]
        self.health = 200
        self.free: dict[str, int] = {"cpu": 100, "memory": 100, "gpu": 100}
        self.pace = 0.0
        self.orders: list[str] = []

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            while head := await reader.readuntil(b"\r\n\r\n"):
                method, target, *_ = head.decode("latin-1").split(" ", 2)
                path = target.partition("?")[0].strip("/").split("/")
                status, body = await self.answer(method, path)
                length = f"content-length: {len(body)}\r\n"
                writer.write(f"HTTP/1.1 {status} Status\r\n{length}\r\n{body}".encode())
                await writer.drain()
        except (asyncio.IncompleteReadError, ConnectionError):
            pass
        finally:
            writer.close()

    async def answer(self, method: str, path: list[str]) -> tuple[int, str]:
        match method, path:
            case _, ["health"]:
                return (200 if "always_reports_healthy" in self.planted else self.health), self.name
            case "PUT", ["health", status]:
                self.health = int(status)
            case "PUT", ["free", resource, share]:
                self.free[resource] = int(share)
            case "PUT", ["think", milliseconds]:
                self.think = int(milliseconds) / 1000
            case "GET", ["orders"]:
                return 200, json.dumps(self.orders)
            case "POST", ["orders", number]:
                self.orders.append(number)
                await self.work()
            case _:
                await self.work()
        return 200, self.name

    async def work(self) -> None:
        began = asyncio.get_running_loop().time()
        await asyncio.sleep(self.think)
        took = asyncio.get_running_loop().time() - began
        self.pace += NEWEST * (took - self.pace)

    async def report(self, _: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Respond to HAProxy's agent check with the share of its weight that this server can
        take.
        """
        writer.write(f"{self.capacity()}\n".encode())
        writer.close()

    def capacity(self) -> str:
        # Correct: the scarcest resource limits the share, and high latency reduces it.
        share = min(*self.free.values(), round(100 * FAST / max(self.pace, FAST)))
        if "always_reports_idle" in self.planted:
            share = 100
        return f"up ready {share}%" if share > 0 else "drain"


async def main(node: Any) -> None:
    """Serve until cancelled."""
    backend = Backend(node)
    server = await asyncio.start_server(backend.serve, node.ip, node.ports["http"])
    agent = await asyncio.start_server(backend.report, node.ip, node.ports["agent"])
    async with server, agent:
        await server.serve_forever()
