"""The routes from the localhost of a node with `sandbox` to its dependencies and neighbours."""

import asyncio
from collections.abc import Mapping
from contextlib import closing, suppress
from functools import partial

from planc_runtime.backends.local.network_setup import Network
from planc_runtime.backends.local.node import LocalNode
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.node import Sandbox
from planc_runtime.linux.netns.localhost_routes import translate
from planc_runtime.linux.netns.network import NetnsNetwork
from planc_runtime.linux.proxy.network import RedirectNetwork

_CHUNK = 1 << 16


class LocalhostRoutes:
    def __init__(self, network: Network, nodes: Mapping[str, LocalNode]) -> None:
        self._network, self._nodes = network, nodes
        self._relays: dict[int, asyncio.Future[asyncio.Server]] = {}

    async def add(self, node: LocalNode, sandbox: Sandbox) -> None:
        """Lead each port to the same port of a host. Raises CannotRun."""
        network = self._network
        if isinstance(network, NetnsNetwork):
            translate(network.rpc, node.placement, sandbox.routes, sandbox.neighbours)
        elif isinstance(network, RedirectNetwork):
            network.share_localhost(node.placement.name, sandbox.routes, sandbox.neighbours)
        else:
            # Neighbours have the same real localhost, where a relay would take their ports.
            for port, name in sandbox.localhost.items():
                await self._relay(port, self._nodes[name].placement.address, name)

    def close(self) -> None:
        for relay in self._relays.values():
            if not relay.cancel() and not relay.cancelled() and relay.exception() is None:
                relay.result().close()

    async def _relay(self, port: int, address: str, target: str) -> None:
        """Take a port of this host's own localhost. Its owner would get the node's writes."""
        if port not in self._relays:
            server = asyncio.start_server(partial(_pass_on, address, port), "127.0.0.1", port)
            self._relays[port] = asyncio.ensure_future(server)
        try:
            await self._relays[port]
        except OSError:
            raise CannotRun(
                f"localhost:{port} cannot lead to {target}, because that port is in use",
                help="stop the program that has it, or see `planc doctor` for a test network",
            ) from None


async def _pass_on(
    address: str, port: int, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
) -> None:
    with closing(writer), suppress(OSError):
        replies, requests = await asyncio.open_connection(address, port)
        with closing(requests):
            await asyncio.gather(_pump(reader, requests), _pump(replies, writer))


async def _pump(source: asyncio.StreamReader, sink: asyncio.StreamWriter) -> None:
    with suppress(OSError):
        while chunk := await source.read(_CHUNK):
            sink.write(chunk)
            await sink.drain()
    with suppress(OSError):
        sink.write_eof()
