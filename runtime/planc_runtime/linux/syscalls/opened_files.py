"""A watch that tells which of some files any process has opened; see inotify(7)."""

import ctypes
import errno
import os
import struct
from collections.abc import Iterator
from contextlib import contextmanager, suppress

_OPEN = 0x20
_EVENT = struct.Struct("iIII")
"""An event about a file has no name after these fields."""


class OpenedFiles:
    """Its methods raise OSError if the host has no more watches."""

    def __init__(self) -> None:
        self._libc = ctypes.CDLL(None, use_errno=True)
        self._descriptor = _checked(self._libc.inotify_init1(os.O_NONBLOCK | os.O_CLOEXEC))
        self._paths: dict[int, str] = {}
        self._opened: set[str] = set()

    def watch(self, path: str) -> None:
        number = self._libc.inotify_add_watch(self._descriptor, os.fsencode(path), _OPEN)
        if number >= 0 or ctypes.get_errno() not in (errno.ENOENT, errno.EACCES):
            self._paths[_checked(number)] = path

    def opened(self) -> set[str]:
        self._opened.update(self._events())
        return self._opened

    @contextmanager
    def paused(self) -> Iterator[None]:
        """Events do not name their process, so the caller's own reads need this."""
        self.opened()
        yield
        list(self._events())

    def _events(self) -> Iterator[str]:
        with suppress(BlockingIOError):
            while events := os.read(self._descriptor, 256 * _EVENT.size):
                for number, mask, _, _ in _EVENT.iter_unpack(events):
                    if mask & _OPEN:
                        yield self._paths[number]

    def close(self) -> None:
        os.close(self._descriptor)


def _checked(result: int) -> int:
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result
