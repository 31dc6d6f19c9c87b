"""Patches for `stat` and `utime` that report file times by the simulated host's clock."""

import os
from typing import Any

from planc_runtime.backends.sim.patches.patcher import Patches, per_process
from planc_runtime.backends.sim.patches.path_operations import absolute_path
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.backends.sim.scheduling.clock import EPOCH
from planc_runtime.backends.sim.storage.file_descriptors import descriptors
from planc_runtime.backends.sim.storage.file_durability_model import File
from planc_runtime.backends.sim.storage.real_filesystem import key_of, real

_NANO = 1_000_000_000
_real = {name: getattr(real, name) for name in ("stat", "lstat", "fstat", "utime")}


def apply(patches: Patches) -> None:
    for name, simulated in (
        ("stat", _wrap_path_stat("stat")),
        ("lstat", _wrap_path_stat("lstat")),
        ("fstat", _fstat),
        ("utime", _utime),
    ):
        patches.function(os, name, per_process(_real[name], simulated, nodes_only=True))


def _wrap_path_stat(name: str) -> Any:
    def stat(process: Process, path: Any, **where: Any) -> os.stat_result:
        if isinstance(path, int):
            return _fstat(process, path)
        path = absolute_path(process, path, where.get("dir_fd"))
        found = _real[name](path, **where)
        disk = process.host.disk
        return _timed(found, disk.known(key_of(found))) if disk.holds(path) else found

    return stat


def _fstat(process: Process, fd: int) -> os.stat_result:
    found = _real["fstat"](fd)
    known = descriptors.get(fd)
    return found if known is None else _timed(found, known.file)


def _utime(
    process: Process,
    path: Any,
    times: tuple[float, float] | None = None,
    *,
    ns: tuple[int, int] | None = None,
    **where: Any,
) -> None:
    path = absolute_path(process, path, where.get("dir_fd"))
    if isinstance(path, int) or not process.host.disk.holds(path):
        ns_keyword = {} if ns is None else {"ns": ns}
        _real["utime"](path, times, **ns_keyword, **where)
        return
    file = process.host.disk.touch(path, _real["stat"](path, **where))
    _real["utime"](path, None, **where)
    if file is not None:
        chosen = ns[1] / _NANO if ns is not None else None if times is None else times[1]
        file.modified = process.wall_now() if chosen is None else chosen


def _timed(found: os.stat_result, file: File | None) -> os.stat_result:
    """Replace the timestamps of a real stat result with simulated ones."""
    modified = EPOCH if file is None or file.modified is None else file.modified
    extra: dict[str, Any] = {
        name: getattr(found, name) for name in ("st_blksize", "st_blocks", "st_rdev")
    }
    for name in ("st_atime", "st_mtime", "st_ctime"):
        extra[name] = modified
        extra[f"{name}_ns"] = round(modified * _NANO)
    return os.stat_result((*found[:7], *[int(modified)] * 3), extra)
