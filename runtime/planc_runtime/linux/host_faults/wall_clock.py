"""Fault that shifts the wall clock of all processes of a node, including those that start later.

A node that starts while its clock is wrong is patched before its first instruction. A program that
it executes later is patched within 250 ms, so a shorter-lived one can see the real time.
"""

import os
import signal
import time
from collections.abc import Iterable

from planc_host.polling import poll
from planc_runtime.linux.host_faults.vdso_patch import Clock, Unpatchable
from planc_runtime.linux.process import process_tree_signals, procfs

ClockParameters = tuple[int, int, int]
"""The base, rate and offset of a clock; see `vdso_code`."""
REAL_TIME: ClockParameters = (0, 0, 0)

_SCAN_INTERVAL = 0.25
"""The interval in seconds at which newly executed programs are found."""
_STOP_TIMEOUT = 5.0
_TICK = 0.0002


class TreeClock:
    def __init__(self, root: int | None = None) -> None:
        self._root = os.getpid() if root is None else root
        self._parameters = REAL_TIME
        self._scanned_at = 0.0

    def set(self, parameters: ClockParameters) -> dict[str, object]:
        """Set the clock of all processes. Return the values read back and the failures."""
        self._parameters = parameters
        return self._apply_to_all()

    def timeout(self) -> float | None:
        if self._parameters == REAL_TIME:
            return None
        return max(0.0, self._scanned_at + _SCAN_INTERVAL - time.monotonic())

    def tick(self) -> None:
        """Set the clock of the programs that were executed since the last scan."""
        if self.timeout() == 0.0:
            self._apply_to_all()

    def hold(self, pid: int, parameters: ClockParameters) -> None:
        """Set the clock of a program that is stopped before its first instruction."""
        self._parameters = parameters
        set_clock(pid, parameters, stopped=True)

    def _apply_to_all(self) -> dict[str, object]:
        read_back: dict[int, ClockParameters] = {}
        refused: dict[int, str] = {}
        for process in procfs.descendants(self._root):
            try:
                read_back[process.pid] = set_clock(process.pid, self._parameters)
            except Unpatchable as error:
                if procfs.read(process.pid) is not None:
                    refused[process.pid] = str(error)
        self._scanned_at = time.monotonic()
        return {
            "pids": list(read_back),
            "read": list(read_back.values()),
            "refused": list(refused.values()),
        }


def set_clock(pid: int, parameters: ClockParameters, *, stopped: bool = False) -> ClockParameters:
    """Set the clock of one process and return the parameters read back from its memory."""
    clock = Clock(pid)
    try:
        if not clock.patched:
            if parameters == REAL_TIME:
                return REAL_TIME
            if stopped:
                clock.patch()
            else:
                _patch_running(clock)
        if clock.parameters() != parameters:
            clock.set(*parameters)
        return clock.parameters()
    finally:
        clock.close()


def _patch_running(clock: Clock) -> None:
    """Patch a running process. It is stopped briefly, when no thread is in the patched code."""
    was_stopped = procfs.is_stopped(clock.pid)
    deadline = time.monotonic() + _STOP_TIMEOUT
    while True:
        process_tree_signals.send(clock.pid, signal.SIGSTOP)
        try:
            if not poll(lambda: procfs.is_stopped(clock.pid), deadline=deadline, every=_TICK):
                raise Unpatchable(f"pid {clock.pid} does not stop")
            if not _is_executing(clock.pid, clock.entries):
                clock.patch()
                return
        finally:
            if not was_stopped:
                process_tree_signals.send(clock.pid, signal.SIGCONT)
        if was_stopped or time.monotonic() > deadline:
            raise Unpatchable(f"pid {clock.pid} is stopped inside the code to be patched")
        time.sleep(_TICK)


def _is_executing(pid: int, ranges: Iterable[range]) -> bool:
    """Return whether the instruction pointer of any thread is in one of the ranges."""
    try:
        threads = os.listdir(f"/proc/{pid}/task")
    except OSError:
        raise Unpatchable(f"pid {pid} has exited") from None
    for thread in threads:
        try:
            with open(f"/proc/{pid}/task/{thread}/syscall") as file:
                instruction_pointer = file.read().split()[-1]
        except OSError, IndexError:
            # Some kernels lack this file. A thread is very unlikely to be in the four patched
            # bytes.
            continue
        if instruction_pointer.startswith("0x") and any(
            int(instruction_pointer, 16) in address_range for address_range in ranges
        ):
            return True
    return False
