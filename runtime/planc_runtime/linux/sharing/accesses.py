"""Decoder of an intercepted system call into the names of this host that it is about to use."""

import os
import socket
import sys
from collections.abc import Iterator
from enum import Enum, auto
from typing import NamedTuple

from planc_runtime.linux.syscalls.caller_state import AT_FDCWD, Caller, signed

_SOCKET_ADDRESS_LIMIT = 110
_OTHERS = 0o077
_RING_FLAGS, _POLLED = 8, 2
"""The offset of the flags in struct io_uring_params, and IORING_SETUP_SQPOLL."""


class Use(Enum):
    WRITE = auto()
    """Creates a name or replaces its content."""
    CHANGE = auto()
    """Changes, locks or removes a file, and fails without one."""
    APPEND = auto()
    """Opens a file so that it can only be extended."""
    CREATE = auto()
    """Creates a name, and fails if it exists."""
    CREATE_PRIVATELY = auto()
    """The same for its owner only, as mkstemp(3) and mkdtemp(3) do."""
    CONNECT = auto()
    KEY = auto()
    """Uses a key of System V IPC, or the name of a message queue."""
    UNSEEN = auto()
    """Begins to use files without system calls."""


class Access(NamedTuple):
    use: Use
    name: str
    """An absolute path without links, or else a description."""


def accesses(call: str, arguments: tuple[int, ...], caller: Caller) -> Iterator[Access]:
    """Decode one of `syscall_sets.SHARING`. Raises OSError if the caller cannot be read."""
    first, second, third, fourth, *_ = arguments
    match call:
        case "open":
            yield from _opened(caller, AT_FDCWD, first, second, third)
        case "openat":
            yield from _opened(caller, first, second, third, fourth)
        case "openat2":
            flags, mode = (caller.number(third + offset) or 0 for offset in (0, 8))
            yield from _opened(caller, first, second, flags, mode)
        case "creat":
            yield from _opened(caller, AT_FDCWD, first, os.O_WRONLY | os.O_CREAT, second)
        case "truncate":
            yield Access(Use.CHANGE, caller.path(AT_FDCWD, first, follow=True))
        case "mkdir" | "mknod":
            yield Access(_creation(second), caller.path(AT_FDCWD, first))
        case "mkdirat" | "mknodat":
            yield Access(_creation(third), caller.path(first, second))
        case "unlink" | "rmdir":
            yield Access(Use.CHANGE, caller.path(AT_FDCWD, first))
        case "unlinkat":
            yield Access(Use.CHANGE, caller.path(first, second))
        case "chmod":
            yield Access(Use.CHANGE, caller.path(AT_FDCWD, first, follow=True))
        case "fchmodat":
            yield Access(Use.CHANGE, caller.path(first, second, follow=True))
        case "symlink":
            yield Access(Use.CREATE, caller.path(AT_FDCWD, second))
        case "symlinkat":
            yield Access(Use.CREATE, caller.path(second, third))
        # A hard link would let a later write change its source under a private name.
        case "rename" | "link":
            yield Access(Use.CHANGE, caller.path(AT_FDCWD, first))
            yield Access(_target_use(call), caller.path(AT_FDCWD, second))
        case "renameat" | "renameat2" | "linkat":
            yield Access(Use.CHANGE, caller.path(first, second))
            yield Access(_target_use(call), caller.path(third, fourth))
        case "bind" | "connect":
            if name := socket_name(caller, second, third):
                path = caller.resolve(AT_FDCWD, name, follow=True)
                yield Access(Use.WRITE if call == "bind" else Use.CONNECT, path)
        case "shmget" | "semget" | "msgget":
            yield Access(Use.KEY, f"the System V key {signed(first)} ({call})")
        case "mq_open":
            name = os.path.basename(caller.path(AT_FDCWD, first))
            yield Access(Use.KEY, f"the message queue /{name}")
        case "flock":
            if (path := caller.target(first)).startswith("/"):
                yield Access(Use.CHANGE, path)
        # Of its two rings, libuv polls the one through which it opens files.
        case "io_uring_setup" if (caller.number(second + _RING_FLAGS) or 0) & _POLLED:
            yield Access(Use.UNSEEN, "io_uring")


def _opened(caller: Caller, folder: int, address: int, flags: int, mode: int) -> Iterator[Access]:
    is_unnamed = flags & os.O_TMPFILE == os.O_TMPFILE
    if is_unnamed or not flags & (os.O_ACCMODE | os.O_CREAT | os.O_TRUNC):
        return
    if flags & os.O_CREAT and flags & os.O_EXCL:
        use = _creation(mode)
    elif flags & (os.O_ACCMODE | os.O_APPEND | os.O_TRUNC) == os.O_WRONLY | os.O_APPEND:
        use = Use.APPEND
    else:
        use = Use.WRITE if flags & os.O_CREAT else Use.CHANGE
    yield Access(use, caller.path(folder, address, follow=True))


def _creation(mode: int) -> Use:
    return Use.CREATE if mode & _OTHERS else Use.CREATE_PRIVATELY


def _target_use(call: str) -> Use:
    return Use.CREATE if call in ("link", "linkat") else Use.WRITE


def socket_name(caller: Caller, address: int, length: int) -> str:
    """Return "" unless the address is a file. Any other belongs to the node's own network."""
    raw = caller.memory(address, min(length & 0xFFFF_FFFF, _SOCKET_ADDRESS_LIMIT))
    name = raw[2:].partition(b"\0")[0]
    if int.from_bytes(raw[:2], sys.byteorder) != socket.AF_UNIX or not name:
        return ""
    return os.fsdecode(name)
