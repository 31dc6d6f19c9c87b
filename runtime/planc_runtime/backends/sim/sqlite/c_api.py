"""ctypes bindings for SQLite's C library and its VFS structures."""

import ctypes
from ctypes import (
    CFUNCTYPE,
    POINTER,
    Structure,
    c_char_p,
    c_double,
    c_int,
    c_int64,
    c_void_p,
)
from typing import Any, ClassVar
lazy import _sqlite3

OK, BUSY, FULL, CANTOPEN, NOTFOUND = 0, 5, 13, 14, 12
IOERR_READ, IOERR_SHORT_READ, IOERR_WRITE, IOERR_FSYNC, IOERR_DELETE = 266, 522, 778, 1034, 2570

_FILE = c_void_p
_VFS = c_void_p


class Methods(Structure):
    """`sqlite3_io_methods` version 2, which has shared memory but no memory-mapped files."""

    _fields_: ClassVar = [
        ("iVersion", c_int),
        ("xClose", CFUNCTYPE(c_int, _FILE)),
        ("xRead", CFUNCTYPE(c_int, _FILE, c_void_p, c_int, c_int64)),
        ("xWrite", CFUNCTYPE(c_int, _FILE, c_void_p, c_int, c_int64)),
        ("xTruncate", CFUNCTYPE(c_int, _FILE, c_int64)),
        ("xSync", CFUNCTYPE(c_int, _FILE, c_int)),
        ("xFileSize", CFUNCTYPE(c_int, _FILE, POINTER(c_int64))),
        ("xLock", CFUNCTYPE(c_int, _FILE, c_int)),
        ("xUnlock", CFUNCTYPE(c_int, _FILE, c_int)),
        ("xCheckReservedLock", CFUNCTYPE(c_int, _FILE, POINTER(c_int))),
        ("xFileControl", CFUNCTYPE(c_int, _FILE, c_int, c_void_p)),
        ("xSectorSize", CFUNCTYPE(c_int, _FILE)),
        ("xDeviceCharacteristics", CFUNCTYPE(c_int, _FILE)),
        ("xShmMap", CFUNCTYPE(c_int, _FILE, c_int, c_int, c_int, POINTER(c_void_p))),
        ("xShmLock", CFUNCTYPE(c_int, _FILE, c_int, c_int, c_int)),
        ("xShmBarrier", CFUNCTYPE(None, _FILE)),
        ("xShmUnmap", CFUNCTYPE(c_int, _FILE, c_int)),
    ]


class OpenFile(Structure):
    """This VFS's `sqlite3_file`. SQLite allocates it, and `number` identifies the open file."""

    _fields_: ClassVar = [("methods", c_void_p), ("number", c_int64)]


class FileSystem(Structure):
    """`sqlite3_vfs`, version 2."""

    _fields_: ClassVar = [
        ("iVersion", c_int),
        ("szOsFile", c_int),
        ("mxPathname", c_int),
        ("pNext", c_void_p),
        ("zName", c_char_p),
        ("pAppData", c_void_p),
        ("xOpen", CFUNCTYPE(c_int, _VFS, c_char_p, POINTER(OpenFile), c_int, POINTER(c_int))),
        ("xDelete", CFUNCTYPE(c_int, _VFS, c_char_p, c_int)),
        ("xAccess", CFUNCTYPE(c_int, _VFS, c_char_p, c_int, POINTER(c_int))),
        ("xFullPathname", CFUNCTYPE(c_int, _VFS, c_char_p, c_int, c_void_p)),
        ("xDlOpen", c_void_p),
        ("xDlError", c_void_p),
        ("xDlSym", c_void_p),
        ("xDlClose", c_void_p),
        ("xRandomness", CFUNCTYPE(c_int, _VFS, c_int, c_void_p)),
        ("xSleep", CFUNCTYPE(c_int, _VFS, c_int)),
        ("xCurrentTime", CFUNCTYPE(c_int, _VFS, POINTER(c_double))),
        ("xGetLastError", CFUNCTYPE(c_int, _VFS, c_int, c_char_p)),
        ("xCurrentTimeInt64", CFUNCTYPE(c_int, _VFS, POINTER(c_int64))),
    ]


_PRNG_SEED = 28


class Library:
    """The SQLite functions in use. Raises OSError or AttributeError if they are inaccessible."""

    def __init__(self) -> None:
        self._calls: Any = ctypes.CDLL(getattr(_sqlite3, "__file__", None))
        self._calls.sqlite3_vfs_find.restype = POINTER(FileSystem)
        self._calls.sqlite3_vfs_find.argtypes = [c_char_p]
        self._calls.sqlite3_vfs_register.argtypes = [POINTER(FileSystem), c_int]
        # Apple's arm64 passes variadic arguments differently, so ctypes must know the fixed ones.
        self._calls.sqlite3_test_control.argtypes = [c_int]

    def usual(self) -> FileSystem:
        found: FileSystem = self._calls.sqlite3_vfs_find(None).contents
        return found

    def register(self, system: FileSystem) -> None:
        self._calls.sqlite3_vfs_register(ctypes.byref(system), 0)

    def seed(self, seed: int) -> None:
        """Reseed SQLite's random number generator. 0 restores unseeded randomness."""
        self._calls.sqlite3_test_control(_PRNG_SEED, c_int(seed), c_void_p(None))
