"""Parsing and truncation of the TCP segments in the frames of the switch."""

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

    def ended_after(self, size: int) -> bytes:
        """Return the frame with only its first bytes of data, and with FIN."""
        frame = bytearray(self.frame[: self.payload + size])
        frame[self.header + _FLAGS] |= FIN
        length = len(frame) - self.header
        if frame[NETWORK] >> 4 == 4:
            struct.pack_into("!H", frame, NETWORK + 2, len(frame) - NETWORK)
            struct.pack_into("!H", frame, NETWORK + 10, 0)
            total = checksum(bytes(frame[NETWORK : self.header]))
            struct.pack_into("!H", frame, NETWORK + 10, ~total & 0xFFFF)
            addresses = self.frame[NETWORK + 12 : NETWORK + 20]
        else:
            struct.pack_into("!H", frame, NETWORK + 4, length)
            addresses = self.frame[NETWORK + 8 : NETWORK + 40]
        # As with any offloaded checksum, the field holds the sum of the pseudo-header.
        total = checksum(addresses + struct.pack("!HH", socket.IPPROTO_TCP, length))
        struct.pack_into("!H", frame, self.header + _CHECKSUM, total)
        batch_type, segment_size = struct.unpack_from("=xB2xH", frame)
        if size <= segment_size:
            batch_type = segment_size = 0
        frame[:VNET_HEADER] = struct.pack(
            "=BBHHHH", NEEDS_CHECKSUM, batch_type, self.payload - VNET_HEADER, segment_size,
            self.header - VNET_HEADER, _CHECKSUM,
        )  # fmt: skip
        return bytes(frame)


def segment_of(frame: bytes) -> Segment | None:
    protocol, start = transport_of(frame) or (0, 0)
    if protocol != socket.IPPROTO_TCP or len(frame) < start + 20:
        return None
    source, target, sequence, words, flags = struct.unpack_from("!HHI4xBB", frame, start)
    return Segment(frame, (source, target), sequence, flags, start, start + (words >> 4) * 4)
