"""Patches that route the read, write, sync, truncate, dup and close calls of `os` through the
simulated disk.
"""

import ctypes
import errno
import fcntl
import os
import re
import shutil
import stat
from collections.abc import Callable
from typing import Any

from planc_host.system_calls.descriptors import SYNC_COMMANDS
from planc_runtime.backend_support.disk_errors import Access
from planc_runtime.backends.sim.faults.io_steps import file_step
from planc_runtime.backends.sim.patches.patcher import Patches, per_process
from planc_runtime.backends.sim.patches.path_operations import absolute_path
from planc_runtime.backends.sim.processes.current_process import PROCESS
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.backends.sim.storage import file_calls
from planc_runtime.backends.sim.storage.file_descriptors import (
    Descriptor,
    admit,
    descriptor_of,
    descriptors,
    open_path,
)
from planc_runtime.backends.sim.storage.real_filesystem import real
from planc_vocabulary.io_steps import Verb

_fcntl = fcntl.fcntl
_STANDARD_STREAMS = (0, 1, 2)
_RWF_SYNCS, _RWF_APPEND = 2 | 4, 0x10
_DURABILITY_CALLS = re.compile("f?sync|fdatasync|syncfs|sync_file_range|msync|rename(at2?)?")
"""C library functions whose effect on durability cannot be seen in the files."""


def apply(patches: Patches) -> None:
    replaced: dict[str, Callable[..., Any]] = {
        "close": _close,
        "dup": lambda process, number: _duplicated(process, number, real.dup(number)),
        "dup2": _dup2,
        **{name: _wrap_read(name) for name in ("pread", "readv", "preadv", "readinto")},
        "write": _write,
        "pwrite": _pwrite,
        "writev": _writev,
        "pwritev": _pwritev,
        "sendfile": _sendfile,
        "copy_file_range": _wrap_copy("copy_file_range"),
        "splice": _wrap_copy("splice"),
        "posix_fallocate": _fallocate,
        "ftruncate": _truncate,
        "truncate": _truncate,
        "fsync": _fsync,
        "fdatasync": _fsync,
        "sync": lambda process: process.host.disk.sync_all(),
    }
    for name, simulated in replaced.items():
        if hasattr(real, name):
            patches.function(os, name, per_process(getattr(real, name), simulated, nodes_only=True))
    patches.function(fcntl, "fcntl", per_process(_fcntl, _control, nodes_only=True))
    if getattr(shutil, "_HAS_FCOPYFILE", False):
        # On macOS, `shutil` would copy files in C.
        patches.set(shutil, "_HAS_FCOPYFILE", False)
    _watch_ctypes(patches)


def _close(process: Process, fd: int) -> None:
    if (descriptor := descriptors.get(fd)) is not None:
        descriptor.unregister()
    process.loop.sockets.close(fd)
    real.close(fd)
    process.descriptors_changed()


def _duplicated(process: Process, original: int, copy: int) -> int:
    if original != copy:
        process.loop.sockets.duplicate(original, copy)
    if original != copy and copy in descriptors:
        descriptors[copy].unregister()
    if original != copy and original in descriptors and copy not in _STANDARD_STREAMS:
        descriptors[original].duplicate(copy).register()
    return copy


def _dup2(process: Process, fd: int, fd2: int, inheritable: bool = True) -> int:
    return _duplicated(process, fd, real.dup2(fd, fd2, inheritable))


def _control(process: Process, fd: Any, command: int, *args: Any) -> Any:
    if command in SYNC_COMMANDS:
        _fsync(process, fd)
        return 0
    result = _fcntl(fd, command, *args)
    if command in (fcntl.F_DUPFD, fcntl.F_DUPFD_CLOEXEC):
        _duplicated(process, _number(fd), result)
    return result


def _number(fd: Any) -> int:
    return fd if isinstance(fd, int) else int(fd.fileno())


def _wrap_read(name: str) -> Callable[..., Any]:
    """`os.read` also waits for pipes, so `sockets` patches it."""

    def read(process: Process, number: int, *args: Any) -> Any:
        admit(process, Access.READ, number)
        return getattr(real, name)(number, *args)

    return read


@file_step(file_calls.writing)
def _write(process: Process, number: int, data: Any) -> int:
    descriptor = descriptor_of(process, number)
    if descriptor is None:
        written = int(real.write(number, data))
        process.descriptors_changed()
        return written
    data = descriptor.fitting(data)
    count: int = real.write(number, data)
    descriptor.wrote(count, data)
    return count


@file_step(file_calls.writing)
def _pwrite(process: Process, number: int, data: Any, offset: int) -> int:
    descriptor = descriptor_of(process, number)
    if descriptor is None:
        return int(real.pwrite(number, data, offset))
    data = descriptor.fitting(data, offset)
    count: int = real.pwrite(number, data, offset)
    descriptor.wrote(count, data, offset)
    return count


def _before_write(
    process: Process, number: int, length: int, offset: int | None
) -> Descriptor | None:
    """Check for free space, for a call that a full disk rejects as a whole."""
    descriptor = descriptor_of(process, number)
    if descriptor is not None:
        descriptor.require_space(length, offset)
    return descriptor


