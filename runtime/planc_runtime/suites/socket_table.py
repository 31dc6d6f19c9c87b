"""Observer of a test command's connections where all programs share the network of this host.

A closed connection stays in the kernel's table for a minute, which does not say who opened it.
"""

import socket
import sys
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.suites.traffic import Traffic

_ESTABLISHED = "01"


class SocketTable:
    def __init__(
        self, nodes: Sequence[ClusterNode], traffic: Traffic, now: Callable[[], float]
    ) -> None:
        self._traffic, self._now = traffic, now
        nodes = [each for each in nodes if ":" not in each.host]
        self._served = {
            f"{_hexadecimal(node.host)}:{port:04X}": node.machine
            for node in reversed(nodes)
            for port in node.placement.ports.values()
        }
        self._nodes = {_hexadecimal(node.host) for node in nodes}
        self._looked = now()
        self._earlier = {(host, peer) for host, peer, _ in self._connections()}
        self._seen = set(self._earlier)
        self._open = set[tuple[str, str]]()

    def look(self) -> None:
        """Add the connections that were open since the last look to the traffic."""
        traffic, found, now = self._traffic, list(self._connections()), self._now()
        listed = {(host, peer) for host, peer, _ in found}
        still_open = {(host, peer) for host, peer, is_open in found if is_open} - self._earlier
        for host, _ in (listed - self._seen) | self._open | still_open:
            traffic.add(host, self._looked, now)
            if traffic.contact is None and host in traffic.own:
                traffic.contact = self._looked
        self._seen |= listed
        self._open = still_open
        self._looked = now

    def _connections(self) -> Iterator[tuple[str, str, bool]]:
        for table in Path("/proc/net").glob("tcp*"):
            for line in table.read_text().splitlines():
                local, remote, state = line.split(maxsplit=4)[1:4]
                # An IPv6 socket shows an IPv4 address in its last four bytes.
                ends = local[-13:], remote[-13:]
                for server, peer in (ends, ends[::-1]):
                    is_foreign = peer.endswith(":0000") or peer[:8] in self._nodes
                    if server in self._served and not is_foreign:
                        yield self._served[server], peer, state == _ESTABLISHED


def _hexadecimal(address: str) -> str:
    return f"{int.from_bytes(socket.inet_aton(address), sys.byteorder):08X}"
