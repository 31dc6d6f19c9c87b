"""Inspection and corruption of Ethernet frames that start with a 10-byte virtio-net header.

The kernel offloads checksums to the network card and passes a large write as one frame of up to 64
KiB. A frame that is only delayed is forwarded in that form, which is fast. Before a frame is
corrupted, its checksum must be computed. Otherwise a later computation would cover the corruption,
and the application would accept the bad bytes.
"""

from __future__ import annotations

import struct
from random import Random

VNET_HEADER = 10
"""The length of the header that precedes the frame; see struct virtio_net_hdr in the kernel."""
LARGEST = 65536 + 64
_NEEDS_CHECKSUM = 1
_HEADERS = 14 + 20
"""The length of the Ethernet and minimal IP headers, which stay intact so that the frame
arrives.
"""
_PROTOCOL = slice(VNET_HEADER + 12, VNET_HEADER + 14)
_NETWORK = VNET_HEADER + 14
MEMBERSHIP_REPORTS = ((b"\x08\x00", (9, 2)), (b"\x86\xdd", (6, 0)))
"""IGMP in IPv4 and MLD in IPv6, as an EtherType with the offset and value of a header byte. In
IPv6, only MLD messages have hop-by-hop options.
"""


def is_membership_report(frame: bytes) -> bool:
    """Return whether a frame is an IGMP or MLD membership report.

    The kernel sends these when an interface comes up, so they are not traffic of the system.
    """
    return any(
        frame[_PROTOCOL] == protocol and frame[_NETWORK + offset] == number
        for protocol, (offset, number) in MEMBERSHIP_REPORTS
    )


def checksum(data: bytes) -> int:
    """Return the Internet checksum (RFC 1071) before it is complemented."""
    total: int = sum(struct.unpack(f">{len(data) // 2}H", data[: len(data) & ~1]))
    if len(data) & 1:
        total += data[-1] << 8
    while total >> 16:
        total = (total & 0xFFFF) + (total >> 16)
    return total


def corrupt(frame: bytes, random: Random) -> bytes | None:
    """Return the frame with one bit flipped, or None if it is a batch of several segments.

    As on a real link, it is up to the receiver's checksums to detect the corruption.
    """
    flags, gso_type, _, _, start, offset = struct.unpack_from("=BBHHHH", frame)
    if gso_type:
        return None
    changed = bytearray(frame)
    first = VNET_HEADER + _HEADERS
    if flags & _NEEDS_CHECKSUM:
        begin = VNET_HEADER + start
        struct.pack_into(">H", changed, begin + offset, ~checksum(frame[begin:]) & 0xFFFF)
        changed[:VNET_HEADER] = bytes(VNET_HEADER)
        first = begin
    position = random.randrange(min(first, len(frame) - 1), len(frame))
    changed[position] ^= 1 << random.randrange(8)
    return bytes(changed)
