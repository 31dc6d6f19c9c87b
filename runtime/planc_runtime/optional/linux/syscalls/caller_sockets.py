"""Access to the sockets and files of a thread that is blocked in an intercepted call."""

from __future__ import annotations

import ctypes
import os
import socket

from planc_runtime.optional.linux.syscalls.caller_state import signed
from planc_runtime.optional.linux.syscalls.seccomp import Call

_PIDFD_OPEN, _PIDFD_GETFD = 434, 438
_PIDFD_THREAD = os.O_EXCL
"""Since Linux 6.9, this flag saves the lookup of a thread's process."""
_libc = ctypes.CDLL(None, use_errno=True)


def duplicate_socket(call: Call, argument: int = 0) -> socket.socket | None:
    """Return a duplicate of the caller's socket, or None if the kernel does not allow it."""
    if (descriptor := duplicate_descriptor(call, argument)) is None:
        return None
    try:
        return socket.socket(fileno=descriptor)
    except OSError:
        os.close(descriptor)
        raise


def duplicate_descriptor(call: Call, argument: int = 0) -> int | None:
    """Like `duplicate_socket`, for any open file. The duplicate shares its offset."""
    watched = _libc.syscall(_PIDFD_OPEN, call.thread, _PIDFD_THREAD)
    if watched < 0:
        watched = _libc.syscall(_PIDFD_OPEN, process_of(call.thread), 0)
    if watched < 0:
        return None
    try:
        descriptor = _libc.syscall(_PIDFD_GETFD, watched, signed(call.arguments[argument]), 0)
    finally:
        os.close(watched)
    return None if descriptor < 0 else int(descriptor)


def process_of(thread: int) -> int:
    with open(f"/proc/{thread}/status", "rb") as lines:
        return next(int(line.split()[1]) for line in lines if line.startswith(b"Tgid:"))
