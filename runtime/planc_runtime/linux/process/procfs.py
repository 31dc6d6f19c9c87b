"""Readers for /proc: process trees, process states, resource usage and listening sockets.

Parents come from the stat file of every process, because many kernels are built without the faster
`children` file. psutil cannot replace this module: the supervisors that use it run without
site-packages, and psutil reads neither the states of threads nor the sockets of another network.
"""

import contextlib
import ipaddress
import os
import sys
from collections.abc import Iterator, Sequence, Set
from typing import NamedTuple

from planc_host.system_calls.resources import stat_fields

GONE = frozenset("ZXx")
"""States of a process that will never run again."""
STOPPED = frozenset("Tt")


class Process(NamedTuple):
    pid: int
    parent: int
    group: int
    state: str
    started: int = 0
    """Clock ticks since boot. With the pid, it identifies a process."""


def read(pid: int | str) -> Process | None:
    """Return the entry of a process, or None if it does not exist."""
    return _stat(int(pid), pid)


def descendants(root: int) -> list[Process]:
    """List the live descendants of `root`, parents before children, without `root` itself."""
    children: dict[int, list[Process]] = {}
    for process in _all():
        children.setdefault(process.parent, []).append(process)
    found: list[Process] = []
    generation = [root]
    while generation:
        next_generation = [*children.get(parent, ()) for parent in generation]
        found += [process for process in next_generation if process.state not in GONE]
        generation = [process.pid for process in next_generation]
    return found


def children(pid: int) -> list[int]:
    """List the children of a process's main thread, without the slow search of `descendants`."""
    try:
        with open(f"/proc/{pid}/task/{pid}/children") as file:
            return [int(each) for each in file.read().split()]
    except OSError:
        return []


def all_pids() -> set[int]:
    return {int(name) for name in os.listdir("/proc") if name.isdigit()}


def all_children(parent: int, besides: Set[int] = frozenset()) -> set[int]:
    """Return the children of all threads of a process, also those that have exited."""
    return {process.pid for process in _all(besides) if process.parent == parent}


def is_gone(pid: int, started: int | None = None) -> bool:
    """Return whether a process has exited. With `started`, a reused pid is recognized too."""
    process = read(pid)
    return process is None or started not in (None, process.started) or process.state in GONE


def is_stopped(pid: int) -> bool:
    """Return whether every thread of a process is stopped. A process that has exited counts."""
    try:
        threads = os.listdir(f"/proc/{pid}/task")
    except OSError:
        return True
    states = [_stat(int(thread), f"{pid}/task/{thread}") for thread in threads]
    return all(entry is None or entry.state in STOPPED | GONE for entry in states)


def usage(pids: Sequence[int]) -> dict[str, float]:
    """Measure the processes of one node together; see `HasProbes`."""
    return {
        "memory": sum(map(resident_bytes, pids)),
        "files": sum(map(open_files, pids)),
        "cpu": sum(map(cpu_seconds, pids)),
        "processes": len(pids),
        "threads": sum(map(thread_count, pids)),
    }


def cpu_seconds(pid: int) -> float:
    """Return the CPU time of a process, with that of the children that it has waited for."""
    try:
        with open(f"/proc/{pid}/stat", "rb") as file:
            fields = file.read().rpartition(b")")[2].split()
    except OSError:
        return 0.0
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")


def resident_bytes(pid: int) -> int:
    try:
        with open(f"/proc/{pid}/statm", "rb") as file:
            pages = int(file.read().split()[1])
    except OSError, IndexError:
        return 0
    return pages * os.sysconf("SC_PAGE_SIZE")


def open_files(pid: int) -> int:
    try:
        return len(os.listdir(f"/proc/{pid}/fd"))
    except OSError:
        return 0


def thread_count(pid: int) -> int:
    try:
        return len(os.listdir(f"/proc/{pid}/task"))
    except OSError:
        return 0


def listening(pid: int) -> list[str]:
    """List the sorted TCP endpoints on which a process listens, as `address:port`."""
    own = _sockets(pid)
    return sorted({endpoint for inode, endpoint in listeners(pid).items() if inode in own})


def listeners(pid: int | str) -> dict[str, str]:
    """Return the endpoints of all listening TCP sockets in a process's network, by inode."""
    found: dict[str, str] = {}
    for table, size in (("tcp", 4), ("tcp6", 16)):
        try:
            with open(f"/proc/{pid}/net/{table}") as file:
                rows = [line.split() for line in file.readlines()[1:]]
        except OSError:
            continue
        found |= {row[9]: _endpoint(row[1], size) for row in rows if row[3] == "0A"}
    return found


def holder_of(inodes: set[str]) -> int | None:
    """Return a process that has one of these sockets open, or None if none is accessible."""
    return next((each.pid for each in _all() if inodes & _sockets(each.pid).keys()), None)


def tcp_sockets(pid: int) -> set[str]:
    """Return the inodes of the TCP sockets that a process has open.

    The tables in /proc/net omit a connection that was reset, although its socket may have leaked.
    """
    found = set()
    for inode, path in _sockets(pid).items():
        with contextlib.suppress(OSError):
            if os.getxattr(path, "system.sockprotoname").startswith((b"TCP", b"MPTCP")):
                found.add(inode)
    return found


def connection_count(pids: Sequence[int]) -> int:
    """Count the TCP sockets of one node's processes that do not listen, a shared one once."""
    held = {inode for pid in pids for inode in tcp_sockets(pid)}
    return len(held - listeners(pids[0]).keys()) if held else 0


def _sockets(pid: int) -> dict[str, str]:
    """Return the paths of the sockets that a process has open, by inode."""
    found = {}
    with contextlib.suppress(OSError):
        for name in os.listdir(f"/proc/{pid}/fd"):
            with contextlib.suppress(OSError):
                target = os.readlink(path := f"/proc/{pid}/fd/{name}")
                if target.startswith("socket:["):
                    found[target.removeprefix("socket:[").removesuffix("]")] = path
    return found


def _endpoint(text: str, size: int) -> str:
    """Convert an endpoint from the kernel's hexadecimal format to `address:port`."""
    address, _, port = text.partition(":")
    raw = bytes.fromhex(address)
    step = -1 if sys.byteorder == "little" else 1
    ordered = b"".join(raw[place : place + 4][::step] for place in range(0, size, 4))
    found = ipaddress.ip_address(ordered)
    # A dual-stack socket that is bound to an IPv4 address listens only on that address.
    name = getattr(found, "ipv4_mapped", None) or found
    return f"[{name}]:{int(port, 16)}" if name.version == 6 else f"{name}:{int(port, 16)}"


def command_line(pid: int) -> str:
    try:
        with open(f"/proc/{pid}/cmdline", "rb") as file:
            return file.read().replace(b"\0", b" ").decode(errors="replace").strip()
    except OSError:
        return ""


def _all(besides: Set[int] = frozenset()) -> Iterator[Process]:
    return filter(None, map(read, sorted(all_pids() - besides)))


def _stat(pid: int, entry: int | str) -> Process | None:
    try:
        state, parent, group, *others = stat_fields(entry)
    except OSError:
        return None
    return Process(pid, int(parent), int(group), state, int(others[16]))
