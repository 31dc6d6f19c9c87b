"""Atomic file writes: a reader sees either the old or the new content.

The compiler writes all single files this way, including formatted plans, cache entries and
summaries. `pipeline.generated_module_writer` writes generated modules as one transaction instead.
"""

from __future__ import annotations

import os


def write_atomically(
    path: str | os.PathLike[str], text: str, *, errors: str = "strict", mode: int | None = None
) -> None:
    """Replace a file's content by renaming a temporary file in the same directory.

    Symbolic links are followed, and permissions are preserved unless `mode` is given. `errors` has
    the same meaning as for `open`. If this raises OSError, the file is unchanged.
    """
    target = os.path.realpath(path)
    temporary = os.path.join(os.path.dirname(target), f".planc-{os.getpid()}-{id(text):x}")
    try:
        with open(temporary, "w", encoding="utf-8", errors=errors, newline="\n") as file:
            file.write(text)
        if mode is not None:
            os.chmod(temporary, mode)
        elif os.path.exists(target):
            os.chmod(temporary, os.stat(target).st_mode & 0o7777)
        os.replace(temporary, target)
    except BaseException:
        if os.path.exists(temporary):
            os.unlink(temporary)
        raise
