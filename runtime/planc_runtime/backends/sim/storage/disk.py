"""Disk model of a simulated host, which tracks the data that would survive a power loss.

The real data directory acts as the page cache. The model keeps the durable state separately. It is
close to ext4 but grants only what is guaranteed, so a program that relies on more fails:

- File contents are durable up to the last sync, except for pages that a failed sync dropped.
- Syncing a file also makes its name durable, whether the file is new or was renamed.
- Other name changes (rename, link, unlink) are durable after an fsync of their directory. Such a
  name refers to an empty file if the contents were never synced.
- Directories are durable as soon as they are created.

Files are tracked by inode from the first time that a node changes them. Whatever planc or the
scenario writes into the data directory is durable immediately.
"""

import errno
import fnmatch
import os
import random
import stat
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import BinaryIO, NoReturn

from planc_host.path_containment import is_below
from planc_runtime.backend_support.disk_errors import DiskErrors, error_state
from planc_runtime.backend_support.file_damage import PrivateFiles, SizeChange
from planc_runtime.backend_support.unsynced_changes import Loss, Name, Unsynced
from planc_runtime.backends.sim.storage.directory_durability_model import (
    Entries,
    Folder,
    FolderEntry,
    Inode,
    Inodes,
    Symlink,
    locate,
)
from planc_runtime.backends.sim.storage.file_content import Content
from planc_runtime.backends.sim.storage.file_durability_model import File
from planc_runtime.backends.sim.storage.real_filesystem import (
    REAL_OPEN,
    Key,
    Unreadable,
    content,
    key_of,
    path_of,
    real,
    resolved,
    status,
    store,
    tree,
)
from planc_runtime.interfaces.fault_rules import DiskRule
from planc_vocabulary.disk_outcomes import ChosenOutcome
from planc_vocabulary.rolled_back import matches


