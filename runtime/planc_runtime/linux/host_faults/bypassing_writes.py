"""Counter of the writes that take space on a full disk, because planc cannot refuse them.

The kernel reports the error of a mapped page as a signal, which planc cannot fake. Such a write
makes the fault indeterminate.
"""

import contextlib
import os
from collections import Counter

from planc_runtime.backend_support.disk_errors import DiskErrors

MAPPED = "mapped"
_BLOCK = 512


class BypassingWrites:
    def __init__(self, errors: DiskErrors) -> None:
        self._errors = errors
        self._counts = Counter[str]()
        self._allocated: dict[str, int] = {}
        """The bytes that each mapped file occupied at the last look."""

    def counts(self) -> dict[str, int]:
        self.look_at_mappings()
        return dict(self._counts)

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
                    self._counts[MAPPED] += 1
