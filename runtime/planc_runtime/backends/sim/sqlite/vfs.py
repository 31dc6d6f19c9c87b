"""SQLite VFS that is backed by a simulated host's disk and clock."""

import ctypes
import errno
import itertools
import os
from collections.abc import Callable
from functools import cache
from typing import Any

from planc_runtime.backends.sim.faults.io_steps import file_step
from planc_runtime.backends.sim.patches.path_operations import absolute_path
from planc_runtime.backends.sim.processes.current_process import PROCESS
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.backends.sim.sqlite import c_api as c
from planc_runtime.backends.sim.sqlite.files import DatabaseFile
from planc_runtime.backends.sim.storage import file_calls
from planc_runtime.backends.sim.storage.file_descriptors import Descriptor, begin_sync, open_path
from planc_runtime.backends.sim.storage.real_filesystem import real, status
from planc_vocabulary.io_steps import Verb

NAME = "planc"
_READONLY, _READWRITE, _CREATE, _DELETE_ON_CLOSE, _EXCLUSIVE = 1, 2, 4, 8, 16
_JOURNALS = 0x800 | 0x4000 | 0x80000
_LARGE = 1 << 20
_SECTOR, _POWERSAFE_OVERWRITE = 4096, 0x1000
_JULIAN_1970 = 210_866_760_000_000
"""Milliseconds from the Julian day epoch to the Unix epoch."""

_files: dict[int, DatabaseFile] = {}
_numbers = itertools.count(1)
_real = {name: getattr(real, name) for name in ("unlink", "access", "stat", "getpid")}


@cache
def installed() -> c.Library | None:
    """Register the VFS once per interpreter. Returns None if the C library is inaccessible."""
    try:
        library = c.Library()
        default_vfs = library.usual()
    except ImportError, OSError, AttributeError, ValueError:
        return None
    system = c.FileSystem(2, ctypes.sizeof(c.OpenFile), 4096, None, NAME.encode(), None)
    for name in ("xDlOpen", "xDlError", "xDlSym", "xDlClose"):
        setattr(system, name, getattr(default_vfs, name))
    _fill(system, _VFS_METHODS)
    _fill(_METHODS, _IO_METHODS)
    library.register(system)
    for table in (system, _METHODS):
        # SQLite keeps pointers to these tables, even during interpreter shutdown.
        ctypes.pythonapi.Py_IncRef(ctypes.py_object(table))
    return library


_METHODS = c.Methods(2)


def _fill(table: Any, functions: dict[str, Callable[..., Any]]) -> None:
    types = dict(type(table)._fields_)
    for name, function in functions.items():
        setattr(table, name, types[name](function))


def _catching(error_code: int, function: Callable[..., int | None]) -> Callable[..., int]:
    """Convert exceptions to SQLite result codes, because they cannot propagate through C."""

    def answer(*args: Any) -> int:
        try:
            return function(*args) or c.OK
        except OSError as error:
            return c.FULL if error.errno == errno.ENOSPC else error_code
        except BaseException:
            return error_code

    return answer


def _file_callback(
    function: Callable[..., int | None], error_code: int = c.IOERR_WRITE
) -> Callable[..., int]:
    """Adapt a function of an open file to a C callback that receives the file's address."""

    def on_file(address: int, *args: Any) -> int | None:
        return function(_files[c.OpenFile.from_address(address).number], *args)

    return _catching(error_code, on_file)


# The following functions implement sqlite3_io_methods.


def _close(address: int) -> None:
    _files.pop(c.OpenFile.from_address(address).number).close()


def _size(file: DatabaseFile, out: Any) -> None:
    out[0] = file.size()


def _reserved(file: DatabaseFile, out: Any) -> None:
    out[0] = file.locks.reserved()


def _map(file: DatabaseFile, number: int, size: int, extend: int, out: Any) -> None:
    out[0] = file.locks.region(number, size, bool(extend))


_IO_METHODS: dict[str, Callable[..., Any]] = {
    "xClose": _catching(c.OK, _close),
    "xRead": _file_callback(DatabaseFile.read, c.IOERR_READ),
    "xWrite": _file_callback(DatabaseFile.write),
    "xTruncate": _file_callback(DatabaseFile.truncate),
    "xSync": _file_callback(lambda file, flags: file.sync(), c.IOERR_FSYNC),
    "xFileSize": _file_callback(_size),
    "xLock": _file_callback(
        lambda file, level: file.locks.lock(file, level) if file.open else c.OK
    ),
    "xUnlock": _file_callback(
        lambda file, level: file.locks.unlock(file, level) if file.open else None
    ),
    "xCheckReservedLock": _file_callback(_reserved),
    "xFileControl": lambda file, operation, argument: c.NOTFOUND,
    "xSectorSize": lambda file: _SECTOR,
    "xDeviceCharacteristics": lambda file: _POWERSAFE_OVERWRITE,
    "xShmMap": _file_callback(_map),
    "xShmLock": _file_callback(
        lambda file, *a: file.locks.lock_slots(file, *a) if file.open else c.OK
    ),
    "xShmBarrier": lambda file: None,
    "xShmUnmap": lambda file, delete: c.OK,
}


