"""An rtnetlink client for the interfaces, addresses and neighbours of a network namespace."""

import socket
import struct
from collections.abc import Iterable

from planc_runtime.linux.netns.netlink import (
    CREATE,
    EXCLUSIVE,
    REPLACE,
    Netlink,
    attribute,
    attributes,
    nested,
    number,
    text,
)

LOOPBACK = 1
"""The index of the loopback interface, which is the same in every network namespace."""

_NEWLINK, _GETLINK, _NEWADDR, _DELADDR, _NEWROUTE, _NEWNEIGH = 16, 18, 20, 21, 24, 28
_IFF_UP = 1
_NO_DUPLICATE_DETECTION = 2
_PEER_ADDRESS, _LOCAL_ADDRESS, _BROADCAST = 1, 2, 4
_MAIN, _STATIC, _ON_LINK, _UNICAST, _OUT_INTERFACE = 254, 4, 253, 1, 4
_GETROUTE, _ON_HOST, _LOCAL = 26, 254, 2
_PERMANENT = 0x80
_ADDRESS, _NAME, _MASTER, _PROTINFO, _LINKINFO, _FAMILIES, _NS_FD = 1, 3, 10, 12, 18, 26, 28
_ADDRESS_GENERATION, _NONE = 8, 1
_INFO_KIND, _INFO_DATA = 1, 2
_PEER = 1
_PORT_STATE, _FORWARDING = 1, 3
_OPERSTATE = 16
_STP_STATE, _FORWARD_DELAY, _MULTICAST_SNOOPING = 5, 1, 23


