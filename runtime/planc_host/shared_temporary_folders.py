"""The folders such as /tmp, in which programs put sockets and lock files whatever TMPDIR says.

A confined program may add entries there, which are listed and removed at the end. What was there
before belongs to the user.
"""

import hashlib
import os
from contextlib import suppress
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from planc_host.atomic_files import discard
from planc_host.path_containment import is_below


@cache
def shared_folders() -> tuple[str, ...]:
    return tuple(map(os.path.realpath, ("/tmp", "/var/tmp", "/dev/shm", "/run/lock")))


def entry_above(path: str) -> str | None:
    """Return the entry of a shared folder that is a path, or that holds it."""
    for each in shared_folders():
        if is_below(path, each):
            return f"{each}/{path[len(each) + 1 :].partition('/')[0]}"
    return None


@dataclass(frozen=True)
class Claims:
    """The entries that the programs of one confinement have added, as links in a folder."""

    folder: Path

    def __contains__(self, entry: str) -> bool:
        return self._link(entry).is_symlink()

    def add(self, entry: str) -> None:
        with suppress(FileExistsError):
            self._link(entry).symlink_to(entry)

    def release(self, entry: str) -> None:
        """Forget a name that is about to be free, because a program of the user may take it."""
        self._link(entry).unlink(missing_ok=True)

    def remove_entries(self) -> None:
        """Call this after the programs have ended."""
        with suppress(FileNotFoundError):
            for link in self.folder.iterdir():
                discard(link.readlink())
                link.unlink()

    def _link(self, entry: str) -> Path:
        return self.folder / hashlib.sha256(os.fsencode(entry)).hexdigest()
