"""Address translation that leads a host's connections to ports of 127.0.0.1 to other hosts.

The packets cross the bridge with the host's own address, so link faults apply to them.
"""

import contextlib
import socket
import struct
from collections.abc import Mapping

from planc_host.system_calls import namespaces
from planc_runtime.linux.netns import nftables
from planc_runtime.linux.netns.bridge import INTERFACE, Bridge

LOCALHOST = "127.0.0.1"
_SOURCE, _DESTINATION = 12, 16
"""The offsets of the addresses in an IPv4 header."""
_TRACKING = {"tcp_be_liberal": 1, "tcp_timeout_time_wait": 5, "tcp_timeout_close": 5}
"""Delayed segments must still be translated, and closed connections must not fill the table."""


def forward(bridge: Bridge, name: str, targets: Mapping[int, str]) -> None:
    """Forward TCP ports, each to the same port of a host. Raises OSError."""
    host = bridge.hosts[name]
    if not (new := {port: to for port, to in targets.items() if port not in host.forwarded}):
        return
    with namespaces.inside(host.network):
        _set(f"ipv4/conf/{INTERFACE}/route_localnet", 1)
        table = nftables.Table(nftables.IPV4, f"planc_localhost_{len(host.forwarded)}")
        with contextlib.closing(table):
            first, *others = (_rule(port, bridge.hosts[to].address) for port, to in new.items())
            table.add_chain("output", nftables.LOCAL_OUT, *first, kind="nat")
            table.prepend_rules("output", others)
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
    host.forwarded |= new


def _rule(port: int, address: str) -> tuple[bytes, ...]:
    return (
        *_is_localhost(_DESTINATION),
        *nftables.match_protocol(socket.IPPROTO_TCP),
        nftables.payload(nftables.TRANSPORT_HEADER, 2, 2, nftables.register(0)),
        nftables.equals(nftables.register(0), struct.pack("!H", port)),
        *nftables.translate(nftables.DESTINATION, socket.inet_aton(address)),
    )


def _is_localhost(offset: int) -> tuple[bytes, ...]:
    return (
        nftables.payload(nftables.NETWORK_HEADER, offset, 4, nftables.register(0)),
        nftables.equals(nftables.register(0), socket.inet_aton(LOCALHOST)),
    )


def _set(setting: str, value: int) -> None:
    with open(f"/proc/sys/net/{setting}", "w") as file:
        file.write(str(value))
