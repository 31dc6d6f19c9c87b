"""Forced reset of the TCP connections between two hosts, through inet_diag (SOCK_DESTROY).

Both ends are destroyed, because the RST from one end would not cross a link that is partitioned.
"""

from __future__ import annotations

import contextlib
import errno
import operator
import socket
import struct
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, NamedTuple

from planc_runtime.linux.netns import namespaces
from planc_runtime.linux.netns.netlink import DUMP, Netlink
from planc_runtime.linux.netns.rtnetlink import packed_address

if TYPE_CHECKING:
    from planc_runtime.linux.netns.bridge import Bridge

_INET_DIAG = 4
_LIST, _DESTROY = 20, 21
_ESTABLISHED_AND_CLOSING = 0b0001_1011_1110
"""A mask of the TCP states from SYN_SENT to LAST_ACK, without SYN_RECV and the waiting states."""
_CONNECTED = 0b1011_0111_0010
"""A mask of the TCP states that follow a completed handshake, including TIME_WAIT."""
OPEN = 0b0001_0000_0010
"""A mask of the TCP states in which a program can send: ESTABLISHED and CLOSE_WAIT."""
SENDING = 0b1011_0001_0010
"""A mask of those states and the ones in which the kernel has yet to deliver its FIN."""
_LISTENING = 1 << 10
_IDENTITY = slice(4, 52)
_GONE = errno.ENOENT
_IPV4_IN_IPV6 = bytes(10) + b"\xff\xff"


def reset_connections(bridge: Bridge, a: str, b: str) -> int:
    """Reset all connections between two hosts, and return the number of endpoints."""
    return _end(bridge, a, b) + _end(bridge, b, a)


def reset_port(bridge: Bridge, a: str, b: str, port_a: int | None, port_b: int | None) -> int:
    """Reset the connections between two hosts that use the given port of either host."""
    return _end(bridge, a, b, (port_a, port_b)) + _end(bridge, b, a, (port_b, port_a))


def reset_peer(addresses: Iterable[str], ports: tuple[int | None, int | None] | None) -> int:
    """Reset this namespace's ends of its connections with some addresses, and return their number.

    With `ports`, only connections that use the local or the remote port are reset.
    """
    return _reset(Netlink(_INET_DIAG), addresses, ports)


def has_connected(addresses: Iterable[str]) -> bool:
    """Return whether this namespace has an open or recently closed connection with an address."""
    with contextlib.closing(Netlink(_INET_DIAG)) as diagnosis:
        return bool(list(_sockets(diagnosis, set(map(_mapped, addresses)), _CONNECTED)))


class End(NamedTuple):
    """One host's end of a connection."""

    peer: str
    ports: tuple[int, int]
    """The local and the remote port."""
    identity: bytes


def ends_of(bridge: Bridge, host: str, states: int) -> list[End]:
    """Return a host's ends of its connections within the test network."""
    peers = {_mapped(a): name for name, each in bridge.hosts.items() for a in each.addresses}
    with _diagnosis_of(bridge, host) as diagnosis:
        return [
            End(peers[target], struct.unpack_from("!xHH", identity), identity)
            for target, identity in _all_sockets(diagnosis, states)
            if target in peers
        ]


def listening_ports(bridge: Bridge, host: str) -> list[int]:
    with _diagnosis_of(bridge, host) as diagnosis:
        return [struct.unpack_from("!xH", e)[0] for _, e in _all_sockets(diagnosis, _LISTENING)]


def destroy(bridge: Bridge, host: str, ends: Iterable[End]) -> None:
    """Destroy ends of a host, each of which sends RST."""
    with _diagnosis_of(bridge, host) as diagnosis:
        for end in ends:
            _destroy(diagnosis, end.identity)


def _diagnosis_of(bridge: Bridge, host: str) -> contextlib.closing[Netlink]:
    with namespaces.inside(bridge.hosts[host].network):
        return contextlib.closing(Netlink(_INET_DIAG))


def _end(
    bridge: Bridge,
    local_host: str,
    peer_host: str,
    ports: tuple[int | None, int | None] | None = None,
) -> int:
    with namespaces.inside(bridge.hosts[local_host].network):
        diagnosis = Netlink(_INET_DIAG)
    return _reset(diagnosis, bridge.hosts[peer_host].addresses, ports)


def _reset(
    diagnosis: Netlink, addresses: Iterable[str], ports: tuple[int | None, int | None] | None
) -> int:
    try:
        peers = {_mapped(address) for address in addresses}
        return sum(
            _destroy(diagnosis, identity)
            for identity in _sockets(diagnosis, peers)
            if ports is None or any(map(operator.eq, ports, struct.unpack_from("!xHH", identity)))
        )
    finally:
        diagnosis.close()


def _mapped(address: str) -> bytes:
    """Return an address in the form in which dual-stack sockets report it."""
    family, packed = packed_address(address)
    return packed if family == socket.AF_INET6 else _IPV4_IN_IPV6 + packed


def _sockets(
    diagnosis: Netlink, peers: set[bytes], states: int = _ESTABLISHED_AND_CLOSING
) -> Iterator[bytes]:
    return (identity for target, identity in _all_sockets(diagnosis, states) if target in peers)


def _all_sockets(diagnosis: Netlink, states: int) -> Iterator[tuple[bytes, bytes]]:
    """Yield the remote address and the identity of each socket."""
    for family in (socket.AF_INET, socket.AF_INET6):
        body = _request(family, bytes(48), states)
        for answer in diagnosis.request(_LIST, DUMP, body, "connections"):
            identity = answer.body[_IDENTITY]
            target = identity[20:36]
            if family == socket.AF_INET:
                target = _IPV4_IN_IPV6 + target[:4]
            yield target, struct.pack("=B", answer.body[0]) + identity


def _destroy(diagnosis: Netlink, which: bytes) -> int:
    try:
        diagnosis.request(_DESTROY, 0, _request(which[0], which[1:]), "connection")
    except OSError as error:
        if error.errno == _GONE:
            return 0
        raise
    return 1


def _request(family: int, identity: bytes, states: int = _ESTABLISHED_AND_CLOSING) -> bytes:
    head = struct.pack("=BBBxI", family, socket.IPPROTO_TCP, 0, states)
    return head + identity
