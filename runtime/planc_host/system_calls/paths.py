"""Paths that are written the same way on every system, and reads of optional files."""

import os
import sys
lazy from unicodedata import normalize

IGNORES_LETTER_CASE = sys.platform != "linux"
"""Whether the usual file system of this host ignores letter case."""


def relative_path(path: str | os.PathLike[str], start: str | os.PathLike[str] = ".") -> str:
    """Return `os.path.relpath` with forward slashes, or the absolute path on another drive."""
    try:
        found = os.path.relpath(path, start)
    except ValueError:
        if not os.fspath(path):
            raise
        found = os.path.abspath(path)
    return found.replace(os.sep, "/")


def absolute_path(path: str, start: str | os.PathLike[str] = ".") -> str:
    """Return the path that a user means, in a form that is valid in every process and container.

    `../out` in `/src/app` is `/src/out`. The form `/src/app/../out` would not exist in a container
    that mounts only that folder. Links stay, unless they decide where a `..` leads.
    """
    joined = os.path.join(start, path)
    goes_up = os.pardir in joined.replace(os.sep, "/").split("/")
    return os.path.realpath(joined) if goes_up else os.path.abspath(joined)


def leaves_folder(relative: str) -> bool:
    """Return whether a result of `relative_path` is outside its start."""
    return relative.partition("/")[0] == ".." or os.path.isabs(relative)


def is_spelled_as_stored(root: os.PathLike[str], relative: str) -> bool:
    """Return whether Linux would also find an existing file by this path. Raises OSError."""
    if not IGNORES_LETTER_CASE:
        return True
    folder = os.fspath(root)
    for name in relative.split("/"):
        if normalize("NFC", name) not in (normalize("NFC", each) for each in os.listdir(folder)):
            return False
        folder = os.path.join(folder, name)
    return True


def bytes_or_empty(path: str | os.PathLike[str], limit: int = -1) -> bytes:
    """Return the first `limit` bytes of a file, or all. An unreadable file counts as empty."""
    try:
        with open(path, "rb") as file:
            return file.read(limit)
    except OSError:
        return b""


def text_or_empty(path: str | os.PathLike[str]) -> str:
    """Return the stripped text of a file that not every host has, such as one in /proc/sys."""
    return bytes_or_empty(path).decode(errors="replace").strip()
