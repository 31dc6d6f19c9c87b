"""Pdb wrapper that attaches to the terminal even if the output of the pytest process is redirected.

`planc run` uses the terminal for its progress display. On request it hands the terminal to the
session until the session ends. A session that is started with pytest directly already has it.
"""

import contextvars
import os
import pdb
import threading
from collections.abc import Callable
from contextlib import suppress
from types import FrameType
from typing import Any, TextIO

from planc_host.forked_call import in_parent
from planc_host.system_calls.processes import is_in_foreground
from planc_runtime.session.request import TERMINAL_VARIABLE
lazy from planc_runtime.session.lanes import leave_lane

_HANDOVER_TIMEOUT = 10.0
"""Seconds to wait for the terminal."""
_POLL_INTERVAL = 0.01
_SKIPPED_MODULES = ("planc_runtime.*", "asyncio", "asyncio.*", "contextlib")
"""The modules that the debugger steps over."""


class DebuggerState:
    """The debugger's state in this process. The pytest plug-in sets `request_terminal`."""

    request_terminal: Callable[[], None] | None = None
    inspected: bool = False
    """True once the debugger has stopped at a failure in this session."""


def terminal() -> tuple[TextIO, TextIO] | None:
    """Acquire the terminal and return its reader and writer, or None if there is none."""
    leave_lane()
    # The workers of pytest-xdist would all use the terminal at once.
    if "PYTEST_XDIST_WORKER" in os.environ:
        return None
    try:
        descriptor = os.open("/dev/tty", os.O_RDWR)
    except OSError:
        return None
    if not _acquire_foreground(descriptor):
        os.close(descriptor)
        return None
    writer = open(descriptor, "w", buffering=1, encoding="utf-8")  # noqa: SIM115
    return open(os.dup(descriptor), encoding="utf-8", errors="replace"), writer


def _acquire_foreground(descriptor: int) -> bool:
    """Request the terminal if necessary, and return whether this process is in its foreground."""
    with suppress(OSError):
        if is_in_foreground(descriptor):
            return True
        if os.environ.get(TERMINAL_VARIABLE) and DebuggerState.request_terminal is not None:
            in_parent(_request_terminal)
            # No signal announces the move to the foreground, so this polls.
            for _ in range(int(_HANDOVER_TIMEOUT / _POLL_INTERVAL)):
                if is_in_foreground(descriptor):
                    return True
                threading.Event().wait(_POLL_INTERVAL)
    return False


def _request_terminal() -> None:
    assert DebuggerState.request_terminal is not None
    DebuggerState.request_terminal()


def _note_inspection() -> None:
    DebuggerState.inspected = True


class Debugger(pdb.Pdb):
    """Pdb, except that `q` ends the whole run as Ctrl-C does."""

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
        """End the run on Ctrl-D."""
        self.message("")
        return self.do_quit(arg)


def stop(frame: FrameType, message: str, streams: tuple[TextIO, TextIO]) -> None:
    """Stop at the next line of a frame, and talk through the streams of `terminal`.

    The caller must return immediately, because the debugger steps into whatever it calls next.
    """
    debugger = Debugger(*streams)
    debugger.message(message)
    debugger.set_trace(frame)


def inspect_frame(frame: FrameType, message: str) -> bool:
    """Open the debugger on a frame and then continue. Return False if there is no terminal."""
    # In the context of a simulated scenario, files and time are simulated too.
    found = contextvars.Context().run(terminal)
    if found is None:
        return False
    debugger = Debugger(*found)
    debugger.message(message)
    debugger.reset()
    in_parent(_note_inspection)
    debugger.interaction(frame, None)
    return True
