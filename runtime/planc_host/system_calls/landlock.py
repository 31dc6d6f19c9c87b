"""Landlock, with which a process of any user gives up the right to change files.

It needs Linux 5.19 for renames between folders, and 6.2 to refuse `truncate` by a path. It never
refuses a change of a file's mode, owner or times.
"""

import ctypes
import os
import struct
from collections.abc import Iterable
from functools import cache

_CREATE_RULESET, _ADD_RULE, _RESTRICT_SELF = 444, 445, 446
"""The numbers of the system calls, which are the same on all architectures."""
_ASK_VERSION, _PATH_BENEATH, _PR_SET_NO_NEW_PRIVS = 1, 1, 38
_WRITE_FILE, _REFER, _TRUNCATE = 1 << 1, 1 << 13, 1 << 14
_CHANGE_NAMES = sum(1 << bit for bit in range(4, 13))
"""The rights to remove and to make each kind of entry."""

_libc = ctypes.CDLL(None, use_errno=True)
_libc.syscall.restype = ctypes.c_long


@cache
def is_available() -> bool:
    """Version 1 is of no use, because it refuses every rename from one folder into another."""
    return _version() >= 2


def restrict_writes(allowed: Iterable[str]) -> None:
    """Let this thread and its later children change only the given files and trees.

    Descriptors that are already open stay writable. Raises OSError.
    """
    of_files = _WRITE_FILE | (_TRUNCATE if _version() >= 3 else 0)
    of_folders = of_files | _CHANGE_NAMES | _REFER
    ruleset = _call(_CREATE_RULESET, struct.pack("=Q", of_folders), 8, 0)
    try:
        for path in filter(os.path.exists, allowed):
            descriptor = os.open(path, os.O_PATH)
            try:
                rule = struct.pack(
                    "=Qi", of_folders if os.path.isdir(path) else of_files, descriptor
                )
                _call(_ADD_RULE, ruleset, _PATH_BENEATH, rule, 0)
            finally:
                os.close(descriptor)
        try:
            _call(_RESTRICT_SELF, ruleset, 0)
        except PermissionError:
            # Set-user-id programs then run as their caller, which root need not accept.
            _check(_libc.prctl(_PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0))
            _call(_RESTRICT_SELF, ruleset, 0)
    finally:
        os.close(ruleset)


def _version() -> int:
    try:
        return _call(_CREATE_RULESET, None, 0, _ASK_VERSION)
    except OSError:
        return 0


def _call(*arguments: int | bytes | None) -> int:
    return _check(
        _libc.syscall(*(ctypes.c_long(e) if isinstance(e, int) else e for e in arguments))
    )


def _check(result: int) -> int:
    if result < 0:
        code = ctypes.get_errno()
        raise OSError(code, os.strerror(code), "landlock")
    return result
