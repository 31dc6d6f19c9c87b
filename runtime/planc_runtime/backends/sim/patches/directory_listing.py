"""Patches for `os.listdir` and `os.scandir` that list entries in sorted order on every host."""

from __future__ import annotations

import glob
import os
from collections.abc import Iterator
from types import BuiltinFunctionType
from typing import Any

from planc_runtime.backends.sim.patches.patcher import Patches, per_process
from planc_runtime.backends.sim.patches.path_operations import absolute_path
from planc_runtime.backends.sim.process import Process

_listdir, _scandir = os.listdir, os.scandir


def apply(patches: Patches) -> None:
    patches.function(os, "listdir", per_process(os.listdir, _names, nodes_only=True))
    patches.function(os, "scandir", per_process(os.scandir, Listing, nodes_only=True))
    # On Python 3.13, pathlib's globber holds its own references to these functions.
    searcher: type = getattr(glob, "_StringGlobber", object)
    for name in ("lstat", "scandir"):
        original = getattr(vars(searcher).get(name), "__func__", None)
        if isinstance(original, BuiltinFunctionType):
            patches.held(searcher, name, getattr(os, name))


def _names(process: Process, path: Any = None) -> list[Any]:
    return sorted(_listdir(_resolve(process, path)))


def _resolve(process: Process, path: Any) -> Any:
    """Return the absolute path of a folder, as str or bytes to match the given path."""
    given = "." if path is None else path
    true = absolute_path(process, given)
    return os.fsencode(true) if isinstance(_fspath_or_fd(given), bytes) else true


def _fspath_or_fd(path: Any) -> Any:
    return path if isinstance(path, int) else os.fspath(path)


class Listing:
    """The closable iterator that `os.scandir` returns."""

    def __init__(self, process: Process, path: Any = None) -> None:
        given = "." if path is None else _fspath_or_fd(path)
        with _scandir(_resolve(process, path)) as found:
            entries = sorted(found, key=lambda entry: entry.name)
        self._entries: Iterator[Any] = iter(entries)
        if not isinstance(given, int) and not os.path.isabs(given):
            self._entries = (Entry(entry, os.path.join(given, entry.name)) for entry in entries)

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
    """An `os.DirEntry` whose path is relative, like the path that the node passed."""

    def __init__(self, true: os.DirEntry[Any], path: Any) -> None:
        self._real = true
        self.path = path

    def __fspath__(self) -> Any:
        return self.path

    def __getattr__(self, name: str) -> Any:
        return getattr(self._real, name)

    def __repr__(self) -> str:
        return repr(self._real)
