"""Patches for `os.listdir` and `os.scandir` that list entries in sorted order on every host."""

import os
from collections.abc import Iterator
from typing import Any

from planc_runtime.backends.sim.patches.patcher import Patches, per_process
from planc_runtime.backends.sim.patches.path_operations import absolute_path
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.backends.sim.storage.real_filesystem import path_of

_scandir = os.scandir


def apply(patches: Patches) -> None:
    patches.function(os, "listdir", per_process(os.listdir, _names, nodes_only=True))
    patches.function(os, "scandir", per_process(os.scandir, Listing, nodes_only=True))


def _names(process: Process, path: Any = None) -> list[Any]:
    return [entry.name for entry in _entries(process, "." if path is None else _fspath_or_fd(path))]


def _entries(process: Process, given: Any) -> list[Any]:
    """Return the sorted entries of a folder, with paths like the given one."""
    is_open = isinstance(given, int)
    folder = path_of(given) if is_open else absolute_path(process, given)
    with _scandir(os.fsencode(folder) if isinstance(given, bytes) else folder) as found:
        entries: list[Any] = sorted(found, key=lambda entry: entry.name)
    if folder == given:
        return entries
    return [ListedEntry(e, e.name if is_open else os.path.join(given, e.name)) for e in entries]


def _fspath_or_fd(path: Any) -> Any:
    return path if isinstance(path, int) else os.fspath(path)


class Listing:
    """The closable iterator that `os.scandir` returns."""

    def __init__(self, process: Process, path: Any = None) -> None:
        given = "." if path is None else _fspath_or_fd(path)
        self._entries: Iterator[Any] = iter(_entries(process, given))

    def __iter__(self) -> Listing:
        return self

    def __next__(self) -> Any:
        return next(self._entries)

    def __enter__(self) -> Listing:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self._entries = iter(())


class ListedEntry:
    """An `os.DirEntry` whose path begins with the path that the node passed."""

    def __init__(self, true: os.DirEntry[Any], path: Any) -> None:
        self._real = true
        self.path = path

    def __fspath__(self) -> Any:
        return self.path

    def __getattr__(self, name: str) -> Any:
        return getattr(self._real, name)

    def __repr__(self) -> str:
        return repr(self._real)
