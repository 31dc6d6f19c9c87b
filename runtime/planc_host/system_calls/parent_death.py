"""The signal that Linux sends to a process when its parent exits."""

import ctypes
import os

from planc_host.system_calls.processes import KILL

_PR_SET_PDEATHSIG = 1
_libc = ctypes.CDLL(None, use_errno=True)


def die_with_parent(number: int = KILL) -> None:
    """Request a signal when the parent thread exits. The setting survives exec but not fork."""
    if _libc.prctl(_PR_SET_PDEATHSIG, number, 0, 0, 0) < 0:
        code = ctypes.get_errno()
        raise OSError(code, os.strerror(code))
