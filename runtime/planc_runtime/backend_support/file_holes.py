"""Test whether a write lands in a hole of a sparse file, and therefore needs space.

`SEEK_HOLE` also reports the blocks that `fallocate` has reserved and nothing has written yet. A
database reserves them so that its log survives a full disk, so they must not count as holes.
"""

import os

from planc_host.file_extents import extents
from planc_host.system_calls.allocated_blocks import lacks_blocks

_SECTOR = 512


def may_have_holes(status: os.stat_result, low: int, high: int) -> bool:
    """Return False if `has_hole` need not be asked."""
    return low < min(high, status.st_size) and status.st_blocks * _SECTOR < status.st_size


def has_hole(descriptor: int, status: os.stat_result, low: int, high: int) -> bool:
    """Return True only if some byte of a range within the file surely has no block."""
    high = min(high, status.st_size)
    if (found := lacks_blocks(descriptor, low, high)) is not None:
        return found
    data = extents(descriptor, 0, status.st_size)
    if any(start <= low and high <= end for start, end in data):
        return False
    # This file system does not say where its reserved blocks are, only that there are some.
    return status.st_blocks * _SECTOR < sum(end - start for start, end in data) + status.st_blksize
