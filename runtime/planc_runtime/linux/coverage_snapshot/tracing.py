"""Control of single threads of another process through ptrace, while the others stand still."""

import os
import threading
from collections.abc import Callable
from contextlib import suppress

from planc_runtime.linux.process import libc

POLL_INTERVAL = 0.001
_CONTINUE, _SEIZE, _INTERRUPT = 7, 0x4206, 0x4207
_ALL_CHILDREN = 0x40000000


def as_tracer(work: Callable[[], bool]) -> bool:
    """Return the result of a function that traces threads, or False if it raises OSError.

    It runs in a thread of its own. When that ends, the kernel detaches the traced threads, whatever
    state they are in, and those of a stopped process stop again.
    """
    succeeded: list[bool] = []

    def run() -> None:
        with suppress(OSError):
            succeeded.append(work())

    thread = threading.Thread(target=run, name="planc coverage")
    thread.start()
    thread.join()
    return any(succeeded)


def attach(tid: int) -> None:
    libc.ptrace(_SEIZE, tid)


def interrupt(tid: int) -> None:
    libc.ptrace(_INTERRUPT, tid)


def resume(tid: int, number: int = 0) -> None:
    """Let a thread run on, and deliver a signal that it has stopped for."""
    libc.ptrace(_CONTINUE, tid, number)


def poll(tid: int) -> int | None:
    """Return the signal that a thread has newly stopped for, which is 0 for any other stop."""
    reported, status = os.waitpid(tid, os.WNOHANG | _ALL_CHILDREN)
    if reported and not os.WIFSTOPPED(status):
        raise ProcessLookupError
    if not reported:
        return None
    return 0 if status >> 16 else os.WSTOPSIG(status)
