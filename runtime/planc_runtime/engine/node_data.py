"""The nodes' data in a scenario's folder, which is kept only as far as it can be stored."""

import errno
import os
import shutil
from pathlib import Path

from planc_host.atomic_files import discard
from planc_host.output_folders import WORKING_FILES
from planc_host.written_files.listing import files_at

DATA = "data"
_RESERVE = 16 << 20
"""The bytes that data must leave free for the results and reports that are still to come."""
_MAX_DEPTH, _MAX_PATH_BYTES = 100, 768
"""Tools that follow a deeper path run out of stack, or exceed the system's limit for a path."""


def is_disk_full(error: OSError) -> bool:
    return error.errno in (errno.ENOSPC, errno.EDQUOT, errno.EFBIG)


def crowds_out_results(folder: Path) -> bool:
    """Return whether the disk is almost full, and the data takes more than is left."""
    if (free := shutil.disk_usage(folder).free) >= _RESERVE:
        return False
    return sum((folder / each).lstat().st_size for each in files_at(folder, [DATA])) > free


def left_out_remark(name: str) -> str:
    return f"`{name}` is not stored, because the disk is full"


def remove_deep_folders(top: Path) -> list[str]:
    """Remove the folders that are nested too deeply to be masked, and return the remarks."""
    removed = set[str]()
    for parent, folders, _ in os.walk(top):
        below = os.path.relpath(parent, top)
        if below.startswith(WORKING_FILES):
            folders.clear()  # These are never stored, and a view may still be in use.
            continue
        if below.count(os.sep) >= _MAX_DEPTH or len(os.fsencode(below)) > _MAX_PATH_BYTES:
            folders.clear()
            discard(parent)
            removed.add(below.partition(os.sep)[0])
    return [f"the deepest folders of `{each}` are not stored" for each in sorted(removed)]
