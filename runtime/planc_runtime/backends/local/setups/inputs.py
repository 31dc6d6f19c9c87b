"""Fingerprints of the files and directories that a `setup` command has read."""

import hashlib
import os
import stat

ABSENT = ""


def of_file(path: str) -> str:
    """Describe what a path leads to. The time of the last change cannot be set back."""
    try:
        status = os.stat(path)
    except OSError:
        return os.readlink(path) if os.path.islink(path) else ABSENT
    if not stat.S_ISREG(status.st_mode):
        return f"{status.st_mode:o} {os.path.realpath(path)}"
    return f"{status.st_ino} {status.st_size} {status.st_mtime_ns} {status.st_ctime_ns}"


def of_listing(path: str) -> str:
    try:
        names = sorted(set(os.listdir(path)) - {"__pycache__"})
    except OSError:
        return ABSENT
    return hashlib.sha256(ascii(names).encode()).hexdigest()


def differs_in_view(path: str, root: str, *, is_listed: bool = False) -> bool:
    """Return whether a node has changed a file or a listing in the view below `root`."""
    resolved = os.path.realpath(path)
    if is_listed:
        return of_listing(resolved) != of_listing(root + resolved)
    named = os.path.join(os.path.realpath(os.path.dirname(path)), os.path.basename(path))
    return any(_version(each) != _version(root + each) for each in {named, resolved})


def _version(path: str) -> tuple[int, ...]:
    """Describe a file by what stays the same through an overlay."""
    try:
        status = os.lstat(path)
    except OSError:
        return ()
    if stat.S_ISREG(status.st_mode):
        return status.st_mode, status.st_size, status.st_mtime_ns
    return stat.S_IFMT(status.st_mode), status.st_size * stat.S_ISLNK(status.st_mode)


def has_changed(path: str, since: float, *, is_listed: bool = False) -> bool:
    """Return whether a file, a link or a listed directory was changed after a time of day."""
    try:
        found = os.lstat(path), os.stat(path)
    except OSError:
        return False
    return any(
        each.st_ctime > since
        for each in found
        if is_listed or not (stat.S_ISDIR(each.st_mode) or stat.S_ISCHR(each.st_mode))
    )


def is_stream(path: str) -> bool:
    """Return whether a path is a pipe or a disk, whose content no fingerprint describes."""
    try:
        mode = os.stat(path).st_mode
    except OSError:
        return False
    return stat.S_ISFIFO(mode) or stat.S_ISBLK(mode)
