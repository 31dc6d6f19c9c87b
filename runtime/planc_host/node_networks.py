"""Reader of the sockets and packet counters of containers, through this host's /proc.

It needs no program in the image, and it sees a closed connection for as long as one of its ends is
in TIME_WAIT.
"""

import contextlib
import ipaddress
import os
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from planc_host.socket_table import CONNECTING, ESTABLISHED, LISTENING, TcpSocket, sockets_in
from planc_host.system_calls.resources import TICKS_PER_SECOND, seconds_since_boot, stat_fields


@dataclass(frozen=True)
class RunningNode:
    service: str
    addresses: tuple[str, ...]
    pid: int | None
    """None while it restarts."""


def running_nodes(services: Sequence[str], groups: Sequence[Any]) -> list[RunningNode]:
    """`groups` are the nodes of each service, as a `python` step gets them."""
    return [
        RunningNode(name, tuple(filter(None, (e.placement.address, e.placement.address6))), e.pid)
        for name, group in zip(services, groups, strict=True)
        for e in group
        if e.pid or e.restarts
    ]


class NodeNetworks:
    """Collects the connections between services, each time that `sample` is called."""

    def __init__(self, nodes: Sequence[RunningNode]) -> None:
        self._nodes = nodes
        self.addresses = {node.service: node.addresses[0] for node in reversed(nodes)}
        self._services = {address: e.service for e in reversed(nodes) for address in e.addresses}
        self._listening: dict[str, set[int]] = {each.service: set() for each in nodes}
        self.links: dict[tuple[str, str], None] = {}
        # An open file keeps working when a container restarts, because its network stays.
        self._files = {
            (node, name): os.open(path, os.O_RDONLY)
            for node in nodes
            for name in ("tcp", "tcp6", "dev")
            if (path := Path(f"/proc/{node.pid}/net/{name}")).exists()
        }

    def close(self) -> None:
        for descriptor in self._files.values():
            os.close(descriptor)

    def ports(self, service: str) -> list[int]:
        """Return the ports on which other hosts could connect to a service, as last sampled."""
        return sorted(self._listening.get(service, ()))

    def has_listener(self) -> bool:
        """Return whether any port is open, even if only on localhost."""
        return any(each.state == LISTENING for node in self._nodes for each in self._sockets(node))

    def sample(self) -> set[tuple[str, int, str]]:
        """Return the open connections, each as its client, the client's port and its server."""
        sockets = [(node.service, each) for node in self._nodes for each in self._sockets(node)]
        for service, each in sockets:
            if each.state == LISTENING and not ipaddress.ip_address(each.address).is_loopback:
                self._listening[service].add(each.port)
        found = set()
        for service, each in sockets:
            # Services that share a network have the same sockets, which count for its owner.
            peer = self._services.get(each.peer_address, service)
            is_own = self._services.get(each.address) == service
            if peer == service or not is_own or each.state == CONNECTING:
                continue
            if each.port in self._listening[service]:
                self.links[peer, service] = None
            elif each.peer_port in self._listening[peer]:
                self.links[service, peer] = None
                found |= {(service, each.port, peer)} if each.state == ESTABLISHED else set()
        return found

    def received(self) -> dict[str, int]:
        """Return the number of packets that each service has received from other hosts."""
        counts = dict.fromkeys(self._listening, 0)
        for node in self._nodes:
            for line in self._table(node, "dev").splitlines()[2:]:
                interface, _, counters = line.partition(":")
                counts[node.service] += 0 if interface.strip() == "lo" else int(counters.split()[1])
        return counts

    def ages(self) -> dict[str, float]:
        """Return the seconds since the start of each service."""
        found = {}
        for node in self._nodes:
            with contextlib.suppress(OSError):
                started = int(stat_fields(str(node.pid))[19]) / TICKS_PER_SECOND
                found[node.service] = seconds_since_boot() - started
        return found

    def cpu_seconds(self) -> dict[str, float]:
        """Return the CPU time that the busiest process of each service has used."""
        return {each.service: _cpu_seconds(each.pid) for each in self._nodes if each.pid}

    def _sockets(self, node: RunningNode) -> list[TcpSocket]:
        return sockets_in(self._table(node, "tcp")) + sockets_in(self._table(node, "tcp6"))

    def _table(self, node: RunningNode, name: str) -> str:
        if (descriptor := self._files.get((node, name))) is None:
            return ""
        with open(descriptor, closefd=False) as file:
            file.seek(0)
            return file.read()


def _cpu_seconds(pid: int) -> float:
    found = [0.0]
    with contextlib.suppress(OSError):
        ticks = stat_fields(pid)[11:13]
        found.append(sum(map(int, ticks)) / TICKS_PER_SECOND)
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        found += (_cpu_seconds(int(each)) for each in children)
    return max(found)
