"""Fault that truncates or deletes files in a node's data directory, even while they are open."""

import fnmatch
import os
import stat
from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager, suppress
from dataclasses import replace
from functools import cached_property
from itertools import chain
from pathlib import Path
from random import Random
from typing import NamedTuple

from planc_host.atomic_files import editing_copy
from planc_host.output_folders import JOURNALS
from planc_host.path_containment import is_below
from planc_runtime.interfaces.backend import Damage
from planc_runtime.interfaces.fault_evidence import Effect, Evidence, installed, skipped
from planc_vocabulary.phrases import first_few
lazy from planc_runtime.backend_support.installed_code import InstalledCode, describe_spared

_MAX_LISTED = 4

Volumes = Mapping[str, Path]
"""The host's directory for each mount point of a container."""


class SizeChange(NamedTuple):
    file: str
    """Relative to the data directory, or absolute in a container."""
    before: int
    after: int | None
    """The remaining size in bytes, or None if the file was deleted."""

    def __str__(self) -> str:
        remaining = "gone" if self.after is None else f"{self.after} bytes left"
        return f"{self.file}, {remaining} of {self.before}"


def matching_files(data: Path, pattern: str, volumes: Volumes | None = None) -> dict[str, int]:
    """Return the sizes of the regular files in `data` that match, sorted by path. Links are
    skipped.

    The files of volumes follow under their paths in the container. A pattern matches such a path,
    or its part inside the volume.
    """
    sizes = _sizes(data, pattern)
    found = {data / name for name in sizes} if volumes else set()
    for point, folder in sorted((volumes or {}).items()):
        for name, size in _sizes(folder, "*").items():
            matched = f"{point}/{name}" if pattern.startswith("/") else name
            if fnmatch.fnmatch(matched, pattern) and folder / name not in found:
                found.add(folder / name)
                sizes[f"{point}/{name}"] = size
    return sizes


def matching_code(
    data: Path, pattern: str, ready: float, volumes: Volumes | None = None
) -> frozenset[str]:
    """Return the matching files that damage spares: code, unless the pattern selects only code."""
    roots = {"": data} | {f"{point}/": folder for point, folder in (volumes or {}).items()}
    code = {start: InstalledCode(root, ready, start[:-1]) for start, root in roots.items()}

    def is_code(name: str) -> bool:
        start = max(filter(name.startswith, code), key=len)
        return code[start].holds(name[len(start) :])

    names = matching_files(data, pattern, volumes)
    found = frozenset(filter(is_code, names))
    return found if len(found) < len(names) else frozenset()


def with_spared(evidence: Evidence, spared: Collection[str]) -> Evidence:
    return replace(evidence, spared=describe_spared(spared))


def locate(data: Path, name: str, volumes: Volumes | None = None) -> Path:
    """Return the host's path of a file that `matching_files` has named."""
    for point, folder in sorted((volumes or {}).items(), reverse=True):
        if is_below(name, point):
            return folder / name[len(point) + 1 :]
    return data / name


def _sizes(data: Path, pattern: str) -> dict[str, int]:
    if data.is_symlink():
        return {}  # A node has replaced its directory with a link, perhaps to the user's files.
    sizes = {}
    for path in sorted(Path(folder, name) for folder, _, names in os.walk(data) for name in names):
        name = path.relative_to(data).as_posix()
        # The node is still running and may have removed the file.
        with suppress(FileNotFoundError):
            if fnmatch.fnmatch(name, pattern) and stat.S_ISREG((result := path.lstat()).st_mode):
                sizes[name] = result.st_size
    return sizes


class PrivateFiles:
    """The files of a data directory, for writes that only their node may see.

    After `cp -al`, a file has a second name, which is the developer's. Such a file is replaced
    with a copy first. Links within the node keep sharing one file. Use a new object for each fault.
    """

    def __init__(self, data: Path) -> None:
        self._data = data

    def open(self, path: Path) -> AbstractContextManager[int]:
        self.detach(path)
        return open_in_place(path)

    def detach(self, path: Path) -> None:
        status = path.lstat()
        # A container cannot link a volume's file to one of this host.
        if status.st_nlink == 1 or not path.is_relative_to(self._data):
            return
        names = self._names[status.st_dev, status.st_ino]
        if len(names) >= status.st_nlink:
            return
        in_node = {each for each in names if each.is_relative_to(self._data)}
        with editing_copy(path) as copy:
            for other in in_node - {path}:
                other.unlink()
                other.hardlink_to(copy)
            self._names[status.st_dev, copy.stat().st_ino] = in_node

    @cached_property
    def _names(self) -> dict[tuple[int, int], set[Path]]:
        """The names of each file in the node, and in the journal that can undo its deletion."""
        found = defaultdict(set)
        journals = self._data.resolve().parent.parent / JOURNALS
        for parent, _, names in chain(os.walk(self._data), os.walk(journals)):
            for path in (Path(parent, name) for name in names):
                with suppress(FileNotFoundError):
                    status = path.lstat()
                    found[status.st_dev, status.st_ino].add(path)
        return found


@contextmanager
def open_in_place(path: Path) -> Iterator[int]:
    """Open a file whatever mode the node has given it. It may be shared, so do not write to it."""
    try:
        handle = os.open(path, os.O_RDWR)
    except PermissionError:
        mode = stat.S_IMODE(path.stat().st_mode)
        path.chmod(mode | stat.S_IRUSR | stat.S_IWUSR)
        handle = os.open(path, os.O_RDWR)
        os.fchmod(handle, mode)
    try:
        yield handle
    finally:
        os.close(handle)


def damage(
    data: Path,
    pattern: str,
    what: Damage,
    draw: Random,
    volumes: Volumes | None = None,
    spared: Collection[str] = (),
) -> list[SizeChange]:
    """Damage every file in `data` whose relative path matches, and return the sizes read back."""
    result, files = [], PrivateFiles(data)
    for name, before in matching_files(data, pattern, volumes).items():
        if name in spared:
            continue
        file, remaining = locate(data, name, volumes), what(before, draw)
        with suppress(FileNotFoundError):
            if remaining is None:
                file.unlink()
            else:
                with files.open(file) as handle:
                    os.ftruncate(handle, remaining)
                    remaining = os.fstat(handle).st_size
            result.append(SizeChange(name, before, remaining))
    return result


def damage_evidence(node: str, pattern: str, changes: list[SizeChange]) -> Evidence:
    if not changes:
        return skipped(f"no file matches {pattern!r} in the data directory of {node}")
    shown = first_few(map(str, changes), _MAX_LISTED, separator="; ", last="; and ")
    description = f"{len(changes)} files of {node}, read back: {shown}"
    evidence = installed(description, files=[list(change) for change in changes])
    if any(each.after != each.before for each in changes):
        return evidence
    shortfall = "the truncation removed nothing, because every matching file was empty"
    return replace(evidence, effect=Effect({"matching files": len(changes)}, "", shortfall))
