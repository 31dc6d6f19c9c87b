"""Patch that makes `breakpoint()` open a debugger in simulated code while virtual time is
stopped.
"""

import os
import pdb
import sys
from collections.abc import Callable
from typing import Any

from planc_runtime.backends.sim.halt_errors import program_line
from planc_runtime.backends.sim.patches.patcher import Patches
from planc_runtime.backends.sim.processes.current_process import PROCESS, outside_simulation
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.session.debugger import stop, terminal


def apply(patches: Patches) -> None:
    patches.set(sys, "breakpointhook", _stopping(sys.breakpointhook))
    patches.set(pdb, "set_trace", _stopping(pdb.set_trace))


def _stopping(real: Callable[..., Any]) -> Callable[..., Any]:
    def set_trace(*args: Any, **keywords: Any) -> Any:
        process = PROCESS.get()
        if process is None:
            return real(*args, **keywords)
        if os.environ.get("PYTHONBREAKPOINT") == "0":
            return None
        frame = sys._getframe(1)
        if (streams := outside_simulation(terminal)) is None:
            return _skip(process, frame)
        text = f"planc: {process.name} at {process.now():.6f} s, virtual time is stopped"
        return stop(frame, f"{text}; c continues, q ends the run", streams)

    return set_trace


def _skip(process: Process, frame: Any) -> None:
    """Report, once per line, a breakpoint that was skipped because there is no terminal."""
    notice = f"{process.name} skipped the breakpoint at {program_line(frame)}: there is no terminal"
    if notice not in process.loop.background.remarks:
        process.loop.background.remarks.append(notice)
        process.log_text(f"planc: {notice}\n")
