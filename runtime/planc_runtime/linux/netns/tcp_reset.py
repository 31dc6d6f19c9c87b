"""Forced reset of the TCP connections between two hosts, through inet_diag (SOCK_DESTROY).

Both ends are destroyed, because the RST from one end would not cross a link that is partitioned.
The kernels of Docker Desktop and WSL 2 refuse that request, and `reset_segments` takes over.
"""

import contextlib
import errno
import operator
import socket
import struct
from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import NamedTuple

from planc_host.system_calls import namespaces
from planc_runtime.linux.netns import reset_segments
from planc_runtime.linux.netns.netlink import DUMP, Netlink
from planc_runtime.linux.netns.rtnetlink import packed_address
lazy from planc_runtime.linux.netns.bridge import Bridge
lazy from planc_runtime.linux.netns.traffic_steering import PortLink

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


def reset_links(bridge: Bridge, links: Iterable[PortLink]) -> int:
    """Reset the connections of links in both directions, and return the number of endpoints."""
    both = [each for a, b, x, y in links for each in ((a, b, x, y), (b, a, y, x))]
    # All are listed first, so that a program that reconnects at once is not cut twice.
    return destroy(bridge, ends_on(bridge, both, _ESTABLISHED_AND_CLOSING))


def reset_peer(addresses: Iterable[str], ports: tuple[int | None, int | None] | None) -> int:
    """Reset this namespace's ends of its connections with some addresses, and return their number.

    With `ports`, only connections that use the local or the remote port are reset.
    """
    with contextlib.closing(Netlink(_INET_DIAG)) as diagnosis:
        found = list(_sockets(diagnosis, set(map(_mapped, addresses))))
    count, refused = _destroy(e for e in found if ports is None or _uses(e, ports))
    return count + _send_resets(refused)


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
    forwarded, localhost, found = bridge.hosts[host].forwarded, _mapped("127.0.0.1"), []
    with _diagnosis_of(bridge, host) as diagnosis:
        for target, identity, _ in _all_sockets(diagnosis, states):
            ports = struct.unpack_from("!xHH", identity)
            if peer := forwarded.get(ports[1]) if target == localhost else peers.get(target):
                found.append(End(peer, ports, identity))
    return found


def listening_ports(bridge: Bridge, host: str) -> list[int]:
    with _diagnosis_of(bridge, host) as diagnosis:
        return [struct.unpack_from("!xH", e)[0] for _, e, _ in _all_sockets(diagnosis, _LISTENING)]


def ends_on(bridge: Bridge, links: Iterable[PortLink], states: int) -> dict[str, list[End]]:
    """Return the senders' ends of the connections on links. A link without ports has all."""
    ports = {(a, b): (own, other) for a, b, own, other in links}
    return {
        host: [
            end
            for end in ends_of(bridge, host, states)
            if (wanted := ports.get((host, end.peer)))
            and (not any(wanted) or _uses(end.identity, wanted))
        ]
        for host in sorted({a for a, _ in ports})
    }


def destroy(bridge: Bridge, ends: Mapping[str, Iterable[End]]) -> int:
    """Destroy ends of hosts, each of which sends RST. Return how many still existed."""
    total = 0
    refused: dict[str, set[bytes]] = {}
    for host, own in ends.items():
        with namespaces.inside(bridge.hosts[host].network):
            count, refused[host] = _destroy(end.identity for end in own)
        total += count
    # Each host takes milliseconds, and a server's resets leave nothing to do on its clients.
    for host in sorted(refused, key=lambda name: -len(refused[name])):
        with namespaces.inside(bridge.hosts[host].network):
            total += _send_resets(refused[host])
    return total


def _diagnosis_of(bridge: Bridge, host: str) -> contextlib.closing[Netlink]:
    with namespaces.inside(bridge.hosts[host].network):
        return contextlib.closing(Netlink(_INET_DIAG))


def _uses(identity: bytes, ports: tuple[int | None, int | None]) -> bool:
    return any(map(operator.eq, ports, struct.unpack_from("!xHH", identity), strict=False))


def _mapped(address: str) -> bytes:
    """Return an address in the form in which dual-stack sockets report it."""
    family, packed = packed_address(address)
    return packed if family == socket.AF_INET6 else _IPV4_IN_IPV6 + packed


def _sockets(
    diagnosis: Netlink, peers: set[bytes], states: int = _ESTABLISHED_AND_CLOSING
) -> Iterator[bytes]:
    return (identity for target, identity, _ in _all_sockets(diagnosis, states) if target in peers)


def _all_sockets(diagnosis: Netlink, states: int) -> Iterator[tuple[bytes, bytes, int]]:
    """Yield the remote address, the identity and the state of each socket."""
    for family in (socket.AF_INET, socket.AF_INET6):
        body = _request(family, bytes(48), states)
        for answer in diagnosis.request(_LIST, DUMP, body, "connections"):
            identity = answer.body[_IDENTITY]
            target = identity[20:36]
            if family == socket.AF_INET:
                target = _IPV4_IN_IPV6 + target[:4]
            yield target, struct.pack("=B", answer.body[0]) + identity, answer.body[1]


def _destroy(identities: Iterable[bytes]) -> tuple[int, set[bytes]]:
    """Return the number of sockets that the kernel destroyed, and those that it refused to."""
    count, refused = 0, set()
    with contextlib.closing(Netlink(_INET_DIAG)) as diagnosis:
        for each in identities:
            try:
                diagnosis.request(_DESTROY, 0, _request(each[0], each[1:]), "connection")
                count += 1
            except OSError as error:
                if error.errno != _GONE:
                    refused.add(each)
    return count, refused


def _send_resets(identities: Collection[bytes]) -> int:
    def remaining() -> dict[reset_segments.Flow, int]:
        with contextlib.closing(Netlink(_INET_DIAG)) as diagnosis:
            found = _all_sockets(diagnosis, _ESTABLISHED_AND_CLOSING | SENDING)
            return {_flow(each): state for _, each, state in found if each in identities}

    return reset_segments.reset(remaining) if identities else 0


def _flow(identity: bytes) -> reset_segments.Flow:
    family, ports, local, remote, interface = struct.unpack_from("=B4s16s16sI", identity)
    if family == socket.AF_INET:
        local, remote = local[:4], remote[:4]
    local, remote = local.removeprefix(_IPV4_IN_IPV6), remote.removeprefix(_IPV4_IN_IPV6)
    return reset_segments.Flow(local, remote, ports, interface)


def _request(family: int, identity: bytes, states: int = _ESTABLISHED_AND_CLOSING) -> bytes:
    head = struct.pack("=BBBxI", family, socket.IPPROTO_TCP, 0, states)
    return head + identity
