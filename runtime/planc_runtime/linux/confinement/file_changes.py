"""Decoder of an intercepted system call into the changes of files that it asks for."""

import os
from collections.abc import Iterator
from enum import Enum, auto
from typing import NamedTuple

from planc_runtime.linux.sharing.accesses import socket_name
from planc_runtime.linux.syscalls.caller_state import AT_FDCWD, Caller
from planc_runtime.linux.syscalls.syscall_sets import PATH_CALLS, PathUse

_NO_FOLLOW, _FOLLOW = 0x100, 0x400
"""AT_SYMLINK_NOFOLLOW and AT_SYMLINK_FOLLOW."""
_FLAGS_PLACE = {"fchownat": 4, "fchmodat2": 3, "utimensat": 3}


class Effect(Enum):
    CREATE = auto()
    """It does nothing to a path that exists."""
    WRITE = auto()
    """It does nothing unless the path exists."""
    CREATE_OR_WRITE = auto()
    REMOVE = auto()
    REPLACE = auto()
    """The path gets another file, whether or not it has one."""
    ATTRIBUTES = auto()
    """The mode, the owner, the times, or the number of hard links."""


class FileChange(NamedTuple):
    effect: Effect
    path: str
    """It is absolute, and may have links."""
    follows: bool = False
    """Whether a link at its end is followed."""


def file_changes(call: str, arguments: tuple[int, ...], caller: Caller) -> Iterator[FileChange]:
    """Decode one of `syscall_sets.CHANGES`. Raises OSError if the caller cannot be read."""
    paths = [
        caller.written_path(AT_FDCWD if folder is None else arguments[folder], arguments[place])
        for folder, place, _ in PATH_CALLS.get(call, ())
    ]
    match call:
        case "open" | "openat":
            yield from _opened(paths[0], arguments[1 if call == "open" else 2])
        case "openat2":
            yield from _opened(paths[0], caller.number(arguments[2]) or 0)
        case "creat":
            yield FileChange(Effect.CREATE_OR_WRITE, paths[0], follows=True)
        case "truncate":
            yield FileChange(Effect.WRITE, paths[0], follows=True)
        case "unlink" | "unlinkat" | "rmdir":
            yield FileChange(Effect.REMOVE, paths[0])
        case "rename" | "renameat" | "renameat2":
            yield FileChange(Effect.REMOVE, paths[0])
            yield FileChange(Effect.REPLACE, paths[1])
        case "link" | "linkat":
            # A hard link would let a later write change its source under a private name.
            follows = call == "linkat" and bool(arguments[4] & _FOLLOW)
            yield FileChange(Effect.ATTRIBUTES, paths[0], follows)
            yield FileChange(Effect.CREATE, paths[1])
        case "mkdir" | "mkdirat" | "mknod" | "mknodat" | "symlink" | "symlinkat":
            yield FileChange(Effect.CREATE, paths[0])
        case "bind":
            if name := socket_name(caller, arguments[1], arguments[2]):
                yield FileChange(Effect.CREATE, caller.absolute(AT_FDCWD, name))
        case _ if any(paths):
            flags = arguments[_FLAGS_PLACE[call]] if call in _FLAGS_PLACE else 0
            follows = PATH_CALLS[call][0][2] is PathUse.WRITE and not flags & _NO_FOLLOW
            yield FileChange(Effect.ATTRIBUTES, paths[0], follows)
        case _:
            yield FileChange(Effect.ATTRIBUTES, caller.target(arguments[0]))


def _opened(path: str, flags: int) -> Iterator[FileChange]:
    writes, follows = flags & (os.O_ACCMODE | os.O_TRUNC), not flags & os.O_NOFOLLOW
    if flags & os.O_TMPFILE == os.O_TMPFILE:
        yield FileChange(Effect.CREATE, f"{path}/(a file without a name)")
    elif flags & os.O_CREAT and flags & os.O_EXCL:
        yield FileChange(Effect.CREATE, path)
    elif flags & os.O_CREAT:
        yield FileChange(Effect.CREATE_OR_WRITE if writes else Effect.CREATE, path, follows)
    elif writes:
        yield FileChange(Effect.WRITE, path, follows)
