"""The signals that Linux sends to a process when its parent exits, or closes a pipe."""

import ctypes
import os
import signal
lazy import fcntl

from planc_host.system_calls.processes import KILL

_PR_SET_PDEATHSIG = 1
_libc = ctypes.CDLL(None, use_errno=True)


def die_with_parent(number: int = KILL) -> None:
    """Request a signal when the parent thread exits. The setting survives exec but not fork."""
    if _libc.prctl(_PR_SET_PDEATHSIG, number, 0, 0, 0) < 0:
        code = ctypes.get_errno()
        raise OSError(code, os.strerror(code))


def die_soon_after_parent() -> None:
    """Let the kernel end this process 16 s after its parent thread has exited."""
    die_with_parent(_countdown_signal())


def die_soon_after_close(descriptor: int) -> None:
    """Let the kernel end this process 16 s after the other end of a silent pipe has closed."""
    fcntl.fcntl(descriptor, fcntl.F_SETSIG, _countdown_signal())
    fcntl.fcntl(descriptor, fcntl.F_SETOWN, os.getpid())
    fcntl.fcntl(descriptor, fcntl.F_SETFL, fcntl.fcntl(descriptor, fcntl.F_GETFL) | os.O_ASYNC)


def _countdown_signal() -> int:
    """Return a signal that sets a fatal alarm, even while one call of C code holds the GIL.

    No thread or handler of Python runs then, so the handler is C's `alarm` itself. It takes the
    number of the signal for its seconds, and SIGSTKFLT is 16 and has no other use.
    """
    _libc.signal(signal.SIGSTKFLT, _libc.alarm)
    return signal.SIGSTKFLT
