"""The shop of the recipes and its database, in the standard library. Each recipe has a planted bug.

GET  /balances       reads the database, over one connection and behind a circuit breaker
POST /transfers      moves one coin between two accounts
GET  /search         has a rate limit
POST /orders/ID      queues a charge at the billing service
GET  /dead-letters   lists the orders that could not be charged
"""

import asyncio
import json
import os
import time
import urllib.request
from contextlib import closing, suppress
from typing import Any

DATABASE_TIMEOUT = 0.3
FAILURES_TO_OPEN = 3
OPEN_SECONDS = 1.0
SEARCHES_PER_SECOND = 20
SEARCH_BURST = 2
CHARGE_ATTEMPTS = 4
FIRST_RETRY_SECONDS = 0.5

Response = tuple[int, Any]


class Shop:
    def __init__(self, planted: frozenset[str]) -> None:
        self.planted = planted
        self.connection: tuple[asyncio.StreamReader, asyncio.StreamWriter] | None = None
        self.connection_lock = asyncio.Lock()
        self.failures = 0
        self.open_until = 0.0
        self.tokens = 0.0
        self.refilled_at = time.monotonic()
        self.orders: asyncio.Queue[str] = asyncio.Queue()
        self.dead_letters: list[str] = []

    async def query(self, command: str) -> Response:
        if self.failures >= FAILURES_TO_OPEN and "no_breaker" not in self.planted:
            if time.monotonic() < self.open_until:
                return 503, "the circuit is open"
            # This request is the only probe of its period.
            self.open_until = time.monotonic() + OPEN_SECONDS
        try:
            async with asyncio.timeout(DATABASE_TIMEOUT), self.connection_lock:
                balances = await self.send(command)
        except (OSError, EOFError):
            self.failures += 1
            return 504, "the database did not answer"
        self.failures = 0
        return 200, balances

    async def send(self, command: str) -> list[int]:
        self.connection = self.connection or await asyncio.open_connection("db", 7000)
        reader, writer = self.connection
        try:
            writer.write(f"{command}\n".encode())
            return list(json.loads(await reader.readuntil()))
        except (OSError, EOFError, asyncio.CancelledError):
            if "no_reconnect" not in self.planted:
                writer.close()
                self.connection = None
            raise

    def search(self) -> Response:
        now = time.monotonic()
        earned = (now - self.refilled_at) * SEARCHES_PER_SECOND
        self.tokens, self.refilled_at = min(SEARCH_BURST, self.tokens + earned), now
        if self.tokens < 1 and "no_limit" not in self.planted:
            return 429, "too many searches"
        self.tokens -= 1
        return 200, []

    async def charge(self, order: str) -> None:
        url = f"{os.environ['BILLING']}/charges/{order}"
        for attempt in range(CHARGE_ATTEMPTS):
            with suppress(OSError), await asyncio.to_thread(urllib.request.urlopen, url, b"", 1):
                return
            factor = 1 if "no_backoff" in self.planted else 2**attempt
            await asyncio.sleep(FIRST_RETRY_SECONDS * factor)
        if "drops_orders" not in self.planted:
            self.dead_letters.append(order)

    async def answer(self, path: str) -> Response:
        match path.split("/")[1:]:
            case ["balances"]:
                return await self.query("read")
            case ["transfers"]:
                return await self.query("transfer")
            case ["search"]:
                return self.search()
            case ["orders", order]:
                self.orders.put_nowait(order)
                return 201, order
            case ["dead-letters"]:
                return 200, self.dead_letters
        return 404, path

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with closing(writer), suppress(OSError, EOFError):
            while head := await reader.readuntil(b"\r\n\r\n"):
                status, value = await self.answer(head.decode().split()[1])
                body = json.dumps(value)
                headers = f"Content-Type: application/json\r\nContent-Length: {len(body)}"
                writer.write(f"HTTP/1.1 {status} -\r\n{headers}\r\n\r\n{body}".encode())


async def web(node: Any) -> None:
    shop = Shop(node.planted)
    with closing(await asyncio.start_server(shop.serve, node.ip, node.ports["http"])):
        while True:
            await shop.charge(await shop.orders.get())


async def database(node: Any) -> None:
    file = node.data / "balances.json"
    balances = json.loads(file.read_text()) if file.exists() else [1000, 0]

    def commit() -> None:
        scratch = file.with_suffix(".new")
        scratch.write_text(json.dumps(balances))
        scratch.replace(file)

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with closing(writer), suppress(OSError):
            async for command in reader:
                if command == b"transfer\n":
                    balances[0] -= 1
                    if "two_commits" in node.planted:
                        commit()
                    balances[1] += 1
                    commit()
                writer.write(f"{json.dumps(balances)}\n".encode())

    server = await asyncio.start_server(serve, node.ip, node.ports["tcp"])
    await server.serve_forever()
