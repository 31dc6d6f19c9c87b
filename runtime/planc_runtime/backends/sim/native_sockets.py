"""Detection of sockets that C code has opened on the real network, outside the simulator.

Python's sockets are never really bound or connected during a simulation. A new descriptor with a
real local port therefore belongs to C code. So does an error that only the real network produces.
"""

from __future__ import annotations

import ctypes
import socket
from functools import cache
from os import listdir
from typing import Any

from planc_runtime.errors import NotSupported
from planc_vocabulary.platform_support import ON_LOCAL
from planc_vocabulary.system_calls.descriptors import OWN_DESCRIPTORS, address_family

HELP = f"sockets that C code creates are not simulated, so run the plan with {ON_LOCAL}"


def refusal(node: str | None) -> NotSupported:
    where = "a node" if node is None else f"node {node!r}"
    return NotSupported("sim", f"use a socket of C code in {where}", help=HELP)


def is_real_error(text: str) -> bool:
    """Return whether a node's output has the real kernel's error for a simulated address."""
    return " assign requested address" in text or "Network is unreachable" in text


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
