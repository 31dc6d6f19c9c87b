"""Watch of the places that a host has tried to reach in vain.

The kernel collects the target of each SYN that leaves the host, and the source of each SYN-ACK that
arrives. The difference has accepted no connection, however many packets there were.

A connection to an address without a route sends no packet. So a watched host gets a default route
to its own loopback interface, where a rule refuses those packets. They never leave the host.
"""

import ipaddress
import socket
from typing import NamedTuple

from planc_host.system_calls import namespaces
from planc_runtime.interfaces.failed_connections import LOCALHOST, FailedConnection
from planc_runtime.linux.netns import nftables
from planc_runtime.linux.netns.bridge import NETWORK, Bridge
from planc_runtime.linux.netns.nftables import register
from planc_runtime.linux.netns.rtnetlink import LOOPBACK

_BEFORE_NAT, _AFTER_NAT = -300, 300
"""The priorities at which a packet has the addresses that the program sees."""
_SOURCE_PORT, _DESTINATION_PORT = 0, 2
_MAX_NAMES = 100
_LOOPBACK_NETWORK = ipaddress.ip_network("127.0.0.0/8")


class _Version(NamedTuple):
    """A version of IP, with its number in netfilter and the layout of its header."""

    family: int
    source: int
    destination: int
    size: int


_IPV4, _IPV6 = _Version(2, 12, 16, 4), _Version(10, 8, 24, 16)


class ConnectionWatch:
    def __init__(self, bridge: Bridge, name: str) -> None:
        """Raises OSError."""
        self._bridge, self._name = bridge, name
        self._unknown_names: dict[str, None] = {}
        host = bridge.hosts[name]
        with namespaces.inside(host.network):
            self._table = nftables.Table(nftables.INET, "planc_watch")
        for version in (_IPV4, _IPV6):
            self._record(version)
        self._refuse_outside()
        host.interfaces.add_route(LOOPBACK, "0.0.0.0", 0)

    def note_unknown_name(self, name: str) -> None:
        if len(self._unknown_names) < _MAX_NAMES:
            self._unknown_names[name] = None

    def failures(self) -> list[FailedConnection]:
        # In this order, a connection that is made meanwhile cannot seem to have failed.
        tried, accepted = self._places("tried"), self._places("accepted")
        places = [*sorted(tried - accepted), *((name, 0) for name in self._unknown_names)]
        return [FailedConnection(self._name, host, port) for host, port in places]

    def _record(self, version: _Version) -> None:
        tried, accepted = f"tried{version.size}", f"accepted{version.size}"
        for name in (tried, accepted):
            self._table.add_set(name, 4 + version.size, dynamic=True)
        self._table.add_chain(
            tried,
            nftables.LOCAL_OUT,
            *nftables.match_syn(),
            *_insert(tried, version, version.destination, _DESTINATION_PORT),
            priority=_BEFORE_NAT,
        )
        self._table.add_chain(
            accepted,
            nftables.LOCAL_IN,
            *nftables.match_syn_ack(),
            *_insert(accepted, version, version.source, _SOURCE_PORT),
            priority=_AFTER_NAT,
        )

    def _refuse_outside(self) -> None:
        is_outside = [*nftables.match_meta(nftables.OUT_INTERFACE, LOOPBACK), *_is_of(_IPV4)]
        for network in (_LOOPBACK_NETWORK, NETWORK):
            prefix = network.network_address.packed[: network.prefixlen // 8]
            is_outside += (
                nftables.payload(
                    nftables.NETWORK_HEADER, _IPV4.destination, len(prefix), register(0)
                ),
                nftables.differs(register(0), prefix),
            )
        is_tcp, reset = nftables.match_protocol(socket.IPPROTO_TCP), nftables.reject_with_reset()
        self._table.add_chain("outside", nftables.LOCAL_OUT, *is_outside, *is_tcp, reset)
        self._table.add_rule("outside", *is_outside, nftables.drop())

    def _places(self, name: str) -> set[tuple[str, int]]:
        """A client may try each address of a host, so the places have the names of hosts."""
        hosts = {e: host.name for host in self._bridge.hosts.values() for e in host.addresses}
        found = set()
        for version in (_IPV4, _IPV6):
            for key in self._table.counts(f"{name}{version.size}"):
                address = ipaddress.ip_address(key[4:])
                host = LOCALHOST if address.is_loopback else hosts.get(str(address), str(address))
                found.add((host, int.from_bytes(key[:2])))
        return found


def _is_of(version: _Version) -> tuple[bytes, ...]:
    return (
        nftables.meta(nftables.IP_VERSION, register(0)),
        nftables.equals(register(0), bytes([version.family])),
    )


def _insert(name: str, version: _Version, address: int, port: int) -> tuple[bytes, ...]:
    """Add the port and the address at some offsets to a set. The port is padded to four bytes."""
    return (
        *_is_of(version),
        nftables.payload(nftables.TRANSPORT_HEADER, port, 2, register(0)),
        nftables.payload(nftables.NETWORK_HEADER, address, version.size, register(1)),
        nftables.insert(name, register(0)),
    )
