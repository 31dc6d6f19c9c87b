"""Translation of file system errors in the report directory into messages with a fix."""

import contextlib
import errno
import tempfile
from collections.abc import Iterator
from pathlib import Path

from planc_runtime.errors import CannotRun

_NO_PERMISSION = "the directory is not writable; change its permissions, or use --reports DIR"
HELP = {
    errno.ENOSPC: "the disk is full; free some space, or write elsewhere: --reports DIR",
    errno.EDQUOT: "your disk quota is used up; free some space, or write elsewhere: --reports DIR",
    errno.EACCES: _NO_PERMISSION,
    errno.EPERM: _NO_PERMISSION,
    errno.EROFS: "that file system is read-only; use --reports DIR",
    errno.ENOTDIR: "a part of this path is a file; remove it, or use --reports DIR",
    errno.EEXIST: "a file has this name; remove it, or use --reports DIR",
    errno.ENAMETOOLONG: "the path is too long for this file system; use a shorter --reports DIR",
}


@contextlib.contextmanager
def explain_write_errors(folder: Path) -> Iterator[None]:
    """Convert an OSError in the block into CannotRun."""
    try:
        yield
    except OSError as error:
        reason = error.strerror or type(error).__name__
        raise CannotRun(
            f"the reports could not be written: {error.filename or folder}: {reason}",
            help=HELP.get(error.errno or 0, "write the reports elsewhere: --reports DIR"),
        ) from error


def check_writable(folder: Path) -> None:
    """Create a folder and check that a file can be written there. Raises OSError."""
    folder.mkdir(parents=True, exist_ok=True)
    with tempfile.NamedTemporaryFile(dir=folder, prefix=".probe."):
        pass
