"""Patches that refuse a node whatever would run outside the simulator's control.

Code in another process, a raw thread or another interpreter would read the host's clock and
survive a crash. The standard library starts all of these through a few functions in C, which are
replaced here, so that no library on top of them needs a patch.
"""

import _interpreters
import _posixsubprocess
import _thread
import ctypes
import os
import signal
import subprocess
from functools import wraps
from typing import Any

from planc_runtime.backends.sim.patches.patcher import Patches, per_process
from planc_runtime.backends.sim.processes.native_execution import HELP, StartedByPython
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.backends.sim.unsupported import raise_unsupported, unsupported_function

_SUBPROCESS = "start a subprocess"
_FORK = "fork"
_RAW_THREAD = "start a thread without `threading.Thread`"
_REAL_SIGNALS = "send or await a signal through the kernel"
_THREAD_LIMIT = "OMP_NUM_THREADS"

_PRIMITIVES = (
    (_SUBPROCESS, os, ("system", "posix_spawn", "posix_spawnp")),
    (_SUBPROCESS, _posixsubprocess, ("fork_exec",)),
    (_FORK, os, ("fork", "forkpty")),
    ("replace its program", os, ("execv", "execve")),
    (_RAW_THREAD, _thread, ("start_new", "start_new_thread", "start_joinable_thread")),
    ("start another interpreter", _interpreters, ("create",)),
    (_REAL_SIGNALS, os, ("killpg",)),
    (_REAL_SIGNALS, _thread, ("interrupt_main",)),
    (_REAL_SIGNALS, signal, ("pthread_kill", "pidfd_send_signal")),
    (_REAL_SIGNALS, signal, ("sigwait", "sigwaitinfo", "sigtimedwait")),
)
_C_FUNCTIONS = frozenset({
    "clone", "daemon", "execl", "execle", "execlp", "execv", "execve", "execvp", "execvpe", "fork",
    "forkpty", "popen", "posix_spawn", "posix_spawnp", "pthread_create", "system", "thrd_create",
    "vfork",
})  # fmt: skip


def apply(patches: Patches) -> None:
    for what, module, names in _PRIMITIVES:
        for name in names:
            if real := getattr(module, name, None):
                allowed = _noting_process(real) if what in (_SUBPROCESS, _FORK) else real
                patches.function(module, name, _refused(allowed, what))
    _keep_numeric_libraries_serial(patches)
    patches.function(signal, "alarm", _timer(signal.alarm, 0))
    patches.function(signal, "setitimer", _timer(signal.setitimer, 1))
    patches.set(ctypes.CDLL, "__getitem__", _look_up(ctypes.CDLL.__getitem__))
    # These prepare pipes and sockets first, which could fail before they reach a primitive.
    patches.set(subprocess.Popen, "__init__", _refused(subprocess.Popen.__init__, _SUBPROCESS))

    def refuse_start(module: Any) -> None:
        patches.set(module.BaseProcess, "start", _refused(module.BaseProcess.start, _SUBPROCESS))

    patches.when_imported("multiprocessing.process", refuse_start)


def _keep_numeric_libraries_serial(patches: Patches) -> None:
    """Otherwise, the mere import of NumPy starts a pool of threads."""
    if _THREAD_LIMIT not in os.environ:
        os.putenv(_THREAD_LIMIT, "1")
        patches.undo(os.unsetenv, _THREAD_LIMIT)


def _noting_process(real: Any) -> Any:
    """Wrap a function with which the scenario's own code may start a process."""

    def start(*args: Any, **keywords: Any) -> Any:
        result = real(*args, **keywords)
        # The status that `system` returns is no id, but it also records that there was a child.
        StartedByPython.processes.add(result[0] if isinstance(result, tuple) else result)
        return result

    return start


def _refused(real: Any, what: str) -> Any:
    return per_process(real, unsupported_function(what, HELP), nodes_only=True)


def _timer(real: Any, position: int) -> Any:
    """Wrap a function that sets a real timer, unless its argument at `position` is zero."""

    def simulated(process: Process, *args: Any) -> Any:
        if args[position]:
            raise_unsupported(process, "set a timer that sends a signal", HELP)
        return (0.0, 0.0) if position else 0

    return per_process(real, simulated, nodes_only=True)


def _look_up(real: Any) -> Any:
    def simulated(process: Process, self: ctypes.CDLL, name: Any) -> Any:
        function = real(self, name)
        if name in _C_FUNCTIONS:
            raise_unsupported(process, f"use {name}() through ctypes", HELP)
        return function

    return wraps(real)(per_process(real, simulated, nodes_only=True))