# The following functions implement sqlite3_vfs.


def _process() -> Process:
    process = PROCESS.get()
    if process is None or process.dead:
        raise OSError(errno.EIO, os.strerror(errno.EIO))
    return process


def _open(_: Any, name: bytes | None, file: Any, flags: int, out: Any) -> int | None:
    file.contents.methods = None
    process = _process()
    if process.host.denies_descriptor():
        return c.CANTOPEN
    number = next(_numbers)
    disk = process.host.disk
    path = os.fsdecode(name) if name else f"{disk.root}/.sqlite-{number}"
    os_flags = os.O_CLOEXEC | (os.O_RDONLY if flags & _READONLY else os.O_RDWR)
    os_flags |= os.O_CREAT if flags & _CREATE else 0
    os_flags |= os.O_EXCL if flags & _EXCLUSIVE else 0
    is_deferred = bool(flags & _READWRITE) and _is_costly_to_open(process, path)
    opened = open_path(process, path, os.O_CLOEXEC if is_deferred else os_flags, 0o644)
    descriptor = Descriptor(process, opened)
    if name is None or flags & _DELETE_ON_CLOSE:
        with disk.renaming(path):
            _real["unlink"](path)
    database = _files[number] = DatabaseFile(process, path, opened, descriptor)
    database.is_deferred = is_deferred
    database.new_journal = bool(flags & _CREATE and flags & _JOURNALS)
    file.contents.number = number
    file.contents.methods = ctypes.addressof(_METHODS)
    if out:
        out[0] = flags
    return None


def _is_costly_to_open(process: Process, path: str) -> bool:
    """The view copies a file that is opened for writing, even if SQLite then only reads it."""
    if process.host.disk.holds(path) or (found := status(path)) is None:
        return False
    # The view cannot take over a file of another owner once that is open.
    is_own = (found.st_uid, found.st_gid) == (real.geteuid(), real.getegid())
    return found.st_size >= _LARGE and is_own and bool(real.access(path, os.W_OK))


def _delete(_: Any, name: bytes, sync_folder: int) -> None:
    process, path = _process(), os.fsdecode(name)
    _unlink(process, path)
    if sync_folder:
        _sync_folder(process, os.path.dirname(path))


@file_step(lambda process, path: file_calls.on_name(Verb.REMOVES, path))
def _unlink(process: Process, path: str) -> None:
    with process.host.disk.renaming(path):
        _real["unlink"](path)


@file_step(lambda process, folder: file_calls.on_file(Verb.SYNCS, folder))
def _sync_folder(process: Process, folder: str) -> None:
    if begin_sync(process):
        process.host.disk.sync_folder(folder)


def _access(_: Any, name: bytes, flags: int, out: Any) -> None:
    """Check for a file. As in SQLite's default VFS, an empty file counts as missing."""
    path = os.fsdecode(name)
    try:
        exists = _real["stat"](path).st_size > 0
    except OSError:
        exists = False
    out[0] = exists if flags == 0 else _real["access"](path, os.R_OK | os.W_OK)


def _full_path(_: Any, name: bytes, capacity: int, out: int) -> int | None:
    path = os.fsencode(absolute_path(_process(), name)) + b"\0"
    if len(path) > capacity:
        return c.CANTOPEN
    ctypes.memmove(out, path, len(path))
    return None


def _randomness(_: Any, count: int, out: int) -> int:
    ctypes.memmove(out, _process().entropy.randbytes(count), count)
    return count


def _sleep(_: Any, microseconds: int) -> int:
    _process().occupy(microseconds / 1e6)
    return microseconds


def _now(_: Any, out: Any) -> None:
    out[0] = round(_process().wall() * 1000) + _JULIAN_1970


def _now_in_days(_: Any, out: Any) -> None:
    out[0] = _process().wall() / 86400 + _JULIAN_1970 / 86_400_000


_VFS_METHODS: dict[str, Callable[..., Any]] = {
    "xOpen": _catching(c.CANTOPEN, _open),
    "xDelete": _catching(c.IOERR_DELETE, _delete),
    "xAccess": _catching(c.OK, _access),
    "xFullPathname": _catching(c.CANTOPEN, _full_path),
    "xRandomness": _catching(0, _randomness),
    "xSleep": _catching(0, _sleep),
    "xCurrentTime": _catching(1, _now_in_days),
    "xGetLastError": lambda system, size, out: 0,
    "xCurrentTimeInt64": _catching(1, _now),
}
