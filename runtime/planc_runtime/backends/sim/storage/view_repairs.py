"""File calls that are completed after the simulation's view has refused them."""

import errno
import os
from collections.abc import Callable
from functools import wraps
from typing import Any

from planc_host.file_view.entered_view import Entered
from planc_host.system_calls import descriptors
from planc_runtime.backends.sim.processes.current_process import outside_simulation
lazy from planc_host.file_view.repairs import Repairs

_REFUSALS = (errno.EXDEV, errno.EOVERFLOW, errno.EINVAL)
_OF_NAMES = ("unlink", "remove", "rmdir", "mkdir", "mkfifo", "mknod")
_OF_ATTRIBUTES = ("chmod", "utime", "setxattr", "removexattr")
_OF_OWNERS = ("chown", "lchown")
REPAIRED = (*_OF_NAMES, *_OF_ATTRIBUTES, *_OF_OWNERS, "open", "symlink", "rename", "link")


def repairing(name: str) -> Callable[..., Any]:
    """Return one of the functions `REPAIRED` of `os`, as it behaves on a plain file system."""
    call = getattr(os, name)

    @wraps(call)
    def repaired(*arguments: Any, **keywords: Any) -> Any:
        try:
            return call(*arguments, **keywords)
        except OSError as error:
            if error.errno not in _REFUSALS or (view := Entered.view) is None:
                raise
        # The repair is planc's own work, which no simulated disk may see.
        Entered.view = None
        try:
            is_done = outside_simulation(lambda: _repair(view.repairs(), name, arguments, keywords))
        finally:
            Entered.view = view
        return None if is_done else call(*arguments, **keywords)

    return repaired


def _repair(repairs: Repairs, name: str, arguments: tuple[Any, ...], keywords: Any) -> bool:
    """Return True if the call is done, and False if it must be repeated."""
    if name in ("rename", "link"):
        old = _located(arguments[0], keywords.get("src_dir_fd"))
        new = _located(arguments[1], keywords.get("dst_dir_fd"))
        if is_done := repairs.crosses_mounts(old, new):
            (repairs.move if name == "rename" else repairs.link)(old, new)
        else:
            (repairs.allow_rename if name == "rename" else repairs.allow_new_name)(old, new)
        return is_done
    path = _located(arguments[name == "symlink"], keywords.get("dir_fd"))
    if name in _OF_OWNERS and repairs.lacks_owner(*arguments[1:]):
        repairs.change_owner(path, *arguments[1:])
        return True
    if name in (*_OF_NAMES, "symlink"):
        repairs.allow_name(path)
    else:
        repairs.allow_attributes(os.path.realpath(path))
    return False


def _located(path: Any, folder: int | None) -> str:
    if isinstance(path, int):
        return descriptors.path_of(path)
    start = "" if folder is None else descriptors.path_of(folder)
    parent, name = os.path.split(os.path.join(start, os.fsdecode(path)).rstrip("/"))
    return os.path.join(os.path.realpath(parent), name)
