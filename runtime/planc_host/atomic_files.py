"""Atomic replacement of files, and removal of trees.

A reader sees either the old or the new content of a file, never a partial one. In a report
directory, the file is listed as planc's before it appears.
"""

import contextlib
import errno
import os
import stat
import sys
lazy from collections.abc import Iterator
lazy from pathlib import Path
lazy from typing import IO

lazy from planc_host.file_extents import copy_data
lazy from planc_host.written_files.listing import announce

type AnyPath = str | os.PathLike[str]

_DEEP = 256
"""The length of a path below a tree from which `discard` shortens it."""


@contextlib.contextmanager
def _draft_of(path: AnyPath, mode: int | None) -> Iterator[str]:
    """Yield a new empty file, which takes the name `path` unless the block raises an exception."""
    if mode is None and os.path.isfile(path) and not os.path.islink(path):
        mode = stat.S_IMODE(os.stat(path).st_mode)
    draft = os.path.join(os.path.dirname(path), f".planc-{os.urandom(6).hex()}")
    try:
        announce(path)
        os.close(os.open(draft, os.O_CREAT | os.O_EXCL, 0o666 if mode is None else 0o600))
        yield draft
        if mode is not None:
            os.chmod(draft, mode)
        os.replace(draft, path)
    except BaseException as error:
        discard(draft)
        if isinstance(error, OSError) and error.filename == draft:
            error.filename = os.fspath(path)  # The draft's name means nothing to the user.
        raise


@contextlib.contextmanager
def replacing(
    path: AnyPath, *, errors: str = "replace", mode: int | None = None
) -> Iterator[IO[str]]:
    """Open a text file that replaces `path` when the block ends without an exception.

    Parent folders are created, and permissions stay unless `mode` is given. A symbolic link is
    replaced and not followed. Raises OSError, in which case `path` is unchanged.
    """
    os.makedirs(os.path.dirname(path) or os.curdir, exist_ok=True)
    with (
        _draft_of(path, mode) as draft,
        open(draft, "w", encoding="utf-8", errors=errors, newline="\n") as file,
    ):
        yield file


def write_atomically(
    path: AnyPath, text: str, *, errors: str = "replace", mode: int | None = None
) -> None:
    with replacing(path, errors=errors, mode=mode) as file:
        file.write(text)


def write_bytes_atomically(path: AnyPath, data: bytes) -> None:
    with _draft_of(path, None) as draft, open(draft, "wb") as file:
        file.write(data)


def write_source(path: AnyPath, text: str) -> None:
    """Write a file that the user edits too, such as a plan. A link to it stays a link."""
    write_atomically(os.path.realpath(path), text, errors="strict")


@contextlib.contextmanager
def editing_copy(path: AnyPath) -> Iterator[Path]:
    """Yield a copy of a file, which then takes its name, mode and owner. Raises OSError.

    A file of a node may be a hard link to one of the developer's, which must stay as it is.
    """
    status = os.stat(path)
    with _draft_of(path, stat.S_IMODE(status.st_mode)) as copy:
        copy_data(path, copy)
        yield Path(copy)
        with contextlib.suppress(OSError):
            if sys.platform != "win32":
                os.chown(copy, status.st_uid, status.st_gid)


def discard(path: AnyPath) -> None:
    """Remove what exists of a file or a tree, even with read-only folders like Go's modules.

    A deep folder is first moved to the top, because the system limits the length of a path.
    """
    top = os.fspath(path)
    pending, folders = [top], []
    while pending:
        with contextlib.suppress(OSError):
            if not stat.S_ISDIR(os.lstat(each := pending.pop()).st_mode):
                os.unlink(each)
                continue
            with contextlib.suppress(OSError):
                os.chmod(each, stat.S_IRWXU)
            if len(each) - len(top) > _DEEP:
                with contextlib.suppress(OSError):
                    os.rename(each, moved := os.path.join(top, f".planc-{os.urandom(6).hex()}"))
                    each = moved
            folders.append(each)
            pending += (os.path.join(each, name) for name in os.listdir(each))
    for each in reversed(folders):
        with contextlib.suppress(OSError):
            os.rmdir(each)


def remove_tree(path: AnyPath) -> None:
    """Discard a file or a tree, and raise PermissionError if a part of it stays."""
    discard(path)
    if os.path.lexists(path):
        raise PermissionError(errno.EACCES, os.strerror(errno.EACCES), os.fspath(path))
