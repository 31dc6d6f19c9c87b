"""Real-time watchdog that ends a simulation whose node code never yields.

Code that computes forever, or that blocks in a way that the simulator does not model, stops virtual
time, so no timeout of the plan would fire. A thread periodically checks for progress. If there is
none, a signal makes the main thread inspect the running callback. If the same node callback runs
for too long, the scenario ends with an error that names the line.
"""

from __future__ import annotations

import ctypes
import signal
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from time import monotonic
from types import CodeType, FrameType
from typing import Any

from planc_runtime.backends.sim.event_loop import SimLoop
from planc_runtime.backends.sim.halt_errors import ProcessGone, Stalled, program_line
from planc_runtime.backends.sim.process import PROCESS, Process

CALLBACK_TIMEOUT = 20.0
"""Real seconds that one callback of a node may take."""
CHECK_INTERVAL = 1.0
"""Real seconds between two checks."""

_SIGNAL_OFFSET = 3
"""Offset of the signal from SIGRTMAX. Other libraries use the first and last real-time signals."""


class Watchdog:
    def __init__(self, loop: SimLoop) -> None:
        self._loop = loop
        self._finished = threading.Event()
        self._callback: Any = None
        self._since = 0.0
        self._main = threading.get_ident()
        self._signal = signal.SIGRTMAX - _SIGNAL_OFFSET
        self._places: tuple[CodeType, ...] = (
            SimLoop._run_once.__code__,
            SimLoop.run_callback.__code__,
        )

    @contextmanager
    def watching(self) -> Iterator[None]:
        """Watch the main thread. Other threads cannot receive signals, so they run unwatched."""
        if threading.current_thread() is not threading.main_thread():
            yield
            return
        before = signal.signal(self._signal, self._inspect)
        thread = threading.Thread(target=self._watch, name="planc-watchdog", daemon=True)
        thread.start()
        try:
            yield
        finally:
            self._finished.set()
            thread.join()
            signal.signal(self._signal, before)

    def _watch(self) -> None:
        seen = None
        while not self._finished.wait(CHECK_INTERVAL):
            now = self._loop.progress()
            if now == seen:
                signal.pthread_kill(self._main, self._signal)
            seen = now

    def _inspect(self, number: int, frame: FrameType | None) -> None:
        """Inspect the main thread, and raise ProcessGone in it if one callback has run too long."""
        callback = self._running(frame)
        if callback is not self._callback:
            self._callback, self._since = callback, monotonic()
        process = PROCESS.get()
        if process is self._loop.kernel:
            process = self._loop.active
        if callback is None or process is None or not process.is_node:
            return
        if _is_debugged(frame):
            self._callback = None
        elif monotonic() - self._since >= CALLBACK_TIMEOUT:
            self._end(process, frame)

    def _running(self, frame: FrameType | None) -> Any:
        while frame is not None:
            if frame.f_code in self._places:
                return frame.f_locals.get("handle")
            frame = frame.f_back
        return None

    def _end(self, process: Process, frame: FrameType | None) -> None:
        worker = process.threads.running
        if worker is not None:
            frame = sys._current_frames().get(worker.real)
            worker.lost = True
            ctypes.pythonapi.PyThreadState_SetAsyncExc(
                ctypes.c_ulong(worker.real), ctypes.py_object(ProcessGone)
            )
        self._loop.halt(Stalled(process.name, program_line(frame), CALLBACK_TIMEOUT))
        raise ProcessGone


def _is_debugged(frame: FrameType | None) -> bool:
    """Return whether a debugger is on the stack, in which case long pauses are expected."""
    while frame is not None:
        if frame.f_globals.get("__name__") in ("bdb", "pdb", "pydevd"):
            return True
        frame = frame.f_back
    return False
