"""Access to a node's log and data files when they are on the local file system.

It implements `NodeLog` and `NodeFiles`.
"""

import os
import shutil
from contextlib import suppress
from pathlib import Path

from planc_runtime.backend_support.file_damage import matching_files
from planc_runtime.backend_support.launch.config_files import real_place, write_file
from planc_runtime.interfaces.node import Placement


class LocalLog:
    """A log that is a local file. The file need not exist before the node starts."""

    def __init__(self, placement: Placement) -> None:
        if placement.log is None:
            raise ValueError(f"node {placement.name!r} has no local log file")
        self.path = placement.log

    def exists(self) -> bool:
        return self.path.exists()

    def size(self) -> int:
        try:
            return os.stat(self.path).st_size
        except FileNotFoundError:
            return 0

    def read(self, start: int = 0, size: int | None = None) -> bytes:
        try:
            with self.path.open("rb") as file:
                file.seek(start)
                return file.read(-1 if size is None else size)
        except FileNotFoundError:
            return b""

    def save(self, target: Path) -> None:
        if target.absolute() != self.path.absolute() and self.exists():
            target.parent.mkdir(parents=True, exist_ok=True)
            with suppress(shutil.SameFileError):
                shutil.copyfile(self.path, target)


class LocalFiles:
    """A data directory on this host."""

    def __init__(self, placement: Placement) -> None:
        self._root = placement.data

    def read(self, path: str) -> bytes:
        return (self._root / path).read_bytes()

    def write(self, path: str, text: str, mode: int | None = None) -> None:
        write_file(real_place(self._root), path, text, mode)

    def glob(self, pattern: str) -> list[str]:
        found = self._root.glob(pattern) if self._root.is_dir() else ()
        return sorted(str(path.relative_to(self._root)) for path in found if path.is_file())

    def set_owner(self, uid: int, gid: int) -> None:
        self._root.mkdir(parents=True, exist_ok=True)
        os.chown(self._root, uid, gid, follow_symlinks=False)

    def download(self, target: Path) -> None:
        copy_files(self._root, target)

    def upload(self, source: Path) -> None:
        copy_files(source, self._root)


def copy_files(source: Path, target: Path) -> None:
    """Copy all regular files, with their permissions and owners."""
    for name in matching_files(source, "*"):
        if not (target / name).parent.resolve().is_relative_to(real_place(target)):
            continue  # The node has replaced a folder with a link, perhaps to the user's files.
        (target / name).parent.mkdir(parents=True, exist_ok=True)
        (target / name).unlink(missing_ok=True)
        # A running node may remove a temporary file at any time.
        with suppress(FileNotFoundError):
            shutil.copy2(source / name, target / name)
            if os.geteuid() == 0:
                # Under root, a service may run as a user of its own.
                owner = (source / name).stat()
                os.chown(target / name, owner.st_uid, owner.st_gid)
