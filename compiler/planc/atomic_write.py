"""Write a file so that whoever reads it sees the old content or the new, and never half of one.

Everything that the compiler writes one file at a time goes through here: plans it formats, results
it remembers, summaries. Modules are written many at a time, all or none: `pipeline.outputs`.
"""

from __future__ import annotations

import os


def write_atomically(
    path: str | os.PathLike[str], text: str, *, errors: str = "strict", mode: int | None = None
) -> None:
    """Put `text` in the place of what a file holds, through links, with the permissions it has.

    Written aside, in the same folder, and renamed. Raises OSError, and then nothing has changed.
    `errors` says what becomes of characters that UTF-8 does not know, as for `open`.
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
