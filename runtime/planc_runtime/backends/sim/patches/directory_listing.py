"""Patches for `os.listdir` and `os.scandir` that list entries in sorted order on every host."""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from planc_runtime.backends.sim.patches.patcher import Patches, per_process
from planc_runtime.backends.sim.patches.path_operations import absolute_path
from planc_runtime.backends.sim.process import Process
from planc_runtime.backends.sim.real_filesystem import path_of

_scandir = os.scandir


def apply(patches: Patches) -> None:
    patches.function(os, "listdir", per_process(os.listdir, _names, nodes_only=True))
    patches.function(os, "scandir", per_process(os.scandir, Listing, nodes_only=True))


def _names(process: Process, path: Any = None) -> list[Any]:
    return [entry.name for entry in _entries(process, "." if path is None else _fspath_or_fd(path))]


def _entries(process: Process, given: Any) -> list[Any]:
    """Return the sorted entries of a folder in the node's view, with paths like the given one."""
    files, is_open = process.loop.files, isinstance(given, int)
    folder = files.path_at(path_of(given)) if is_open else absolute_path(process, given)
    spell = os.fsencode if isinstance(given, bytes) else str
    changes, private = files.changes_in(folder)
    with _scandir(spell(place := files.for_reading(folder))) as found:
        entries = [each for each in found if os.fsdecode(each.name) not in private]
    if private:
        with _scandir(spell(changes)) as found:
            entries += (each for each in found if os.fsdecode(each.name) in private)
    entries.sort(key=lambda entry: entry.name)
    is_plain = place == folder and not private and not any(e.is_symlink() for e in entries)
    if is_plain and not is_open and os.path.isabs(given):
        return entries
    return [Entry(e, e.name if is_open else os.path.join(given, e.name), folder) for e in entries]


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


class Entry:
    """An `os.DirEntry` whose path begins with the path that the node passed."""

    def __init__(self, true: os.DirEntry[Any], path: Any, folder: str) -> None:
        self._real = true
        self.path = path
        self._location = f"{folder}/{os.fsdecode(true.name)}"

    def _followed(self) -> Path | os.DirEntry[Any]:
        """Only the view knows what is behind a link."""
        return Path(self._location) if self._real.is_symlink() else self._real

    def is_dir(self, *, follow_symlinks: bool = True) -> bool:
        return (follow_symlinks or not self._real.is_symlink()) and self._followed().is_dir()

    def is_file(self, *, follow_symlinks: bool = True) -> bool:
        return (follow_symlinks or not self._real.is_symlink()) and self._followed().is_file()

    def stat(self, *, follow_symlinks: bool = True) -> os.stat_result:
        return (self._followed() if follow_symlinks else self._real).stat(
            follow_symlinks=follow_symlinks
        )

    def __fspath__(self) -> Any:
        return self.path

    def __getattr__(self, name: str) -> Any:
        return getattr(self._real, name)

    def __repr__(self) -> str:
        return repr(self._real)
