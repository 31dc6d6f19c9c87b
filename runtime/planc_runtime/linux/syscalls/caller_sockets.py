"""Access to the sockets and files of a thread that is blocked in an intercepted call."""

import ctypes
import errno
import os
import socket
from contextlib import closing, suppress

from planc_runtime.linux.syscalls.caller_state import signed
from planc_runtime.linux.syscalls.seccomp import Call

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
    with suppress(PermissionError), closing(Duplicator()) as duplicator:
        return duplicator.duplicate(call, argument)
    return None


class Duplicator:
    """A source of duplicates for many calls. It keeps the handle of the last caller open."""

    def __init__(self) -> None:
        self._thread, self._handle = 0, -1

    def duplicate(self, call: Call, argument: int = 0) -> int | None:
        """Return None if the descriptor is not open. Raises PermissionError."""
        descriptor = signed(call.arguments[argument])
        # This also fails if the thread has ended, and another one has got its id.
        if call.thread == self._thread and (found := self._take(descriptor)) >= 0:
            return found
        self.close()
        self._thread, self._handle = call.thread, _handle_of(call.thread)
        if (found := self._take(descriptor)) >= 0:
            return found
        if self._handle < 0 or ctypes.get_errno() != errno.EBADF:
            raise PermissionError(errno.EPERM, "the process cannot be inspected")
        return None

    def close(self) -> None:
        if self._handle >= 0:
            os.close(self._handle)
        self._thread, self._handle = 0, -1

    def _take(self, descriptor: int) -> int:
        return int(_libc.syscall(_PIDFD_GETFD, self._handle, descriptor, 0))


def _handle_of(thread: int) -> int:
    handle = _libc.syscall(_PIDFD_OPEN, thread, _PIDFD_THREAD)
    return int(handle if handle >= 0 else _libc.syscall(_PIDFD_OPEN, process_of(thread), 0))


def process_of(thread: int) -> int:
    with open(f"/proc/{thread}/status", "rb") as lines:
        return next(int(line.split()[1]) for line in lines if line.startswith(b"Tgid:"))
