"""Reader of the requests of an intercepted `io_submit`."""

import struct
from collections.abc import Iterator
from typing import NamedTuple

from planc_runtime.linux.syscalls.caller_state import Caller

_LAYOUT = struct.Struct("=12xIH2xIQQq")
"""The fields of a struct iocb that `SubmittedRequest` has."""
_WRITE, _FSYNC, _FDATASYNC, _WRITE_VECTORS = 1, 2, 3, 8
_RWF_SYNCS = 2 | 4
_MOST_REQUESTS = 65_536


class SubmittedRequest(NamedTuple):
    flags: int
    opcode: int
    descriptor: int
    buffer: int
    size: int
    """The length of the buffer, or the number of vectors."""
    offset: int

    @property
    def writes(self) -> bool:
        return self.opcode in (_WRITE, _WRITE_VECTORS)

    @property
    def syncs(self) -> bool:
        is_synced_write = self.writes and bool(self.flags & _RWF_SYNCS)
        return is_synced_write or self.opcode in (_FSYNC, _FDATASYNC)

    def length(self, caller: Caller) -> int:
        if self.opcode == _WRITE_VECTORS:
            return caller.vector_length(self.buffer, self.size)
        return self.size


def submitted_requests(caller: Caller, arguments: tuple[int, ...]) -> Iterator[SubmittedRequest]:
    """Raises OSError."""
    _, count, pointers = arguments[:3]
    for place in range(min(count, _MOST_REQUESTS)):
        request = caller.memory(caller.number(pointers + 8 * place) or 0, _LAYOUT.size)
        if len(request) < _LAYOUT.size:
            return
        yield SubmittedRequest(*_LAYOUT.unpack(request))
