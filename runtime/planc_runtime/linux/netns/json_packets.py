"""JSON messages of any size on a blocking SOCK_SEQPACKET socket, with file descriptors.

A packet must fit into the socket's buffer, and a partition of 254 hosts lists 32,000 links. So a
message takes several packets, of which the last ends with a newline.
"""

import json
import socket
from collections.abc import Sequence
from typing import Any

_PACKET_SIZE = 1 << 16
_MAX_DESCRIPTORS = 4


def send(channel: socket.socket, message: object, descriptors: Sequence[int] = ()) -> None:
    data = json.dumps(message, separators=(",", ":")).encode() + b"\n"
    socket.send_fds(channel, [data[:_PACKET_SIZE]], descriptors)
    for start in range(_PACKET_SIZE, len(data), _PACKET_SIZE):
        channel.send(data[start : start + _PACKET_SIZE])


def receive(channel: socket.socket) -> tuple[Any, list[int]]:
    """Return the next message with its descriptors. Raises ConnectionError after the last."""
    packet, descriptors, _, _ = socket.recv_fds(channel, _PACKET_SIZE, _MAX_DESCRIPTORS)
    packets = [packet]
    while packet and not packet.endswith(b"\n"):
        packets.append(packet := channel.recv(_PACKET_SIZE))
    if not packet:
        raise ConnectionResetError("the peer has closed the channel")
    return json.loads(b"".join(packets)), descriptors
