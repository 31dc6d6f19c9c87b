"""The CPUs, memory and descriptors that this process has."""

import functools
import os
import sys
import threading
import time
from contextlib import suppress
lazy import resource

TICKS_PER_SECOND = 100
"""USER_HZ, the unit of the times in Linux's /proc."""
_MACOS_OPEN_MAX = 10_240
"""The largest limit on descriptors that every version of macOS accepts (setrlimit(2))."""
_LINUX_OPEN_MAX = 1 << 20
"""The hard limit can be a billion, and some programs close every possible descriptor."""


def usable_cpus() -> set[int]:
    """Return the numbers of the CPUs on which this process may run."""
    if sys.platform == "linux":
        return os.sched_getaffinity(0)
    return set(range(os.cpu_count() or 1))


def idle_cpus() -> int:
    """Return how many CPUs this process could fill at this instant, including its own.

    Its parent does not count, because a command only prepares the report while its session runs.
    """
    with suppress(OSError, ValueError, IndexError):
        runnable = int(_text("/proc/loadavg").split()[3].partition("/")[0])
        runnable -= stat_fields(os.getppid())[0] == "R"
        count = min(len(usable_cpus()), (os.cpu_count() or 1) - (runnable - 1))
        with suppress(OSError, ValueError):
            quota, period = map(int, _text("/sys/fs/cgroup/cpu.max").split())
            count = min(count, quota // period)
        return max(1, count)
    return 1


def is_working(thread: threading.Thread) -> bool:
    """Return whether a thread of this process is known to compute, or to wait for a disk."""
    try:
        return stat_fields(f"self/task/{thread.native_id}")[0] in "RD"
    except OSError:
        return False


def stat_fields(entry: int | str) -> list[str]:
    """Return the fields of /proc/ENTRY/stat from the third on, the state. Raises OSError."""
    with open(f"/proc/{entry}/stat", "rb") as file:
        # The program's name is in parentheses, and can itself contain spaces and parentheses.
        return file.read().rpartition(b")")[2].decode().split()


def _text(path: str) -> str:
    with open(path, encoding="utf-8", errors="replace") as file:
        return file.read()


def seconds_since_boot() -> float:
    if sys.platform == "linux":
        return time.clock_gettime(time.CLOCK_BOOTTIME)
    return time.monotonic()


def resident_mebibytes() -> float:
    """Return the resident memory of this process in MiB, or 0 if the system does not report it.

    macOS reports the peak, so memory that was freed and is used again is not counted twice.
    """
    if sys.platform == "linux":
        try:
            with open("/proc/self/statm", "rb", buffering=0) as file:
                return int(file.read().split()[1]) * os.sysconf("SC_PAGE_SIZE") / (1 << 20)
        except OSError, ValueError, IndexError:
            return 0.0
    elif sys.platform == "darwin":
        # Unlike Linux, macOS counts bytes here (getrusage(2)).
        return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / (1 << 20)
    else:
        return 0.0


def allow_many_descriptors() -> None:
    """Raise the usual soft limit of 256 or 1024 descriptors, which many clients exceed."""
    if sys.platform != "win32":
        original_descriptor_limit()
        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        most = _MACOS_OPEN_MAX if sys.platform == "darwin" else _LINUX_OPEN_MAX
        wanted = most if hard == resource.RLIM_INFINITY else min(hard, most)
        if 0 <= soft < wanted:
            with suppress(OSError, ValueError):  # Most scenarios need few descriptors.
                resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, hard))


@functools.cache
def original_descriptor_limit() -> int | None:
    """Return the user's soft limit. Nodes keep it, because a higher one could hide their leaks."""
    if sys.platform == "win32":
        return None
    return resource.getrlimit(resource.RLIMIT_NOFILE)[0]
