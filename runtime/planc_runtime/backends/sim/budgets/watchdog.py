"""Watchdog that measures the CPU time and memory of nodes, and ends a callback that never returns.

Code that computes forever, or that blocks in a way that the simulator does not model, stops virtual
time, so no timeout of the plan would fire. A thread samples the running node and charges its usage
to the run's budget. If the budget is exceeded or no event runs, a signal makes the main thread
inspect the running callback.
"""

import _thread
import ctypes
import signal
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import Context
from os import times
from time import process_time, thread_time
from types import CodeType, FrameType
from typing import Any

from planc_host.system_calls.processes import spare_signal
from planc_host.system_calls.resources import is_working, resident_mebibytes
from planc_runtime.backends.sim.budgets.budget_meter import COMPUTATION_SHARE
from planc_runtime.backends.sim.halt_errors import ProcessGone, Stalled, busy_line
from planc_runtime.backends.sim.networking.native_sockets import real_sockets, refusal
from planc_runtime.backends.sim.processes.current_process import PROCESS
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.backends.sim.scheduling.event_loop import SimLoop
from planc_runtime.errors import PlancError

CALLBACK_TIMEOUT = 20.0
"""Real seconds for which one callback of a node may block without using the CPU."""
CHECK_INTERVAL = 0.05
"""Real seconds between two samples."""
_IDLE_CHECKS = 10
"""The number of samples without an event after which the running callback is inspected."""
_BLOCKED_SHARE = 0.01
"""A callback that gets less of a CPU is blocked. Even an overloaded host gives it more."""


class Watchdog:
    def __init__(self, loop: SimLoop, sockets: set[str]) -> None:
        self._loop = loop
        self._sockets = sockets
        """The real sockets that existed before the run."""
        self._finished = threading.Event()
        self._callback: Any = None
        self._since = self._cpu_since = 0.0
        """The real time and the CPU time at which `_callback` was first seen."""
        self._own_cpu = 0.0
        self._samples = 0
        self._exceeded: PlancError | None = None
        self._ignored: PlancError | None = None
        """Halts every attempt to cancel the scenario, until the backend abandons it."""
        self._main = threading.get_ident()
        self._signal = spare_signal()
        self._is_asked = False
        """Whether the main thread has yet to answer a request to inspect its callback."""
        self._places: tuple[CodeType, ...] = (
            SimLoop._run_callbacks.__code__,
            SimLoop.run_callback.__code__,
        )

    @contextmanager
    def watching(self) -> Iterator[None]:
        """Watch the main thread. Other threads cannot receive signals, so they run unwatched."""
        if threading.current_thread() is not threading.main_thread():
            yield
            return
        before = signal.signal(self._signal, self._inspect)
        thread = threading.Thread(
            target=Context().run, args=(self._watch,), name="planc-watchdog", daemon=True
        )
        thread.start()
        try:
            yield
        finally:
            self._finished.set()
            thread.join()
            signal.signal(self._signal, before)

    def _watch(self) -> None:
        loop, meter = self._loop, self._loop.budget
        samples, cpu, memory, idle = meter.samples, process_time(), resident_mebibytes(), 0
        while not self._finished.wait(CHECK_INTERVAL):
            process = loop.active
            place = self._place(process) if process is not None and process.is_node else None
            idle = idle + 1 if samples == meter.samples else 0
            spent, grown = process_time() - cpu, resident_mebibytes() - memory
            samples, cpu, memory = meter.samples, cpu + spent, memory + grown
            if place is None:
                meter.freed(max(0.0, -grown))
            elif self._exceeded is None:
                share = COMPUTATION_SHARE if idle else 1.0
                self._exceeded = meter.charge(spent * share, grown, place)
            if idle and idle % _IDLE_CHECKS == 0 and place and real_sockets() - self._sockets:
                self._exceeded = self._exceeded or refusal(place[0])
            is_due = self._exceeded is not None and (loop.halted is None or idle)
            if loop.user_code_timer and (error := loop.user_code_timer.ignored_cancellation()):
                self._ignored, is_due = error, True
            if is_due or self._is_asked or (idle and idle % _IDLE_CHECKS == 0):
                self._ask_main_thread()
            self._own_cpu = thread_time()

    def _ask_main_thread(self) -> None:
        """Make it call `_inspect`. Only a thread that is blocked gets a real signal.

        A real signal fails a system call that is at work with EINTR, such as a `rename` for
        which overlayfs copies the file.
        """
        if self._is_asked and not is_working(threading.main_thread()):
            signal.pthread_kill(self._main, self._signal)
        else:
            self._is_asked = True
            _thread.interrupt_main(self._signal)  # type: ignore[arg-type]

    def _place(self, process: Process) -> tuple[str, str]:
        """Return the name of a running node and its current line."""
        sim_thread = process.threads.running if process.has_threads else None
        frame = sys._current_frames().get(self._main if sim_thread is None else sim_thread.real)
        return process.name, busy_line(frame, stop=self._places)

    def _inspect(self, number: int, frame: FrameType | None) -> None:
        """Halt the run if it must end, and raise ProcessGone in a callback that does not return."""
        self._is_asked = False
        callback, cpu = self._running(frame), process_time() - self._own_cpu
        samples, self._samples = self._samples, self._loop.budget.samples
        is_new = callback is not self._callback or samples != self._samples
        if is_new:
            self._callback, self._since, self._cpu_since = callback, _real_time(), cpu
        if self._exceeded is not None and self._loop.halted is None:
            self._loop.halt(self._exceeded)
        if self._ignored is not None:
            self._loop.halt(self._ignored)
        process = PROCESS.get()
        if process is self._loop.kernel:
            process = self._loop.active
        if (timer := self._loop.user_code_timer) is not None:
            if is_new or callback is None or (process and process.is_node) or _is_debugged(frame):
                timer.restart()
            else:
                timer.inspect(frame, self._places, _real_time())
        if is_new or callback is None or process is None or not process.is_node:
            return
        waited, used = _real_time() - self._since, cpu - self._cpu_since
        if _is_debugged(frame):
            self._callback = None
        elif self._loop.halted is not None:
            self._end(process, self._loop.halted)
        elif used >= self._loop.budget.cpu.limit:
            self._end(process, self._loop.budget.endless_callback(self._place(process)))
        elif waited >= CALLBACK_TIMEOUT and used < waited * _BLOCKED_SHARE:
            self._end(process, Stalled(*self._place(process), waited))

    def _running(self, frame: FrameType | None) -> Any:
        while frame is not None:
            if frame.f_code in self._places:
                return frame.f_locals.get("handle")
            frame = frame.f_back
        return None

    def _end(self, process: Process, error: PlancError) -> None:
        sim_thread = process.threads.running
        if sim_thread is not None:
            sim_thread.lost = True
            ctypes.pythonapi.PyThreadState_SetAsyncExc(
                ctypes.c_ulong(sim_thread.real), ctypes.py_object(ProcessGone)
            )
        self._loop.halt(error)
        raise ProcessGone


def _real_time() -> float:
    """Read a clock that the tools which freeze the module `time` leave alone."""
    # The name was imported before the simulator replaced `os.times` for nodes.
    return times().elapsed


def _is_debugged(frame: FrameType | None) -> bool:
    """Return whether a debugger is on the stack, in which case long pauses are expected."""
    while frame is not None:
        if frame.f_globals.get("__name__") in ("bdb", "pdb", "pydevd"):
            return True
        frame = frame.f_back
    return False
