"""Recognition of SQLite's write transactions by their file locks, wherever the files are.

See https://sqlite.org/lockingv3.html and https://sqlite.org/walformat.html for the offsets.
"""

import errno
import fcntl
import os
import struct
from typing import NamedTuple

from planc_runtime.backend_support.io_steps.sql_transactions import Answered
from planc_runtime.linux.syscalls.caller_sockets import duplicate_descriptor, process_of
from planc_runtime.linux.syscalls.caller_state import Caller, signed
from planc_runtime.linux.syscalls.seccomp import Call

BEGIN = Answered("BEGIN")
_COMMIT = Answered("COMMIT", changes=True, commits=True)
_FLOCK = struct.Struct("@h6xqq8x")
"""The type, start and length in struct flock."""
_PENDING, _RESERVED, _WAL_WRITER = 0x4000_0000, 0x4000_0001, 120
_FILE_COUNTER, _WAL_COUNTER, _WAL_IS_INITIALIZED = slice(24, 28), slice(8, 12), slice(12, 13)
_BOUNDARIES = {
    (fcntl.F_WRLCK, _RESERVED, 1),
    (fcntl.F_UNLCK, _PENDING, 2),
    (fcntl.F_WRLCK, _WAL_WRITER, 1),
    (fcntl.F_UNLCK, _WAL_WRITER, 1),
}


class _Transaction(NamedTuple):
    connection: str
    counter: bytes
    """The number of commits of its database when it began."""


class SqliteLocks:
    def __init__(self) -> None:
        self._writers: dict[tuple[int, str], _Transaction] = {}
        """The last request for the write lock, by process and file."""
        self.begun: set[str] = set()
        """The connections whose `BEGIN` has been reported, so that another one is a retry."""

    def statement(self, call: Call, caller: Caller) -> tuple[str, Answered] | None:
        """Return the connection and the statement of a call of `fcntl`.

        Raises BlockingIOError if another process has the write lock, and OSError.
        """
        descriptor, command, address, *_ = call.arguments
        if signed(command) not in (fcntl.F_SETLK, fcntl.F_OFD_SETLK):
            return None
        lock = _FLOCK.unpack(caller.memory(address, _FLOCK.size).ljust(_FLOCK.size))
        if lock not in _BOUNDARIES:
            return None
        path, is_wal = caller.target(descriptor), lock[1] == _WAL_WRITER
        if is_wal and not path.endswith("-shm"):
            return None
        header, key = _header(call, lock), (process_of(call.thread), path)
        counter = header[_WAL_COUNTER if is_wal else _FILE_COUNTER]
        if lock[0] == fcntl.F_UNLCK:
            if (ended := self._writers.pop(key, None)) is None:
                return None
            self.begun.discard(ended.connection)
            return (ended.connection, _COMMIT) if ended.counter != counter else None
        # The first connection takes the same lock to build the index of the log.
        if is_wal and header[_WAL_IS_INITIALIZED] != b"\1":
            self._writers.pop(key, None)
            return None
        # All connections of a process share the descriptor of that index.
        self._writers[key] = _Transaction(f"{path} {call.thread}", counter)
        return self._writers[key].connection, BEGIN


def _header(call: Call, lock: tuple[int, ...]) -> bytes:
    if (duplicate := duplicate_descriptor(call)) is None:
        raise PermissionError(errno.EPERM, "the file cannot be inspected")
    try:
        if lock[0] == fcntl.F_WRLCK:
            other = _FLOCK.unpack(fcntl.fcntl(duplicate, fcntl.F_GETLK, _FLOCK.pack(*lock)))
            if other[0] != fcntl.F_UNLCK:
                raise BlockingIOError
        return os.pread(duplicate, _FILE_COUNTER.stop, 0)
    finally:
        os.close(duplicate)
