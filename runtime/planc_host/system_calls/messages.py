"""Messages that carry descriptors over a Unix stream socket. macOS has no SOCK_SEQPACKET."""

import socket
import sys
from collections.abc import Sequence

_LENGTH = 4
_MAX_DESCRIPTORS = 16


def send_with_descriptors(line: socket.socket, data: bytes, descriptors: Sequence[int]) -> None:
    """Send a message and wait until the peer has it. Raises OSError if the peer has gone."""
    if sys.platform == "win32":
        raise OSError("Windows cannot pass descriptors")
    socket.send_fds(line, [len(data).to_bytes(_LENGTH)], descriptors)
    line.sendall(data)
    # macOS can lose a descriptor that the sender closes before it has arrived.
    if not line.recv(1):
        raise BrokenPipeError


def receive_with_descriptors(line: socket.socket) -> tuple[bytes, list[int]]:
    """Return the next message, which is empty if the peer has gone."""
    if sys.platform == "win32":
        raise OSError("Windows cannot pass descriptors")
    try:
        header, descriptors, _, _ = socket.recv_fds(line, _LENGTH, _MAX_DESCRIPTORS)
        data, length = b"", int.from_bytes(header)
        while len(data) < length and (part := line.recv(length - len(data))):
            data += part
        line.sendall(b"!")
    except ConnectionError:
        return b"", []
    return data if len(data) == length else b"", descriptors
