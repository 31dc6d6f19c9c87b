"""The sets of system calls that can be intercepted, and their numbers on each architecture.

A filter cannot be added to a running process, so the sets are chosen at the start
(`seccomp.listen`). `SYNCS` are rare and always intercepted. `FILES` includes every write and is
used only for faults of disk contents. `DESCRIPTORS` and `MEMORY` are used only for resource limits,
and `CONNECTIONS` only with the proxy. Threads of the test process that act as a host use `SOCKETS`.
"""

from __future__ import annotations

import errno
import platform
from collections.abc import Mapping
from typing import Any, NamedTuple


class Kind(NamedTuple):
    """The audit id and system call numbers of one architecture."""

    architecture: int
    seccomp: int
    numbers: dict[str, int]


class Watched(NamedTuple):
    call: str
    when: tuple[tuple[int, int], ...] = ()
    """Conditions as (argument index, mask). The call is intercepted only if every mask matches."""

    def concerns(self, arguments: tuple[int, ...]) -> bool:
        """Return whether a call with these arguments must be intercepted."""
        return all(arguments[place] & bits for place, bits in self.when)


_MS_SYNC, _PROT_WRITE, _MAP_SHARED, _MAP_PRIVATE = 4, 2, 1, 2
_CREATES_OR_TRUNCATES = 0o100 | 0o1000

SYNCS = (
    Watched("fsync"),
    Watched("fdatasync"),
    Watched("sync_file_range"),
    Watched("syncfs"),
    Watched("msync", ((2, _MS_SYNC),)),
)
WRITES = (
    Watched("write"),
    Watched("pwrite64"),
    Watched("writev"),
    Watched("pwritev"),
    Watched("pwritev2"),
    Watched("sendfile"),
    Watched("splice"),
    Watched("copy_file_range"),
    Watched("ftruncate"),
    Watched("truncate"),
    Watched("fallocate"),
    Watched("mmap", ((2, _PROT_WRITE), (3, _MAP_SHARED))),
    Watched("io_submit"),
    Watched("io_uring_setup"),
)
NAMES = (
    Watched("open", ((1, _CREATES_OR_TRUNCATES),)),
    Watched("openat", ((2, _CREATES_OR_TRUNCATES),)),
    Watched("openat2"),
    Watched("creat"),
    Watched("rename"),
    Watched("renameat"),
    Watched("renameat2"),
    Watched("link"),
    Watched("linkat"),
    Watched("symlink"),
    Watched("symlinkat"),
    Watched("unlink"),
    Watched("unlinkat"),
    Watched("rmdir"),
    Watched("mkdir"),
    Watched("mkdirat"),
)
SYNC = Watched("sync")
ROOM = (Watched("statfs"), Watched("fstatfs"))
"""Calls that query free space."""
FILES = (*WRITES, *NAMES, SYNC, *ROOM)

DESCRIPTORS = (
    Watched("open"),
    Watched("openat"),
    Watched("openat2"),
    Watched("creat"),
    Watched("socket"),
    Watched("accept"),
    Watched("accept4"),
    Watched("pipe2"),
    Watched("dup"),
)
"""Calls that need a free descriptor."""
MEMORY = (
    Watched("mmap", ((2, _PROT_WRITE), (3, _MAP_PRIVATE))),
    Watched("brk"),
    Watched("mremap"),
)
"""Calls that allocate private memory."""

_ANY_BIT = 0xFFFF_FFFF
CONNECTIONS = (
    Watched("connect"),
    Watched("bind"),
    Watched("sendto", ((4, _ANY_BIT),)),
    Watched("sendmsg"),
)
"""Calls that take an address. Sends on a connected socket have none and are not intercepted."""
_INTERNET = 2
"""A bit that is set in AF_INET and AF_INET6, and in few other families."""
SOCKETS = (Watched("socket", ((0, _INTERNET),)),)
"""Calls that create an IPv4 or IPv6 socket."""

KINDS = {
    "x86_64": Kind(
        0xC000_003E,
        317,
        {
            "socket": 41, "connect": 42, "bind": 49, "sendto": 44, "sendmsg": 46,
            "fsync": 74, "fdatasync": 75, "sync_file_range": 277, "syncfs": 306, "sync": 162,
            "msync": 26, "write": 1, "pwrite64": 18, "writev": 20, "pwritev": 296,
            "pwritev2": 328, "sendfile": 40, "splice": 275, "copy_file_range": 326,
            "ftruncate": 77, "truncate": 76, "fallocate": 285, "mmap": 9, "io_submit": 209,
            "io_uring_setup": 425, "open": 2, "openat": 257, "openat2": 437, "creat": 85,
            "rename": 82, "renameat": 264, "renameat2": 316, "link": 86, "linkat": 265,
            "symlink": 88, "symlinkat": 266, "unlink": 87, "unlinkat": 263, "rmdir": 84,
            "mkdir": 83, "mkdirat": 258, "statfs": 137, "fstatfs": 138,
            "accept": 43, "accept4": 288, "pipe2": 293, "dup": 32, "brk": 12, "mremap": 25,
        },
    ),
    "aarch64": Kind(
        0xC000_00B7,
        277,
        {
            "socket": 198, "connect": 203, "bind": 200, "sendto": 206, "sendmsg": 211,
            "fsync": 82, "fdatasync": 83, "sync_file_range": 84, "syncfs": 267, "sync": 81,
            "msync": 227, "write": 64, "pwrite64": 68, "writev": 66, "pwritev": 70,
            "pwritev2": 287, "sendfile": 71, "splice": 76, "copy_file_range": 285,
            "ftruncate": 46, "truncate": 45, "fallocate": 47, "mmap": 222, "io_submit": 2,
            "io_uring_setup": 425, "openat": 56, "openat2": 437, "renameat": 38,
            "renameat2": 276, "linkat": 37, "symlinkat": 36, "unlinkat": 35, "mkdirat": 34,
            "statfs": 43, "fstatfs": 44, "accept": 202, "accept4": 242, "pipe2": 59, "dup": 23,
            "brk": 214, "mremap": 216,
        },
    ),
}  # fmt: skip


def seen(what: Mapping[str, Any] | None) -> tuple[Watched, ...]:
    """Return the calls to intercept in addition to syncs; see `HostFaultInjector.watch`."""
    asked = what or {}
    return (
        *(FILES if "data" in asked else ()),
        *(DESCRIPTORS if "exhaust_files" in asked else ()),
        *(MEMORY if "limit_memory" in asked else ()),
    )


def kind() -> Kind:
    """Return the table of this host's architecture. Raises OSError if it is not supported."""
    if (found := KINDS.get(platform.machine())) is None:
        raise OSError(errno.ENOSYS, f"the architecture {platform.machine()} is not supported")
    return found


def numbers(watched: tuple[Watched, ...]) -> dict[int, str]:
    """Return the names of the calls that exist on this architecture, by number."""
    known = kind().numbers
    return {known[one.call]: one.call for one in watched if one.call in known}
