"""Parser of Linux's tables of TCP sockets, such as /proc/net/tcp."""

import ipaddress
import sys
from typing import NamedTuple

ESTABLISHED, CONNECTING, LISTENING = "01", "02", "0A"


class TcpSocket(NamedTuple):
    address: str
    port: int
    peer_address: str
    peer_port: int
    state: str
    inode: str


def sockets_in(table: str) -> list[TcpSocket]:
    """Return the rows of a table for IPv4 or IPv6."""
    rows = (line.split() for line in table.splitlines()[1:])
    return [TcpSocket(*_endpoint(row[1]), *_endpoint(row[2]), row[3], row[9]) for row in rows]


def plain_address(address: str | bytes) -> str:
    """Return the usual spelling, also of an IPv4 address in an IPv6 socket. Raises ValueError."""
    parsed = ipaddress.ip_address(address)
    return str(getattr(parsed, "ipv4_mapped", None) or parsed)


def _endpoint(text: str) -> tuple[str, int]:
    """The kernel prints an address as words of 32 bits in this host's byte order."""
    digits, _, port = text.partition(":")
    words = (int(digits[start : start + 8], 16) for start in range(0, len(digits), 8))
    packed = b"".join(word.to_bytes(4, sys.byteorder) for word in words)
    return plain_address(packed), int(port, 16)
