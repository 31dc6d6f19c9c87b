"""What a power cut would take from a node's disk: every change since it was last synced.

The model is the simulator's (clusters.sim.disk), close to ext4 but without its luck: content is
durable up to the last sync of the file, which makes its name durable, too; other names are durable
after a sync of their folder; folders are durable as soon as they are made. Changes are told before
the kernel carries them out, and a change that then fails does no harm.

A journal outlives incarnations, and the keeper that writes it: it is saved when its node has ended,
and read by the next keeper or by whoever cuts the power (`cut.py`).
"""

from __future__ import annotations

import json
import os
import stat
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from planc_runtime.linux.host_faults.unsynced_contents import Before, Contents, Range
from planc_runtime.linux.host_faults.unsynced_names import Names

_LARGEST_MAP = 64 << 20
"""Bytes of a file that is copied at every sync, because it is written through memory."""
_LOOKS = 100
"""Calls of other threads that may pass before an open() has made its file, or has failed."""


class Journal:
    """Use `Journal.open`; `data` is the node's folder, `store` one beside it for ourselves."""

    def __init__(self, data: Path, store: Path) -> None:
        self.data, self.store = data, store
        self.contents = Contents(store)
        self.names = Names(data, store)
        self.unseen: list[str] = []
        """What was written in ways that pass unseen: after a cut, it may be there or not."""
        self.seen = 0
        """How many changes and syncs there have been."""
        self._mapped: set[int] = set()
        self._uncertain: set[int] = set()
        """Mapped files whose sync has failed: nothing shows which pages are written again."""
        self._new: dict[str, int] = {}
        """Paths at which a file is being created, and how often each was looked for in vain."""

    @classmethod
    def open(cls, data: str, store: str) -> Journal:
        """Begin one, or go on with the one that the last keeper has saved there."""
        journal = cls(Path(os.path.realpath(data)), Path(store))
        journal.store.mkdir(parents=True, exist_ok=True)
        if (file := saved(journal.store)).exists():
            journal._load(json.loads(file.read_text()))
            # What is there is of a keeper that has ended as it should.
            file.unlink()
        return journal

    def holds(self, path: str) -> bool:
        return path.startswith(f"{self.data}/")

    def mapping(self, file: str, now: os.stat_result) -> None:
        """A file is about to be written through memory: from now on it is known by its copies."""
        if now.st_size > _LARGEST_MAP:
            self.pass_unseen(f"{now.st_size >> 20} MiB mapped into memory")
            return
        self._mapped.add(now.st_ino)
        self.contents.changing(file, now, 0, now.st_size)

    def pass_unseen(self, what: str) -> None:
        if what not in self.unseen:
            self.unseen.append(what)

    def creating(self, path: str) -> None:
        """A file may be made; one that is there keeps its name."""
        if not os.path.lexists(path):
            self.names.touch(path)
            self._new[path] = 0

    def notice_new_files(self) -> None:
        """Forget the removed files whose inode numbers new ones have taken."""
        for path, looks in list(self._new.items()):
            self._new[path] += 1
            if (inode := self.names.identity(path)) is not None:
                self.contents.forget(inode)
                self._mapped.discard(inode)
            if inode is not None or looks == _LOOKS:
                del self._new[path]

    def sync_failed(self, file: str) -> None:
        """A sync of a file, which `file` is a way to open, is about to fail."""
        self.notice_new_files()
        now = os.stat(file)
        if now.st_ino in self._mapped:
            self._uncertain.add(now.st_ino)
        else:
            self.contents.sync_failed(file, now)

    def changed_files(self) -> list[str]:
        """Return a path of each file that is not durable as it is."""
        paths = {os.lstat(path).st_ino: path for path in files_below(self.data)}
        return [path for inode, path in paths.items() if inode in self.contents.changed]

    def synced_file(self, file: str, path: str, written: Range = (0, 0)) -> None:
        """A file or folder is about to be synced, perhaps by a write of a range.

        `file` is a way to open it.
        """
        now = os.stat(file)
        self.names.synced_folder(now.st_ino)
        self.contents.dirtying(now.st_ino, *written)
        self.contents.synced(now.st_ino, max(now.st_size, written[1]))
        if now.st_ino in self._uncertain:
            self.pass_unseen("a sync of a mapped file was retried after it had failed")
        self.names.synced_file(path, now.st_ino)
        if now.st_ino in self._mapped:
            # The copy is made before the write, so it leaves out what that is about to replace.
            self.contents.changing(file, now, 0, written[0])
            self.contents.changing(file, now, written[1], now.st_size)
            self.contents.changed[now.st_ino].size = max(now.st_size, written[1])

    def synced(self) -> None:
        """All there is has been synced."""
        self.names.synced()
        for found in map(os.lstat, self.changed_files()):
            self.contents.synced(found.st_ino, found.st_size)
        if self._mapped:
            self.pass_unseen("changed through memory after a sync of the whole disk")

    def save(self) -> None:
        self.notice_new_files()
        names = self.names
        state = {
            "changed": [
                [inode, one.size, one.saved, one.floor, sorted(one.dropped)]
                for inode, one in self.contents.changed.items()
            ],
            "folders": list(names.folders.items()),
            "numbers": names.numbers,
            "durable": [[*entry, names.paths[entry], one] for entry, one in names.durable.items()],
            "unseen": self.unseen,
            "seen": self.seen,
        }
        new = self.store / "new"
        new.write_text(json.dumps(state))
        new.rename(saved(self.store))

    def _load(self, state: dict[str, Any]) -> None:
        for inode, size, pieces, floor, dropped in state["changed"]:
            ranges = [(low, high) for low, high in pieces]
            self.contents.changed[inode] = Before(size, ranges, floor, set(dropped))
        for folder, name, path, identity in state["durable"]:
            self.names.durable[folder, name] = identity
            self.names.paths[folder, name] = path
        self.names.folders = dict(state["folders"])
        self.names.numbers = state["numbers"]
        self.unseen, self.seen = state["unseen"], state["seen"]


def files_below(root: Path) -> Iterator[str]:
    for folder, _, names in os.walk(root):
        for name in names:
            path = os.path.join(folder, name)
            if stat.S_ISREG(os.lstat(path).st_mode):
                yield path


def saved(store: Path) -> Path:
    """Return where the journal is between two incarnations."""
    return store / "journal.json"
