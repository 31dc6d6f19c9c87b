"""Copies of what belongs to another user or group, which overlayfs refuses in a user namespace.

Its first change fails with EOVERFLOW, so planc puts a copy that the user owns into the layer.
"""

import contextlib
import errno
import os
import shutil
import stat
from collections import deque
from functools import cache
from pathlib import Path

from planc_host.file_view.layout import Layout
from planc_host.output_folders import is_cache_folder
from planc_host.system_calls import namespaces

UNMAPPED = 65534
"""The id that a user namespace shows for an owner that it lacks."""
_MOST_SEARCHED, _MOST_PREPARED = 2000, 32
"""Each view pays for a prepared folder. Any further one is copied when a node changes it."""


@cache
def foreign_folders(project: str) -> tuple[str, ...]:
    """Return the topmost writable folders of a project that have another owner or group.

    A view begins with their copies, because none can be added for a folder that is in use.
    """
    found: list[str] = []
    waiting = deque([project])
    for _ in range(_MOST_SEARCHED):
        if not waiting or len(found) >= _MOST_PREPARED:
            break
        for folder in _subfolders(waiting.popleft()):
            waiting.append(folder)
            if os.access(folder, os.W_OK) and not is_own(folder):
                found.append(folder)
    return tuple(found[:_MOST_PREPARED])


def _subfolders(folder: str) -> list[str]:
    try:
        with os.scandir(folder) as entries:
            found = [
                e.path for e in entries if e.is_dir(follow_symlinks=False) and e.name != ".git"
            ]
    except OSError:
        return []
    return sorted(each for each in found if not is_cache_folder(Path(each)))


def is_own(path: str) -> bool:
    status = os.lstat(path)
    owner = (status.st_uid, status.st_gid)
    return owner == (os.geteuid(), os.getegid()) and UNMAPPED not in owner


def take_over(path: str, layout: Layout, store: int) -> None:
    """Let overlayfs change an existing path. Raises OSError, as for one that is in use.

    Call it inside the view, where the descriptor `store` is the only way to the layers.
    """
    point = layout.mount_of(path)
    way = [
        each for each in (*map(str, reversed(Path(path).parents)), path) if len(each) > len(point)
    ]
    if layout.has_all_owners or point not in layout.layers or all(map(is_own, way)):
        return
    for each in way:
        if not _copies_up(each):
            _copy(each, f"/proc/self/fd/{store}/{layout.copy_of(each)}")
            # The overlay looks into its layer again only after it has forgotten the name.
            namespaces.forget_unused_names(point)
            if not _copies_up(each):
                raise OSError(errno.EBUSY, "it is in use")


def _copies_up(path: str) -> bool:
    try:
        os.lchown(path, -1, -1)
    except OSError as error:
        return error.errno != errno.EOVERFLOW
    return True


def _copy(path: str, copy: str) -> None:
    if os.path.lexists(copy):
        return
    status = os.lstat(path)
    if stat.S_ISDIR(status.st_mode):
        os.mkdir(copy)
    else:
        shutil.copyfile(path, copy, follow_symlinks=False)
    if not stat.S_ISLNK(status.st_mode):
        imitate(copy, status)
        # The user may have had these rights through the group.
        rights = stat.S_IRUSR | stat.S_IWUSR * os.access(path, os.W_OK)
        os.chmod(copy, stat.S_IMODE(os.stat(copy).st_mode) | rights)


def imitate(path: str, original: os.stat_result) -> None:
    with contextlib.suppress(OSError):
        os.chown(path, original.st_uid, original.st_gid)
    # The owner must be able to remove what a killed run leaves behind.
    os.chmod(path, stat.S_IMODE(original.st_mode) | stat.S_IRWXU * stat.S_ISDIR(original.st_mode))
    os.utime(path, ns=(original.st_atime_ns, original.st_mtime_ns))
