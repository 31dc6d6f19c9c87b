"""Detector of calls that have failed with EINTR only because planc intercepts them.

Until a call is received, a signal interrupts it. The kernel starts it again unless the handler
lacks SA_RESTART, and programs do not expect that error of `rename` or `mkdir`.
"""

import os
from contextlib import suppress

from planc_runtime.linux.sharing.signals import may_interrupt_work
from planc_runtime.linux.syscalls import syscall_sets
from planc_runtime.linux.syscalls.seccomp import Call


class InterruptionWatch:
    def __init__(self) -> None:
        self._installs = syscall_sets.numbers(syscall_sets.HANDLERS)
        self._next_id: int | None = None
        self._programs: set[str] = set()
        """Those that have such a handler. A fork inherits it, so a process's id would not do."""

    def interrupted_program(self, call: Call) -> str | None:
        """Observe each call. Return its program if the previous one may have failed there."""
        # The kernel numbers the calls, and drops one that is interrupted before it is received.
        has_gap, self._next_id = self._next_id not in (None, call.id), call.id + 1
        with suppress(OSError, OverflowError):
            if has_gap and (program := _program_of(call)) in self._programs:
                return program
            if call.number in self._installs and may_interrupt_work(call.arguments, call.thread):
                self._programs.add(_program_of(call))
        return None


def _program_of(call: Call) -> str:
    return os.readlink(f"/proc/{call.thread}/exe")
