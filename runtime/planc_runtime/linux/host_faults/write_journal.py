"""Journal of a node's unsynced file system changes, which the power loss fault rolls back.

The model is that of the simulator's disk, a strict version of ext4. File content is durable up to
the file's last sync, which also makes its name durable. Other names are durable after a sync of
their directory, and new directories are durable at once. Changes are recorded before the kernel
executes them, and recording one that then fails is harmless.

The journal outlives incarnations. It is saved when the node exits, and is read by the next node
supervisor or by `power_loss`.

A file with a shared writable mapping is copied at every sync.
"""

import contextlib
import itertools
import json
import os
import stat
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from planc_host.path_containment import is_below
from planc_runtime.backend_support.sparse_files import Range, nonzero_chunks
from planc_runtime.linux.host_faults.directory_undo_log import UnsyncedNames
from planc_runtime.linux.host_faults.file_content_undo_log import (
    DurableState,
    UnsyncedContents,
)

_LARGEST_MAP = 64 << 20
"""The most data in a memory-mapped file, all of which must be copied at every sync."""
_MAX_CHECKS = 100
"""The number of calls from other threads within which an open() must have created its file."""


class Journal:
    """A journal that is created with `open`. `data` is the node's directory and `store` the
    journal's.
    """

    def __init__(self, data: Path, store: Path) -> None:
        self.data, self.store = data, store
        self.contents = UnsyncedContents(store)
        self.names = UnsyncedNames(data, store)
        self.unseen: list[str] = []
        """Descriptions of untracked writes, which may or may not survive a power cut."""
        self.seen = 0
        """The number of changes and syncs so far."""
        self._mapped: set[int] = set()
        self._uncertain: set[int] = set()
        """Mapped files whose sync failed. Nothing shows which of their pages are written again."""
        self._new: dict[str, int] = {}
        """The paths of files that are being created, with the number of unsuccessful checks for
        each.
        """

    @classmethod
    def open(cls, data: str, store: str) -> Journal:
        """Create a journal, or continue the one that the previous node supervisor saved."""
        journal = cls(Path(os.path.realpath(data)), Path(store))
        journal.store.mkdir(parents=True, exist_ok=True)
        if (file := journal_path(journal.store)).exists():
            journal._load(json.loads(file.read_text()))
            # A saved journal must always come from a node supervisor that exited cleanly.
            file.unlink()
        return journal

    def holds(self, path: str) -> bool:
        return is_below(path, str(self.data))

    def mapping(self, file: str, now: os.stat_result) -> None:
        """Track a file that is about to be memory-mapped for writing, by copying its content."""
        if now.st_size > _LARGEST_MAP and _has_too_much_data(file, now.st_size):
            self.record_untracked(f"{now.st_size >> 20} MiB mapped into memory")
            return
        self._mapped.add(now.st_ino)
        self.contents.changing(file, now, 0, now.st_size)

    def record_untracked(self, what: str) -> None:
        if what not in self.unseen:
            self.unseen.append(what)

    def creating(self, path: str) -> None:
        """Record that a file may be created. An existing file keeps its entry."""
        if not os.path.lexists(path):
            self.names.touch(path)
            self._new[path] = 0

    def notice_new_files(self) -> None:
        """Discard the state of removed files whose inode numbers have been reused by new files."""
        for path, checks in list(self._new.items()):
            self._new[path] += 1
            if (inode := self.names.identity(path)) is not None:
                self.contents.forget(inode)
                self.names.reused(inode)
                self._mapped.discard(inode)
            if inode is not None or checks == _MAX_CHECKS:
                del self._new[path]

    def sync_failed(self, file: str) -> None:
        """Record that a sync is about to fail. `file` is a path that opens the file."""
        self.notice_new_files()
        now = os.stat(file)
        if now.st_ino in self._mapped:
            self._uncertain.add(now.st_ino)
        else:
            self.contents.sync_failed(file, now)

    def changed_files(self) -> list[str]:
        """Return a path for each file that has unsynced changes."""
        paths = dict(_inodes_below(self.data))
        return [path for inode, path in paths.items() if inode in self.contents.changed]

    def synced_file(self, file: str, path: str, written: Range = (0, 0)) -> None:
        """Record that a file or directory is about to be synced, possibly by a synchronous write.

        `file` is a path that opens it, and `written` is the range of that write.
        """
        now = os.stat(file)
        self.names.synced_folder(now.st_ino)
        self.contents.dirtying(now.st_ino, *written)
        self.contents.synced(now.st_ino, max(now.st_size, written[1]))
        if now.st_ino in self._uncertain:
            self.record_untracked("a sync of a mapped file was retried after it had failed")
        self.names.synced_file(path, now.st_ino)
        if now.st_ino in self._mapped:
            # The copy is made before the write, so it excludes the range that the write replaces.
            self.contents.changing(file, now, 0, written[0])
            self.contents.changing(file, now, written[1], now.st_size)
            self.contents.changed[now.st_ino].size = max(now.st_size, written[1])

    def synced(self) -> None:
        """Record a sync of the whole file system."""
        self.notice_new_files()
        self.names.synced()
        for path in self.changed_files():
            self._synced_path(path)

    def _synced_path(self, path: str) -> None:
        # The node may be removing the file.
        with contextlib.suppress(FileNotFoundError):
            self.synced_file(path, path)

    def synced_by_command(self, path: str | None) -> None:
        """Record a sync by a process that is not intercepted otherwise, such as that of `exec`.

        `path` is the resolved path of a file or directory, or None for the whole file system.
        """
        if path is None:
            self.synced()
        elif self.holds(f"{path}/"):
            self.notice_new_files()
            self._synced_path(path)

    def save(self) -> None:
        self.notice_new_files()
        names = self.names
        state = {
            "changed": [
                [inode, item.size, item.saved, item.floor, sorted(item.dropped)]
                for inode, item in self.contents.changed.items()
            ],
            "folders": list(names.folders.items()),
            "successors": list(names.successors.items()),
            "numbers": names.numbers,
            "durable": [
                [*entry, names.paths[entry], item] for entry, item in names.durable.items()
            ],
            "unseen": self.unseen,
            "seen": self.seen,
        }
        new = self.store / "new"
        new.write_text(json.dumps(state))
        new.rename(journal_path(self.store))

    def _load(self, state: dict[str, Any]) -> None:
        for inode, size, pieces, floor, dropped in state["changed"]:
            ranges = [(low, high) for low, high in pieces]
            self.contents.changed[inode] = DurableState(size, ranges, floor, set(dropped))
        for folder, name, path, identity in state["durable"]:
            self.names.durable[folder, name] = identity
            self.names.paths[folder, name] = path
        self.names.folders = dict(state["folders"])
        self.names.successors = dict(state["successors"])
        self.names.numbers = state["numbers"]
        self.unseen, self.seen = state["unseen"], state["seen"]


def _has_too_much_data(file: str, size: int) -> bool:
    with open(file, "rb", buffering=0) as opened:
        lengths = (len(chunk) for _, chunk in nonzero_chunks(opened.fileno(), 0, size))
        return any(total > _LARGEST_MAP for total in itertools.accumulate(lengths))


def sync_saved(data: str, store: str, path: str | None) -> None:
    """Record the sync of a command in the journal of a node that is down, if it has one."""
    if journal_path(Path(store)).exists():
        journal = Journal.open(data, store)
        try:
            journal.synced_by_command(path)
        finally:
            journal.save()


def files_below(root: Path) -> Iterator[str]:
    return (path for _, path in _inodes_below(root))


def _inodes_below(root: Path) -> Iterator[tuple[int, str]]:
    """Yield the inode and path of each regular file. A running node may remove one meanwhile."""
    for folder, _, names in os.walk(root):
        for path in (os.path.join(folder, name) for name in names):
            with contextlib.suppress(FileNotFoundError):
                if stat.S_ISREG((found := os.lstat(path)).st_mode):
                    yield found.st_ino, path


def journal_path(store: Path) -> Path:
    """Return the path of the journal between two incarnations."""
    return store / "journal.json"
