"""Copy of a file or a tree with its owners, permissions, times and symbolic links.

It also runs as a script, as root in a container, for trees that the user cannot copy:

    python -I -S tree_copy.py SOURCE TARGET [SKIPPED]...
"""

import contextlib
import fcntl
import os
import shutil
import stat
import sys
from collections.abc import Collection

_CLONE = 0x40049409
"""The ioctl FICLONE, with which Btrfs and XFS share the blocks of a file."""


def copy(source: str, target: str, skipped: Collection[str] = ()) -> None:
    """Copy everything but sockets, pipes and devices. A skipped directory stays empty."""
    status = os.lstat(source)
    if stat.S_ISDIR(status.st_mode):
        os.mkdir(target, 0o700)
        if source not in skipped:
            for name in os.listdir(source):
                # A program of the user may remove a file at any time.
                with contextlib.suppress(FileNotFoundError):
                    copy(os.path.join(source, name), os.path.join(target, name), skipped)
    elif stat.S_ISLNK(status.st_mode):
        os.symlink(os.readlink(source), target)
    elif stat.S_ISREG(status.st_mode):
        _copy_content(source, target)
    else:
        return
    os.chown(target, status.st_uid, status.st_gid, follow_symlinks=False)
    if not stat.S_ISLNK(status.st_mode):
        os.chmod(target, stat.S_IMODE(status.st_mode))
    os.utime(target, ns=(status.st_atime_ns, status.st_mtime_ns), follow_symlinks=False)


def _copy_content(source: str, target: str) -> None:
    with open(source, "rb") as original, open(target, "wb") as clone, contextlib.suppress(OSError):
        fcntl.ioctl(clone, _CLONE, original.fileno())
        return
    shutil.copyfile(source, target)


if __name__ == "__main__":
    try:
        copy(sys.argv[1], sys.argv[2], sys.argv[3:])
    except OSError as error:
        sys.exit(str(error))
