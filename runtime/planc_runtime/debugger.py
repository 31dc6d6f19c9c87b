"""A debugger at the terminal, wherever the output of the run itself goes.

`planc run` keeps the terminal for its own display; it lends it to the run that asks for it, until
that run has ended. Who runs pytest directly has it already.
"""

from __future__ import annotations

import contextvars
import os
import pdb
import threading
from collections.abc import Callable
from contextlib import suppress
from types import FrameType
from typing import Any, TextIO

from planc_runtime.request import TERMINAL_VARIABLE

_HANDOVER_TIMEOUT = 10.0
"""Seconds until the terminal must have been lent."""
_POLL_INTERVAL = 0.01
_SKIPPED_MODULES = ("planc_runtime.*", "asyncio", "asyncio.*", "contextlib")
"""Modules in which no step ends."""


class DebuggerState:
    """Whom to ask for the terminal; the plug-in of pytest says it."""

    request_terminal: Callable[[], None] | None = None
    inspected: bool = False
    """Whether somebody has looked around at a failure of this run."""


def terminal() -> tuple[TextIO, TextIO] | None:
    """Return the terminal, to read from and to write to, once it is ours; None without one."""
    # Without the context of a simulated node, in which files and time are simulated as well.
    return contextvars.Context().run(_terminal)


def _terminal() -> tuple[TextIO, TextIO] | None:
    # Workers of pytest-xdist would all speak at once.
    if "PYTEST_XDIST_WORKER" in os.environ:
        return None
    try:
        descriptor = os.open("/dev/tty", os.O_RDWR | os.O_CLOEXEC)
    except OSError:
        return None
    if not _acquire_foreground(descriptor):
        os.close(descriptor)
        return None
    writer = open(descriptor, "w", buffering=1, encoding="utf-8")  # noqa: SIM115
    return open(os.dup(descriptor), encoding="utf-8", errors="replace"), writer


def _acquire_foreground(descriptor: int) -> bool:
    """Say whether what is typed comes to us, after having asked for that."""
    with suppress(OSError):
        if os.tcgetpgrp(descriptor) == os.getpgrp():
            return True
        if os.environ.get(TERMINAL_VARIABLE) and DebuggerState.request_terminal is not None:
            DebuggerState.request_terminal()
            # Nobody tells a process that it has come to the foreground.
            for _ in range(int(_HANDOVER_TIMEOUT / _POLL_INTERVAL)):
                if os.tcgetpgrp(descriptor) == os.getpgrp():
                    return True
                threading.Event().wait(_POLL_INTERVAL)
    return False


class Debugger(pdb.Pdb):
    """Python's own debugger; `q` ends the run as Ctrl-C does, not just the code in view."""

    def __init__(self, reader: TextIO, writer: TextIO) -> None:
        super().__init__(stdin=reader, stdout=writer, skip=_SKIPPED_MODULES, nosigint=True)
        self._quit = False

    def interaction(self, *where: Any) -> None:
        super().interaction(*where)
        if self._quit:
            raise KeyboardInterrupt

    def do_quit(self, arg: str) -> bool | None:
        self._quit = True
        self.set_continue()
        return True

    do_q = do_exit = do_quit

    def do_EOF(self, arg: str) -> bool | None:
        """End the run as well: it is what Ctrl-D types."""
        self.message("")
        return self.do_quit(arg)


def stop(frame: FrameType, message: str) -> bool:
    """Stop at the next line of a frame; returns False where there is no terminal.

    The caller has to return at once: whatever it calls afterwards is stepped through.
    """
    found = terminal()
    if found is None:
        return False
    debugger = Debugger(*found)
    debugger.message(message)
    debugger.set_trace(frame)
    return True


def inspect_frame(frame: FrameType, message: str) -> bool:
    """Look around in a frame as it is, and go on; returns False where there is no terminal."""
    found = terminal()
    if found is None:
        return False
    debugger = Debugger(*found)
    debugger.message(message)
    debugger.reset()
    DebuggerState.inspected = True
    debugger.interaction(frame, None)
    return True
