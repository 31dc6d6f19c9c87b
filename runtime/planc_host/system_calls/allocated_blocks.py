"""The blocks that a file has, written or only reserved. Linux lists them with FIEMAP."""

import struct
import sys
lazy import fcntl

_FIEMAP = 0xC020_660B
_HEADER = struct.Struct("=QQIII4x")
"""A struct fiemap: start, length, flags, the extents found, and the room for extents."""
_EXTENT = struct.Struct("=Q8xQ32x")
"""The start and the length in a struct fiemap_extent."""
_MOST_EXTENTS = 16


def lacks_blocks(descriptor: int, low: int, high: int) -> bool | None:
    """Return whether a part of a range has no block, or None if the system does not say."""
    if sys.platform != "linux":
        return None
    while low < high:
        request = _HEADER.pack(low, high - low, 0, 0, _MOST_EXTENTS)
        buffer = bytearray(request + bytes(_EXTENT.size * _MOST_EXTENTS))
        try:
            fcntl.ioctl(descriptor, _FIEMAP, buffer)
        except OSError:
            return None
        count, before = _HEADER.unpack_from(buffer)[3], low
        for start, length in _EXTENT.iter_unpack(buffer[_HEADER.size :][: count * _EXTENT.size]):
            if start > low:
                return True
            low = max(low, start + length)
        if low == before:
            return True
    return False
