"""Patches that route open, rename, link, unlink, mkdir and chdir through a simulated node's disk.

A node's relative paths start in its data directory, and name changes are reported to the disk
model.
"""

import builtins
import errno
import io
import os
from collections.abc import Callable
from contextlib import AbstractContextManager
from functools import partial
from typing import Any

from planc_runtime.backend_support.disk_errors import Access
from planc_runtime.backends.sim.faults.io_steps import FileCall, file_step
from planc_runtime.backends.sim.patches.patcher import Patches, per_process
from planc_runtime.backends.sim.processes.current_process import PROCESS
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.backends.sim.storage import file_calls
from planc_runtime.backends.sim.storage.file_descriptors import (
    WRITING_FLAGS,
    WRITING_MODES,
    Descriptor,
    NodeFile,
    admit,
    descriptors,
    open_path,
    unlink_before_rename,
    wrap_raw_file,
)
from planc_runtime.backends.sim.storage.real_filesystem import (
    REAL_OPEN,
    key_of,
    path_of,
    real,
    resolved,
    status,
)
from planc_vocabulary.io_steps import Verb

_TAKING_A_PATH = (
    "access", "readlink", "pathconf", "getxattr", "listxattr", "chmod", "lchmod", "chown", "lchown",
    "chflags", "lchflags", "mkfifo", "mknod", "setxattr", "removexattr",
)  # fmt: skip
_DBM_MODULES = ("dbm.gnu", "dbm.ndbm")
"""The modules behind `shelve` whose C code opens files."""
_RealFileIO = io.FileIO


def apply(patches: Patches) -> None:
    opened = per_process(_open_outside, _open, nodes_only=True)
    patches.function(builtins, "open", opened)
    patches.set(io, "open", opened)
    patches.set(io, "FileIO", FileIO)
    patches.function(os, "open", per_process(_os_open_outside, _os_open, nodes_only=True))
    replaced: dict[str, Callable[..., Any]] = {
        "rename": _rename,
        "replace": _rename,
        "link": _link,
        "symlink": _symlink,
        "unlink": _unlink,
        "remove": _unlink,
        "rmdir": _rmdir,
        "mkdir": _mkdir,
        "chdir": _chdir,
        "fchdir": lambda process, fd: _chdir(process, fd),
        "getcwd": _getcwd,
    }
    for name in _TAKING_A_PATH:
        if hasattr(real, name):
            replaced[name] = _from_nodes_folder(name)
    if listxattr := replaced.get("listxattr"):
        replaced["listxattr"] = lambda process, path=None, **keywords: listxattr(
            process, "." if path is None else path, **keywords
        )
    for name, simulated in replaced.items():
        patches.function(os, name, per_process(getattr(real, name), simulated, nodes_only=True))
    for module in _DBM_MODULES:
        patches.when_imported(module, partial(_patch_dbm, patches))
    patches.undo(descriptors.clear)


def absolute_path(process: Process, path: Any, dir_fd: int | None = None) -> Any:
    """Make a node's path absolute. A descriptor is returned unchanged."""
    if isinstance(path, int):
        return path
    text = os.fsdecode(path)
    if not text:
        return text
    if not text.startswith("/"):
        folder = _getcwd(process) if dir_fd is None else path_of(dir_fd)
        text = f"{folder}/{text}"
    # Only the kernel can resolve `..` after a symbolic link.
    return text if "/.." in text else os.path.normpath(text)


def _patch_dbm(patches: Patches, module: Any) -> None:
    real_open = module.open

    def open_for_node(process: Process, name: Any, *args: Any) -> Any:
        return real_open(absolute_path(process, name), *args)

    patches.set(module, "open", per_process(real_open, open_for_node, nodes_only=True))


def _getcwd(process: Process) -> str:
    return process.cwd or process.host.disk.root


def _chdir(process: Process, path: Any) -> None:
    folder = path_of(path) if isinstance(path, int) else absolute_path(process, path)
    process.cwd = resolved(f"{folder}/")


def _open(
    process: Process,
    file: Any,
    mode: str = "r",
    buffering: int = -1,
    encoding: str | None = None,
    errors: str | None = None,
    newline: str | None = None,
    closefd: bool = True,
    opener: Any = None,
) -> Any:
    raw = _open_raw(process, file, mode.replace("t", ""), closefd, opener)
    return wrap_raw_file(raw, mode, buffering, (encoding, errors, newline))


def _open_raw(
    process: Process, file: Any, mode: str = "r", closefd: bool = True, opener: Any = None
) -> NodeFile:
    need_descriptor(process)
    # An opener may resolve the path relative to its own directory.
    return NodeFile(
        process, file if opener else absolute_path(process, file), mode, closefd, opener
    )


class _FileIOType(type(_RealFileIO)):  # type: ignore[misc]
    def __call__(cls, *args: Any, **keywords: Any) -> Any:
        if cls is not FileIO:
            return super().__call__(*args, **keywords)
        return _make_raw(*args, **keywords)

    def __instancecheck__(cls, instance: object) -> bool:
        if cls is not FileIO:
            return bool(super().__instancecheck__(instance))
        return isinstance(instance, _RealFileIO)


