"""Undo log of the directory entries changed since the last fsync, used to simulate a power loss.

Entries and directories are identified by identity and not by path, so a renamed directory keeps its
entries. A hard link in the store keeps alive the file that a durable entry refers to.
"""

import contextlib
import os
import stat
from pathlib import Path

from planc_host.path_containment import is_below

DirectoryEntry = tuple[int, str]
"""The number of a directory and a name in it."""
Identity = int
"""The inode of a file, or the negated number of a directory."""


class UnsyncedNames:
    def __init__(self, data: Path, store: Path) -> None:
        self._data = data
        self._store = store
        self.folders: dict[int, int] = {}
        """The number of each directory by inode. Unlike inodes, numbers are never reused."""
        self.numbers = 0
        self.durable: dict[DirectoryEntry, Identity | None] = {}
        """The target of each entry when its directory was last synced, or None if it did not
        exist.
        """
        self.paths: dict[DirectoryEntry, str] = {}
        """The path of each entry when it was first changed."""
        self.successors: dict[Identity, Identity | str] = {}
        """The file that was renamed over each durable target. Text stands for a removed one."""

    def touch(self, path: str) -> None:
        """Record that an entry is about to be created, changed or removed."""
        entry, current = self._entry(path), self.identity(path)
        if entry not in self.durable:
            self.durable[entry] = current
            self.paths[entry] = path
        if current is not None and current > 0 and current in self.durable.values():
            with contextlib.suppress(FileExistsError):
                os.link(path, self.link_path(current), follow_symlinks=False)

    def making_folder(self, path: str) -> None:
        """Record a new directory, which is durable at once, as is the rename that freed its
        name.
        """
        entries = [self._entry(path)]
        while entries:
            entry = entries.pop()
            displaced = self.durable.get(entry)
            self._make_durable(entry)
            if displaced is not None:
                entries += [
                    other for other in self.durable if self._current_target(other) == displaced
                ]

    def replacing(self, old: str, new: str) -> None:
        """Record a rename, which removes an empty directory at its destination."""
        moved, replaced = self.identity(old), self.identity(new)
        if moved is None or replaced is None or moved == replaced:
            return
        self._pass_on(replaced, moved)
        if replaced in self.durable.values():
            self.successors[replaced] = moved
        if max(moved, replaced) < 0 and not is_below(new, old, or_same=True):
            self.removing_folder(new)

    def reused(self, inode: int) -> None:
        """Record that a new file has this number, which a removed file may have had."""
        self.numbers += 1
        self._pass_on(inode, f"removed {self.numbers}")

    def _pass_on(self, old: Identity, new: Identity | str) -> None:
        self.successors.update({key: new for key, each in self.successors.items() if each == old})

    def removing_folder(self, path: str) -> None:
        """Record that a directory may be removed, after which its inode can be reused."""
        if not os.listdir(path):
            self.touch(path)
            self.folders.pop(os.stat(path).st_ino, None)

    def synced_file(self, path: str, inode: int) -> None:
        """Record a sync of a file, which makes its current name durable and removes its old
        names.
        """
        if self.identity(path) != inode:
            return
        current_entry = self._entry(path)
        self._forget(current_entry)
        for entry in [entry for entry, candidate in self.durable.items() if candidate == inode]:
            if self._current_target(entry) == inode:
                self._forget(entry)
            else:
                self.durable[entry] = None
                self._release(inode)

    def synced_folder(self, inode: int) -> None:
        number = self.folders.get(inode)
        for entry in [entry for entry in self.durable if entry[0] == number]:
            self._make_durable(entry)

    def synced(self) -> None:
        for entry in list(self.durable):
            self._forget(entry)

    def identity(self, path: str) -> Identity | None:
        """Return the identity of what is at a path, or None if there is nothing."""
        try:
            found = os.lstat(path)
        except OSError:
            return None
        return -self._number(found.st_ino) if stat.S_ISDIR(found.st_mode) else found.st_ino

    def link_path(self, inode: int) -> Path:
        """Return the path of the hard link that keeps a file alive."""
        return self._store / f"{inode}.link"

    def _entry(self, path: str) -> DirectoryEntry:
        folder, name = os.path.split(path)
        return self._number(os.stat(folder).st_ino), name

    def _number(self, inode: int) -> int:
        if inode not in self.folders:
            self.numbers += 1
            self.folders[inode] = self.numbers
        return self.folders[inode]

    def _current_target(self, entry: DirectoryEntry) -> Identity | None:
        """Return the current target of an entry, even if its directory was renamed."""
        if self.identity(os.path.dirname(self.paths[entry])) != -entry[0]:
            if entry[0] not in self.folders.values():
                return None
            folders = (folder for folder, _, _ in os.walk(self._data))
            found = next(
                (candidate for candidate in folders if self.identity(candidate) == -entry[0]), None
            )
            if found is None:
                return None
            self.paths[entry] = os.path.join(found, entry[1])
        return self.identity(self.paths[entry])

    def _make_durable(self, entry: DirectoryEntry) -> None:
        """Make an entry durable. A directory has only one name, so its old entry is removed."""
        current = self._current_target(entry) if entry in self.durable else None
        self._forget(entry)
        if current is not None and current < 0:
            for other in [
                other for other, candidate in self.durable.items() if candidate == current
            ]:
                self.durable[other] = None

    def _forget(self, entry: DirectoryEntry) -> None:
        """Stop tracking an entry, because its current state is durable."""
        previous = self.durable.pop(entry, None)
        self.paths.pop(entry, None)
        self._release(previous)

    def _release(self, previous: Identity | None) -> None:
        """Remove the hard link to a file unless a durable entry still needs it."""
        if previous is not None and previous > 0 and previous not in self.durable.values():
            self.successors.pop(previous, None)
            with contextlib.suppress(FileNotFoundError):
                self.link_path(previous).unlink()
