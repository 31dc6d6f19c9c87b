"""The power loss fault, which rolls the data of a stopped node back to its durable state."""

import contextlib
import os
import shutil
from collections.abc import Hashable, Iterator, Mapping, Sequence
from functools import partial
from pathlib import Path

from planc_runtime.backend_support.file_damage import PrivateFiles, open_in_place
from planc_runtime.backend_support.installed_code import NOT_READY, InstalledCode
from planc_runtime.backend_support.torn_writes import DirtyFile, changed_sectors
from planc_runtime.backend_support.unsynced_changes import Loss, Name, Unsynced, is_selected
from planc_runtime.linux.host_faults.directory_undo_log import (
    DirectoryEntry,
    Identity,
    UnsyncedNames,
)
from planc_runtime.linux.host_faults.write_journal import (
    Journal,
    files_below,
    journal_path,
)
from planc_vocabulary.disk_outcomes import ChosenOutcome


def roll_back(
    data: Path,
    store: Path,
    pattern: str | None = None,
    mount: str = "",
    chosen: ChosenOutcome | None = None,
    ready: float = NOT_READY,
) -> Loss | None:
    """Roll back unsynced changes and reset the journal. Return None if there is no journal.

    `pattern` selects the files that lose their changes. `mount` is the mount point of a volume.
    `ready` is the time at which the node was first ready; see `InstalledCode`.
    """
    if not journal_path(store).exists() or data.is_symlink():
        return None
    # The node may reach its directory through a symbolic link, but the journal has resolved paths.
    data = data.resolve()
    journal = Journal.open(str(data), str(store))
    restorer = _NameRestorer(journal)
    unsynced, matched = Unsynced(restorer.differences(), _written(journal)), True
    if pattern is not None:
        unsynced = unsynced.limited_to(pattern, mount)
        matched = bool(unsynced.names) or _has_match(data, pattern, mount)
    code = InstalledCode(data, ready, mount)
    if not _aims_at(code, data, pattern, mount):
        unsynced = unsynced.without(code.holds)
    if chosen is not None:
        unsynced = unsynced.partly(chosen)
    if pattern is not None or chosen is not None or unsynced.spared:
        _keep_all_but(journal, unsynced)
    files, lost = _count(journal)
    files += len(unsynced.torn)
    lost += sum(each.lost_bytes for each in unsynced.torn.values())
    names = restorer.restore()
    inodes = {os.lstat(path).st_ino: path for path in files_below(journal.data)}
    private = PrivateFiles(data)
    for inode in journal.contents.changed.keys() & inodes.keys():
        with private.open(Path(inodes[inode])) as descriptor:
            journal.contents.restore(inode, descriptor)
    shutil.rmtree(store)
    # What remains is durable, and is the baseline for the next incarnation and the next power cut.
    fresh = Journal.open(str(data), str(store))
    fresh.seen = journal.seen
    fresh.save()
    spared = [os.path.join(mount, path) for path in unsynced.spared]
    changes, missed = unsynced.changes(mount), unsynced.missed(chosen)
    return Loss(files, lost, names, journal.seen, journal.unseen, changes, matched, spared, missed)


def roll_back_all(
    stores: Mapping[Path, Path],
    in_use: Sequence[Path],
    pattern: str | None = None,
    mounts: Mapping[Path, str] | None = None,
    chosen: ChosenOutcome | None = None,
    ready: float = NOT_READY,
) -> Loss | None:
    """Roll back several directories, each with its store. Return None if a journal is missing.

    A directory that overlaps one of `in_use` stays as it is, and its unsynced changes are reported
    as untracked. `mounts` has the mount points of the directories that are volumes.
    """
    total = Loss(0, 0, 0, 0, [], matched=pattern is None, missed=chosen.outcome if chosen else None)
    for data, store in stores.items():
        shared = any(data.is_relative_to(other) or other.is_relative_to(data) for other in in_use)
        mount = (mounts or {}).get(data, "")
        loss = (
            _leave(data, store) if shared else roll_back(data, store, pattern, mount, chosen, ready)
        )
        if loss is None:
            return None
        total = Loss(
            total.files + loss.files,
            total.bytes + loss.bytes,
            total.names + loss.names,
            total.seen + loss.seen,
            list(dict.fromkeys([*total.unseen, *loss.unseen])),
            [*total.changes, *loss.changes],
            total.matched or loss.matched,
            [*total.spared, *loss.spared],
            total.missed if shared or loss.missed else None,
        )
    return total if stores else None


def _leave(data: Path, store: Path) -> Loss | None:
    """Reset a journal without rolling anything back."""
    if not journal_path(store).exists():
        return None
    journal = Journal.open(str(data), str(store))
    unsynced = _count(journal)[0] or journal.names.durable
    shutil.rmtree(store)
    Journal.open(str(data), str(store)).save()
    unseen = ["writes to a volume that a running node shares"] if unsynced else []
    return Loss(0, 0, 0, 0, unseen, matched=False)


