"""Counter of the writes that take space on a full disk, because planc cannot refuse them.

The kernel reports the error of `io_submit` in a later event, and that of a mapped page as a signal.
planc can fake neither, so such a write makes the fault indeterminate.
"""

import contextlib
import os
import struct
from collections import Counter
from collections.abc import Iterator

from planc_runtime.backend_support.disk_errors import DiskErrors
from planc_runtime.linux.syscalls.caller_state import Caller

WAYS = {"submitted": "`io_submit`", "mapped": "a file that is mapped into memory"}
"""The name of each counter, and what its writes go through."""
_REQUEST = struct.Struct("=16xH2xIQQq")
"""The opcode, descriptor, buffer, length and offset in a struct iocb."""
_WRITE, _WRITE_VECTORS = 1, 8
_MOST_REQUESTS = 65_536
_BLOCK = 512


class BypassingWrites:
    """`prefixes` are the directories of the node's disk, each with a final slash."""

    def __init__(self, errors: DiskErrors, prefixes: tuple[str, ...]) -> None:
        self._errors = errors
        self._prefixes = prefixes
        self._counts = Counter[str]()
        self._allocated: dict[str, int] = {}
        """The bytes that each mapped file occupied at the last look."""

    def counts(self) -> dict[str, int]:
        self.look_at_mappings()
        return dict(self._counts)

    def note_submission(self, caller: Caller, arguments: tuple[int, ...]) -> None:
        """Count the requests of an `io_submit` that a full disk would refuse. Raises OSError."""
        if not self._errors.affects_writes:
            return
        for descriptor, offset, length in _submitted_writes(caller, arguments):
            if caller.target(descriptor).startswith(self._prefixes):
                size = caller.stat(descriptor).st_size
                start = size if caller.cursor(descriptor).appends else offset
                self._counts["submitted"] += start + length > size

    def note_mapping(self, path: str, status: os.stat_result) -> None:
        self._allocated.setdefault(path, status.st_blocks * _BLOCK)

    def look_at_mappings(self) -> None:
        """Count the mapped files whose holes were filled. Call this before the errors change."""
        mapped, self._allocated = self._allocated, {}
        for path, before in mapped.items():
            with contextlib.suppress(OSError):
                status = os.stat(path)
                now = self._allocated[path] = status.st_blocks * _BLOCK
                # A file without holes can still gain blocks for its metadata.
                if self._errors.full and before < min(now, status.st_size):
                    self._counts["mapped"] += 1


def _submitted_writes(caller: Caller, arguments: tuple[int, ...]) -> Iterator[tuple[int, int, int]]:
    """Yield the descriptor, offset and length of each write."""
    _, count, pointers = arguments[:3]
    for place in range(min(count, _MOST_REQUESTS)):
        request = caller.memory(caller.number(pointers + 8 * place) or 0, _REQUEST.size)
        if len(request) < _REQUEST.size:
            return
        opcode, descriptor, buffer, length, offset = _REQUEST.unpack(request)
        if opcode == _WRITE:
            yield descriptor, offset, length
        elif opcode == _WRITE_VECTORS:
            yield descriptor, offset, caller.vector_length(buffer, length)
