"""The changes that programs have made in a view, and their repetition on other files."""

import contextlib
import os
import shutil
import stat
from collections.abc import Collection, Iterator, Mapping
from typing import NamedTuple

from planc_host.atomic_files import discard
from planc_host.file_view import overlay

_JOURNALS = ("-wal", "-shm", "-journal", ".wal")
"""The suffixes of the files that belong to the state of an embedded database beside them."""


class Change(NamedTuple):
    path: str
    source: str | None
    """The new file, link or whole folder. None deletes a file or an empty folder."""

    def apply(self) -> None:
        """Make the change in one step, without writing through a link. Raises OSError."""
        if self.source is None:
            (os.rmdir if is_folder(self.path) else os.unlink)(self.path)
            return
        partial = os.path.join(os.path.dirname(self.path), f".planc-{os.urandom(6).hex()}")
        try:
            _copy(self.source, partial)
            if is_folder(partial) and os.path.lexists(self.path):
                os.unlink(self.path)
            os.rename(partial, self.path)
        finally:
            discard(partial)


class ChangeReader:
    """Create it before any program runs in a view that has no redirected folders."""

    def __init__(self, layers: Mapping[str, str], ignored: Collection[str]) -> None:
        """`layers` has the folder with the changes below each mount point."""
        self._layers, self._ignored = layers, ignored
        self._initial = {
            parent: {name: _state(f"{parent}/{name}") for name in (*folders, *files)}
            for layer in layers.values()
            for parent, folders, files in os.walk(layer)
        }
        """What the builder of the view has copied, by folder."""

    def read(self) -> Iterator[Change]:
        """Yield the changes. The deletion of a folder follows those of its contents."""
        for point, layer in self._layers.items():
            yield from self._below(point, layer, is_replaced=False)

    def _below(self, folder: str, layer: str, *, is_replaced: bool) -> Iterator[Change]:
        is_replaced = is_replaced or overlay.is_opaque(layer)
        initial = self._initial.get(layer, {})
        earlier = _names(folder) if is_replaced else initial
        for name in sorted({*os.listdir(layer), *earlier}):
            path, source = os.path.join(folder, name), f"{layer}/{name}"
            if path in self._ignored:
                continue
            if is_folder(source) and is_folder(path):
                yield from self._below(path, source, is_replaced=is_replaced)
                continue
            if initial.get(name) == _state(source):
                continue
            # overlayfs marks a deletion with a device.
            if is_folder(path) or not _is_copyable(source):
                yield from self._deletions(path)
            if _is_copyable(source):
                yield Change(path, source)

    def _deletions(self, path: str) -> Iterator[Change]:
        if path in self._ignored or not _is_copyable(path):
            return
        if is_folder(path):
            for name in _names(path):
                yield from self._deletions(os.path.join(path, name))
        yield Change(path, None)


def fingerprint(path: str) -> str:
    """Return a text that differs after each write to a file, and is empty if there is no file.

    `dev.db` and `dev.db-wal` count as one file, because a new journal changes its database.
    """
    return ",".join(map(_state, with_journals(path))).rstrip(",")


def was_written(path: str, since: float) -> bool:
    """Return whether a file or one of its journals has changed after a time."""
    for each in with_journals(path):
        with contextlib.suppress(OSError):
            status = os.lstat(each)
            # A copy can have any time of modification, and a new link only changes the other one.
            if not stat.S_ISDIR(status.st_mode) and min(status.st_mtime, status.st_ctime) > since:
                return True
    return False


def is_folder(path: str) -> bool:
    return os.path.isdir(path) and not os.path.islink(path)


def with_journals(path: str) -> list[str]:
    """Return the database to which a path may belong, followed by its possible journals."""
    base = next((path.removesuffix(each) for each in _JOURNALS if path.endswith(each)), path)
    return [base + each for each in ("", *_JOURNALS)]


def _state(path: str) -> str:
    try:
        status = os.lstat(path)
    except OSError:
        return ""
    if stat.S_ISDIR(status.st_mode):
        return "folder"
    return f"{status.st_mode:o} {status.st_size} {status.st_mtime_ns}"


def _names(folder: str) -> list[str]:
    try:
        return os.listdir(folder)
    except OSError:
        return []


def _is_copyable(path: str) -> bool:
    return os.path.islink(path) or os.path.isfile(path) or os.path.isdir(path)


def _copy(source: str, target: str) -> None:
    """Unlike `shutil.copytree`, leave out sockets and the extended attributes of overlayfs."""
    status = os.lstat(source)
    if stat.S_ISDIR(status.st_mode):
        os.mkdir(target, stat.S_IRWXU)
        for name in os.listdir(source):
            if _is_copyable(f"{source}/{name}"):
                _copy(f"{source}/{name}", f"{target}/{name}")
    else:
        shutil.copyfile(source, target, follow_symlinks=False)
    with contextlib.suppress(OSError):
        os.lchown(target, status.st_uid, status.st_gid)
    if not stat.S_ISLNK(status.st_mode):
        os.chmod(target, stat.S_IMODE(status.st_mode))
    os.utime(target, ns=(status.st_atime_ns, status.st_mtime_ns), follow_symlinks=False)
