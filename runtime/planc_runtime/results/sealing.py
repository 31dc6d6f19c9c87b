"""The last step for a scenario's folder, after which a CI server may publish it.

One path that a store of CI artifacts cannot read or hold makes it reject a whole report, and it
follows links, which could publish files of the host.
"""

import hashlib
import json
import os
import stat
import sys
from contextlib import suppress
from pathlib import Path

from planc_host.atomic_files import discard
from planc_host.output_folders import CERTIFICATES, MAX_NAME_LENGTH, WORKING_FILES, portable_path
from planc_runtime.results.masked_files import mask_folder
from planc_runtime.results.masked_names import MaskedNames
from planc_runtime.results.redaction import Redactor
lazy from planc_vocabulary.tls_file_names import FILES

CHANGES = "changed-paths.jsonl"
"""The file of a scenario that says how to restore what `make_portable` has changed."""
_MAX_NAME_BYTES = 255


def seal(folder: Path, redactor: Redactor) -> bool:
    """Remove working files and keys, mask the secrets, and return whether there were any.

    Nothing may be writing to the folder.
    """
    with suppress(OSError):
        for name in os.listdir(folder):
            if name.startswith(WORKING_FILES):
                discard(str(folder / name))
    for certificates in (folder / "data").glob(f"*/{CERTIFICATES}"):
        # A set-up may have linked the developer's own certificates there.
        if certificates.resolve().is_relative_to(folder.resolve()):
            for name in FILES.values():
                discard(str(certificates / name))
    # This comes first, because a folder that cannot be read would not be redacted.
    repair = _repaired(folder)
    repair.names(redactor)
    was_masked = mask_folder(folder, redactor)
    repair.write_changes()
    return was_masked


def make_portable(folder: Path) -> None:
    """Rename, open up or remove the entries that could not be uploaded, and record each change.

    Only entries without content are removed. Nothing may be writing to the folder.
    """
    _repaired(folder).write_changes()


def mask_names(folder: Path, redactor: Redactor) -> None:
    """Take secrets that the scenario did not know out of the names below its folder."""
    repair = _Repair(folder)
    repair.names(redactor)
    repair.write_changes()


def _repaired(folder: Path) -> _Repair:
    repair = _Repair(folder)
    with suppress(OSError):
        repair.folder(folder)
    repair.links()
    return repair


class _Repair:
    def __init__(self, root: Path) -> None:
        self._root = root
        self._links: list[Path] = []
        self.changes: list[dict[str, object]] = []

    def folder(self, folder: Path) -> None:
        """Raises OSError if an entry can be neither repaired nor hidden."""
        for name in sorted(os.listdir(folder)):
            path = folder / name
            if (portable := portable_path(name)) != name:
                path = self._rename(path, portable)
            try:
                self._entry(path)
            except FileNotFoundError:
                continue
            except OSError, RecursionError:
                # It belongs to another user, or is nested too deeply. Uploads omit hidden entries.
                if not name.startswith("."):
                    self._rename(path, f".{path.name}")

    def links(self) -> None:
        """Remove the links that leave the folder, dangle or form a loop, after all renames."""
        root = os.path.realpath(self._root)
        for link in self._links:
            with suppress(OSError):
                text, target = os.readlink(link), Path(os.path.realpath(link))
                is_inside = not os.path.isabs(text) and target.is_relative_to(root)
                if not (is_inside and link.exists()) or link.parent.resolve().is_relative_to(
                    target
                ):
                    self._remove(link, kind="link", target=text)

    def names(self, redactor: Redactor) -> None:
        """Take the secrets out of the names, the targets of links, and the recorded changes."""
        names = MaskedNames(self._root, redactor)
        names.apply()
        for change in self.changes:
            change["path"] = names.new_path(Path(str(change["path"]))).as_posix()
            for field in change.keys() & {"name", "target"}:
                change[field] = redactor.text(str(change[field]))
        for path in names.renamed:
            self._record(self._root / names.new_path(path), "masked")

    def write_changes(self) -> None:
        if self.changes:
            with suppress(OSError), (self._root / CHANGES).open("a", encoding="utf-8") as file:
                file.writelines(f"{json.dumps(each)}\n" for each in self.changes)

    def _entry(self, path: Path) -> None:
        found = path.lstat()
        if stat.S_ISLNK(found.st_mode):
            self._links.append(path)
        elif stat.S_ISDIR(found.st_mode):
            self._open_up(path, found, stat.S_IRWXU)
            self.folder(path)
        elif stat.S_ISREG(found.st_mode):
            self._open_up(path, found, stat.S_IRUSR)
            if not os.access(path, os.R_OK):
                raise PermissionError(path)
        else:
            kinds = {stat.S_IFSOCK: "socket", stat.S_IFIFO: "fifo"}
            self._remove(path, kind=kinds.get(stat.S_IFMT(found.st_mode), "device"))

    def _open_up(self, path: Path, found: os.stat_result, bits: int) -> None:
        if stat.S_ISREG(found.st_mode) and found.st_nlink > 1:
            return  # Its other name may be the developer's.
        if found.st_mode & bits != bits:
            path.chmod(stat.S_IMODE(found.st_mode) | bits)
            self._record(path, "mode", mode=f"{stat.S_IMODE(found.st_mode):04o}")
        # After `sudo planc`, the owner of the checkout uploads. Other users gain no access.
        is_private = not found.st_mode & stat.S_IROTH
        if sys.platform != "win32" and is_private and os.geteuid() == 0:
            owner = os.stat(os.curdir).st_uid
            if owner not in (0, found.st_uid):
                with suppress(OSError):
                    os.chown(path, owner, -1, follow_symlinks=False)
                    self._record(path, "owner", owner=found.st_uid)

    def _rename(self, path: Path, name: str) -> Path:
        while len(name.encode()) > _MAX_NAME_BYTES or os.path.lexists(path.with_name(name)):
            digest = hashlib.sha256(name.encode()).hexdigest()[:8]
            name = f"{name.encode()[:MAX_NAME_LENGTH].decode(errors='ignore')}-{digest}"
        renamed = path.rename(path.with_name(name))
        self._record(renamed, "renamed", name=path.name)
        return renamed

    def _remove(self, path: Path, **details: object) -> None:
        path.unlink()
        self._record(path, "removed", **details)

    def _record(self, path: Path, change: str, **details: object) -> None:
        name = path.relative_to(self._root).as_posix()
        self.changes.append({"path": name, "change": change, **details})
