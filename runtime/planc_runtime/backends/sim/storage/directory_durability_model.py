"""Model of which directory entries on a simulated disk survive a power loss.

Directories are tracked by identity rather than by path, so a renamed directory keeps its entries.
"""

import contextlib
import shutil
from dataclasses import dataclass

from planc_host.path_containment import is_below
from planc_runtime.backends.sim.storage.file_content import Content
from planc_runtime.backends.sim.storage.file_durability_model import File
from planc_runtime.backends.sim.storage.real_filesystem import (
    REAL_OPEN,
    Key,
    key_of,
    real,
    status,
    store,
    tree,
)


class Folder:
    """The identity of a folder."""


@dataclass(frozen=True)
class Symlink:
    target: str


Inode = File | Folder | Symlink
FolderEntry = tuple[Folder, str]
Inodes = dict[Key, File | Folder]


@dataclass
class Difference:
    """The durable and the current target of an entry. None means that the entry does not exist."""

    durable: Inode | None
    now: Inode | None
    successor: Inode | None = None
    """See `unsynced_changes.Name`."""


class Entries:
    def __init__(self) -> None:
        self.pending: dict[FolderEntry, Difference] = {}

    def changed(self, entry: FolderEntry, before: Inode | None, after: Inode | None) -> None:
        difference = self.pending.setdefault(entry, Difference(before, after))
        difference.now = after
        if difference.durable == after:
            del self.pending[entry]
        if before is not None and after not in (None, before):
            for each in self.pending.values():
                if before in (each.durable, each.successor):
                    each.successor = after
        for inode in (before, after):
            if isinstance(inode, File):
                inode.renamed = True

    def sync_file(self, file: File, entry: FolderEntry) -> None:
        """Make one name of a file durable, together with the removal of its earlier names."""
        self.pending.pop(entry, None)
        self._retire(file)
        file.renamed = any(each.now is file for each in self.pending.values())

    def sync_folder(self, folder: Folder) -> None:
        for entry in [entry for entry in self.pending if entry[0] is folder]:
            self._settle(entry)

    def made_folder(self, entry: FolderEntry) -> None:
        """Make a new folder durable immediately, together with any rename that freed its name."""
        displaced = self._settle(entry)
        if displaced is not None:
            for other in [key for key, each in self.pending.items() if each.now == displaced]:
                self.made_folder(other)

    def _settle(self, entry: FolderEntry) -> Inode | None:
        """Make an entry durable, and return its previous durable target."""
        difference = self.pending.pop(entry, None)
        if difference is None:
            return None
        if isinstance(difference.now, Folder):
            # A folder has only one name.
            self._retire(difference.now)
        return difference.durable

    def _retire(self, inode: Inode) -> None:
        for entry in [entry for entry, each in self.pending.items() if each.durable is inode]:
            self.pending[entry].durable = self.pending[entry].successor = None
            if self.pending[entry].now is None:
                del self.pending[entry]

    def restore(self, root: str, inodes: Inodes) -> None:
        """Restore the durable names. Recreated files and folders are added to `inodes`."""
        if not self.pending:
            return
        staging = f"{root}.aside"
        real.mkdir(staging)
        paths = locate(inodes, root)
        present = [f"{paths[folder]}/{name}" for folder, name in self.pending if folder in paths]
        # The deepest go first, since moving a folder changes the paths below it.
        for number, path in enumerate(sorted(present, key=len, reverse=True)):
            if status(path, follow=False) is not None:
                real.rename(path, f"{staging}/{number}")
        paths = locate(inodes, root, staging)
        to_restore = [
            (*entry, each.durable) for entry, each in self.pending.items() if each.durable
        ]
        for number, (folder, _, inode) in enumerate(to_restore):
            for kind, each in enumerate((folder, inode)):
                if not isinstance(each, Symlink) and each not in paths:
                    paths[each] = _make(each, f"{staging}/new-{number}-{kind}", inodes)
        for folder, name, inode in to_restore:
            _place(inode, f"{paths[folder]}/{name}", paths)
        shutil.rmtree(staging)
        self.pending.clear()


def locate(inodes: Inodes, *roots: str) -> dict[Inode, str]:
    """Return one path of each tracked file and folder."""
    found = ((key_of(each), path) for root in roots for path, each in tree(root))
    return {inodes[key]: path for key, path in found if key in inodes}


def _make(inode: File | Folder, path: str, inodes: Inodes) -> str:
    if isinstance(inode, Folder):
        real.mkdir(path)
    else:
        with REAL_OPEN(path, "xb") as stream:
            store(stream.fileno(), inode.durable, Content())
        real.chmod(path, inode.mode)
    inodes[key_of(real.stat(path))] = inode
    return path


def _place(inode: Inode, path: str, paths: dict[Inode, str]) -> None:
    if isinstance(inode, Symlink):
        real.symlink(inode.target, path)
    elif isinstance(inode, File):
        real.link(paths[inode], path)
    else:
        old = paths[inode]
        # Renames that were synced in part can put a folder inside itself; then it is lost.
        with contextlib.suppress(OSError):
            real.rename(old, path)
            for each, place in paths.items():
                if is_below(place, old, or_same=True):
                    paths[each] = path + place[len(old) :]
