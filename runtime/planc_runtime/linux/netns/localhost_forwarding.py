"""Address translation that leads a host's connections to ports of 127.0.0.1 to other hosts.

The packets cross the bridge with the host's own address, so link faults apply to them.
"""

import contextlib
import socket
import struct
from collections.abc import Collection, Iterable, Mapping

from planc_host.system_calls import namespaces
from planc_runtime.linux.netns import nftables
from planc_runtime.linux.netns.bridge import INTERFACE, Bridge, Host

LOCALHOST = "127.0.0.1"
_SOURCE, _DESTINATION = 12, 16
"""The offsets of the addresses in an IPv4 header."""
_TRACKING = {"tcp_be_liberal": 1, "tcp_timeout_time_wait": 5, "tcp_timeout_close": 5}
"""Delayed segments must still be translated, and closed connections must not fill the table."""


class LocalhostForwarding:
    """A port leads to the host itself if that has bound it, or else to its declared target, or else
    to the neighbour that has bound it last.
    """

    def __init__(self, bridge: Bridge) -> None:
        self._bridge = bridge
        self._targets: dict[str, dict[int, str]] = {}
        self._neighbours: dict[str, Collection[str]] = {}
        self._binders: dict[int, list[str]] = {}
        """The hosts that have bound each port, beginning with the latest."""
        self._tables: dict[str, nftables.Table] = {}

    def add(self, name: str, targets: Mapping[int, str], neighbours: Collection[str]) -> None:
        """Forward TCP ports, each to the same port of a host. Raises OSError."""
        self._targets[name] = {**targets, **self._targets.get(name, {})}
        self._neighbours[name] = neighbours
        self._update(name, [*targets, *self._binders])

    def note_port(self, binder: str, port: int) -> None:
        """Let the other hosts reach a port that need not be declared."""
        earlier = self._binders.get(port, ())
        self._binders[port] = [binder, *(each for each in earlier if each != binder)]
        for name in self._targets:
            # Without NAT the connections are refused, as they are without a listener.
            with contextlib.suppress(OSError):
                self._update(name, [port])

    def _target(self, name: str, port: int) -> str:
        binders = self._binders.get(port, ())
        if name in binders:
            return name
        neighbours = (each for each in binders if each in self._neighbours[name])
        return self._targets[name].get(port) or next(neighbours, name)

    def _update(self, name: str, ports: Iterable[int]) -> None:
        hosts, forwarded = self._bridge.hosts, self._bridge.hosts[name].forwarded
        for port in ports:
            if (target := self._target(name, port)) == forwarded.get(port, name):
                continue
            if name not in self._tables:
                self._tables[name] = _translating_table(hosts[name])
            # The latest rule of a port comes first, and so replaces the others.
            if target == name:
                self._tables[name].prepend_rules("output", [(*_is_for(port), nftables.accept())])
                del forwarded[port]
            else:
                address = socket.inet_aton(hosts[target].address)
                rule = (*_is_for(port), *nftables.translate(nftables.DESTINATION, address))
                self._tables[name].prepend_rules("output", [rule])
                forwarded[port] = target


def _translating_table(host: Host) -> nftables.Table:
    with namespaces.inside(host.network):
        _set(f"ipv4/conf/{INTERFACE}/route_localnet", 1)
        table = nftables.Table(nftables.IPV4, "planc_localhost")
        table.add_chain("output", nftables.LOCAL_OUT, nftables.accept(), kind="nat")
        table.add_chain(
            "leaving",
            nftables.POST_ROUTING,
            *nftables.match_meta(nftables.OUT_INTERFACE, host.index),
            *_is_localhost(_SOURCE),
            *nftables.translate(nftables.SOURCE, socket.inet_aton(host.address)),
            kind="nat",
        )
        for setting, value in _TRACKING.items():
            with contextlib.suppress(OSError):
                _set(f"netfilter/nf_conntrack_{setting}", value)
    return table


def _is_for(port: int) -> tuple[bytes, ...]:
    return (
        *_is_localhost(_DESTINATION),
        *nftables.match_protocol(socket.IPPROTO_TCP),
        nftables.payload(nftables.TRANSPORT_HEADER, 2, 2, nftables.register(0)),
        nftables.equals(nftables.register(0), struct.pack("!H", port)),
    )


def _is_localhost(offset: int) -> tuple[bytes, ...]:
    return (
        nftables.payload(nftables.NETWORK_HEADER, offset, 4, nftables.register(0)),
        nftables.equals(nftables.register(0), socket.inet_aton(LOCALHOST)),
    )


def _set(setting: str, value: int) -> None:
    with open(f"/proc/sys/net/{setting}", "w") as file:
        file.write(str(value))
