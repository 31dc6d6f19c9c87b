"""Patches that lead the C code behind `dbm` and `shelve` to a node's view of the files."""

from __future__ import annotations

from collections.abc import Iterable
from functools import partial
from typing import Any

from planc_runtime.backends.sim.patches.patcher import Patches, per_process
from planc_runtime.backends.sim.patches.path_operations import absolute_path
from planc_runtime.backends.sim.process import Process

_SUFFIXES = {"dbm.gnu": (), "dbm.ndbm": (".db", ".dir", ".pag")}


def apply(patches: Patches) -> None:
    for module, suffixes in _SUFFIXES.items():
        patches.when_imported(module, partial(_patch, patches, suffixes))


def native_place(process: Process, name: Any, suffixes: Iterable[str]) -> str:
    """Return the path for C code that writes a file, and others with suffixes beside it."""
    path, files = absolute_path(process, name), process.loop.files
    for suffix in suffixes:
        files.for_writing(path + suffix)
    return files.for_writing(path)


def _patch(patches: Patches, suffixes: Iterable[str], module: Any) -> None:
    real = module.open

    def open_in_view(process: Process, name: Any, *args: Any) -> Any:
        return real(native_place(process, name, suffixes), *args)

    patches.set(module, "open", per_process(real, open_in_view, nodes_only=True))
