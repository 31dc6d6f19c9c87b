"""Reader of the requests of an intercepted `io_submit`."""

import struct
from collections.abc import Iterator
from typing import NamedTuple

from planc_runtime.backend_support.disk_errors import Access
from planc_runtime.linux.syscalls.caller_state import Caller

_LAYOUT = struct.Struct("=Q4xIH2xIQQq8xII")
"""The fields of a struct iocb that `SubmittedRequest` has."""
_READ, _WRITE, _FSYNC, _FDATASYNC, _READ_VECTORS, _WRITE_VECTORS = 0, 1, 2, 3, 7, 8
_RWF_SYNCS, _RWF_APPEND = 2 | 4, 0x10
_HAS_EVENTFD = 1
_MOST_REQUESTS = 65_536


class SubmittedRequest(NamedTuple):
    address: int
    data: int
    """The value that the program gets back in the event."""
    flags: int
    opcode: int
    descriptor: int
    buffer: int
    size: int
    """The length of the buffer, or the number of vectors."""
    offset: int
    options: int
    result_descriptor: int

    @property
    def writes(self) -> bool:
        return self.opcode in (_WRITE, _WRITE_VECTORS)

    @property
    def syncs(self) -> bool:
        is_synced_write = self.writes and bool(self.flags & _RWF_SYNCS)
        return is_synced_write or self.opcode in (_FSYNC, _FDATASYNC)

    @property
    def appends(self) -> bool:
        return bool(self.flags & _RWF_APPEND)

    @property
    def accesses(self) -> list[Access]:
        reads = self.opcode in (_READ, _READ_VECTORS)
        made = {Access.READ: reads, Access.WRITE: self.writes, Access.SYNC: self.syncs}
        return [access for access, is_made in made.items() if is_made]

    @property
    def eventfd(self) -> int | None:
        """The descriptor that announces the event, if the request has one."""
        return self.result_descriptor if self.options & _HAS_EVENTFD else None

    def length(self, caller: Caller) -> int:
        if self.opcode == _WRITE_VECTORS:
            return caller.vector_length(self.buffer, self.size)
        return self.size


def submitted_requests(caller: Caller, arguments: tuple[int, ...]) -> Iterator[SubmittedRequest]:
    """Raises OSError."""
    _, count, pointers = arguments[:3]
    for place in range(min(count, _MOST_REQUESTS)):
        address = caller.number(pointers + 8 * place) or 0
        request = caller.memory(address, _LAYOUT.size)
        if len(request) < _LAYOUT.size:
            return
        yield SubmittedRequest(address, *_LAYOUT.unpack(request))
