"""The files of one revision, with the searches that find what a check reads."""

import os
import posixpath
import stat
from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator, Mapping
from functools import cached_property
from pathlib import Path

from planc_host.git_process import unignored_files

_TOOL_FOLDERS = frozenset({"__pycache__", "node_modules", ".git", ".planc", ".pytest_cache"})


class Tree(ABC):
    """Paths are relative to the project root, whose own path is the empty string."""

    @abstractmethod
    def _listing(self) -> Iterable[str]: ...

    @abstractmethod
    def read(self, path: str) -> bytes:
        """Return the content of one of `paths`."""

    @property
    @abstractmethod
    def links(self) -> Mapping[str, str]:
        """The target of each symbolic link, as a path from the root. It need not exist."""

    @abstractmethod
    def is_executable(self, path: str) -> bool: ...

    @cached_property
    def paths(self) -> frozenset[str]:
        return frozenset(e for e in self._listing() if _TOOL_FOLDERS.isdisjoint(e.split("/")))

    @cached_property
    def folders(self) -> dict[str, list[str]]:
        """The files at any depth below each folder."""
        found: dict[str, list[str]] = {"": []}
        for path in sorted(self.paths):
            for folder in ancestors(path):
                found.setdefault(folder, []).append(path)
        return found

    def ending_with(self, tail: str) -> list[str]:
        return self._by_tail.get(tail, [])

    @cached_property
    def _by_tail(self) -> dict[str, list[str]]:
        found: dict[str, list[str]] = {}
        for path in sorted(self.paths):
            for folder in ancestors(path):
                found.setdefault(path.removeprefix(f"{folder}/"), []).append(path)
        return found


class FolderTree(Tree):
    """A folder on disk, without what git ignores and without links that lead out of it."""

    def __init__(self, root: str | Path) -> None:
        self._root = Path(root).resolve()

    @cached_property
    def _entries(self) -> list[str]:
        has_git = any((each / ".git").exists() for each in (self._root, *self._root.parents))
        listed = unignored_files(self._root, ".") if has_git else None
        return list(self._walk()) if listed is None else listed

    @cached_property
    def links(self) -> Mapping[str, str]:
        files = ((path, os.path.join(self._root, path)) for path in self._entries)
        return {e: link_target(e, os.readlink(file)) for e, file in files if os.path.islink(file)}

    def is_executable(self, path: str) -> bool:
        try:
            return bool((self._root / path).stat().st_mode & stat.S_IXUSR)
        except OSError:
            return False

    def _listing(self) -> Iterator[str]:
        for path in self._entries:
            file = os.path.join(self._root, path)
            if os.path.isfile(file) and not (os.path.islink(file) and self._is_outside(file)):
                yield path

    def _is_outside(self, file: str) -> bool:
        return not Path(os.path.realpath(file)).is_relative_to(self._root)

    def _walk(self) -> Iterator[str]:
        for folder, subfolders, names in os.walk(self._root):
            is_environment = "pyvenv.cfg" in names
            subfolders[:] = [] if is_environment else list(set(subfolders) - _TOOL_FOLDERS)
            names += (each for each in subfolders if os.path.islink(os.path.join(folder, each)))
            yield from (Path(folder, each).relative_to(self._root).as_posix() for each in names)

    def read(self, path: str) -> bytes:
        try:
            return (self._root / path).read_bytes()
        except OSError:
            return b""


def ancestors(path: str) -> Iterator[str]:
    """Yield the folders above a path, from the nearest to the root."""
    while path:
        path = path.rpartition("/")[0]
        yield path


def link_target(path: str, text: str | bytes) -> str:
    """Return the normalized target of a symbolic link, given its text."""
    target = os.path.normpath(os.path.join(os.path.dirname(path), os.fsdecode(text)))
    return target.replace(os.sep, "/")


def joined(folder: str, name: str) -> str:
    """Join two paths. A leading slash is what remains of `{project}/name`."""
    path = posixpath.normpath(posixpath.join(folder, name.lstrip("/")))
    return "" if path == "." else path
