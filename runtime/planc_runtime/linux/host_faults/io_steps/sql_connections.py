"""The connections of a database server, whose bytes are passed to their sessions exactly once.

Seccomp shows a call only before it executes, and the call can then be partial or repeated. The
kernel's counters tell where in its stream each call begins. A read is peeked at, and never waits.
What arrives between the peek and the read is taken from the server's buffer at its next call.
"""

import contextlib
import fcntl
import os
import socket
import struct
import termios
from collections.abc import Collection
from dataclasses import dataclass

from planc_runtime.backend_support.io_steps.sql_sessions import (
    LONGEST_OPENING,
    SqlSession,
    session_for,
)
from planc_runtime.backend_support.io_steps.sql_transactions import Answered
from planc_runtime.linux.host_faults.io_steps.connections import (
    INTERNET,
    MAX_SOCKETS,
    require_socket,
)
from planc_runtime.linux.process import libc
from planc_runtime.linux.syscalls.caller_state import Caller
from planc_runtime.linux.syscalls.seccomp import Call

_COUNTERS = struct.Struct("=B119xQQ")
"""The state and the bytes acknowledged and received, in struct tcp_info."""
_ESTABLISHED = 1
_PEEK = int(socket.MSG_PEEK | socket.MSG_DONTWAIT)


@dataclass(slots=True)
class SqlConnection:
    address: str = ""
    is_ignored: bool = False
    obstacle: str = ""
    timeout_undoes_all: bool = False
    is_idle: bool = True
    """Whether the last call was a read that found nothing."""
    _session: SqlSession | None = None
    _opening: bytes = b""
    _received: int = 0
    _sent: int = 0
    _buffer: int = 0
    _buffered: range = range(0)
    """The positions of the stream that the last read can have stored at `_buffer`."""

    def follow(self, call: Call, duplicate: socket.SocketType, *, is_read: bool) -> list[Answered]:
        """Return the statements whose answers begin with a call on a socket. Raises OSError."""
        caller, (buffer, size) = Caller(call.thread), call.arguments[1:3]
        read, unread, written = _positions(duplicate, is_read=is_read)
        self.is_idle = is_read and not unread
        self._catch_up(read, caller)
        if is_read and not self.obstacle:
            self._buffer, self._buffered = buffer, range(read, read + size)
            # Without data, a peek would consume the connection's error, which comes only once.
            if length := min(size, unread):
                self._receive(duplicate.recv(length, _PEEK)[self._received - read :])
        repeated = max(0, self._sent - written)
        if is_read or self._session is None or repeated >= size:
            return []
        self._sent = written + size
        return self._session.answer(caller.memory(buffer + repeated, size - repeated))

    def _catch_up(self, read: int, caller: Caller) -> None:
        if read <= self._received:
            return
        if self._session is not None and self.obstacle:
            self._session.receive(b"")
        elif read <= self._buffered.stop:
            start = self._buffer + self._received - self._buffered.start
            self._receive(caller.memory(start, read - self._received))
        else:
            # The program reads by other calls than a database server does.
            self.is_ignored = True
        self._received = read

    def _receive(self, data: bytes) -> None:
        self._received += len(data)
        if self._session is None:
            data = self._opening + data
            self._opening, self._session = data[:LONGEST_OPENING], session_for(data)
        if self._session is None:
            self.is_ignored |= len(data) >= LONGEST_OPENING
        else:
            self.obstacle = self._session.obstacle
            self._session.timeout_undoes_all = self.timeout_undoes_all
            self._session.receive(data)


class SqlConnections:
    def __init__(self) -> None:
        self.ignored: Collection[str] = ()
        """The addresses of planc's own clients."""
        self.timeout_undoes_all = False
        self._known: dict[str, SqlConnection] = {}

    def of(self, name: str, call: Call) -> SqlConnection:
        """Return the connection of a call by the kernel's name for its socket. Raises OSError."""
        known = self._known.pop(name, None) or _inspect(call)
        self._known[name] = known
        if len(self._known) > MAX_SOCKETS:
            del self._known[next(iter(self._known))]
        known.is_ignored |= known.address in self.ignored
        known.timeout_undoes_all = self.timeout_undoes_all
        return known


def _inspect(call: Call) -> SqlConnection:
    with require_socket(call) as found:
        if found.family in INTERNET and found.type == socket.SOCK_STREAM:
            return SqlConnection(found.getpeername()[0].removeprefix("::ffff:"))
        is_hidden = found.family == socket.AF_UNIX and _serves_other_host(found, call)
        return SqlConnection(is_ignored=True, obstacle="a Unix socket" if is_hidden else "")


def _serves_other_host(unix: socket.socket, call: Call) -> bool:
    """Tell a node from the server's own scripts and health checks, which share its network."""
    own, other = (f"/proc/{each}/ns/net" for each in (call.thread, libc.peer_of(unix)[0]))
    with contextlib.suppress(OSError):
        return bool(unix.getsockname()) and not os.path.samefile(own, other)
    return False


def _positions(connection: socket.SocketType, *, is_read: bool) -> tuple[int, int, int]:
    """Return how many bytes the program has read, can read, and has written before a write."""
    while True:
        info = _info(connection)
        unread = _queued(connection, termios.FIONREAD)
        unacknowledged = 0 if is_read else _queued(connection, termios.TIOCOUTQ)
        if _info(connection) == info:
            state, acknowledged, received = info
            # The peer's FIN counts as a byte.
            return (
                received - unread - (state != _ESTABLISHED),
                unread,
                acknowledged + unacknowledged,
            )


def _info(connection: socket.SocketType) -> tuple[int, ...]:
    return _COUNTERS.unpack(connection.getsockopt(socket.SOL_TCP, socket.TCP_INFO, _COUNTERS.size))


def _queued(connection: socket.SocketType, request: int) -> int:
    return int.from_bytes(fcntl.ioctl(connection, request, bytes(4)), "little")
