"""The sets of system calls that can be intercepted, and their numbers on each architecture.

A filter cannot be added to a running process, so the sets are chosen at the start
(`seccomp.listen`). `SYNCS` serve every disk fault. `FILES` includes every write and is
used only for faults of disk contents. `DESCRIPTORS` and `MEMORY` are used only for resource limits,
`MESSAGES` only to watch I/O steps, and `CONNECTIONS` only with the proxy. Threads of the test
process that act as a host use `SOCKETS`, and a `setup` command is observed through `ACCESSES`.
"""

import errno
import platform
from collections.abc import Mapping
from enum import Enum, auto
from typing import Any, NamedTuple


class Architecture(NamedTuple):
    """The audit id and system call numbers of one architecture."""

    architecture: int
    seccomp: int
    numbers: dict[str, int]


class SyscallRule(NamedTuple):
    call: str
    when: tuple[tuple[int, int], ...] = ()
    """Conditions as (argument index, mask). The call is intercepted only if every mask matches."""

    def concerns(self, arguments: tuple[int, ...]) -> bool:
        """Return whether a call with these arguments must be intercepted."""
        return all(arguments[place] & bits for place, bits in self.when)


_MS_SYNC, _PROT_WRITE, _MAP_SHARED, _MAP_PRIVATE = 4, 2, 1, 2
_CREATES_OR_TRUNCATES = 0o100 | 0o1000

SYNCS = (
    SyscallRule("fsync"),
    SyscallRule("fdatasync"),
    SyscallRule("sync_file_range"),
    SyscallRule("syncfs"),
    SyscallRule("msync", ((2, _MS_SYNC),)),
)
_FOR_WRITING, _O_DSYNC, _RWF_SYNCS = 0o3, 0o10000, 2 | 4
SYNCED_WRITES = (
    SyscallRule("open", ((1, _O_DSYNC), (1, _FOR_WRITING))),
    SyscallRule("openat", ((2, _O_DSYNC), (2, _FOR_WRITING))),
    SyscallRule("openat2"),
    SyscallRule("pwritev2", ((5, _RWF_SYNCS),)),
)
"""Calls that can make writes durable without any of the `SYNCS`. O_SYNC has the bit of O_DSYNC."""
SUBMIT = SyscallRule("io_submit")
COLLECTS = (SyscallRule("io_getevents"), SyscallRule("io_pgetevents"))
"""Calls that wait for the results of `SUBMIT`."""
RINGS = (SyscallRule("io_uring_setup"),)
"""Calls after which a program could write and sync without any call that a filter sees."""
WRITES = (
    SyscallRule("write"),
    SyscallRule("pwrite64"),
    SyscallRule("writev"),
    SyscallRule("pwritev"),
    SyscallRule("pwritev2"),
    SyscallRule("sendfile"),
    SyscallRule("splice"),
    SyscallRule("copy_file_range"),
    SyscallRule("ftruncate"),
    SyscallRule("truncate"),
    SyscallRule("fallocate"),
    SyscallRule("mmap", ((2, _PROT_WRITE), (3, _MAP_SHARED))),
)
NAMES = (
    SyscallRule("open", ((1, _CREATES_OR_TRUNCATES),)),
    SyscallRule("openat", ((2, _CREATES_OR_TRUNCATES),)),
    SyscallRule("openat2"),
    SyscallRule("creat"),
    SyscallRule("rename"),
    SyscallRule("renameat"),
    SyscallRule("renameat2"),
    SyscallRule("link"),
    SyscallRule("linkat"),
    SyscallRule("symlink"),
    SyscallRule("symlinkat"),
    SyscallRule("unlink"),
    SyscallRule("unlinkat"),
    SyscallRule("rmdir"),
    SyscallRule("mkdir"),
    SyscallRule("mkdirat"),
)
SYNC = SyscallRule("sync")
COMMAND_SYNCS = (SyscallRule("fsync"), SyscallRule("fdatasync"), SyscallRule("syncfs"), SYNC)
"""The calls by which a command on a node makes the node's writes durable."""
FREE_SPACE = (SyscallRule("statfs"), SyscallRule("fstatfs"))
"""Calls that query free space."""
FILES = (*WRITES, SUBMIT, *NAMES, SYNC, *FREE_SPACE)
WRITABLE_OPENS = (
    SyscallRule("open", ((1, _FOR_WRITING),)),
    SyscallRule("openat", ((2, _FOR_WRITING),)),
)
FILE_READS = tuple(map(SyscallRule, ("read", "readv", "pread64", "preadv", "preadv2")))

DESCRIPTORS = (
    SyscallRule("open"),
    SyscallRule("openat"),
    SyscallRule("openat2"),
    SyscallRule("creat"),
    SyscallRule("socket"),
    SyscallRule("accept"),
    SyscallRule("accept4"),
    SyscallRule("pipe2"),
    SyscallRule("dup"),
)
"""Calls that need a free descriptor."""
MEMORY = (
    SyscallRule("mmap", ((2, _PROT_WRITE), (3, _MAP_PRIVATE))),
    SyscallRule("brk"),
    SyscallRule("mremap"),
)
"""Calls that allocate private memory."""

