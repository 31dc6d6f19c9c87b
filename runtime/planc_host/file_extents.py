"""The parts of a file that hold data, so that a sparse file costs only those."""

import errno
import os
lazy import shutil

type AnyPath = str | os.PathLike[str]

_CHUNK = 1 << 20


def extents(descriptor: int, low: int, high: int) -> list[tuple[int, int]]:
    """Return in order the half-open ranges that begin between two offsets and may have data."""
    if not hasattr(os, "SEEK_DATA"):
        return [(low, high)]
    found, position = [], os.lseek(descriptor, 0, os.SEEK_CUR)
    try:
        while low < high and (start := os.lseek(descriptor, low, os.SEEK_DATA)) < high:
            low = os.lseek(descriptor, start, os.SEEK_HOLE)
            found.append((start, low))
    except OSError as error:
        # ENXIO means that only a hole follows. Otherwise the file system cannot tell.
        if error.errno != errno.ENXIO:
            found.append((low, high))
    os.lseek(descriptor, position, os.SEEK_SET)
    return found


def copy_with_holes(source: AnyPath, target: AnyPath) -> None:
    """Copy a file with its mode and times, and without filling its holes. Raises OSError."""
    copy_data(source, target)
    shutil.copystat(source, target)


def copy_data(source: AnyPath, target: AnyPath) -> None:
    """Copy only the content, with its holes. Raises OSError."""
    with open(source, "rb") as original, open(target, "wb") as copy:
        size = os.fstat(original.fileno()).st_size
        for start, end in extents(original.fileno(), 0, size):
            original.seek(start)
            copy.seek(start)
            for offset in range(start, end, _CHUNK):
                copy.write(original.read(min(_CHUNK, end - offset)))
        copy.truncate(size)
