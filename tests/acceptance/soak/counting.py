"""Counts of the host resources that a run could leak."""

import os
import tempfile
import threading
from pathlib import Path

Counts = dict[str, int]
SHARED = frozenset({"mounts", "interfaces", "leased addresses"})
"""Resources that other programs on this host may also change."""


def counts(reports: Path, mark: str) -> Counts:
    """Count our resources and the shared ones.

    Only processes with our marker can be attributed to us. Mounts, interfaces and address leases
    are counted as far as this process can see them.
    """
    return {
        "processes with our mark": len(marked(mark)),
        "namespaces they are in": len(_namespaces(marked(mark))),
        "mounts": len(Path("/proc/self/mountinfo").read_text().splitlines()),
        "interfaces": len(os.listdir("/sys/class/net")),
        "temporary files": len(os.listdir(tempfile.gettempdir())),
        "leased addresses": Path("/proc/net/unix").read_text().count("@planc"),
        "descriptors": len(os.listdir("/proc/self/fd")),
        "threads": threading.active_count(),
        "files beside reports": len(set(os.listdir(reports)) - {"in", "out", "tmp"}),
    }


def marked(mark: str) -> list[int]:
    """Return the live processes that have the marker in their environment, except this one."""
    return [pid for pid in _pids() if _carries(pid, mark) and pid != os.getpid()]


def _carries(pid: int, mark: str) -> bool:
    try:
        return mark.encode() in Path(f"/proc/{pid}/environ").read_bytes()
    except OSError:
        return False


def _namespaces(pids: list[int]) -> set[str]:
    found = set()
    for pid in pids:
        for kind in ("net", "mnt", "user", "pid"):
            try:
                found.add(os.readlink(f"/proc/{pid}/ns/{kind}"))
            except OSError:
                continue
    own = {os.readlink(f"/proc/self/ns/{kind}") for kind in ("net", "mnt", "user", "pid")}
    return found - own


def _pids() -> list[int]:
    return [int(name) for name in os.listdir("/proc") if name.isdigit()]
