"""File system helpers for atomic file replacement and recursive removal.

A reader sees either the old or the new content of a file, never a partial one. The compiler has its
own writer for the user's files, which also preserves links and permissions.
"""

from __future__ import annotations

import contextlib
import os
import shutil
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


def remove_tree(path: Path) -> None:
    """Remove a file or folder if it exists. Raises OSError."""
    if path.is_symlink() or path.is_file():
        path.unlink()
    elif path.exists():
        shutil.rmtree(path)