def _written(journal: Journal) -> dict[Hashable, DirtyFile]:
    """Return the files whose contents differ from the durable ones."""
    paths = {os.lstat(path).st_ino: path for path in sorted(journal.changed_files())}
    found: dict[Hashable, DirtyFile] = {}
    for inode, path in paths.items():
        before, size = journal.contents.changed[inode], os.stat(path).st_size
        with open_in_place(Path(path)) as descriptor:
            versions = partial(journal.contents.versions, inode, descriptor)
            if size != before.size or any(old != new for _, old, new in versions()):
                name, floor = (
                    os.path.relpath(path, journal.data),
                    min(before.floor, before.size, size),
                )
                sectors = [*changed_sectors(versions(), floor)]
                found[inode] = DirtyFile(name, size, before.size, floor, sectors)
    return found


def _aims_at(code: InstalledCode, data: Path, pattern: str | None, mount: str) -> bool:
    """Return whether a plan asks for the loss of code, with a pattern that selects nothing else."""
    if pattern is None or pattern == "*":
        return False
    paths = (os.path.relpath(path, data) for path in files_below(data))
    return all(code.holds(path) for path in paths if is_selected(path, pattern, mount))


def _has_match(data: Path, pattern: str, mount: str) -> bool:
    paths = (path.relative_to(data).as_posix() for path in data.rglob("*"))
    return any(is_selected(path, pattern, mount) for path in paths)


def _keep_all_but(journal: Journal, lost: Unsynced) -> None:
    """Make every other change durable, as if the kernel had written it back in time."""
    durable = journal.names.durable
    restored = lost.entries_to_restore({each: (-each[0], durable[each]) for each in durable})
    for entry in durable.keys() - restored:
        del durable[entry]
    private = PrivateFiles(Path(journal.data))
    for path in journal.changed_files():
        if (inode := os.lstat(path).st_ino) in lost.torn:
            with private.open(Path(path)) as descriptor:
                old = partial(journal.contents.durable, inode, descriptor)
                lost.torn[inode].apply(descriptor, old)
        if inode not in lost.written:
            journal.contents.forget(inode)


def _count(journal: Journal) -> tuple[int, int]:
    """Return the number of files with unsynced bytes, and the number of those bytes."""
    changed = journal.contents.changed
    sizes = {found.st_ino: found.st_size for found in map(os.lstat, files_below(journal.data))}
    losses = [
        max(0, sizes[inode] - before.size) + sum(high - low for low, high in before.saved)
        for inode, before in changed.items()
        if inode in sizes
    ]
    return sum(map(bool, losses)), sum(losses)


class _NameRestorer:
    """A restorer of directory entries. It moves conflicts aside, then restores directories and
    files.
    """

    def __init__(self, journal: Journal) -> None:
        self._names: UnsyncedNames = journal.names
        self._data = journal.data
        self._staging = journal.store / "aside"
        self._staging.mkdir()
        self._folder_paths: dict[int, str] = {}
        """The current path of each directory, by number."""

    def differences(self) -> list[Name]:
        """Return the entries of existing directories that are not durable."""
        self._index_folders()
        return [
            Name(
                entry,
                os.path.relpath(path, self._data),
                durable,
                now,
                self._names.successors.get(durable or 0),
                min(durable or 0, now or 0) < 0,
            )
            for entry, durable in self._names.durable.items()
            if (path := self._path(entry)) is not None and (now := self._at(entry)) != durable
        ]

    def restore(self) -> int:
        """Restore the durable entries and return how many differed."""
        self._index_folders()
        changed = [
            entry for entry, target in self._names.durable.items() if self._at(entry) != target
        ]
        # Move the deepest first, because moving a directory changes the paths below it.
        paths = sorted(filter(None, map(self._path, changed)), key=len, reverse=True)
        for number, path in enumerate(paths):
            if os.path.lexists(path):
                os.rename(path, self._staging / str(number))
        self._index_folders()
        durable = self._names.durable
        self._place(
            [(entry, target) for entry in changed if (target := durable[entry]) is not None]
        )
        return len(changed)

    def _place(self, names: list[tuple[DirectoryEntry, Identity]]) -> None:
        folders = [name for name in names if name[1] < 0]
        while ready := [name for name in folders if self._path(name[0])]:
            folders = [name for name in folders if name not in ready]
            for entry, identity in ready:
                self._place_folder(entry, -identity)
        for entry, identity in names:
            if identity > 0 and (path := self._path(entry)) is not None:
                with contextlib.suppress(FileNotFoundError):
                    os.link(self._names.link_path(identity), path, follow_symlinks=False)

    def _place_folder(self, entry: DirectoryEntry, number: int) -> None:
        path = self._path(entry)
        assert path is not None
        if number in self._folder_paths:
            # Partly synced renames can put a directory inside itself, in which case it is lost.
            with contextlib.suppress(OSError):
                os.rename(self._folder_paths[number], path)
        else:
            os.mkdir(path)
            self._names.folders[os.stat(path).st_ino] = number
        self._index_folders()

    def _at(self, entry: DirectoryEntry) -> Identity | None:
        path = self._path(entry)
        return None if path is None else self._names.identity(path)

    def _path(self, entry: DirectoryEntry) -> str | None:
        folder = self._folder_paths.get(entry[0])
        return None if folder is None else os.path.join(folder, entry[1])

    def _index_folders(self) -> None:
        self._folder_paths = {
            self._names.folders[inode]: path
            for root in (self._data, self._staging)
            for path in _folders(root)
            if (inode := os.stat(path).st_ino) in self._names.folders
        }


def _folders(root: Path) -> Iterator[str]:
    return (folder for folder, _, _ in os.walk(root))
