"""Observation of the files that a build command writes."""

import hashlib
import os
import stat
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path

from planc_host.output_folders import (
    is_in_scenario_folder,
    is_private_folder,
    is_report_directory,
)


class BuildWatch:
    """Create it before the build starts. It watches the project, and some files elsewhere."""

    def __init__(self, root: Path, others: Sequence[Path]) -> None:
        self._root, self._others = root.resolve(), [place_of(each) for each in others]
        self._before = dict(self._stamps())

    def changes(self) -> tuple[dict[str, str], bool]:
        """Return a digest of each written or deleted file by its key, and whether all are new."""
        changed = {path for path, _ in self._before.items() ^ set(self._stamps())}
        return {key_of(each): digest_of(each) for each in changed}, changed.isdisjoint(self._before)

    def _stamps(self) -> Iterator[tuple[str, tuple[int, ...]]]:
        for path in (*self._others, *_files(self._root)):
            with suppress(OSError):
                if not stat.S_ISDIR((status := os.lstat(path)).st_mode):
                    yield path, (status.st_ino, status.st_size, status.st_ctime_ns)


def place_of(file: Path) -> str:
    """Resolve only the folder, because the output of a build may itself be a link."""
    return os.path.normpath(os.path.join(os.path.realpath(file.parent), file.name))


def key_of(place: str) -> str:
    """A short key keeps the record of a package manager's files small."""
    return hashlib.sha256(os.fsencode(place)).hexdigest()[:16]


def _files(root: Path) -> Iterator[str]:
    for parent, folders, files in os.walk(root):
        folders[:] = [each for each in folders if not _is_skipped(Path(parent, each))]
        yield from (os.path.join(parent, each) for each in (*files, *folders))


def _is_skipped(folder: Path) -> bool:
    """Git and other scenarios write to these folders at any time."""
    if folder.name in (".git", "__pycache__") or not os.access(folder, os.R_OK | os.X_OK):
        return True
    return is_private_folder(folder) or is_report_directory(folder) or is_in_scenario_folder(folder)


def digest_of(path: str) -> str:
    with suppress(OSError):
        if os.path.islink(path):
            return key_of(os.readlink(path))
        if os.path.isfile(path):
            with open(path, "rb") as file:
                return hashlib.file_digest(file, "sha256").hexdigest()[:16]
    return ""
