"""The copy-on-write view of this host's files that the simulated nodes of a scenario share.

Before a node changes a file outside the scenario's folder, the file is copied to the same path
below a store. That path, with all below it, is *private* from then on: only the store says whether
it exists and what it holds. The patches of the file calls translate each path, so C code that opens
a file by itself is not covered.

It runs inside those patches, and therefore uses only the real functions.
"""

from __future__ import annotations

import errno
import os
import stat
from collections import defaultdict
from pathlib import Path

from planc_host.output_folders import SANDBOX_STORE
from planc_runtime.backends.sim.real_filesystem import REAL_OPEN, real, status

_OF_KERNEL = ("/dev/", "/proc/", "/sys/")
_SHARED_MEMORY = "/dev/shm/"
_MAX_LINKS = 40
_CHUNK = 1 << 20


class FileView:
    """The paths are absolute. A *place* is the path that the kernel must get for one of them."""

    def __init__(self, scenario: Path, project: Path | None = None) -> None:
        self._scenario = os.path.realpath(scenario)
        self.store = f"{self._scenario}/{SANDBOX_STORE}"
        self._changes = f"{self.store}/changes"
        self._project = None if project is None else f"{self._changes}{os.path.realpath(project)}/"
        self._private: defaultdict[str, set[str]] = defaultdict(set)
        """The private names in each folder. The root is the empty string."""

    def temporary_folder(self) -> str:
        """Return a real folder for `tempfile`, whose files programs often pass to C code."""
        self._make_folders(folder := f"{self.store}/temporary")
        return folder

    def path_at(self, place: str) -> str:
        """Return the path by which a node knows a place."""
        return place[len(self._changes) :] if self.is_copy(place) else place

    def is_copy(self, place: str) -> bool:
        return place.startswith(f"{self._changes}/")

    def is_copy_in_project(self, place: str) -> bool:
        return self._project is not None and place.startswith(self._project)

    def for_reading(self, path: str, *, follow: bool = True) -> str:
        """Return the place of a path. Raises OSError for a loop of links."""
        if not self._private or not path:
            return path
        resolved, is_diverted = self._resolve(path, follow)
        return self._place(resolved) if is_diverted else path

    def for_writing(self, path: str, *, follow: bool = True) -> str:
        """Return the place of a path that is about to be created, changed or unlinked.

        A real folder is not copied, and gets an empty substitute. Raises OSError.
        """
        return self._prepare(path, follow, is_whole=False)

    def for_moving(self, path: str) -> str:
        """Like `for_writing`, for a name that is renamed or replaced, even as a folder."""
        return self._prepare(path, False, is_whole=True)

    def for_removing(self, folder: str) -> str:
        """Like `for_moving`, but without copying a folder that is not empty. Raises OSError."""
        place = self.for_reading(folder, follow=False)
        is_folder = (found := status(place, follow=False)) and stat.S_ISDIR(found.st_mode)
        if is_folder and set(real.listdir(place)) - self.changes_in(folder)[1]:
            raise OSError(errno.ENOTEMPTY, os.strerror(errno.ENOTEMPTY), folder)
        return self.for_moving(folder)

    def changes_in(self, folder: str) -> tuple[str, set[str]]:
        """Return the private names in a real folder, and the place that has those that exist."""
        resolved = self._resolve(folder, True)[0] if self._private and folder else folder
        if resolved not in self._private or self._is_private(resolved):
            return "", set()
        return self._changes + resolved, self._private[resolved]

    def _prepare(self, path: str, follow: bool, *, is_whole: bool) -> str:
        if not path:
            return path
        resolved, is_diverted = self._resolve(path, follow)
        if not self._is_private(resolved):
            if self._stays_real(resolved):
                return resolved if is_diverted else path
            parent = resolved.rpartition("/")[0]
            # Without a parent, the call fails in the store as it would have outside.
            if (found := status(parent or "/")) is not None and stat.S_ISDIR(found.st_mode):
                self._make_folders(self._changes + parent)
                self._copy(resolved, is_whole=is_whole)
        return self._changes + resolved

    def _stays_real(self, path: str) -> bool:
        """Without the bytecode, each scenario would compile the installed packages again."""
        folder = f"{path}/"
        is_of_scenario = folder.startswith(f"{self._scenario}/")
        return is_of_scenario or _is_of_kernel(path) or "/__pycache__/" in folder

    def _resolve(self, path: str, follow: bool) -> tuple[str, bool]:
        """Return a path without links, and whether the way there has met a private name."""
        path = self.path_at(path)
        found = self._scenario if path.startswith(f"{self._scenario}/") else ""
        pending, links, is_diverted = path[len(found) :].split("/")[::-1], 0, False
        while pending:
            name = pending.pop()
            if name in ("", ".", ".."):
                found = found.rpartition("/")[0] if name == ".." else found
                continue
            is_diverted = is_diverted or name in self._private.get(found, ())
            candidate = f"{found}/{name}"
            place = self._place(candidate) if is_diverted else candidate
            if (target := _link(place) if follow or pending else None) is None:
                found = candidate
                continue
            if (links := links + 1) > _MAX_LINKS:
                raise OSError(errno.ELOOP, os.strerror(errno.ELOOP), path)
            found = "" if target.startswith("/") else found
            pending += target.split("/")[::-1]
        return found, is_diverted

    def _place(self, path: str) -> str:
        return self._changes + path if self._is_private(path) else path or "/"

    def _is_private(self, path: str) -> bool:
        while path and self._private:
            path, _, name = path.rpartition("/")
            if name in self._private.get(path, ()):
                return True
        return False

    def _copy(self, path: str, *, is_whole: bool) -> None:
        """Make a path private. Its parent exists in the store."""
        place, found = self._changes + path, status(path or "/", follow=False)
        if found is None:
            pass
        elif stat.S_ISDIR(found.st_mode):
            self._make_folders(place)
            if not is_whole:
                return
            for name in set(real.listdir(path or "/")) - self._private.get(path, set()):
                if f"{path}/{name}" != self._scenario:
                    self._copy(f"{path}/{name}", is_whole=True)
        elif stat.S_ISLNK(found.st_mode):
            real.symlink(real.readlink(path), place)
        else:
            _copy_file(path, place, found)
        folder, _, name = path.rpartition("/")
        self._private[folder].add(name)

    def _make_folders(self, folder: str) -> None:
        if status(folder) is None:
            self._make_folders(folder.rpartition("/")[0])
            real.mkdir(folder)


def _link(place: str) -> str | None:
    # A link such as /dev/stdout leads to a descriptor, and not to the file that it names.
    try:
        return None if _is_of_kernel(place) else str(real.readlink(place))
    except OSError:
        return None


def _is_of_kernel(path: str) -> bool:
    return path.startswith(_OF_KERNEL) and not path.startswith(_SHARED_MEMORY)


def _copy_file(path: str, place: str, found: os.stat_result) -> None:
    """A socket or a pipe becomes an empty file."""
    with REAL_OPEN(place, "wb") as copy:
        if stat.S_ISREG(found.st_mode):
            with REAL_OPEN(path, "rb") as source:
                while chunk := source.read(_CHUNK):
                    copy.write(chunk)
    real.chmod(place, stat.S_IMODE(found.st_mode))
    real.utime(place, ns=(found.st_atime_ns, found.st_mtime_ns))
