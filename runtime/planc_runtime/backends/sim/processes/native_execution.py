"""Detection of threads and processes that C code has started, outside the simulator.

They would read the host's clock and survive a crash. No patch sees their start, so the kernel's
lists are compared with what Python has started. Only Linux has these lists.
"""

import ctypes
import os
import sys
import threading
from collections.abc import Callable
from functools import partial
from typing import ClassVar

from planc_host.platform_support import ON_LOCAL
from planc_host.system_calls.resources import stat_fields
from planc_runtime.backends.sim.processes.current_process import outside_simulation
from planc_runtime.backends.sim.storage.real_filesystem import real
from planc_runtime.errors import NotSupported
lazy from planc_runtime.linux.process import procfs

HELP = f"run the plan with {ON_LOCAL}, where nodes are real processes"
_THREADS = "/proc/self/task"
_EMPTY_PATH, _LINKS = 0x1000, 0x4
"""AT_EMPTY_PATH and STATX_NLINK."""


class _Statx(ctypes.Structure):
    _fields_ = (
        ("before", ctypes.c_uint64 * 2),
        ("links", ctypes.c_uint32),
        ("after", ctypes.c_uint32 * 59),
    )


class StartedByPython:
    """The kernel's ids of what Python code has started since the simulation began."""

    threads: ClassVar[set[int]] = set()
    processes: ClassVar[set[int]] = set()


class NativeExecution:
    """A watch over one simulation."""

    def __init__(self) -> None:
        StartedByPython.threads.clear()
        StartedByPython.processes.clear()
        self._found: str | None = None
        self._has_lists = os.path.exists(f"{_THREADS}/{threading.get_native_id()}")
        self.status = _Statx()
        """That of the folder of the threads, which has a link for each."""
        self.read_status: Callable[[], int] = int
        """Refreshes `status`. On a host without lists, it does nothing."""
        self.links = 0
        """The links of that folder at the last look."""
        if self._has_lists:
            self._threads = _threads()
            self._earlier = procfs.all_pids() if _has_children() else set()
            """The processes of the host, if some of them were children before the simulation."""
            self._faults = _page_faults_of_children()
            self._descriptor = real.open(_THREADS, os.O_RDONLY)
            # `os.fstat` would release the GIL, and so attract all samples of the watchdog.
            if statx := getattr(ctypes.PyDLL(None), "statx", None):
                arguments = self._descriptor, b"", _EMPTY_PATH, _LINKS, ctypes.byref(self.status)
                self.read_status = partial(statx, *arguments)

    def look(self) -> None:
        """Remember what C code has started, because it may end before the run does."""
        if self._has_lists:
            self.links = self.status.links
            self._found = self._found or outside_simulation(self._started)

    def refusal(self) -> NotSupported | None:
        """Return the reason to refuse the run, if C code has started anything."""
        self.look()
        if self._found is None:
            return None
        return NotSupported("sim", f"run a {self._found} that C code has started", help=HELP)

    def close(self) -> None:
        if self._has_lists:
            real.close(self._descriptor)

    def _started(self) -> str | None:
        if _threads() - self._threads - StartedByPython.threads:
            return "thread"
        known = self._earlier | StartedByPython.processes
        if _has_children() and procfs.all_children(os.getpid(), besides=known):
            return "process"
        # A daemon is nobody's child, but this process has waited for the one that started it.
        has_waited = _page_faults_of_children() != self._faults
        return "process" if has_waited and not known else None


def _page_faults_of_children() -> int:
    """Return a count that grows whenever this process has waited for a child."""
    return int(stat_fields("self")[8])


def _threads() -> set[int]:
    return set(map(int, os.listdir(_THREADS)))


def _has_children() -> bool:
    """Also count those that nobody has waited for yet. This needs no search of all processes."""
    assert sys.platform == "linux"
    try:
        os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOHANG | os.WNOWAIT)
    except ChildProcessError:
        return False
    return True