READS = ("read", "readv", "recvfrom", "recvmsg")
MESSAGES = tuple(map(SyscallRule, ("sendto", "sendmsg", "listen", *READS)))
"""Calls that carry the messages of connections, in addition to `WRITES`."""

_ANY_BIT = 0xFFFF_FFFF
SQL_MESSAGES = (
    SyscallRule("recvfrom"),
    SyscallRule("sendto"),
    # MySQL uses this only for TLS, and never with the lowest descriptors.
    SyscallRule("write", ((0, _ANY_BIT & ~7),)),
)
"""Calls by which PostgreSQL and MySQL talk to their clients."""
FILE_LOCKS = (SyscallRule("fcntl", ((1, 4), (1, 2))), SyscallRule("fcntl", ((1, 4), (1, 32))))
"""Calls with the bits of F_SETLK or of F_OFD_SETLK."""
BINDS = (SyscallRule("bind"),)
CONNECTIONS = (
    SyscallRule("connect"),
    *BINDS,
    SyscallRule("sendto", ((4, _ANY_BIT),)),
    SyscallRule("sendmsg"),
)
"""Calls that take an address. Sends on a connected socket have none and are not intercepted."""
_CHANGES, _LOCK_EX = 0o3 | _CREATES_OR_TRUNCATES, 2
_OWNER_COMMANDS = 8
"""A bit that is set in the commands of `fcntl` that direct SIGIO, and in no frequent one."""
HANDLERS = (SyscallRule("rt_sigaction", ((1, _ANY_BIT),)),)
SIGNALS = (
    *HANDLERS,
    SyscallRule("setitimer"),
    SyscallRule("timer_settime"),
    SyscallRule("fcntl", ((1, _OWNER_COMMANDS),)),
)
"""Calls that install a handler, or set up a source of frequent signals."""
SHARING = (
    *SIGNALS,
    SyscallRule("open", ((1, _CHANGES),)),
    SyscallRule("openat", ((2, _CHANGES),)),
    *(each for each in NAMES if not each.when),
    *map(SyscallRule, ("truncate", "mknod", "mknodat", "chmod", "fchmodat", "bind", "connect")),
    *map(SyscallRule, ("mq_open", "io_uring_setup")),
    SyscallRule("flock", ((1, _LOCK_EX),)),
    *(SyscallRule(each, ((0, _ANY_BIT),)) for each in ("shmget", "semget", "msgget")),
)
"""Calls by which a program can reach something that a neighbour sees, and `SIGNALS`."""
NEW_NAMES = tuple(map(SyscallRule, ("rename", "renameat", "renameat2", "link", "linkat")))
"""Calls that fail between two mounts."""
_INTERNET = 2
"""A bit that is set in AF_INET and AF_INET6, and in few other families."""
SOCKETS = (SyscallRule("socket", ((0, _INTERNET),)),)
"""Calls that create an IPv4 or IPv6 socket."""


class PathUse(Enum):
    READ = auto()
    WRITE = auto()
    CREATE = auto()
    """The call fails if the path exists."""
    NAME = auto()
    """The call changes the path itself, and not what a link there leads to."""


_READ, _WRITE, _CREATE, _NAME = PathUse
PATH_CALLS: dict[str, tuple[tuple[int | None, int, PathUse], ...]] = {
    name: paths
    for names, paths in (
        ("open stat lstat access readlink chdir execve", ((None, 0, _READ),)),
        ("openat openat2 newfstatat statx faccessat faccessat2", ((0, 1, _READ),)),
        ("readlinkat execveat", ((0, 1, _READ),)),
        ("creat truncate chmod chown utime utimes setxattr", ((None, 0, _WRITE),)),
        ("fchmodat fchmodat2 fchownat utimensat futimesat", ((0, 1, _WRITE),)),
        ("mkdir mknod", ((None, 0, _CREATE),)),
        ("mkdirat mknodat", ((0, 1, _CREATE),)),
        ("removexattr", ((None, 0, _WRITE),)),
        ("unlink rmdir lchown lsetxattr lremovexattr", ((None, 0, _NAME),)),
        ("unlinkat", ((0, 1, _NAME),)),
        ("rename", ((None, 0, _NAME), (None, 1, _NAME))),
        ("renameat renameat2", ((0, 1, _NAME), (2, 3, _NAME))),
        ("link", ((None, 0, _READ), (None, 1, _CREATE))),
        ("linkat", ((0, 1, _READ), (2, 3, _CREATE))),
        ("symlink", ((None, 1, _CREATE),)),
        ("symlinkat", ((1, 2, _CREATE),)),
    )
    for name in names.split()
}
"""For each path of a call: the index of its directory's descriptor, its own index, and its use."""
ACCESSES = (
    *map(SyscallRule, (*PATH_CALLS, "getdents", "getdents64", "io_uring_setup")),
    *map(SyscallRule, ("mount", "umount2", "sethostname")),
    *CONNECTIONS,
)
"""Calls by which a program learns about the world around it, or changes it."""
CHANGES = (
    SyscallRule("open", ((1, _CHANGES),)),
    SyscallRule("openat", ((2, _CHANGES),)),
    *(SyscallRule(name) for name, paths in PATH_CALLS.items() if paths[-1][2] is not _READ),
    *map(SyscallRule, ("openat2", "bind", "fchmod", "fchown", "fsetxattr", "fremovexattr")),
)
"""Calls that change a file, or that open it for writing."""
CONFINEMENT = (*CHANGES, *HANDLERS)

