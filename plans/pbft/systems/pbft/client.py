"""A PBFT client, which sends to all replicas and accepts a reply that f+1 of them agree on."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import json
from collections import defaultdict
from typing import Any

import httpx

from .signing import Message, opened, sign

AGAIN = 0.4
"""Seconds after which an unanswered request is retransmitted."""

numbers = itertools.count(1)


class Client(asyncio.DatagramProtocol):
    """`liars` is the number of Byzantine replicas to tolerate."""

    liars = 1

    def __init__(self, endpoint: Any) -> None:
        self.endpoint = endpoint
        self.name = f"client {next(numbers)}"
        self.serial = 0
        self.transport: asyncio.DatagramTransport | None = None
        self.members: list[tuple[str, int]] = []
        self.said: defaultdict[str, set[str]] = defaultdict(set)
        """The replicas that sent each reply to the last request."""
        self.answer: asyncio.Future[Any] = asyncio.Future()

    async def read(self, k: str) -> Any:
        return await self.ask("read", k)

    async def write(self, k: str, v: Any) -> None:
        await self.ask("write", k, v)

    async def ask(self, *do: Any) -> Any:
        if self.transport is None:
            await self.connect()
        self.serial += 1
        self.said.clear()
        self.answer = asyncio.get_running_loop().create_future()
        request = sign(self.name, "request", serial=self.serial, do=do)
        while True:
            for address in self.members:
                assert self.transport is not None
                self.transport.sendto(json.dumps(request.wire).encode(), address)
            with contextlib.suppress(TimeoutError):
                return await asyncio.wait_for(asyncio.shield(self.answer), AGAIN)

    async def connect(self) -> None:
        """Fetch the replica addresses. A Byzantine replica can falsify them but cannot forge
        replies.
        """
        async with httpx.AsyncClient(timeout=1, verify=False) as http:
            url = f"http://{self.endpoint.ip}:{self.endpoint.port}/members"
            self.members = [(host, port) for host, port in (await http.get(url)).json().values()]
        loop = asyncio.get_running_loop()
        self.transport, _ = await loop.create_datagram_endpoint(
            lambda: self, local_addr=("0.0.0.0", 0)
        )

    def datagram_received(self, data: bytes, address: Any) -> None:
        with contextlib.suppress(ValueError, LookupError, TypeError, AttributeError):
            self.hear(opened(json.loads(data)))

    def hear(self, reply: Message) -> None:
        if reply.serial != self.serial or reply.to != self.name or self.answer.done():
            return
        voters = self.said[json.dumps(reply.result)]
        voters.add(reply.by)
        if len(voters) > self.liars:
            self.answer.set_result(reply.result)

    async def close(self) -> None:
        if self.transport is not None:
            self.transport.close()


class ClientOfSeven(Client):
    """A client for seven replicas, of which two may be Byzantine."""

    liars = 2
