"""The last error that the kernel has given to C code, which no simulated call overwrites."""

import ctypes
from collections.abc import Container
from functools import cache
from typing import Any


def take_error(wanted: Container[int]) -> int | None:
    """Return this thread's last real error if it is one of some, and then forget it."""
    locate = _errno_location()
    current = ctypes.c_int() if locate is None else locate().contents
    # With `use_errno`, ctypes moves the error to a copy of its own.
    found = next((each for each in (current.value, ctypes.get_errno()) if each in wanted), None)
    if found is not None:
        current.value = 0
        ctypes.set_errno(0)
    return found


@cache
def _errno_location() -> Any:
    libc = ctypes.PyDLL(None)
    locate = getattr(libc, "__errno_location", None) or getattr(libc, "__error", None)
    if locate is not None:
        locate.restype = ctypes.POINTER(ctypes.c_int)
    return locate