class Disk:
    """The disk of one host. Paths are absolute, and `root` is the data directory."""

    def __init__(self) -> None:
        self.root = ""
        self.counts: Counter[str] = Counter()
        """Counts of all, delayed and failed syncs, of ENOSPC errors, and of statvfs on a full
        disk.
        """
        self.flips = 0
        self.unseen: set[str] = set()
        """Databases whose writes bypass this model; see `sqlite.connect`."""
        self.unmodelled: list[str] = []
        """Descriptions of node behaviour that makes the result of a power loss unknown."""
        self.external: set[Key] = set()
        """Files that the scenario has opened for writing since the node last started."""
        self.errors = DiskErrors()
        self.is_write_held = False
        """True during a write that a trigger has chosen as the short one."""
        self.delay = 0.0
        self._rules: list[DiskRule] = []
        self._inodes: Inodes = {}
        self._entries = Entries()
        self._outside: dict[Key, tuple[int, int] | None] = {}
        """The stamp of a file outside this disk at its last sync, or None if it has had none."""
        self._stamps: dict[Key, tuple[int, int]] = {}
        """Size and modification time of each file when the node last started or ended."""
        self._running = False

    def mount(self, root: Path) -> None:
        # Only the system knows the letter case in which it reports the paths of descriptors.
        self.root = resolved(str(root)) if status(str(root)) else os.path.realpath(root)

    def holds(self, path: str) -> bool:
        return bool(self.root) and is_below(path, self.root, or_same=True)

    # The following methods apply disk faults.

    def add(self, rule: DiskRule) -> None:
        self._rules.append(rule)
        self._merge()

    def remove(self, rule: DiskRule) -> None:
        self._rules = [each for each in self._rules if each is not rule]
        self._merge()

    def _merge(self) -> None:
        self.errors.set(error_state(self._rules))
        self.delay = sum(rule.delay for rule in self._rules)

    def require_space(self, *, takes_more: bool = True) -> None:
        """Raise ENOSPC on a full disk. A held write is refused even if it only overwrites."""
        if self.is_write_held or (takes_more and self.errors.refuses_space):
            self.refuse()

    def refuse(self) -> NoReturn:
        self.is_write_held = False
        self.counts["refused"] += 1
        self.errors.write_refused()
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    def shorten(self, low: int, high: int, size: int) -> int | None:
        """Return the length that fits, if this write is to be short."""
        if length := self.errors.short_length(low, high, size, is_held=self.is_write_held):
            self.is_write_held = False
            self.counts["shortened"] += 1
            self.errors.write_shortened()
        return length

    # The following methods record the calls of programs.

    def known(self, key: Key) -> File | None:
        """Return a tracked file, or None. An untracked file is durable in its current state."""
        inode = self._inodes.get(key)
        return inode if isinstance(inode, File) else None

    def touch(
        self, path: str | int, found: os.stat_result, *, trusted: bool = False
    ) -> File | None:
        """Start tracking a file, with its current contents as durable.

        Returns None for a file outside this disk. `trusted` skips the check for unobserved writes.
        """
        key = key_of(found)
        file = self.known(key)
        if file is None:
            if not (stat.S_ISREG(found.st_mode) and self.holds(resolved(path))):
                return None
            if not trusted and self._changed_unseen(found):
                self._written_unseen(resolved(path))
            with self.rereading():
                durable = content(path)
                file = self._inodes[key] = File(durable, stat.S_IMODE(found.st_mode))
        elif key in self.external:
            file.reread(0)
            with self.rereading():
                file.sync(path, found.st_size)
        self.external.discard(key)
        return file

    def created(self, number: int) -> File | None:
        """Start tracking a file that was just created. Returns None if it is outside this disk."""
        found, path = real.fstat(number), path_of(number)
        self._reuse(found)
        if not self.holds(path):
            return None
        file = File(Content(), stat.S_IMODE(found.st_mode), unsynced=True)
        self._inodes[key_of(found)] = file
        if found.st_nlink and (entry := self._entry(path)) is not None:
            self._entries.changed(entry, None, file)
        return file

    def replaced(self, old: Key, number: int) -> None:
        """Move a tracked file to a new real inode; see
        `file_descriptors.unlink_before_truncate`.
        """
        file, found = self._inodes.pop(old), real.fstat(number)
        self._reuse(found)
        self._inodes[key_of(found)] = file

    def made_folder(self, path: str) -> None:
        self._reuse(real.stat(path))
        if (entry := self._entry(path)) is not None:
            self._entries.made_folder(entry)

    def _reuse(self, found: os.stat_result) -> None:
        """Forget whatever had this inode number before."""
        self._inodes.pop(key_of(found), None)
        self.external.discard(key_of(found))

    def written_outside(self, found: os.stat_result, *, is_synced: bool) -> None:
        """Note a new or a synced file of another folder, which may yet be moved to this disk."""
        self._outside[key_of(found)] = _stamp(found) if is_synced else None

    @contextmanager
    def receiving(self, old: str, new: str) -> Iterator[None]:
        """Surround a rename or a link. What arrives from outside is durable only after a sync."""
        arriving = tree(old) if self.holds(new) and not self.holds(old) else ()
        unsynced = {
            new + path.removeprefix(old): self._outside.get(key_of(found), ()) is None
            for path, found in arriving
            if stat.S_ISREG(found.st_mode) and self._outside.get(key_of(found)) != _stamp(found)
        }
        yield
        for path, was_never_synced in unsynced.items():
            if not was_never_synced:
                self.note_unmodelled(f"it moved {os.path.basename(path)} there without a sync")
            elif (file := self.touch(path, real.stat(path), trusted=True)) is not None:
                file.arrived_unsynced()

    @contextmanager
    def renaming(self, *paths: str) -> Iterator[None]:
        """Record what the enclosed call does to these names, whichever call it is."""
        entries = {path: entry for path in paths if (entry := self._entry(path)) is not None}
        before = {path: self._inode_at(path, trusted=False) for path in entries}
        yield
        after = {path: self._inode_at(path)[0] for path in entries}
        for path, entry in entries.items():
            inode, found = before[path]
            self._entries.changed(entry, inode, after[path])
            last_name = found is not None and (found.st_nlink == 1 or isinstance(inode, Folder))
            if found is not None and last_name and inode not in after.values():
                self._inodes.pop(key_of(found), None)

    def _inode_at(
        self, path: str, *, trusted: bool = True
    ) -> tuple[Inode | None, os.stat_result | None]:
        found = status(path, follow=False)
        if found is None:
            return None, None
        if stat.S_ISLNK(found.st_mode):
            return Symlink(real.readlink(path)), found
        if stat.S_ISDIR(found.st_mode):
            return self._folder(path), found
        if (file := self.touch(path, found, trusted=trusted)) is not None:
            file.mode = stat.S_IMODE(found.st_mode)
        return file, found

    def _folder(self, path: str | int) -> Folder | None:
        found = status(path)
        if found is None or not stat.S_ISDIR(found.st_mode):
            return None
        folder = self._inodes.get(key_of(found))
        if isinstance(folder, Folder):
            return folder
        if not self.holds(resolved(path)):
            return None
        folder = self._inodes[key_of(found)] = Folder()
        return folder

    def _entry(self, path: str) -> FolderEntry | None:
        parent, name = os.path.split(path.rstrip("/"))
        folder = self._folder(parent)
        return None if folder is None else (folder, name)

    def sync_file(self, file: File, number: int) -> None:
        found = real.fstat(number)
        with self.rereading():
            file.sync(number, found.st_size)
        if file.mapped and file.dropped:
            self.note_unmodelled("a sync of a file in mmap() was retried after it had failed")
        if file.renamed:
            path = path_of(number)
            named = status(path, follow=False)
            if named and key_of(named) == key_of(found) and (entry := self._entry(path)):
                self._entries.sync_file(file, entry)

    def sync_folder(self, source: str | int) -> None:
        if (folder := self._folder(source)) is not None:
            self._entries.sync_folder(folder)

    def sync_all(self) -> None:
        self.counts["syncs"] += 1
        self._entries.pending.clear()
        for file, path in self._files():
            file.sync(path, real.stat(path).st_size)

    def _files(self) -> list[tuple[File, str]]:
        paths = locate(self._inodes, self.root)
        return [(each, path) for each, path in paths.items() if isinstance(each, File)]

    # The following methods handle changes that bypassed the patched calls.

    def note_unmodelled(self, what: str) -> None:
        if what not in self.unmodelled:
            self.unmodelled.append(what)

    @contextmanager
    def rereading(self) -> Iterator[None]:
        """Make a power loss unknown if the block needs content that this system hides."""
        try:
            yield
        except Unreadable:
            self.note_unmodelled("it synced a removed file that was open only for writing")

    def node_starts(self) -> None:
        self._adopt_external()
        self.external.clear()
        self._running = True
        self._take_stamps()

    def node_ended(self) -> None:
        """Find the files that the node has written by calls that the simulator does not see."""
        for path, found in tree(self.root):
            if stat.S_ISREG(found.st_mode) and self._changed_unseen(found):
                self._written_unseen(path)
        self._running = False
        self._take_stamps()

    def unseen_files(self) -> list[str]:
        """Return the names of the files that C code has written, as far as that can be detected."""
        files = ((path, found) for path, found in tree(self.root) if stat.S_ISREG(found.st_mode))
        changed = (path for path, found in files if self._changed_unseen(found))
        return [*sorted(self.unseen), *(path[len(self.root) + 1 :] for path in changed)]

    def _take_stamps(self) -> None:
        self._stamps = {key_of(found): _stamp(found) for _, found in tree(self.root)}

    def _changed_unseen(self, found: os.stat_result) -> bool:
        key = key_of(found)
        if key in self.external:
            return False
        if (file := self.known(key)) is not None:
            return file.size != found.st_size
        return self._stamps.get(key) != _stamp(found)

    def _written_unseen(self, path: str) -> None:
        if not self.unseen:
            self.note_unmodelled(f"C code called write() on {path[len(self.root) + 1 :]}")

    def _adopt_external(self) -> None:
        """Treat the files that the scenario has written or removed as durable."""
        present = {
            key_of(found)
            for _, found in tree(self.root)
            # While the node is down, the scenario's C code, such as sqlite, may change files too.
            if self._running
            or stat.S_ISDIR(found.st_mode)
            or self._stamps.get(key_of(found)) == _stamp(found)
        } - self.external
        self._inodes = {key: each for key, each in self._inodes.items() if key in present}
        paths = locate(self._inodes, self.root)
        for (folder, name), difference in list(self._entries.pending.items()):
            if folder in paths and self._inode_at(f"{paths[folder]}/{name}")[0] != difference.now:
                del self._entries.pending[folder, name]

    # The following methods damage the stored data.

    def lose_unsynced(
        self, pattern: str | None = None, chosen: ChosenOutcome | None = None
    ) -> Loss:
        """Reset the data directory, or the files that match, to what a power loss would leave."""
        self._adopt_external()
        unsynced, matched = self._unsynced(), True
        kept = len(unsynced.targets)
        if pattern is not None:
            unsynced = unsynced.limited_to(pattern)
            present = (os.path.relpath(path, self.root) for path, _ in tree(self.root))
            matched = bool(unsynced.names) or any(matches(path, pattern) for path in present)
        if chosen is not None:
            unsynced = unsynced.partly(chosen)
        if pattern is not None or chosen is not None:
            self._keep_all_but(unsynced)
        kept -= len(unsynced.targets)
        losses = [each.lost_bytes for each in unsynced.torn.values()]
        for file, path in self._files():
            cached = content(path)
            if file.unsynced or file.mapped or file.dropped:
                losses.append(cached.size - cached.common_prefix(file.durable))
            elif cached != file.durable:
                self._written_unseen(path)
        names = len(self._entries.pending)
        self._entries.restore(self.root, self._inodes)
        for file, path in self._files():
            if (cached := content(path)) != file.durable:
                with self._injecting(path) as stream:
                    store(stream.fileno(), file.durable, cached)
            file.reset()
        self._take_stamps()
        self._adopt_external()
        seen = self.counts["syncs"] + len(losses) + names + kept
        return Loss(
            sum(map(bool, losses)),
            sum(losses),
            names,
            seen,
            changes=unsynced.changes(),
            matched=matched,
            missed=unsynced.missed(chosen),
        )

    def _unsynced(self) -> Unsynced:
        paths = locate(self._inodes, self.root)

        def relative(inode: Inode, name: str = "") -> str:
            return os.path.relpath(os.path.join(paths[inode], name), self.root)

        return Unsynced(
            [
                Name(
                    entry,
                    relative(*entry),
                    each.durable,
                    each.now,
                    each.successor,
                    Folder in (type(each.durable), type(each.now)),
                )
                for entry, each in self._entries.pending.items()
                if entry[0] in paths
            ],
            {
                file: file.compared_with(cached, relative(file))
                for file, path in self._files()
                if (cached := content(path)) != file.durable
            },
        )

    def _keep_all_but(self, lost: Unsynced) -> None:
        """Make every other change durable, as if the kernel had written it back in time."""
        pending = self._entries.pending
        restored = lost.entries_to_restore({e: (e[0], pending[e].durable) for e in pending})
        for entry in pending.keys() - restored:
            del pending[entry]
        for file, path in self._files():
            if file in lost.torn:
                if not (file.unsynced or file.mapped or file.dropped):
                    self._written_unseen(path)
                with self._injecting(path) as stream:
                    lost.torn[file].apply(stream.fileno(), file.durable.read)
            if file not in lost.written:
                file.durable = content(path)
                file.reset()

    def flip_bits(self, glob: str, count: int, draw: random.Random) -> list[tuple[str, int]]:
        """Flip bits in both the page cache and the medium. Returns (relative name, bit) pairs."""
        self.flips += 1
        root = Path(self.root)
        sizes = {
            path.relative_to(root).as_posix(): path.stat().st_size
            for path in sorted(root.rglob("*"))
            if path.is_file()
        }
        names = [name for name, size in sizes.items() if size and fnmatch.fnmatch(name, glob)]
        flipped = []
        for _ in range(count if names else 0):
            name = draw.choice(names)
            bit = draw.randrange(sizes[name] * 8)
            self._flip(os.path.join(self.root, name), bit)
            flipped.append((name, bit))
        return flipped

    def damaged(self, changes: Sequence[SizeChange]) -> None:
        """Apply file damage that was done to the real files to the durable state as well."""
        for change in changes:
            path = os.path.join(self.root, change.file)
            if change.after is not None and (file := self._injected(path)) is not None:
                file.damaged(change.after)
        if any(change.after is None for change in changes):
            self._adopt_external()

    def _flip(self, path: str, bit: int) -> None:
        with self._injecting(path) as stream:
            stream.seek(bit // 8)
            changed = stream.read(1)[0] ^ 1 << bit % 8
            stream.seek(bit // 8)
            stream.write(bytes([changed]))
        if (file := self._injected(path)) is not None:
            file.forget_writes()
            if (at := bit // 8) < file.durable.size:
                file.durable.write(at, bytes([file.durable.read(at, at + 1)[0] ^ 1 << bit % 8]))

    @contextmanager
    def _injecting(self, path: str) -> Iterator[BinaryIO]:
        with (
            PrivateFiles(Path(self.root)).open(Path(path)) as handle,
            REAL_OPEN(handle, "r+b", closefd=False) as stream,
        ):
            yield stream
        self._injected(path)

    def _injected(self, path: str) -> File | None:
        """Return a tracked file that a fault has changed, without making it durable."""
        found = real.stat(path)
        if (file := self.known(key_of(found))) is not None:
            self.external.discard(key_of(found))
            self._stamps[key_of(found)] = _stamp(found)
        return file


def _stamp(found: os.stat_result) -> tuple[int, int]:
    return found.st_size, found.st_mtime_ns
