"""Detection of threads and processes that C code has started, outside the simulator.

They would read the host's clock and survive a crash. No patch sees their start, so the kernel's
lists are compared with what Python has started. Only Linux has these lists.
"""

import os
import sys
import threading
from typing import ClassVar

from planc_host.platform_support import ON_LOCAL
from planc_host.system_calls.resources import stat_fields
from planc_runtime.backends.sim.processes.current_process import outside_simulation
from planc_runtime.errors import NotSupported
lazy from planc_runtime.linux.process import procfs

HELP = f"run the plan with {ON_LOCAL}, where nodes are real processes"
_THREADS = "/proc/self/task"


class StartedByPython:
    """The kernel's ids of what Python code has started since the simulation began."""

    threads: ClassVar[set[int]] = set()
    processes: ClassVar[set[int]] = set()


class NativeExecution:
    """A watch over one simulation."""

    def __init__(self) -> None:
        StartedByPython.threads.clear()
        StartedByPython.processes.clear()
        self._has_lists = os.path.exists(f"{_THREADS}/{threading.get_native_id()}")
        if self._has_lists:
            self._threads, self._children = _threads(), _children()
            self._faults = _page_faults_of_children()

    def refusal(self) -> NotSupported | None:
        """Return the reason to refuse the run, if C code has started anything."""
        if self._has_lists and (what := outside_simulation(self._started)):
            return NotSupported("sim", f"run a {what} that C code has started", help=HELP)
        return None

    def _started(self) -> str | None:
        if _threads() - self._threads - StartedByPython.threads:
            return "thread"
        if _children() - self._children - StartedByPython.processes:
            return "process"
        # A daemon is nobody's child, but this process has waited for the one that started it.
        has_waited = _page_faults_of_children() != self._faults
        is_explained = self._children or StartedByPython.processes
        return "process" if has_waited and not is_explained else None


def _page_faults_of_children() -> int:
    """Return a count that grows whenever this process has waited for a child."""
    return int(stat_fields("self")[8])


def _threads() -> set[int]:
    return set(map(int, os.listdir(_THREADS)))


def _children() -> set[int]:
    """Return the children of this process, including those that nobody has waited for yet."""
    assert sys.platform == "linux"
    try:
        os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOHANG | os.WNOWAIT)
    except ChildProcessError:
        # The usual case needs no search of all processes.
        return set()
    return procfs.all_children(os.getpid())
