"""Parsing and rewriting of `sockaddr` structures from a program's memory.

A dual-stack socket refers to IPv4 peers by mapped addresses, which are treated like plain ones.
"""

import socket
from typing import NamedTuple

LARGEST = 28
"""The size of the longest supported address (sockaddr_in6)."""
_FAMILY = slice(0, 2)
_PORT = slice(2, 4)
_V4, _V6 = slice(4, 8), slice(8, 24)
_MAPPED = bytes(10) + b"\xff\xff"
_LOCALHOST6 = bytes(15) + b"\1"
REWRITE_OFFSET = 2
"""The offset at which the result of `encode` is written, after the address family."""


class Endpoint(NamedTuple):
    """An IPv4 address and port from a system call."""

    address: str
    port: int
    mapped: bool
    """True if it was given as an IPv6 address."""


def read(raw: bytes) -> Endpoint | None:
    """Return the IPv4 endpoint in a sockaddr, or None. The IPv6 wildcard counts as 0.0.0.0."""
    family = int.from_bytes(raw[_FAMILY], "little")
    port = int.from_bytes(raw[_PORT], "big")
    if family == socket.AF_INET and len(raw) >= 8:
        return Endpoint(socket.inet_ntoa(raw[_V4]), port, False)
    if family != socket.AF_INET6 or len(raw) < 24:
        return None
    address = raw[_V6]
    if address == bytes(16):
        return Endpoint("0.0.0.0", port, True)
    if address.startswith(_MAPPED):
        return Endpoint(socket.inet_ntoa(address[12:]), port, True)
    return None


def is_internet(raw: bytes) -> bool:
    return int.from_bytes(raw[_FAMILY], "little") in (socket.AF_INET, socket.AF_INET6)


def localhost_port(raw: bytes) -> int:
    """Return the port in a sockaddr for 127.0.0.1 or ::1, and 0 for any other."""
    if (named := read(raw)) is not None:
        return named.port if named.address == "127.0.0.1" else 0
    is_ipv6 = int.from_bytes(raw[_FAMILY], "little") == socket.AF_INET6
    return int.from_bytes(raw[_PORT], "big") if is_ipv6 and raw[_V6] == _LOCALHOST6 else 0


def encode(raw: bytes, address: str, port: int) -> bytes:
    """Return the bytes after the family field that make a sockaddr refer to another endpoint."""
    packed, number = socket.inet_aton(address), port.to_bytes(2, "big")
    if int.from_bytes(raw[_FAMILY], "little") == socket.AF_INET:
        return number + packed
    return number + raw[4:8] + _MAPPED + packed
