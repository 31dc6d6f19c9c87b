"""Sender of a file descriptor over a Unix socket with `sendmmsg`, which planc's seccomp filters
never intercept.

A process that has just installed a filter must pass its listener on before any call can be handled.
Python's `send_fds` uses `sendmsg`, which the filter may intercept, and that would deadlock.
"""

import ctypes
import os
import socket
import struct

_VECTOR = struct.Struct("@PN")
_CONTROL = struct.Struct("@Niii4x")
_MESSAGE = struct.Struct("@PI4xPNPNi4xI4x")
"""struct mmsghdr: name, its length, vectors, their number, control, its length, flags, result."""
_CONTROL_LENGTH = 20
_libc = ctypes.CDLL(None, use_errno=True)


def send_descriptor(connection: socket.socket, descriptor: int) -> None:
    """Send a descriptor with a one-byte payload."""
    rights = _CONTROL.pack(_CONTROL_LENGTH, socket.SOL_SOCKET, socket.SCM_RIGHTS, descriptor)
    send_unfiltered(connection, b".", rights)


def send_unfiltered(connection: socket.socket, payload: bytes, content: bytes = b"") -> None:
    """Send a short payload, with the ancillary data `content`."""
    data = ctypes.create_string_buffer(payload, len(payload))
    vector = ctypes.create_string_buffer(
        _VECTOR.pack(ctypes.addressof(data), len(payload)), _VECTOR.size
    )
    control = ctypes.create_string_buffer(content, len(content))
    message = ctypes.create_string_buffer(
        _MESSAGE.pack(
            0, 0, ctypes.addressof(vector), 1, ctypes.addressof(control), len(content), 0, 0
        ),
        _MESSAGE.size,
    )
    if _libc.sendmmsg(connection.fileno(), message, 1, 0) != 1:
        code = ctypes.get_errno()
        raise OSError(code, os.strerror(code))
