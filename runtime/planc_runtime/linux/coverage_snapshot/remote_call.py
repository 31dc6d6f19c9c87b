"""Calling of a function without arguments inside another process, as a debugger does.

The function returns to address 0. The resulting fault ends the call, and the process never sees it.
"""

import ctypes
import signal
import time
from collections.abc import Sequence
from dataclasses import dataclass
from typing import BinaryIO

from planc_runtime.linux.coverage_snapshot import call_conventions, tracing
from planc_runtime.linux.process import libc

_GET_REGISTERS, _SET_REGISTERS = 0x4204, 0x4205
_GENERAL_REGISTERS = 1


def call(pid: int, functions: Sequence[int], deadline: float, *, only_if_waiting: bool) -> bool:
    """Run functions on the main thread of a process, and return whether all of them returned.

    With `only_if_waiting`, the thread must be in a system call, where a call cannot disturb it.
    """
    return tracing.as_tracer(lambda: _call_traced(pid, functions, deadline, only_if_waiting))


def _call_traced(pid: int, functions: Sequence[int], deadline: float, only_waiting: bool) -> bool:
    if (convention := call_conventions.of_this_host()) is None:
        return False
    tracing.attach(pid)
    with open(f"/proc/{pid}/mem", "r+b", buffering=0) as memory:
        thread = _Thread(pid, convention, memory)
        saved = thread.interrupt(deadline)
        while only_waiting and not convention.is_in_system_call(saved, memory):
            tracing.resume(pid)
            time.sleep(tracing.POLL_INTERVAL)
            saved = thread.interrupt(deadline)
        try:
            for function in functions:
                thread.run(function, saved.copy(), deadline)
        except TimeoutError:
            thread.interrupt(deadline + 1)
            return False
        finally:
            thread.transfer(_SET_REGISTERS, saved)
            libc.end_trace(pid)
    return True


@dataclass(frozen=True)
class _Thread:
    pid: int
    convention: call_conventions.Convention
    memory: BinaryIO

    def run(self, function: int, registers: list[int], deadline: float) -> None:
        self.convention.prepare_call(registers, self.memory)
        registers[self.convention.instruction] = function
        self.transfer(_SET_REGISTERS, registers)
        tracing.resume(self.pid)
        while _wait(self.pid, deadline) != signal.SIGSEGV:
            tracing.resume(self.pid)
        if self.transfer(_GET_REGISTERS)[self.convention.instruction]:
            raise OSError("the function has crashed")

    def interrupt(self, deadline: float) -> list[int]:
        if time.monotonic() > deadline:
            raise TimeoutError
        tracing.interrupt(self.pid)
        _wait(self.pid, deadline + 1)
        return self.transfer(_GET_REGISTERS)

    def transfer(self, request: int, values: Sequence[int] = ()) -> list[int]:
        """Read or write the registers, and return them."""
        registers = (ctypes.c_uint64 * self.convention.count)(*values)
        vector = (ctypes.c_uint64 * 2)(ctypes.addressof(registers), ctypes.sizeof(registers))
        libc.ptrace(request, self.pid, ctypes.addressof(vector), _GENERAL_REGISTERS)
        return list(registers)


def _wait(pid: int, deadline: float) -> int:
    """Wait until the traced thread stops, and return the signal that stopped it."""
    while (number := tracing.poll(pid)) is None:
        if time.monotonic() > deadline:
            raise TimeoutError
        time.sleep(tracing.POLL_INTERVAL)
    return number
