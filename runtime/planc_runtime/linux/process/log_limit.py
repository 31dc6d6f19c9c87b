"""Size limiter that truncates a node's log file, so that the node cannot fill the user's disk.

The node writes directly to a plain file, and its supervisor polls the size. An oversized log keeps
its beginning and its end, and a notice says how much was dropped.
"""

import os
import stat

VARIABLE = "PLANC_LOG_LIMIT"
"""The environment variable that sets the maximum size of a log in bytes."""
_LIMIT = 64 << 20
_IDLE_INTERVAL, _BUSY_INTERVAL = 0.25, 0.005
"""The polling intervals in seconds, normally and while the log grows quickly."""


class BoundedLog:
    def __init__(self, path: str) -> None:
        self._path = path
        self._limit = int(os.environ.get(VARIABLE, _LIMIT))
        self._size = 0
        self._busy = False
        self._dropped = 0

    def timeout(self) -> float:
        """Return the seconds until the next check."""
        return _BUSY_INTERVAL if self._busy else _IDLE_INTERVAL

    def enforce(self) -> None:
        """Shorten the log if it is too long."""
        try:
            now = os.stat(self._path)
            if stat.S_ISREG(now.st_mode) and now.st_size > self._limit:
                self._shorten()
        except OSError:
            # The log was removed or the disk is failing, which is the node's concern.
            return
        self._busy = now.st_size - self._size > self._limit // 64
        self._size = now.st_size

    def end(self) -> None:
        """Append the notice about dropped output to the end of the log, where readers look
        first.
        """
        self.enforce()
        if self._dropped:
            with open(self._path, "ab", buffering=0) as log:
                log.write(self._notice())

    def _shorten(self) -> None:
        head, tail = self._limit // 2, self._limit // 8
        handle = os.open(self._path, os.O_RDWR | os.O_APPEND | os.O_CLOEXEC)
        try:
            size = os.fstat(handle).st_size
            last = os.pread(handle, tail, size - tail)
            os.ftruncate(handle, head)
            self._dropped += size - head - len(last)
            os.write(handle, b"\n" + self._notice() + last)
        finally:
            os.close(handle)

    def _notice(self) -> bytes:
        return (
            f"[planc: a log may hold {_format_size(self._limit)}; "
            f"{_format_size(self._dropped)} of this one "
            f"were dropped from its middle ({VARIABLE} sets the limit in bytes)]\n"
        ).encode()


def _format_size(size: int) -> str:
    return f"{size / (1 << 20):.1f} MiB"
