"""Write-back of a prepared directory, so that the node's own syncs do not pay for it and seem slow.

A database syncs all its files only when it recovers. Otherwise the small ones stay in memory, where
neither they nor their removal keep the disk from the scenarios beside this one.
"""

import contextlib
import os
import stat
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from planc_runtime.linux.host_faults import interception_needs
from planc_vocabulary.faults import KILLING_FAULTS
from planc_vocabulary.io_steps import SQL_STATEMENTS

_CAUSE_RECOVERY = KILLING_FAULTS | (interception_needs.ANY - {SQL_STATEMENTS}) | {"signal"}
_LARGE = 1 << 20
_THREADS = 16
"""Concurrent syncs share the commits of the file system's journal."""


def write_back(root: Path, faults: frozenset[str]) -> None:
    """Sync the large files of a tree, and all of them if one of `faults` can kill a node."""
    least = _LARGE if faults.isdisjoint(_CAUSE_RECOVERY) else 1
    files = []
    for folder, _, names in os.walk(root):
        for path in (os.path.join(folder, name) for name in names):
            with contextlib.suppress(OSError):
                if stat.S_ISREG((status := os.lstat(path)).st_mode) and status.st_size >= least:
                    files.append(path)
    with ThreadPoolExecutor(_THREADS) as pool:
        pool.map(_sync_each, (files[first::_THREADS] for first in range(_THREADS)))


def _sync_each(paths: list[str]) -> None:
    for path in paths:
        with contextlib.suppress(OSError), open(path, "rb", buffering=0) as file:
            os.fsync(file.fileno())
