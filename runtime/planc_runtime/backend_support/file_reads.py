"""Evidence from a file's access time that it was read, which tells a log from a store."""

import ctypes
import os
import struct

_AT_FDCWD, _STATX_BTIME = -100, 0x800
_STATX = struct.Struct("=I76xqI164x")
"""The mask and the birth time in struct statx."""


def records_reads(folder: str) -> bool:
    """Return whether a read after a write changes the access time of the files in a folder."""
    return not os.statvfs(folder).f_flag & os.ST_NOATIME


def may_have_been_read(path: str, last_read: int) -> bool:
    """`last_read` is an earlier access time in nanoseconds, or 0 if the file did not exist."""
    try:
        return os.stat(path).st_atime_ns > (last_read or _birth(path))
    except FileNotFoundError:
        return False


def _birth(path: str) -> int:
    """Return the time that a new file's access time starts with, or 0 if it is unknown."""
    statx = getattr(ctypes.CDLL(None), "statx", None)
    result = ctypes.create_string_buffer(_STATX.size)
    if statx is None or statx(_AT_FDCWD, os.fsencode(path), 0, _STATX_BTIME, result) != 0:
        return 0
    mask, seconds, nanoseconds = _STATX.unpack(result.raw)
    return int(seconds * 10**9 + nanoseconds) if mask & _STATX_BTIME else 0
