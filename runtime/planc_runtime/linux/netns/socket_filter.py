"""Classic BPF programs, with which the kernel selects the packets that a socket receives."""

import socket
import struct

from planc_host.system_calls.namespaces import address_of

MARK = 0xFFFF_F000 + 20
"""The offset that stands for a packet's mark (SKF_AD_MARK)."""
EQUALS, HAS_BITS = 0x15, 0x45
_LOAD_WORD, _RETURN = 0x20, 0x06
_WHOLE_PACKET = 0x7FFF_FFFF
_SO_ATTACH_FILTER = 26


def accept_any(receiver: socket.socket, *conditions: tuple[int, int, int]) -> None:
    """Replace a socket's filter. A condition is the offset of 32 bits, a test and its operand."""
    lines = []
    for offset, test, operand in conditions:
        lines += [(_LOAD_WORD, 0, 0, offset), (test, 0, 1, operand), (_RETURN, 0, 0, _WHOLE_PACKET)]
    lines.append((_RETURN, 0, 0, 0))
    program = bytearray().join(struct.pack("=HBBI", *line) for line in lines)
    header = struct.pack("@HP", len(lines), address_of(program))
    receiver.setsockopt(socket.SOL_SOCKET, _SO_ATTACH_FILTER, header)