class FileIO(_RealFileIO, metaclass=_FileIOType):
    """Replacement for `io.FileIO` that gives a node a file on its simulated disk."""


_make_raw = per_process(_RealFileIO, _open_raw, nodes_only=True)


def need_descriptor(process: Process) -> None:
    if process.host.denies_descriptor():
        raise OSError(errno.EMFILE, os.strerror(errno.EMFILE))


def _os_open(
    process: Process, path: Any, flags: int, mode: int = 0o777, *, dir_fd: int | None = None
) -> int:
    need_descriptor(process)
    number = open_path(process, absolute_path(process, path, dir_fd), flags, mode)
    Descriptor(process, number).register()
    return number


def _open_outside(file: Any, mode: str = "r", *args: Any, **keywords: Any) -> Any:
    stream = REAL_OPEN(file, mode, *args, **keywords)
    if not WRITING_MODES.isdisjoint(mode):
        _note_external(stream.fileno())
    return stream


def _os_open_outside(path: Any, flags: int, *args: Any, **keywords: Any) -> int:
    number = int(real.open(path, flags, *args, **keywords))
    if flags & WRITING_FLAGS:
        _note_external(number)
    return number


def _note_external(number: int) -> None:
    """Record that the scenario, rather than the node, writes a file on a simulated disk."""
    if (process := PROCESS.get()) is not None:
        path = path_of(number)
        for host in process.loop.network.hosts.values():
            if host.disk.holds(path):
                host.disk.external.add(key_of(real.fstat(number)))


def _renaming(process: Process, src: Any, dst: Any, **dir_fds: Any) -> FileCall | None:
    old = absolute_path(process, src, dir_fds.get("src_dir_fd"))
    new = absolute_path(process, dst, dir_fds.get("dst_dir_fd"))
    return file_calls.on_name(Verb.RENAMES, old, new)


def _linking(process: Process, src: Any, dst: Any, *_: Any, **dir_fds: Any) -> FileCall | None:
    folder = dir_fds.get("dst_dir_fd", dir_fds.get("dir_fd"))
    return file_calls.on_name(Verb.CREATES, absolute_path(process, dst, folder))


def _unlinking(process: Process, path: Any, *, dir_fd: int | None = None) -> FileCall | None:
    return file_calls.on_name(Verb.REMOVES, absolute_path(process, path, dir_fd))


def _changing(process: Process, *paths: str) -> AbstractContextManager[None]:
    """Surround a call that changes names. Raises the error of a faulty disk."""
    for path in paths:
        admit(process, Access.CHANGE, os.path.dirname(path))
    return process.host.disk.renaming(*paths)


@file_step(_renaming)
def _rename(process: Process, src: Any, dst: Any, **dir_fds: Any) -> None:
    old = absolute_path(process, src, dir_fds.get("src_dir_fd"))
    new = absolute_path(process, dst, dir_fds.get("dst_dir_fd"))
    with process.host.disk.receiving(old, new), _changing(process, old, new):
        unlink_before_rename(old, new)
        real.rename(old, new, **dir_fds)


@file_step(_linking)
def _link(process: Process, src: Any, dst: Any, **dir_fds: Any) -> None:
    old = absolute_path(process, src, dir_fds.get("src_dir_fd"))
    new = absolute_path(process, dst, dir_fds.get("dst_dir_fd"))
    with process.host.disk.receiving(old, new), _changing(process, new):
        real.link(old, new, **dir_fds)


@file_step(_linking)
def _symlink(process: Process, src: Any, dst: Any, *args: Any, **dir_fds: Any) -> None:
    """Create a symbolic link. The target is unchanged, because it is relative to the link."""
    new = absolute_path(process, dst, dir_fds.get("dir_fd"))
    with _changing(process, new):
        real.symlink(src, new, *args, **dir_fds)


@file_step(_unlinking)
def _unlink(process: Process, path: Any, *, dir_fd: int | None = None) -> None:
    name = absolute_path(process, path, dir_fd)
    with _changing(process, name):
        real.unlink(name)


@file_step(_unlinking)
def _rmdir(process: Process, path: Any, *, dir_fd: int | None = None) -> None:
    name = absolute_path(process, path, dir_fd)
    with _changing(process, name):
        real.rmdir(name)


def _mkdir(process: Process, path: Any, mode: int = 0o777, *, dir_fd: int | None = None) -> None:
    name, disk = absolute_path(process, path, dir_fd), process.host.disk
    if disk.holds(name) and status(name) is None:
        admit(process, Access.CHANGE, os.path.dirname(name))
        disk.require_space()
    real.mkdir(name, mode)
    disk.made_folder(name)


def _from_nodes_folder(name: str) -> Callable[..., Any]:
    call = getattr(real, name)

    def simulated(process: Process, path: Any, *args: Any, **keywords: Any) -> Any:
        whole = absolute_path(process, path, keywords.get("dir_fd"))
        return call(os.fsencode(whole) if isinstance(path, bytes) else whole, *args, **keywords)

    return simulated
