"""The list, in a report directory, of the files that planc has written or is about to write.

Its lines are digests of paths, because a path may hold a secret. Any process may append to it.
"""

import os
import stat
import zlib
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress

from planc_host.output_folders import SCRATCH_MARKER

type AnyPath = str | os.PathLike[str]

LIST = ".planc-written"
LOCK = ".busy"
_WITHOUT_CONTENT = (LOCK, ".DS_Store", "Thumbs.db")
"""A lock, and what file browsers leave in each folder that they show."""
_RESERVED = ".planc-"
"""The start of the names of planc's lists, and of the drafts of its files."""
_APPEND = os.O_WRONLY | os.O_APPEND | getattr(os, "O_NOFOLLOW", 0) | getattr(os, "O_BINARY", 0)


def announce(path: AnyPath) -> None:
    """List a file that is about to be written, if it is in a report directory. Raises OSError."""
    parent, name = os.path.split(os.path.abspath(path))
    announce_all(parent, [name])


def announce_copy(source: AnyPath, target: AnyPath) -> None:
    """List all that a file or a tree will amount to in another place. Raises OSError."""
    if os.path.isdir(source):
        announce_all(target, files_at(source, os.listdir(source)))
    elif os.path.lexists(source):
        announce(target)


def announce_all(folder: AnyPath, names: Iterable[str]) -> None:
    """List files by their paths from a folder. Report directories may be nested."""
    names = list(names)
    for path, prefix in _lists_around(folder):
        # The list of another user says nothing about this one's files.
        with suppress(PermissionError), open(os.open(path, _APPEND), "wb") as file:
            file.write(b"".join(_digest(prefix + each) + b"\n" for each in names))


def restart(reports: AnyPath, names: Iterable[str]) -> None:
    """Let the list of a report directory have only these files. Raises OSError."""
    flags = _APPEND | os.O_CREAT | os.O_TRUNC
    with open(os.open(os.path.join(reports, LIST), flags, 0o666), "wb") as file:
        file.write(b"".join(_digest(each) + b"\n" for each in names))


def listed_below(folder: AnyPath) -> Callable[[str], bool]:
    """Return the test for the paths from a folder. Raises OSError.

    Outside report directories, planc works only in folders of its own, where all files count.
    """
    for path, prefix in _lists_around(folder):
        with open(path, "rb") as file:
            digests = set(file.read().splitlines())
        return lambda name: _digest(prefix + name) in digests
    return lambda _: True


def files_at(folder: AnyPath, names: Iterable[str]) -> Iterator[str]:
    """Yield the files at or below these paths from a folder, if they could be a user's."""
    pending = list(names)[::-1]
    while pending:
        path = os.path.join(folder, name := pending.pop())
        if needs_no_entry(os.path.basename(name)):
            continue
        with suppress(OSError):
            if not stat.S_ISDIR(os.lstat(path).st_mode):
                yield name
            elif SCRATCH_MARKER not in (below := os.listdir(path)):
                pending += (f"{name}/{each}" for each in below)


def needs_no_entry(name: str) -> bool:
    return name in _WITHOUT_CONTENT or name.startswith(_RESERVED)


def _lists_around(folder: AnyPath) -> Iterator[tuple[str, str]]:
    """Yield each list from the nearest on, with the path from its directory to the folder."""
    current, prefix = os.path.abspath(folder), ""
    while not os.path.exists(os.path.join(current, SCRATCH_MARKER)):
        if os.path.isfile(path := os.path.join(current, LIST)):
            yield path, prefix
        current, name = os.path.split(current)
        if not name:
            return
        prefix = f"{name}/{prefix}"


def _digest(path: str) -> bytes:
    return b"%08x" % zlib.crc32(os.fsencode(path))
