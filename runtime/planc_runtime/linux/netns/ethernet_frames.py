"""Inspection and corruption of Ethernet frames that start with a 10-byte virtio-net header.

The kernel offloads checksums to the network card and passes a large write as one frame of up to 64
KiB. A frame that is only delayed is forwarded in that form, which is fast. Before a frame is
corrupted, its checksum must be computed. Otherwise a later computation would cover the corruption,
and the application would accept the bad bytes.
"""

import socket
import struct
from random import Random

VNET_HEADER = 10
"""The length of the header that precedes the frame; see struct virtio_net_hdr in the kernel."""
LARGEST = 65536 + 64
NEEDS_CHECKSUM = 1
_HEADERS = 14 + 20
"""The length of the Ethernet and minimal IP headers, which stay intact so that the frame
arrives.
"""
_PROTOCOL = slice(VNET_HEADER + 12, VNET_HEADER + 14)
NETWORK = VNET_HEADER + 14
MEMBERSHIP_REPORTS = ((b"\x08\x00", (9, 2)), (b"\x86\xdd", (6, 0)))
"""IGMP in IPv4 and MLD in IPv6, as an EtherType with the offset and value of a header byte. In
IPv6, only MLD messages have hop-by-hop options.
"""
_IPV4, _IPV6 = b"\x08\x00", b"\x86\xdd"
_WITH_PORTS = (socket.IPPROTO_TCP, socket.IPPROTO_UDP)
_IPV6_FRAGMENT = 44
STEERED = 0x7FFF_FFFF
"""The mark of the unicast frames that the switch delivers instead of the bridge."""
PORT_PROBE = b"planc port probe"
"""The payload of the segments that verify a fault on one port."""


def ports_of(frame: bytes) -> tuple[int, int] | None:
    """Return the source and destination port of a TCP or UDP frame.

    Other frames have none, and neither do the fragments of a datagram after the first.
    """
    protocol, start = transport_of(frame) or (0, 0)
    if protocol not in _WITH_PORTS or len(frame) < start + 4:
        return None
    source, target = struct.unpack_from("!HH", frame, start)
    return source, target


def transport_of(frame: bytes) -> tuple[int, int] | None:
    """Return the protocol and the offset of a frame's transport header, if it has one."""
    try:
        if frame[_PROTOCOL] == _IPV4:
            protocol, start = frame[NETWORK + 9], NETWORK + (frame[NETWORK] & 15) * 4
            offset = struct.unpack_from("!H", frame, NETWORK + 6)[0] & 0x1FFF
        elif frame[_PROTOCOL] == _IPV6:
            protocol, start, offset = frame[NETWORK + 6], NETWORK + 40, 0
            if protocol == _IPV6_FRAGMENT:
                protocol, offset = struct.unpack_from("!BxH", frame, start)
                start, offset = start + 8, offset >> 3
        else:
            return None
    except IndexError, struct.error:
        return None
    return None if offset else (protocol, start)


def port_probe(source: tuple[str, int], target: tuple[str, int], *, syn: bool) -> bytes:
    """Return an IPv4 packet with a TCP segment that the receiver discards for its checksum."""
    addresses = socket.inet_aton(source[0]) + socket.inet_aton(target[0])
    flags = 0x02 if syn else 0x10
    segment = bytearray(struct.pack("!HH8xBB6x", source[1], target[1], 5 << 4, flags) + PORT_PROBE)
    pseudo_header = addresses + struct.pack("!HH", socket.IPPROTO_TCP, len(segment))
    struct.pack_into("!H", segment, 16, (~checksum(pseudo_header + segment) & 0xFFFF) ^ 0x0F0F)
    header = bytearray(
        struct.pack("!BxH4xBB2x", 0x45, 20 + len(segment), 64, socket.IPPROTO_TCP) + addresses
    )
    struct.pack_into("!H", header, 10, ~checksum(bytes(header)) & 0xFFFF)
    return bytes(header + segment)


def is_membership_report(frame: bytes) -> bool:
    """Return whether a frame is an IGMP or MLD membership report.

    The kernel sends these when an interface comes up, so they are not traffic of the system.
    """
    return any(
        frame[_PROTOCOL] == protocol and frame[NETWORK + offset] == number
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
    if flags & NEEDS_CHECKSUM:
        begin = VNET_HEADER + start
        struct.pack_into(">H", changed, begin + offset, ~checksum(frame[begin:]) & 0xFFFF)
        changed[:VNET_HEADER] = bytes(VNET_HEADER)
        first = begin
    position = random.randrange(min(first, len(frame) - 1), len(frame))
    changed[position] ^= 1 << random.randrange(8)
    return bytes(changed)
