"""Counter of the writes that take space on a full disk, because planc cannot refuse them.

The kernel reports the error of `io_submit` in a later event, and that of a mapped page as a signal.
planc can fake neither, so such a write makes the fault indeterminate.
"""

import contextlib
import os
from collections import Counter

from planc_runtime.backend_support.disk_errors import DiskErrors
from planc_runtime.linux.syscalls.caller_state import Caller
from planc_runtime.linux.syscalls.submitted_requests import submitted_requests

WAYS = {"submitted": "`io_submit`", "mapped": "a file that is mapped into memory"}
"""The name of each counter, and what its writes go through."""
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
        for request in submitted_requests(caller, arguments):
            descriptor = request.descriptor
            if request.writes and caller.target(descriptor).startswith(self._prefixes):
                size = caller.stat(descriptor).st_size
                start = size if caller.cursor(descriptor).appends else request.offset
                self._counts["submitted"] += start + request.length(caller) > size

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
