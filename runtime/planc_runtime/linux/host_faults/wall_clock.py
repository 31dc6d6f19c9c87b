"""The wall clock fault for all processes of a node, including those that start later."""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Iterable

from planc_runtime.linux.host_faults.vdso_patch import Clock, Unpatchable
from planc_runtime.linux.process import process_tree, procfs

Words = tuple[int, int, int]
"""The base, rate and offset of a clock; see `vdso_code`."""
RIGHT: Words = (0, 0, 0)

_LOOKING = 0.25
"""The interval in seconds at which newly executed programs are found."""
_STOPPING = 5.0
_TICK = 0.0002


class TreeClock:
    def __init__(self, root: int | None = None) -> None:
        self._root = os.getpid() if root is None else root
        self._words = RIGHT
        self._looked = 0.0

    def set(self, words: Words) -> dict[str, object]:
        """Set the clock of all processes. Return the values read back and the failures."""
        self._words = words
        return self._spread()

    def patience(self) -> float | None:
        if self._words == RIGHT:
            return None
        return max(0.0, self._looked + _LOOKING - time.monotonic())

    def tick(self) -> None:
        """Set the clock of the programs that were executed since the last scan."""
        if self.patience() == 0.0:
            self._spread()

    def hold(self, pid: int, words: Words) -> None:
        """Set the clock of a program that is stopped before its first instruction."""
        self._words = words
        tell(pid, words, stopped=True)

    def _spread(self) -> dict[str, object]:
        told: dict[int, Words] = {}
        refused: dict[int, str] = {}
        for process in procfs.descendants(self._root):
            try:
                told[process.pid] = tell(process.pid, self._words)
            except Unpatchable as trouble:
                if procfs.read(process.pid) is not None:
                    refused[process.pid] = str(trouble)
        self._looked = time.monotonic()
        return {"pids": list(told), "read": list(told.values()), "refused": list(refused.values())}


def tell(pid: int, words: Words, *, stopped: bool = False) -> Words:
    """Set the clock of one process and return the parameters read back from its memory."""
    clock = Clock(pid)
    try:
        if not clock.patched:
            if words == RIGHT:
                return RIGHT
            if stopped:
                clock.patch()
            else:
                _patch_running(clock)
        if clock.words() != words:
            clock.set(*words)
        return clock.words()
    finally:
        clock.close()


def _patch_running(clock: Clock) -> None:
    """Patch a running process. It is stopped briefly, when no thread is in the patched code."""
    held = procfs.is_stopped(clock.pid)
    deadline = time.monotonic() + _STOPPING
    while True:
        process_tree.send(clock.pid, signal.SIGSTOP)
        while not procfs.is_stopped(clock.pid) and time.monotonic() < deadline:
            time.sleep(_TICK)
        try:
            if not procfs.is_stopped(clock.pid):
                raise Unpatchable(f"pid {clock.pid} does not stop")
            if not _stands_in(clock.pid, clock.entries):
                clock.patch()
                return
        finally:
            if not held:
                process_tree.send(clock.pid, signal.SIGCONT)
        if held or time.monotonic() > deadline:
            raise Unpatchable(f"pid {clock.pid} is stopped inside the code to be patched")
        time.sleep(_TICK)


def _stands_in(pid: int, places: Iterable[range]) -> bool:
    """Return whether the instruction pointer of any thread is in one of the ranges."""
    for thread in os.listdir(f"/proc/{pid}/task"):
        try:
            with open(f"/proc/{pid}/task/{thread}/syscall") as file:
                where = file.read().split()[-1]
        except OSError:
            # Some kernels lack this file. The risk is then four bytes among millions.
            continue
        if where.startswith("0x") and any(int(where, 16) in place for place in places):
            return True
    return False
