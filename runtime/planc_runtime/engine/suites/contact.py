"""Detection of whether a test command talks to its cluster at all.

A suite with an in-process test client or a cached result passes whatever the cluster does.
"""

from __future__ import annotations

import asyncio
import socket
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from contextvars import Context
from ipaddress import ip_address
from itertools import product
from pathlib import Path

from planc_runtime.engine.nodes.node import ClusterNode

_FLAGS_OFFSET, _SYN = 13, 0x02
_POLL_INTERVAL = 0.1


def has_own_network(nodes: Sequence[ClusterNode]) -> bool:
    """Return whether each host has its own `localhost`. Otherwise all share that of the user."""
    return not any(ip_address(each.host).is_loopback for each in nodes)


@contextmanager
def watching_contact(
    host: Context, nodes: Sequence[ClusterNode], notify: Callable[[], None]
) -> Iterator[None]:
    """Call `notify`, perhaps repeatedly, once a node has accepted a connection from a host."""
    with ExitStack() as stack:
        if has_own_network(nodes):
            addresses = {e for node in nodes for e in (node.host, node.placement.address6) if e}
            for address, protocol in product(addresses, (socket.IPPROTO_TCP, socket.IPPROTO_UDP)):
                host.run(_watch_packets, stack, address, protocol, notify)
        else:
            _watch_socket_table(stack, nodes, notify)
        yield


def _watch_packets(
    stack: ExitStack, address: str, protocol: int, notify: Callable[[], None]
) -> None:
    loop, is_ipv6 = asyncio.get_running_loop(), ":" in address
    family = socket.AF_INET6 if is_ipv6 else socket.AF_INET
    # A connected raw socket gets a copy of each packet from that address, and delays none.
    tap = stack.enter_context(socket.socket(family, socket.SOCK_RAW, protocol))
    tap.setblocking(False)
    tap.connect((address, 0))

    def read() -> None:
        with suppress(OSError, IndexError):
            packet = tap.recv(128)
            segment = packet if is_ipv6 else packet[(packet[0] & 0x0F) * 4 :]
            # Other segments may belong to an earlier execution.
            if protocol == socket.IPPROTO_UDP or segment[_FLAGS_OFFSET] & _SYN:
                loop.remove_reader(tap)
                notify()

    loop.add_reader(tap, read)
    stack.callback(loop.remove_reader, tap)


def _watch_socket_table(
    stack: ExitStack, nodes: Sequence[ClusterNode], notify: Callable[[], None]
) -> None:
    """A closed connection stays in the table for a minute, which does not say who opened it."""
    served = tuple(
        f"{int.from_bytes(socket.inet_aton(node.host), sys.byteorder):08X}:{port:04X}"
        for node in nodes
        for port in node.placement.ports.values()
    )

    def peers() -> set[str]:
        tables = (each.read_text() for each in Path("/proc/net").glob("tcp*"))
        pairs = [line.split()[1:3] for table in tables for line in table.splitlines()]
        found = {b for pair in pairs for a, b in (pair, pair[::-1]) if a.endswith(served)}
        return {each for each in found if not each.endswith(":0000")}

    async def poll() -> None:
        while peers() <= known:  # noqa: ASYNC110
            await asyncio.sleep(_POLL_INTERVAL)
        notify()

    known = peers()
    stack.callback(lambda: None if peers() <= known else notify())
    stack.callback(asyncio.create_task(poll()).cancel)
