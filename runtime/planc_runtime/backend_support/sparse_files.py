"""Readers that skip holes, so that a sparse or preallocated file costs only its data."""

import os
import sys
from collections.abc import Iterator

from planc_host.file_extents import extents

PAGE = 4096
"""The unit in which Linux writes a file back, and in which it drops data after an error."""
_CHUNK = 16 * PAGE
_ZEROS = bytes(_CHUNK)

Range = tuple[int, int]
"""A half-open byte range."""


def data_chunks(low: int, high: int, *descriptors: int) -> Iterator[Range]:
    """Yield in order the small parts of a range in which any of the files may have data."""
    if high - low <= _CHUNK:
        ranges = [(low, high)]
    else:
        ranges = sorted(each for number in descriptors for each in extents(number, low, high))
    for start, end in ranges:
        low, stop = max(low, start // PAGE * PAGE), min(high, -(-end // PAGE) * PAGE)
        while low < stop:
            following = min(stop, low // PAGE * PAGE + _CHUNK)
            yield low, following
            low = following


def read_range(descriptor: int, low: int, high: int) -> bytes:
    """Read a range, with zeros for what lies beyond the end of the file."""
    return os.pread(descriptor, high - low, low).ljust(high - low, b"\0")


def is_zero(chunk: bytes) -> bool:
    return _ZEROS.startswith(chunk)


def nonzero_chunks(descriptor: int, low: int, high: int) -> Iterator[tuple[int, bytes]]:
    """Yield the offset and the bytes of each small part of a range that is not all zeros."""
    zeros_from = None
    for start, end in data_chunks(low, high, descriptor):
        if is_zero(chunk := os.pread(descriptor, end - start, start)):
            zeros_from = start if zeros_from is None else zeros_from
        else:
            zeros_from = None
            yield start, chunk
    if zeros_from is not None and sys.platform == "linux":
        # Preallocated space counts as data while it is cached, and each pass reads further ahead.
        os.posix_fadvise(descriptor, zeros_from, high - zeros_from, os.POSIX_FADV_DONTNEED)
