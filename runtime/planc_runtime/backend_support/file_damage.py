"""Truncation and deletion of files in a node's data directory, even while they are open."""

from __future__ import annotations

import fnmatch
import os
import stat
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from random import Random
from typing import NamedTuple

from planc_runtime.interfaces.backend import Damage
from planc_runtime.interfaces.fault_evidence import Evidence, installed, skipped

_SHOWN = 4


class Change(NamedTuple):
    file: str
    """Relative to the data directory."""
    before: int
    after: int | None
    """The remaining size in bytes, or None if the file was deleted."""

    def __str__(self) -> str:
        left = "gone" if self.after is None else f"{self.after} bytes left"
        return f"{self.file}, {left} of {self.before}"


def matching(data: Path, pattern: str) -> dict[str, int]:
    """Return the sizes of the regular files in `data` that match, sorted by path. Links are
    skipped.
    """
    sizes = {}
    for path in sorted(Path(folder, name) for folder, _, names in os.walk(data) for name in names):
        name = path.relative_to(data).as_posix()
        # The node is still running and may have removed the file.
        with suppress(FileNotFoundError):
            if fnmatch.fnmatch(name, pattern) and stat.S_ISREG((found := path.lstat()).st_mode):
                sizes[name] = found.st_size
    return sizes


@contextmanager
def opened(path: Path) -> Iterator[int]:
    """Open a file for writing, even if the node has made it read-only."""
    try:
        handle = os.open(path, os.O_RDWR)
    except PermissionError:
        mode = stat.S_IMODE(path.stat().st_mode)
        path.chmod(mode | stat.S_IRUSR | stat.S_IWUSR)
        handle = os.open(path, os.O_RDWR)
        os.fchmod(handle, mode)
    try:
        yield handle
    finally:
        os.close(handle)


def damage(data: Path, pattern: str, what: Damage, draw: Random) -> list[Change]:
    """Damage every file in `data` whose relative path matches, and return the sizes read back."""
    found = []
    for name, before in matching(data, pattern).items():
        left = what(before, draw)
        with suppress(FileNotFoundError):
            if left is None:
                (data / name).unlink()
            else:
                with opened(data / name) as handle:
                    os.ftruncate(handle, left)
                    left = os.fstat(handle).st_size
            found.append(Change(name, before, left))
    return found


def proof(node: str, pattern: str, changes: list[Change]) -> Evidence:
    if not changes:
        return skipped(f"no file matches {pattern!r} in the data directory of {node}")
    shown = "; ".join(map(str, changes[:_SHOWN]))
    more = f"; and {len(changes) - _SHOWN} more" if len(changes) > _SHOWN else ""
    told = f"{len(changes)} files of {node}, read back: {shown}{more}"
    return installed(told, files=[list(change) for change in changes])
