"""Shared-memory table of the pairs of hosts whose traffic is currently dropped or refused.

A node supervisor must decide on every datagram and connection of its node, and the table lets it do
so without a request. Only the proxy server writes to it.
"""

import mmap
import os

from planc_runtime.linux.process.libc import memory_file

_SIDE = 256
"""Hosts are identified by the last octet of their address."""
SIZE = _SIDE * _SIDE
_CUT, _REFUSED = 1, 2


class PartitionTable:
    def __init__(self, descriptor: int, *, writable: bool = False) -> None:
        access = mmap.ACCESS_WRITE if writable else mmap.ACCESS_READ
        self._cells = mmap.mmap(descriptor, SIZE, access=access)

    def is_cut(self, source: int, target: int) -> bool:
        return bool(self._cells[source * _SIDE + target] & _CUT)

    def refuses(self, source: int, target: int) -> bool:
        return bool(self._cells[source * _SIDE + target] & _REFUSED)

    def set(self, source: int, target: int, cut: bool, refused: bool = False) -> None:
        self._cells[source * _SIDE + target] = _CUT * cut + _REFUSED * refused

    def close(self) -> None:
        self._cells.close()


def make() -> int:
    """Return a descriptor of an empty table."""
    descriptor = memory_file("planc-cuts")
    os.ftruncate(descriptor, SIZE)
    return descriptor


def number_of(address: str) -> int:
    """Return the number of a host, which is the last octet of its address."""
    return int(address.rpartition(".")[2])
