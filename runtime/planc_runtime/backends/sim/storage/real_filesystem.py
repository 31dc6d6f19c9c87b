"""Helpers that read the real file system for the disk model, bypassing the simulator's patches."""

import io
import os
import stat
from collections.abc import Iterator
from types import SimpleNamespace
from typing import Any

from planc_host.system_calls import descriptors
from planc_runtime.backend_support.sparse_files import PAGE, nonzero_chunks
from planc_runtime.backends.sim.storage.file_content import Content
from planc_runtime.backends.sim.storage.view_repairs import REPAIRED, repairing

real: Any = SimpleNamespace(**vars(os) | {e: repairing(e) for e in REPAIRED if hasattr(os, e)})
"""The module `os` as it was before any simulation began, on a plain file system."""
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


class Unreadable(OSError):
    """The content of a descriptor cannot be read on this system; see `descriptors.reopen`."""


def path_of(number: int) -> str:
    """Return the current path of an open file or folder. Raises EBADF for a closed descriptor."""
    return descriptors.path_of(number)


def resolved(file: str | int) -> str:
    """Return the path of a file without symbolic links. Raises OSError if it does not exist."""
    return path_of(file) if isinstance(file, int) else descriptors.resolved(file)


def content(file: str | int, start: int = 0) -> Content:
    """Read a file by its path or descriptor, whose offset does not change.

    The bytes before `start` are left out, as if they were zeros.
    """
    number = descriptors.reopen(file) if isinstance(file, int) else real.open(file, os.O_RDONLY)
    if number is None:
        raise Unreadable
    try:
        found = Content(real.fstat(number).st_size)
        for offset, chunk in nonzero_chunks(number, start, found.size):
            found.write(offset, chunk)
        return found
    finally:
        real.close(number)


def store(number: int, wanted: Content, present: Content) -> None:
    """Change the contents of an open file from `present` to `wanted`."""
    real.ftruncate(number, wanted.size)
    for page in sorted(wanted.pages.keys() | present.pages.keys()):
        if (low := page * PAGE) < wanted.size and wanted.page(page) != present.page(page):
            real.pwrite(number, wanted.read(low, min(low + PAGE, wanted.size)), low)


def tree(root: str) -> Iterator[tuple[str, os.stat_result]]:
    """Yield a folder and everything below it, in order of names."""
    found = status(root, follow=False)
    if found is None:
        return
    yield root, found
    if stat.S_ISDIR(found.st_mode) and real.access(root, os.R_OK):
        for name in sorted(real.listdir(root)):
            yield from tree(f"{root}/{name}")
