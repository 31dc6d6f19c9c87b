"""Files that keep a costly result for later processes, in a project or for the user.

An entry is valid for one key, which holds everything that the result depends on. A cache is only
an optimization: an entry that is missing, damaged or cannot be written is never an error.

Every command imports this module, so it imports almost nothing itself.
"""

import os
import stat

# hashlib provides the same function but loads OpenSSL, which would dominate the startup time.
from _blake2 import blake2b

lazy from planc_host.atomic_files import write_atomically
lazy from planc_host.git_exclusion import make_state_folder

PROJECT_CACHE = os.path.join(".planc", "cache")


class ProjectCache:
    """The entries of one project, by the names of their files."""

    def __init__(self, root: str | os.PathLike[str]) -> None:
        self._root = root

    def read(self, name: str, key: object) -> str | None:
        return read_cached(os.path.join(self._root, PROJECT_CACHE, name), key)

    def write(self, name: str, key: object, text: str) -> None:
        make_state_folder(self._root)
        write_cached(os.path.join(self._root, PROJECT_CACHE, name), key, text)


def content_hash(data: bytes) -> str:
    return blake2b(data, digest_size=16).hexdigest()


def user_cache(name: str) -> str:
    """Return the path of one of this user's caches. It is relative if the user has no home."""
    base = os.environ.get("XDG_CACHE_HOME", "")
    if not os.path.isabs(base):  # The XDG specification says to ignore a relative path.
        base = os.path.expanduser("~/.cache")
    return os.path.join(base, "planc", name)


def read_cached(
    path: str | os.PathLike[str], key: object, *, only_private: bool = False
) -> str | None:
    """Return the text that was stored with an equal key, or None.

    With `only_private`, ignore a file that another user than this one or root could have written.
    """
    try:
        with open(path, encoding="utf-8", newline="\n") as file:
            if only_private and not _is_private(os.fstat(file.fileno())):
                return None
            checksum, _, text = file.read().partition("\n")
    except OSError, ValueError:
        return None
    return text if checksum == _checksum(key, text) else None


def write_cached(
    path: str | os.PathLike[str], key: object, text: str, *, mode: int | None = None
) -> None:
    """Store a text. The key consists of strings, numbers, lists and tuples."""
    try:
        write_atomically(path, f"{_checksum(key, text)}\n{text}", mode=mode)
    except OSError:
        return


def _checksum(key: object, text: str) -> str:
    return content_hash(f"{key!a}\n{text}".encode(errors="surrogatepass"))


def _is_private(info: os.stat_result) -> bool:
    if not hasattr(os, "geteuid"):
        return True
    return info.st_uid in (0, os.geteuid()) and not info.st_mode & (stat.S_IWGRP | stat.S_IWOTH)
