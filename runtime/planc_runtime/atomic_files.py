"""File system helpers for atomic file replacement and recursive removal.

A reader sees either the old or the new content of a file, never a partial one. The compiler has its
own writer for the user's files, which also preserves links and permissions.
"""

from __future__ import annotations

import contextlib
import os
import shutil
import stat
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import IO


@contextlib.contextmanager
def replacing(path: Path) -> Iterator[IO[str]]:
    """Open a text file that replaces `path` when the block ends without an exception.

    Parent folders are created. Raises OSError, in which case `path` is unchanged.
    """
    path.parent.mkdir(parents=True, exist_ok=True)
    handle, scratch = tempfile.mkstemp(dir=path.parent, prefix=f".{path.name}.")
    try:
        with os.fdopen(handle, "w", encoding="utf-8", errors="replace", newline="\n") as file:
            yield file
        os.chmod(scratch, 0o644)
        os.replace(scratch, path)
    except BaseException:
        with contextlib.suppress(OSError):
            os.unlink(scratch)
        raise


def write_whole(path: Path, text: str) -> None:
    with replacing(path) as file:
        file.write(text)


@contextlib.contextmanager
def editing_copy(path: Path) -> Iterator[Path]:
    """Yield a copy of a file, which then takes its name, mode and owner. Raises OSError.

    A file of a node may be a hard link to one of the developer's, which must stay as it is.
    """
    status = path.stat()
    handle, copy = tempfile.mkstemp(dir=path.parent, prefix=".planc-")
    os.close(handle)
    try:
        shutil.copyfile(path, copy)
        yield Path(copy)
        with contextlib.suppress(OSError):
            if sys.platform != "win32":
                os.chown(copy, status.st_uid, status.st_gid)
        os.chmod(copy, stat.S_IMODE(status.st_mode))
        os.replace(copy, path)
    finally:
        discard(copy)


def discard(path: str) -> None:
    """Remove what exists of a file or a tree, even with read-only folders like Go's modules."""
    with contextlib.suppress(OSError):
        if not stat.S_ISDIR(os.lstat(path).st_mode):
            os.unlink(path)
            return
        os.chmod(path, stat.S_IRWXU)
        for name in os.listdir(path):
            discard(f"{path}/{name}")
        os.rmdir(path)


def remove_tree(path: Path) -> None:
    """Remove a file or folder if it exists. Raises OSError."""
    if path.is_symlink() or path.is_file():
        path.unlink()
    elif path.exists():
        shutil.rmtree(path)
