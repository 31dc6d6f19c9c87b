"""Test fixture that runs a cluster of echo service nodes on a backend and sends requests to
them.
"""

import asyncio
from collections.abc import Awaitable, Callable, Coroutine, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

from planc_runtime.interfaces.backend import World
from planc_runtime.interfaces.external_nodes import AttachesClusters
from planc_runtime.interfaces.fault_evidence import Evidence
from planc_runtime.interfaces.node import Launch, Node, NodeInfo, Peer, Placement

PORTS = {"tcp": 7101, "udp": 7102}
ENTRY = "planc_runtime.testing.echo_service:main"
READY_WITHIN = 20.0
"""Timeout in seconds. It is generous, so that a busy host does not fail a correct backend."""
_TRIES = 20


class NoResponse(Exception):
    """The node did not respond in time, or the connection broke."""


class ClusterFixture:
    """A test cluster: `await cluster.start("n1")`, then `await cluster.request("n1", "echo
    hi")`.
    """

    def __init__(self, world: World, directory: Path = Path()) -> None:
        self.directory = directory
        """A local directory for the files of the test itself."""
        self.world = world
        self._client = world.host("client")
        self._launches: dict[str, Launch] = {}
        self._nodes: dict[str, Node] = {}

    async def start(self, *names: str, **launch: Any) -> dict[str, Evidence]:
        """Create and start nodes that know each other, and wait until all of them respond.

        `launch` replaces fields of their Launch.
        """
        await self.create(*names, **launch)
        evidence = await self._for_each(names, lambda n: self.node(n).start(self._launches[n]))
        for name in names:
            await self.ready(name)
        return evidence

    async def create(self, *names: str, **launch: Any) -> None:
        """Create nodes without starting them."""
        self._nodes |= await self._for_each(names, lambda n: self.world.create_node(n, dict(PORTS)))
        placements = {name: node.placement for name, node in self._nodes.items()}
        peers = tuple(
            Peer(p.name, p.address, p.ports, address6=p.address6) for p in placements.values()
        )
        for index, (name, place) in enumerate(placements.items(), 1):
            info = NodeInfo(
                name, place.address, place.ports, place.data, "cluster", index, peers,
                address6=place.address6,
            )  # fmt: skip
            self._launches[name] = replace(Launch(info, entry=ENTRY), **launch)

    async def _for_each[T](
        self, names: Sequence[str], work: Callable[[str], Awaitable[T]]
    ) -> dict[str, T]:
        """Work on nodes in order, or concurrently if the world allows it, as the engine does."""
        if isinstance(self.world, AttachesClusters):
            return dict(zip(names, await asyncio.gather(*map(work, names)), strict=True))
        return {name: await work(name) for name in names}

    async def restart(self, name: str, **launch: Any) -> Evidence:
        """Start a new incarnation of a node that is down, and wait until it responds."""
        evidence = await self.node(name).start(replace(self._launches[name], **launch))
        await self.ready(name)
        return evidence

    def launch(self, name: str) -> Launch:
        return self._launches[name]

    def node(self, name: str) -> Node:
        return self._nodes[name]

    def data(self, name: str) -> Path:
        return self._nodes[name].placement.data

    async def ready(self, name: str) -> None:
        """Wait until a node responds. Fail early, with its log, if it exits."""
        deadline = self.world.now() + READY_WITHIN
        while self.world.now() < deadline:
            try:
                await self.request(name, "echo ready", within=1.0)
                return
            except NoResponse:
                await asyncio.sleep(0.02)
            if self.node(name).exit_status is not None:
                break
        log_text = self.node(name).log.read().decode(errors="replace") or "no log"
        raise AssertionError(f"{name} did not come up; it is {self.node(name).state}:\n{log_text}")

    async def request(self, name: str, request: str, *, within: float = READY_WITHIN) -> str:
        """Send a request, and return the text after `ok` or the whole `error` response.

        Raises NoResponse after `within` seconds of the world's clock.
        """
        place = self._nodes[name].placement
        try:
            async with asyncio.timeout(within):
                return await self.as_client(_round_trip(place, request))
        except (OSError, asyncio.IncompleteReadError) as error:
            raise NoResponse(f"{name}: {error!r}") from None

    async def is_unresponsive(
        self, name: str, request: str = "echo ping", *, within: float = 0.5
    ) -> bool:
        """Return whether a node fails to respond to a request."""
        try:
            await self.request(name, request, within=within)
        except NoResponse:
            return True
        return False

    async def as_client[T](self, coroutine: Coroutine[Any, Any, T]) -> T:
        """Run a coroutine on the client's host, which has its own links."""
        return await asyncio.create_task(coroutine, context=self._client)

    async def settle(self) -> None:
        """Wait for packets in flight. Half a second is far more than any link needs."""
        await asyncio.sleep(0.5)

    async def timed(self, name: str, request: str) -> float:
        """Return how many seconds of the world's clock the request took."""
        started_at = self.world.now()
        await self.request(name, request)
        return self.world.now() - started_at

    async def fastest(self, name: str, request: str, below: float) -> float:
        """Return the lowest latency of several attempts, stopping at the first one under `below`.

        A busy host can delay one request, but a slow link delays all of them.
        """
        best = await self.timed(name, request)
        for _ in range(_TRIES):
            if best < below:
                break
            best = min(best, await self.timed(name, request))
        return best


async def _round_trip(place: Placement, request: str) -> str:
    reader, writer = await asyncio.open_connection(place.address, place.ports["tcp"])
    try:
        writer.write(request.encode() + b"\n")
        answer = (await reader.readuntil(b"\n")).decode().strip()
    finally:
        writer.close()
    return answer.removeprefix("ok").strip()
