"""Forwarder from the `localhost` of a test command to the nodes, for suites with fixed URLs."""

import asyncio
import socket
import struct
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager, suppress
from contextvars import Context
from functools import partial
from ipaddress import ip_address

from planc_runtime.engine.nodes.node import ClusterNode

Targets = list[tuple[ClusterNode, int]]
_CHUNK = 1 << 16


def has_own_network(nodes: Sequence[ClusterNode]) -> bool:
    """Return whether each host has its own `localhost`. Otherwise all share that of the user."""
    return not any(ip_address(each.host).is_loopback for each in nodes)


def _routes(nodes: Sequence[ClusterNode]) -> dict[int, Targets]:
    """A port belongs to the cluster that publishes it, or else to the first one that has it."""
    published = [(node, *pair) for node in nodes for pair in node.service.published.items()]
    own = [(node, port, port) for node in nodes for port in node.placement.ports.values()]
    routes: dict[int, Targets] = {}
    for node, outer, inner in (*published, *own):
        targets = routes.setdefault(outer, [])
        if not targets or targets[0][0].cluster == node.cluster:
            targets.append((node, inner))
    return routes


@asynccontextmanager
async def forwarding(host: Context, nodes: Sequence[ClusterNode]) -> AsyncIterator[None]:
    """Forward the ports of some nodes. The connections start at `host`, so faults affect them."""
    servers: list[asyncio.Server] = []
    relays: set[asyncio.Task[None]] = set()

    def accept(to: Targets, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        relays.add(relay := asyncio.create_task(_relay(to, reader, writer), context=host.copy()))
        relay.add_done_callback(relays.discard)

    try:
        for port, targets in _routes(nodes).items():
            for family, address in ((socket.AF_INET, "127.0.0.1"), (socket.AF_INET6, "::1")):
                # The host may lack IPv6.
                with suppress(OSError):
                    listener = host.run(socket.create_server, (address, port), family=family)
                    serve = partial(asyncio.start_server, sock=listener, backlog=socket.SOMAXCONN)
                    servers.append(await serve(partial(accept, targets)))
        yield
    finally:
        for server in servers:
            server.close()
        for each in relays:
            each.cancel()
        await asyncio.gather(*relays, return_exceptions=True)


async def _relay(to: Targets, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    node, port = next((each for each in to if each[0].running), to[0])
    writers = [writer]
    try:
        # asyncio leaves Nagle's algorithm on for the sockets of `socket.create_server`.
        writer.get_extra_info("socket").setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        from_node, to_node = await asyncio.open_connection(node.host, port)
        writers.append(to_node)
        async with asyncio.TaskGroup() as group:
            group.create_task(_copy(reader, to_node))
            group.create_task(_copy(from_node, writer))
    except* OSError:
        # A reset must not look like the end of a complete response.
        for each in writers:
            reset_on_close(each)
    finally:
        for each in writers:
            each.close()


def reset_on_close(writer: asyncio.StreamWriter) -> None:
    # A connection that TLS has closed has no socket.
    with suppress(OSError, AttributeError):
        linger = struct.pack("ii", 1, 0)
        writer.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, linger)


async def _copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    while data := await reader.read(_CHUNK):
        writer.write(data)
        await writer.drain()
    with suppress(OSError):
        writer.write_eof()
