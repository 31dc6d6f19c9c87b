"""Calling of a function without arguments inside another process, as a debugger does.

The function returns to address 0. The resulting fault ends the call, and the process never sees it.
"""

from __future__ import annotations

import ctypes
import platform
import signal
import time
from collections.abc import Sequence

from planc_runtime.linux.coverage_snapshot import tracing
from planc_runtime.linux.process import libc

IS_SUPPORTED = platform.machine() == "x86_64"

_GET_REGISTERS, _SET_REGISTERS = 12, 13
_Registers = ctypes.c_uint64 * 27
_SYSTEM_CALL, _INSTRUCTION, _STACK = 15, 16, 19
"""Positions in the kernel's `user_regs_struct`."""
_NO_SYSTEM_CALL = 2**64 - 1
_RED_ZONE = 256


def call(pid: int, functions: Sequence[int], deadline: float, *, only_if_waiting: bool) -> bool:
    """Run functions on the main thread of a process, and return whether all of them returned.

    With `only_if_waiting`, the thread must be in a system call, where a call cannot disturb it.
    """
    return tracing.as_tracer(lambda: _call_traced(pid, functions, deadline, only_if_waiting))


def _call_traced(pid: int, functions: Sequence[int], deadline: float, only_waiting: bool) -> bool:
    tracing.attach(pid)
    saved = _interrupt(pid, deadline)
    while only_waiting and saved[_SYSTEM_CALL] == _NO_SYSTEM_CALL:
        tracing.resume(pid)
        time.sleep(tracing.POLL_INTERVAL)
        saved = _interrupt(pid, deadline)
    try:
        for function in functions:
            _run(pid, function, saved, deadline)
    except TimeoutError:
        _interrupt(pid, deadline + 1)
        return False
    finally:
        libc.ptrace(_SET_REGISTERS, pid, ctypes.addressof(saved))
        libc.end_trace(pid)
    return True


def _run(pid: int, function: int, saved: ctypes.Array[ctypes.c_uint64], deadline: float) -> None:
    registers = _Registers(*saved)
    registers[_STACK] = (saved[_STACK] - _RED_ZONE & -16) - 8
    registers[_INSTRUCTION] = function
    # Otherwise the kernel would restart the interrupted system call at the new address.
    registers[_SYSTEM_CALL] = _NO_SYSTEM_CALL
    with open(f"/proc/{pid}/mem", "r+b", buffering=0) as memory:
        memory.seek(registers[_STACK])
        memory.write(bytes(8))
    libc.ptrace(_SET_REGISTERS, pid, ctypes.addressof(registers))
    tracing.resume(pid)
    while _wait(pid, deadline) != signal.SIGSEGV:
        tracing.resume(pid)
    if _registers(pid)[_INSTRUCTION]:
        raise OSError("the function has crashed")


def _interrupt(pid: int, deadline: float) -> ctypes.Array[ctypes.c_uint64]:
    if time.monotonic() > deadline:
        raise TimeoutError
    tracing.interrupt(pid)
    _wait(pid, deadline + 1)
    return _registers(pid)


def _registers(pid: int) -> ctypes.Array[ctypes.c_uint64]:
    registers = _Registers()
    libc.ptrace(_GET_REGISTERS, pid, ctypes.addressof(registers))
    return registers


def _wait(pid: int, deadline: float) -> int:
    """Wait until the traced thread stops, and return the signal that stopped it."""
    while (number := tracing.poll(pid)) is None:
        if time.monotonic() > deadline:
            raise TimeoutError
        time.sleep(tracing.POLL_INTERVAL)
    return number
