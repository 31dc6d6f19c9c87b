"""Detection of sockets that C code has opened on the real network, outside the simulator.

Python's sockets are never really bound or connected during a simulation. A new descriptor with a
real local port therefore belongs to C code. A socket that failed may be closed at once, but leaves
the kernel's error in `errno`, which no simulated call sets.

`errno` is read when a node logs, formats a traceback or exits. A socket that C code has closed
again goes unnoticed if it had no such error, or if the error was overwritten or stayed in a thread
that reports nothing.
"""

import ctypes
import errno
import socket
from functools import cache
from os import listdir
from typing import Any

from planc_host.platform_support import ON_LOCAL
from planc_host.system_calls.descriptors import OWN_DESCRIPTORS, address_family
from planc_runtime.errors import NotSupported

HELP = f"sockets that C code creates are not simulated, so run the plan with {ON_LOCAL}"
_ADDRESS_ERRORS = (errno.EADDRNOTAVAIL, errno.ENETUNREACH)
"""The real kernel's errors for a simulated address."""


def refusal(node: str | None) -> NotSupported:
    where = "a node" if node is None else f"node {node!r}"
    return NotSupported("sim", f"use a socket of C code in {where}", help=HELP)


def take_address_error() -> bool:
    """Return whether this thread's last real error was about an address, and forget it."""
    locate = _errno_location()
    current = ctypes.c_int() if locate is None else locate().contents
    # With `use_errno`, ctypes moves the error to a copy of its own.
    if current.value not in _ADDRESS_ERRORS and ctypes.get_errno() not in _ADDRESS_ERRORS:
        return False
    current.value = 0
    ctypes.set_errno(0)
    return True


@cache
def _errno_location() -> Any:
    libc = ctypes.PyDLL(None)
    locate = getattr(libc, "__errno_location", None) or getattr(libc, "__error", None)
    if locate is not None:
        locate.restype = ctypes.POINTER(ctypes.c_int)
    return locate


@cache
def _getsockname() -> Any:
    return ctypes.PyDLL(None).getsockname


def has_real_port(number: int) -> bool:
    """Return whether a descriptor is a TCP or UDP socket that is really bound or connected."""
    return _real_address(number) is not None


def _real_address(number: int) -> bytes | None:
    address = ctypes.create_string_buffer(128)
    if _getsockname()(number, address, ctypes.byref(ctypes.c_uint32(len(address)))):
        return None
    is_internet = address_family(address.raw) in (socket.AF_INET, socket.AF_INET6)
    return address.raw if is_internet and address.raw[2:4] != b"\0\0" else None


def real_sockets() -> set[str]:
    """Return the identities of this process's sockets on the real network."""
    found = set()
    try:
        for name in listdir(OWN_DESCRIPTORS):
            if (address := _real_address(int(name))) is not None:
                found.add(address.hex())
    except OSError:
        pass
    return found