def _fitting_buffers(
    process: Process, number: int, buffers: Any, offset: int | None
) -> tuple[Descriptor | None, Any]:
    """Like `_before_write`, and also return the buffers, or the part of them that fits."""
    descriptor = descriptor_of(process, number)
    if descriptor is None:
        return descriptor, buffers
    part = descriptor.fitting(data := b"".join(buffers), offset)
    return descriptor, buffers if part is data else [part]


@file_step(file_calls.writing_buffers)
def _writev(process: Process, number: int, buffers: Any) -> int:
    descriptor, buffers = _fitting_buffers(process, number, buffers, None)
    count: int = real.writev(number, buffers)
    if descriptor is not None:
        descriptor.wrote(count, b"".join(buffers))
    return count


@file_step(file_calls.writing_buffers)
def _pwritev(process: Process, number: int, buffers: Any, offset: int, flags: int = 0) -> int:
    place = None if offset == -1 else offset
    if flags & _RWF_APPEND:
        place = real.fstat(number).st_size
    descriptor, buffers = _fitting_buffers(process, number, buffers, place)
    count: int = real.pwritev(number, buffers, offset, flags & ~_RWF_SYNCS)
    if descriptor is not None:
        descriptor.wrote(count, b"".join(buffers), place)
        if flags & _RWF_SYNCS and not descriptor.syncs:
            descriptor.sync()
    return count


@file_step(file_calls.filling)
def _sendfile(process: Process, out_fd: int, in_fd: int, offset: int | None, count: int) -> int:
    if process.loop.sockets.at(out_fd) is not None:
        # Callers fall back to send(), as they do for a file that sendfile(2) cannot read.
        raise OSError(errno.EINVAL, os.strerror(errno.EINVAL))
    admit(process, Access.READ, in_fd)
    descriptor = descriptor_of(process, out_fd)
    if descriptor is not None:
        descriptor.require_space(1)
    sent: int = real.sendfile(out_fd, in_fd, offset, count)
    if descriptor is not None:
        descriptor.wrote(sent)
    return sent


def _wrap_copy(name: str) -> Callable[..., int]:
    @file_step(lambda process, src, dst, *_, **__: file_calls.filling(process, dst))
    def copy(
        process: Process,
        src: int,
        dst: int,
        count: int,
        offset_src: int | None = None,
        offset_dst: int | None = None,
        *args: Any,
        **keywords: Any,
    ) -> int:
        admit(process, Access.READ, src)
        descriptor = _before_write(process, dst, count, offset_dst)
        call = getattr(real, name)
        copied: int = call(src, dst, count, offset_src, offset_dst, *args, **keywords)
        if descriptor is not None:
            descriptor.wrote(copied, None, offset_dst)
        return copied

    return copy


@file_step(file_calls.filling)
def _fallocate(process: Process, number: int, offset: int, length: int) -> None:
    descriptor = _before_write(process, number, length, offset)
    size = real.fstat(number).st_size
    real.posix_fallocate(number, offset, length)
    if descriptor is not None and descriptor.file is not None and offset + length > size:
        descriptor.file.changed(size, offset + length)


@file_step(
    lambda process, path, length: file_calls.on_file(Verb.TRUNCATES, absolute_path(process, path))
)
def _truncate(process: Process, path: Any, length: int) -> None:
    if isinstance(path, int):
        admit(process, Access.CHANGE, path)
        descriptor = descriptor_of(process, path)
        real.ftruncate(path, length)
        if descriptor is not None:
            descriptor.truncated()
        return
    number = open_path(process, absolute_path(process, path), os.O_WRONLY)
    try:
        real.ftruncate(number, length)
        Descriptor(process, number).truncated()
    finally:
        real.close(number)


def _fsync(process: Process, fd: Any) -> None:
    number = _number(fd)
    mode = real.fstat(number).st_mode
    # The real standard streams may be pipes, but a node's are its log file.
    if (stat.S_ISFIFO(mode) or stat.S_ISSOCK(mode)) and number not in _STANDARD_STREAMS:
        raise OSError(errno.EINVAL, os.strerror(errno.EINVAL))
    descriptor = descriptor_of(process, number, syncing=True)
    if descriptor is None and stat.S_ISDIR(mode):
        descriptor = Descriptor(process, number)
    if descriptor is not None:
        descriptor.sync()
    if stat.S_ISREG(mode) and (descriptor is None or descriptor.file is None):
        process.host.disk.written_outside(real.fstat(number), is_synced=True)


def _watch_ctypes(patches: Patches) -> None:
    look_up = ctypes.CDLL.__getitem__

    def get_item(library: ctypes.CDLL, name: Any) -> Any:
        process = PROCESS.get()
        if process is not None and process.is_node and _DURABILITY_CALLS.fullmatch(str(name)):
            process.host.disk.note_unmodelled(f"it uses {name}() through ctypes")
        return look_up(library, name)

    patches.set(ctypes.CDLL, "__getitem__", get_item)
