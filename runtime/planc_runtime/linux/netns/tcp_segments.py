"""Parsing and rewriting of the TCP segments in the frames of the switch."""

import socket
import struct
from typing import NamedTuple

from planc_runtime.linux.netns.ethernet_frames import (
    NEEDS_CHECKSUM,
    NETWORK,
    VNET_HEADER,
    checksum,
    transport_of,
)

FIN, SYN, RST, ACK = 0x01, 0x02, 0x04, 0x10
_FLAGS, _CHECKSUM = 13, 16
_PLAIN_HEADER, _WINDOW = 20, 0xFFFF
_HARDWARE_ADDRESSES = slice(VNET_HEADER, VNET_HEADER + 12)


class Segment(NamedTuple):
    frame: bytes
    ports: tuple[int, int]
    sequence: int
    flags: int
    header: int
    """The offset of the TCP header in the frame. `payload` is that of the data."""
    payload: int

    @property
    def size(self) -> int:
        return len(self.frame) - self.payload

    def offset_from(self, sequence: int) -> int:
        """Return the signed distance from a sequence number, which wraps around."""
        return (self.sequence - sequence + 2**31) % 2**32 - 2**31

    @property
    def data(self) -> bytes:
        return self.frame[self.payload :]

    @property
    def acknowledged(self) -> int:
        return int.from_bytes(self.frame[self.header + 8 : self.header + 12])

    def ended_after(self, size: int) -> bytes:
        """Return the frame with only its first bytes of data, and with FIN."""
        frame = bytearray(self.frame[: self.payload + size])
        frame[self.header + _FLAGS] |= FIN
        return _completed(frame, self.header, self.payload)

    def as_reset(self) -> bytes:
        """Return the frame without its data, and with RST."""
        frame = bytearray(self.frame[: self.payload])
        frame[self.header + _FLAGS] = RST | ACK
        return _completed(frame, self.header, self.payload)

    def answer(self, sequence: int, acknowledged: int, flags: int, data: bytes = b"") -> bytes:
        """Return a frame in the other direction of the same connection."""
        frame = bytearray(self.frame[: self.header])
        frame[:VNET_HEADER] = bytes(VNET_HEADER)
        for pair in (_HARDWARE_ADDRESSES, _addresses_in(frame)):
            both = frame[pair]
            frame[pair] = both[len(both) // 2 :] + both[: len(both) // 2]
        numbers = *reversed(self.ports), sequence % 2**32, acknowledged % 2**32
        frame += struct.pack("!HHIIBBH4x", *numbers, _PLAIN_HEADER // 4 << 4, flags, _WINDOW)
        return _completed(frame + data, self.header, self.header + _PLAIN_HEADER)


def _is_ipv4(frame: bytearray) -> bool:
    return frame[NETWORK] >> 4 == 4


def _addresses_in(frame: bytearray) -> slice:
    """Return the place of the source and the destination address in the IP header."""
    start, end = (12, 20) if _is_ipv4(frame) else (8, 40)
    return slice(NETWORK + start, NETWORK + end)


def _completed(frame: bytearray, header: int, payload: int) -> bytes:
    """Return a changed frame with its lengths and checksums."""
    length = len(frame) - header
    if _is_ipv4(frame):
        struct.pack_into("!H", frame, NETWORK + 2, len(frame) - NETWORK)
        struct.pack_into("!H", frame, NETWORK + 10, 0)
        total = checksum(bytes(frame[NETWORK:header]))
        struct.pack_into("!H", frame, NETWORK + 10, ~total & 0xFFFF)
    else:
        struct.pack_into("!H", frame, NETWORK + 4, length)
    # As with any offloaded checksum, the field holds the sum of the pseudo-header.
    addresses = bytes(frame[_addresses_in(frame)])
    total = checksum(addresses + struct.pack("!HH", socket.IPPROTO_TCP, length))
    struct.pack_into("!H", frame, header + _CHECKSUM, total)
    batch_type, segment_size = struct.unpack_from("=xB2xH", frame)
    if len(frame) - payload <= segment_size:
        batch_type = segment_size = 0
    frame[:VNET_HEADER] = struct.pack(
        "=BBHHHH", NEEDS_CHECKSUM, batch_type, payload - VNET_HEADER, segment_size,
        header - VNET_HEADER, _CHECKSUM,
    )  # fmt: skip
    return bytes(frame)


def segment_of(frame: bytes) -> Segment | None:
    protocol, start = transport_of(frame) or (0, 0)
    if protocol != socket.IPPROTO_TCP or len(frame) < start + 20:
        return None
    source, target, sequence, words, flags = struct.unpack_from("!HHI4xBB", frame, start)
    return Segment(frame, (source, target), sequence, flags, start, start + (words >> 4) * 4)
