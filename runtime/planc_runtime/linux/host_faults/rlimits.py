"""Setter of the file descriptor and memory rlimits of running processes, which verifies each
change.
"""

import os
import resource
from typing import NamedTuple

FILES = resource.RLIMIT_NOFILE
MEMORY = resource.RLIMIT_DATA


class Limit(NamedTuple):
    soft: int
    hard: int


class Limits:
    """One kind of resource limit on the processes of a node, with the original values."""

    def __init__(self, kind: int) -> None:
        self._kind = kind
        self._before: dict[int, Limit] = {}

    def lower(self, pid: int, soft: int) -> Limit:
        """Lower the soft limit, keep the hard limit, and return the limit as read back."""
        current = read(pid, self._kind)
        before = self._before.setdefault(pid, current)
        soft = soft if before.soft == resource.RLIM_INFINITY else min(soft, before.soft)
        _prlimit(pid, self._kind, (soft, before.hard))
        return read(pid, self._kind)

    def restore(self, pid: int, parent: int) -> Limit | None:
        """Restore a limit. A child that inherited the low limit gets its parent's original one."""
        before = self._before.get(pid) or self._before.get(parent)
        if before is None:
            return None
        self._before.setdefault(pid, before)
        _prlimit(pid, self._kind, (before.soft, before.hard))
        return read(pid, self._kind)

    def forget(self) -> None:
        self._before.clear()


def read(pid: int, kind: int) -> Limit:
    return Limit(*_prlimit(pid, kind))


def _prlimit(pid: int, kind: int, *limits: tuple[int, int]) -> tuple[int, int]:
    """Call prlimit. Without CAP_SYS_RESOURCE, root needs the real uid and gid of the process."""
    try:
        return resource.prlimit(pid, kind, *limits)
    except PermissionError:
        if os.geteuid() != 0:
            raise
    with open(f"/proc/{pid}/status", errors="replace") as status:
        uid, gid = (int(line.split()[1]) for line in status if line.startswith(("Uid:", "Gid:")))
    own_uid, own_gid = os.getuid(), os.getgid()
    os.setresgid(gid, -1, -1)
    os.setresuid(uid, -1, -1)
    try:
        return resource.prlimit(pid, kind, *limits)
    finally:
        os.setresuid(own_uid, -1, -1)
        os.setresgid(own_gid, -1, -1)


def lowest_free_descriptor(pid: int) -> int:
    """Return the number that the next open would get."""
    used = {int(name) for name in os.listdir(f"/proc/{pid}/fd")}
    return next(number for number in range(len(used) + 1) if number not in used)


def private_memory(pid: int) -> int:
    """Return the bytes that count against the memory limit: private writable mappings."""
    with open(f"/proc/{pid}/status") as status:
        for line in status:
            if line.startswith("VmData:"):
                return int(line.split()[1]) * 1024
    return 0