class Interfaces(Netlink):
    def __init__(self) -> None:
        super().__init__(socket.NETLINK_ROUTE)

    def add_bridge(self, name: str) -> int:
        """Create a bridge without spanning tree or forward delay, and return its index."""
        data = nested(
            _INFO_DATA,
            number(_STP_STATE, 0),
            number(_FORWARD_DELAY, 0),
            attribute(_MULTICAST_SNOOPING, b"\0"),
        )
        info = nested(_LINKINFO, text(_INFO_KIND, "bridge"), data)
        self._link(_NEWLINK, 0, text(_NAME, name) + info, f"bridge {name}", new=True)
        return self.index(name)

    def add_veth(self, name: str, peer: str, mac: bytes, namespace: int) -> int:
        """Create a veth pair whose peer is in another namespace, and return the local index."""
        peer_attributes = (
            _head(0) + text(_NAME, peer) + attribute(_ADDRESS, mac) + number(_NS_FD, namespace)
        )
        data = nested(_INFO_DATA, nested(_PEER, peer_attributes))
        info = nested(_LINKINFO, text(_INFO_KIND, "veth"), data)
        self._link(_NEWLINK, 0, text(_NAME, name) + info, f"veth {name}", new=True)
        return self.index(name)

    def up(self, index: int, *, bridge: int | None = None) -> None:
        """Bring an interface up, and attach it to `bridge` if that is given."""
        port = b"" if bridge is None else number(_MASTER, bridge)
        self._link(_NEWLINK, index, port, f"interface {index}", up=True)

    def forward(self, port: int) -> None:
        """Put a bridge port into the forwarding state immediately."""
        body = _head(port, family=socket.AF_BRIDGE)
        body += nested(_PROTINFO, attribute(_PORT_STATE, bytes([_FORWARDING])))
        self.request(_NEWLINK, 0, body, f"port {port}")

    def disable_address_generation(self, index: int) -> None:
        """Disable IPv6 address generation, and with it router discovery, on an interface."""
        mode = nested(socket.AF_INET6, attribute(_ADDRESS_GENERATION, bytes([_NONE])))
        self._link(_NEWLINK, index, nested(_FAMILIES, mode), f"interface {index}")

    def index(self, name: str) -> int:
        answer = self.request(_GETLINK, 0, _head(0) + text(_NAME, name), f"interface {name}")
        return int(struct.unpack_from("=BxHi", answer[0].body)[2])

    def is_up(self, index: int) -> bool:
        """Return whether the operational state of an interface is up."""
        answer = self.request(_GETLINK, 0, _head(index), f"interface {index}")
        return attributes(answer[0].body[16:])[_OPERSTATE] == b"\x06"

    def add_address(self, index: int, address: str, prefix: int) -> None:
        family, packed = packed_address(address)
        body = _address_body(index, family, packed, prefix)
        if family == socket.AF_INET:
            body += attribute(_BROADCAST, _last_of(packed, prefix))
        self.request(_NEWADDR, CREATE | EXCLUSIVE, body, f"address {address}")

    def set_local(self, address: str, *, is_local: bool) -> None:
        """Add one address to the loopback interface, or remove it."""
        family, packed = packed_address(address)
        body = _address_body(LOOPBACK, family, packed, 8 * len(packed))
        kind, how = (_NEWADDR, CREATE | EXCLUSIVE) if is_local else (_DELADDR, 0)
        self.request(kind, how, body, f"address {address}")

    def is_bridge(self, index: int) -> bool:
        answer = self.request(_GETLINK, 0, _head(index), f"interface {index}")
        info = attributes(attributes(answer[0].body[16:]).get(_LINKINFO, b""))
        return info.get(_INFO_KIND) == b"bridge\0"

    def route_to(self, address: str) -> int:
        """Return the interface that leads to an address, which is loopback for a local one."""
        family, packed = packed_address(address)
        body = struct.pack("=BB10x", family, 8 * len(packed)) + attribute(1, packed)
        answer = self.request(_GETROUTE, 0, body, f"route {address}")
        return int(struct.unpack("=I", attributes(answer[0].body[12:])[_OUT_INTERFACE])[0])

    def add_route(self, index: int, network: str, prefix: int, *, is_local: bool = False) -> None:
        """Add an on-link IPv4 route through an interface, or one that ends at this host."""
        family, packed = packed_address(network)
        kind = (_ON_HOST, _LOCAL) if is_local else (_ON_LINK, _UNICAST)
        body = struct.pack("=8BI", family, prefix, 0, 0, _MAIN, _STATIC, *kind, 0)
        body += attribute(1, packed) + number(_OUT_INTERFACE, index)
        self.request(_NEWROUTE, CREATE | EXCLUSIVE, body, f"route {network}")

    def add_neighbours(self, index: int, known: Iterable[tuple[str, bytes]]) -> None:
        """Add permanent neighbour entries, so that no ARP or NDP packet can be lost."""
        requests = []
        for address, mac in known:
            family, packed = packed_address(address)
            body = struct.pack("=BxxxiHBB", family, index, _PERMANENT, 0, 0)
            requests.append(body + attribute(1, packed) + attribute(2, mac))
        self.request_all(_NEWNEIGH, CREATE | REPLACE, requests, "neighbours")

    def _link(
        self, kind: int, index: int, more: bytes, what: str, *, new: bool = False, up: bool = False
    ) -> None:
        flags = CREATE | EXCLUSIVE if new else 0
        self.request(kind, flags, _head(index, up=up) + more, what)


def packed_address(address: str) -> tuple[int, bytes]:
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    return family, socket.inet_pton(family, address)


def _last_of(packed: bytes, prefix: int) -> bytes:
    """Return the broadcast address of the network of an IPv4 address."""
    return struct.pack(">I", struct.unpack(">I", packed)[0] | (1 << 32 - prefix) - 1)


def _head(index: int, *, up: bool = False, family: int = 0) -> bytes:
    flag = _IFF_UP if up else 0
    return struct.pack("=BxHiII", family, 0, index, flag, flag)


def _address_body(index: int, family: int, packed: bytes, prefix: int) -> bytes:
    flags = _NO_DUPLICATE_DETECTION if family == socket.AF_INET6 else 0
    head = struct.pack("=BBBBI", family, prefix, flags, 0, index)
    return head + attribute(_PEER_ADDRESS, packed) + attribute(_LOCAL_ADDRESS, packed)
