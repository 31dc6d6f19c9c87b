"""Wrappers of process-related Linux system calls that Python lacks, and helpers that reap
children.
"""

import ctypes
import os
import signal
import socket
import struct
from collections.abc import Callable

_PR_SET_NAME = 15
_PR_SET_CHILD_SUBREAPER = 36
_PTRACE_TRACEME, _PTRACE_DETACH, _PTRACE_SEIZE = 0, 17, 0x4206
_PTRACE_O_TRACEEXEC = 0x10

_SYS_PIDFD_OPEN = 434
"""The number is the same on every architecture."""
_MFD_CLOEXEC = 1

_libc = ctypes.CDLL(None, use_errno=True)


def watch_process(pid: int) -> int:
    """Return a descriptor that becomes readable when a process exits. Raises OSError.

    This replaces `os.pidfd_open`, which Python builds for old C libraries, such as conda's, lack.
    """
    return checked(_libc.syscall(_SYS_PIDFD_OPEN, pid, 0))


def pid_in(proc: int, pid: int) -> int:
    """Return a process's pid in an outer PID namespace, whose /proc is the descriptor `proc`."""
    watched = watch_process(pid)
    try:
        with open(os.open(f"self/fdinfo/{watched}", os.O_RDONLY, dir_fd=proc), "rb") as lines:
            return next(int(line.split()[1]) for line in lines if line.startswith(b"Pid:"))
    finally:
        os.close(watched)


def memory_file(name: str) -> int:
    """Return a memfd. Raises OSError. The same Python builds also lack `os.memfd_create`."""
    return checked(_libc.memfd_create(name.encode(), _MFD_CLOEXEC))


def checked(result: int, *subject: str) -> int:
    """Return the result of a C call, or raise its OSError about a subject, such as "setns"."""
    if result < 0:
        code = ctypes.get_errno()
        raise OSError(code, os.strerror(code), *subject)
    return result


def become_subreaper() -> None:
    """Make this process adopt its orphaned descendants instead of init."""
    _prctl(_PR_SET_CHILD_SUBREAPER, 1)


def trace_me() -> None:
    """Make this process stop and notify its parent after its next exec."""
    ptrace(_PTRACE_TRACEME, 0)


def trace_exec(pid: int) -> None:
    """Make another process stop and notify this one after its next exec."""
    ptrace(_PTRACE_SEIZE, pid, _PTRACE_O_TRACEEXEC)


def end_trace(pid: int) -> None:
    """Detach from a stopped process and let it continue."""
    ptrace(_PTRACE_DETACH, pid)


def set_process_name(name: str) -> None:
    """Set the name that ps and top show, at most 15 bytes."""
    _libc.prctl(_PR_SET_NAME, name.encode()[:15], 0, 0, 0)


def peer_of(connection: socket.socket) -> tuple[int, int, int]:
    """Return the pid, uid and gid of the peer of a Unix socket."""
    size = struct.calcsize("iII")
    return struct.unpack("iII", connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, size))


def ptrace(request: int, pid: int, data: int = 0, address: int = 0) -> None:
    checked(_libc.ptrace(*map(ctypes.c_long, (request, pid, address, data))))


def _prctl(option: int, argument: int) -> None:
    checked(_libc.prctl(option, argument, 0, 0, 0))


def close_all_but(*kept: int) -> None:
    """Close every descriptor except the standard ones and the given ones."""
    low = 3
    for number in sorted(kept):
        os.closerange(low, number)
        low = number + 1
    os.closerange(low, max(int(entry) for entry in os.listdir("/proc/self/fd")) + 1)


class ChildSignals:
    """A socket that becomes readable on SIGCHLD, so that one selector can wait for everything."""

    def __init__(self) -> None:
        self._receiver, self._sender = socket.socketpair()
        self._receiver.setblocking(False)
        self._sender.setblocking(False)
        signal.signal(signal.SIGCHLD, lambda number, frame: None)
        signal.set_wakeup_fd(self._sender.fileno(), warn_on_full_buffer=False)

    def fileno(self) -> int:
        return self._receiver.fileno()

    def drain(self) -> None:
        try:
            while self._receiver.recv(4096):
                pass
        except BlockingIOError:
            pass

    def close(self) -> None:
        signal.set_wakeup_fd(-1)
        self._receiver.close()
        self._sender.close()


def shell_status(wait_status: int) -> int:
    """Return the exit status that a shell reports, such as 137 after SIGKILL."""
    status = os.waitstatus_to_exitcode(wait_status)
    return status if status >= 0 else 128 - status


def reap(seen: Callable[[int, int], None], *, block: bool = False) -> bool:
    """Reap exited children and call `seen(pid, status)` for each. Return False if none is left.

    The status is 0..255, or the negated signal number. With `block`, wait for one child first.
    """
    options = 0 if block else os.WNOHANG
    while True:
        try:
            pid, status = os.waitpid(-1, options)
        except ChildProcessError:
            return False
        if pid == 0:
            return True
        seen(pid, os.waitstatus_to_exitcode(status))
        options = os.WNOHANG
