"""Helpers that read the real file system for the disk model, bypassing the simulator's patches."""

from __future__ import annotations

import io
import os
import stat
from collections.abc import Iterator
from types import SimpleNamespace
from typing import Any

real: Any = SimpleNamespace(**vars(os))
"""The module `os` as it was before any simulation began."""
REAL_OPEN = io.open

Key = tuple[int, int]
"""Device and inode number, which identify a file for as long as it exists."""


def key_of(found: os.stat_result) -> Key:
    return found.st_dev, found.st_ino


def status(path: str | int, *, follow: bool = True) -> os.stat_result | None:
    """Stat a path or descriptor. Returns None if that fails."""
    try:
        found: os.stat_result = real.stat(path, follow_symlinks=follow)
    except OSError:
        return None
    return found


def proc_fd_path(number: int) -> str:
    """Return a path that reopens a descriptor's file, whatever its name and mode are."""
    return f"/proc/self/fd/{number}"


def path_of(number: int) -> str:
    """Return the current path of an open file or folder. Raises EBADF for a closed descriptor."""
    real.fstat(number)
    return str(real.readlink(proc_fd_path(number)))


def resolved(path: str) -> str:
    """Resolve the symbolic links in a path. Raises OSError if it does not exist."""
    number = real.open(path, os.O_PATH)
    try:
        return path_of(number)
    finally:
        real.close(number)


def content(path: str, start: int = 0) -> bytes:
    with REAL_OPEN(path, "rb", buffering=0) as stream:
        stream.seek(start)
        return stream.readall()


def tree(root: str) -> Iterator[tuple[str, os.stat_result]]:
    """Yield a folder and everything below it, in order of names."""
    found = status(root, follow=False)
    if found is None:
        return
    yield root, found
    if stat.S_ISDIR(found.st_mode) and real.access(root, os.R_OK):
        for name in sorted(real.listdir(root)):
            yield from tree(f"{root}/{name}")
