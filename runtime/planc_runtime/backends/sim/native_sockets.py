"""Detection of sockets that C code has opened on the real network, outside the simulator.

Python's sockets are never really bound or connected during a simulation. A new descriptor with a
real local port therefore belongs to C code. So does an error that only the real network produces.
"""

from __future__ import annotations

import ctypes
import socket
import sys
from functools import cache
from os import listdir, readlink
from typing import Any

from planc_runtime.errors import NotSupported

HELP = "sockets that C code creates are not simulated, so run the plan with --on local"
_DESCRIPTORS = "/proc/self/fd"


def refusal(node: str | None) -> NotSupported:
    where = "a node" if node is None else f"node {node!r}"
    return NotSupported("sim", f"use a socket of C code in {where}", help=HELP)


def is_real_error(text: str) -> bool:
    """Return whether a node's output has the real kernel's error for a simulated address."""
    return "Cannot assign requested address" in text or "Network is unreachable" in text


@cache
def _getsockname() -> Any:
    return ctypes.PyDLL(None).getsockname


def has_real_port(number: int) -> bool:
    """Return whether a descriptor is a TCP or UDP socket that is really bound or connected."""
    address = ctypes.create_string_buffer(128)
    if _getsockname()(number, address, ctypes.byref(ctypes.c_uint32(len(address)))):
        return False
    family = int.from_bytes(address.raw[:2], sys.byteorder)
    return family in (socket.AF_INET, socket.AF_INET6) and address.raw[2:4] != b"\0\0"


def real_sockets() -> set[str]:
    """Return the identities of this process's sockets on the real network."""
    found = set()
    try:
        for name in listdir(_DESCRIPTORS):
            if has_real_port(int(name)):
                found.add(readlink(f"{_DESCRIPTORS}/{name}"))
    except OSError:
        pass
    return found
