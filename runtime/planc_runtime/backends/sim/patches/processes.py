"""Patches that give simulated processes their own pids, host names and signals."""

import asyncio
import os
import platform
import signal
import sys
from contextvars import copy_context
from typing import Any

from planc_runtime.backends.sim.halt_errors import ProcessGone
from planc_runtime.backends.sim.patches.patcher import Patches, per_process
from planc_runtime.backends.sim.processes.current_process import PROCESS
from planc_runtime.backends.sim.processes.process import Process

_HOST = os.uname()
_ARCHITECTURE = (f"{sys.maxsize.bit_length() + 1}bit", "ELF")
"""The result of `platform.architecture`, which would run the program `file`."""


def apply(patches: Patches) -> None:
    for module, name, simulated in (
        (os, "getpid", lambda process: process.pid),
        (os, "uname", _uname),
        (platform, "uname", _platform),
        (platform, "architecture", lambda process, *_, **__: _ARCHITECTURE),
        (os, "kill", _kill),
        (os, "_exit", _exit),
        (os, "abort", _abort),
        (signal, "signal", _signal),
        (signal, "getsignal", _getsignal),
        (signal, "raise_signal", _raise_signal),
        (os, "getloadavg", lambda process: (0.0, 0.0, 0.0)),
        (os, "times", _times),
        (os, "_clearenv", lambda process: None),  # `os.environ.clear()`
        (os, "putenv", _ignore_putenv),
        (os, "unsetenv", _ignore_putenv),
    ):
        if real := getattr(module, name, None):
            patches.function(module, name, per_process(real, simulated, nodes_only=True))
    patches.function(asyncio, "as_completed", _as_completed(asyncio.as_completed))
    _run_worker_threads_by_the_loop(patches)


def _ignore_putenv(process: Process, name: Any, value: Any = None) -> None:
    """Do nothing. A node's variables exist only in its `os.environ`, so C code cannot see them."""


def _uname(process: Process) -> os.uname_result:
    system, _, release, version, host = _HOST
    return os.uname_result((system, process.host.name, release, version, host))


def _platform(process: Process) -> platform.uname_result:
    """Implement `platform.uname`. The real one caches globally and runs a program for
    `processor`.
    """
    found = platform.uname_result(*_uname(process))
    vars(found)["processor"] = ""
    return found


def _kill(process: Process, pid: int, number: int) -> None:
    if pid not in (process.pid, 0):
        raise ProcessLookupError(3, "No such process")
    if number:
        _raise_signal(process, number)


def _times(process: Process) -> os.times_result:
    return os.times_result((process.now(), 0.0, 0.0, 0.0, process.monotonic()))


def _exit(process: Process, status: int) -> None:
    process.exit(status & 0xFF)
    raise ProcessGone


def _abort(process: Process) -> None:
    process.exit(-signal.SIGABRT)
    raise ProcessGone


def _raise_signal(process: Process, number: int) -> None:
    process.deliver(int(number))
    if process.dead:
        raise ProcessGone


def _signal(process: Process, signalnum: int, handler: Any) -> Any:
    before = _getsignal(process, signalnum)
    process.handlers[int(signalnum)] = handler
    if callable(handler):
        process.signals[int(signalnum)] = lambda: process.run(handler, int(signalnum), None)
    elif handler == signal.SIG_IGN:
        process.signals[int(signalnum)] = lambda: None
    else:
        process.signals.pop(int(signalnum), None)
    return before


def _getsignal(process: Process, signalnum: int) -> Any:
    return process.handlers.get(int(signalnum), signal.SIG_DFL)


def _as_completed(real: Any) -> Any:
    """Wrap `as_completed`, which would start bare coroutines in the order of their addresses."""

    def simulated(process: Process, fs: Any, **keywords: Any) -> Any:
        return real([asyncio.ensure_future(each) for each in fs], **keywords)

    return per_process(real, simulated)


def _run_worker_threads_by_the_loop(patches: Patches) -> None:
    """Route anyio's worker threads, which run Starlette's sync handlers, through the loop."""

    def patch(module: Any) -> None:
        backend = module.AsyncIOBackend
        real = vars(backend)["run_sync_in_worker_thread"].__func__

        async def run_sync(cls: Any, func: Any, args: Any, *rest: Any, **keywords: Any) -> Any:
            if PROCESS.get() is None:
                return await real(cls, func, args, *rest, **keywords)
            run = copy_context().run
            return await asyncio.get_running_loop().run_in_executor(None, run, func, *args)

        patches.set(backend, "run_sync_in_worker_thread", classmethod(run_sync))

    patches.when_imported("anyio._backends._asyncio", patch)
