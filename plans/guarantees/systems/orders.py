"""A storefront that accepts orders and caches prices, and the warehouse that stores both."""

from __future__ import annotations

import asyncio
import json
import os
import time
from pathlib import Path
from typing import Any

import httpx
from serving import Refused, serve

CACHE_SECONDS = 1.0
RELAY_SECONDS = 0.2
SOLD_OUT = 10
"""Every tenth order is refused."""


class Warehouse:
    def __init__(self, planted: frozenset[str]) -> None:
        self.planted = planted
        self.shipped: list[str] = []
        self.prices: dict[str, int] = {}

    async def ship(self, order: str) -> None:
        # Correct: the order's id makes a retry harmless.
        if order not in self.shipped or "ships_twice" in self.planted:
            self.shipped.append(order)

    async def shipments(self) -> list[dict[str, Any]]:
        return [{"parcel": number, "order": order} for number, order in enumerate(self.shipped)]

    async def set_price(self, item: str, cents: int) -> None:
        self.prices[item] = cents

    async def price(self, item: str) -> int | None:
        return self.prices.get(item)


class Storefront:
    def __init__(self, node: Any, warehouse: httpx.AsyncClient) -> None:
        self.planted = node.planted
        self.warehouse = warehouse
        self.outbox = Path(node.data, "outbox")
        self.outbox.touch()
        # After a restart, every order is sent again.
        self.unsent = [json.loads(line) for line in self.outbox.read_text().splitlines()]
        self.orders = 0
        self.cache: dict[str, tuple[int | None, float]] = {}

    async def place(self, order: str) -> None:
        self.orders += 1
        if self.orders % SOLD_OUT == 0:
            raise Refused("sold out")
        # Correct: the order is on disk before it is acknowledged.
        if "no_outbox" not in self.planted:
            with self.outbox.open("a") as file:
                file.write(json.dumps(order) + "\n")
        self.unsent.append(order)

    async def set_price(self, item: str, cents: int) -> None:
        await self._request("set_price", item=item, cents=cents)

    async def price(self, item: str) -> int | None:
        cents, read_at = self.cache.get(item, (None, None))
        # Correct: an entry expires.
        lifetime = float("inf") if "stale_cache" in self.planted else CACHE_SECONDS
        if read_at is None or time.monotonic() - read_at > lifetime:
            cents = await self._request("price", item=item)
            self.cache[item] = cents, time.monotonic()
        return cents

    async def _request(self, name: str, **arguments: Any) -> Any:
        return (await self.warehouse.post(f"/{name}", json=arguments)).json()

    async def _relay(self) -> None:
        while True:
            try:
                while self.unsent:
                    await self._request("ship", order=self.unsent[0])
                    self.unsent.pop(0)
            except httpx.TransportError:
                print("the warehouse is unreachable")
            await asyncio.sleep(RELAY_SECONDS)


async def storefront(node: Any) -> None:
    """Serve the storefront until it is stopped."""
    address = os.environ["WAREHOUSE"]
    async with httpx.AsyncClient(base_url=address, timeout=0.5, trust_env=False) as client:
        system = Storefront(node, client)
        relay = asyncio.create_task(system._relay())
        await serve(node, system)
        relay.cancel()


async def warehouse(node: Any) -> None:
    """Serve the warehouse until it is stopped."""
    await serve(node, Warehouse(node.planted))