ARCHITECTURES = {
    "x86_64": Architecture(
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
            "pread64": 17, "preadv": 295, "preadv2": 327, "io_getevents": 208, "io_pgetevents": 333,
            "read": 0, "readv": 19, "recvfrom": 45, "recvmsg": 47, "listen": 50,
            "stat": 4, "lstat": 6, "newfstatat": 262, "statx": 332, "access": 21,
            "faccessat": 269, "faccessat2": 439, "readlink": 89, "readlinkat": 267, "chdir": 80,
            "execve": 59, "execveat": 322, "fchmodat2": 452,
            "chown": 92, "lchown": 94, "fchownat": 260, "utime": 132, "utimes": 235,
            "utimensat": 280, "futimesat": 261, "setxattr": 188,
            "lsetxattr": 189, "mount": 165, "umount2": 166, "sethostname": 170,
            "getdents": 78, "getdents64": 217,
            "mknod": 133, "mknodat": 259, "chmod": 90, "fchmodat": 268,
            "shmget": 29, "semget": 64, "msgget": 68, "mq_open": 240, "flock": 73,
            "rt_sigaction": 13, "setitimer": 38, "timer_settime": 223, "fcntl": 72,
            "fchmod": 91, "fchown": 93, "fsetxattr": 190,
            "removexattr": 197, "lremovexattr": 198, "fremovexattr": 199,
        },
    ),
    "aarch64": Architecture(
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
            "pread64": 67, "preadv": 69, "preadv2": 286, "io_getevents": 4, "io_pgetevents": 292,
            "read": 63, "readv": 65, "recvfrom": 207, "recvmsg": 212, "listen": 201,
            "newfstatat": 79, "statx": 291, "faccessat": 48, "faccessat2": 439, "readlinkat": 78,
            "chdir": 49, "execve": 221, "execveat": 281, "fchmodat2": 452,
            "fchownat": 54, "utimensat": 88, "setxattr": 5, "lsetxattr": 6,
            "mount": 40, "umount2": 39, "sethostname": 161, "getdents64": 61,
            "mknodat": 33, "fchmodat": 53, "shmget": 194, "semget": 190, "msgget": 186,
            "mq_open": 180, "flock": 32,
            "rt_sigaction": 134, "setitimer": 103, "timer_settime": 110, "fcntl": 25,
            "fchmod": 52, "fchown": 55, "fsetxattr": 7,
            "removexattr": 14, "lremovexattr": 15, "fremovexattr": 16,
        },
    ),
}  # fmt: skip


def calls_for(what: Mapping[str, Any] | None) -> tuple[SyscallRule, ...]:
    """Return the calls to intercept; see `HostFaultInjector.watch`."""
    requested = what or {}
    return (
        *((*SYNCS, *SYNCED_WRITES, SUBMIT, *COLLECTS, *RINGS) if "syncs" in requested else ()),
        *(FILES if "data" in requested else ()),
        *(WRITABLE_OPENS if "writable_opens" in requested else ()),
        *(FILE_READS if "file_reads" in requested else ()),
        *(COMMAND_SYNCS if "command_syncs" in requested else ()),
        *(ACCESSES if "accesses" in requested else ()),
        *(MESSAGES if "steps" in requested else ()),
        *(SQL_MESSAGES if requested.get("statements", {}).get("sockets") else ()),
        *(FILE_LOCKS if "statements" in requested else ()),
        *(DESCRIPTORS if "exhaust_files" in requested else ()),
        *(MEMORY if "limit_memory" in requested else ()),
    )


def architecture() -> Architecture:
    """Return the table of this host's architecture. Raises OSError if it is not supported."""
    if (found := ARCHITECTURES.get(platform.machine())) is None:
        raise OSError(errno.ENOSYS, f"the architecture {platform.machine()} is not supported")
    return found


def numbers(watched: tuple[SyscallRule, ...]) -> dict[int, str]:
    """Return the names of the calls that exist on this architecture, by number."""
    known = architecture().numbers
    return {known[one.call]: one.call for one in watched if one.call in known}
