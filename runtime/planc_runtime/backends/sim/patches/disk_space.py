"""Patch that makes `statvfs` report the size and free space of the simulated disk."""

import os
from typing import Any

from planc_runtime.backends.sim.patches.patcher import Patches, per_process
from planc_runtime.backends.sim.patches.path_operations import absolute_path
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.backends.sim.storage.file_descriptors import descriptors

_BLOCK = 4096
_BLOCKS = 16 << 30 >> 12
_FILES = 1 << 20
_LONGEST_NAME = 255

_statvfs, _fstatvfs = os.statvfs, os.fstatvfs


def apply(patches: Patches) -> None:
    patches.function(os, "statvfs", per_process(os.statvfs, _statvfs_path, nodes_only=True))
    patches.function(os, "fstatvfs", per_process(os.fstatvfs, _statvfs_descriptor, nodes_only=True))


def _statvfs_path(process: Process, path: Any) -> os.statvfs_result:
    if isinstance(path, int):
        return _statvfs_descriptor(process, path)
    absolute = absolute_path(process, path)
    real_stats = _statvfs(absolute)
    return _statistics(process) if process.host.disk.holds(absolute) else real_stats


def _statvfs_descriptor(process: Process, number: int) -> os.statvfs_result:
    real_stats = _fstatvfs(number)
    known = descriptors.get(number)
    return real_stats if known is None else _statistics(process)


def _statistics(process: Process) -> os.statvfs_result:
    """Return the statistics of a 16 GiB disk that holds the node's files."""
    disk = process.host.disk
    sizes = _sizes(disk.root)
    if (left := disk.errors.free_blocks(_BLOCKS)) is None:
        left = max(0, _BLOCKS - sum(-(-size // _BLOCK) for size in sizes))
    else:
        disk.counts["asked"] += 1
    inodes, flags = max(0, _FILES - len(sizes)), os.ST_RDONLY * disk.errors.is_read_only
    return os.statvfs_result(
        (_BLOCK, _BLOCK, _BLOCKS, left, left, _FILES, inodes, inodes, flags, _LONGEST_NAME)
    )


def _sizes(root: str) -> list[int]:
    return [
        os.lstat(os.path.join(folder, name)).st_size
        for folder, _, names in os.walk(root)
        for name in names
    ]
