"""Advisory locks on open files, which the system releases however their process ends."""

import os
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from io import BufferedWriter

if sys.platform == "win32":
    import msvcrt
    import time

    _LOCKED_BYTE = 1 << 30
    """Windows keeps other processes from reading a locked range, so it is beyond any content."""
    _RETRY_INTERVAL = 0.05

    def lock(descriptor: int, *, shared: bool = False, wait: bool = True) -> None:
        """Lock a file. A shared lock is exclusive too, because the C runtime has no other."""
        while True:
            try:
                return _change(descriptor, msvcrt.LK_NBLCK)
            except PermissionError as held:
                if not wait:
                    raise BlockingIOError(*held.args) from None
            time.sleep(_RETRY_INTERVAL)

    def unlock(descriptor: int) -> None:
        _change(descriptor, msvcrt.LK_UNLCK)

    def locked_new_file(path: os.PathLike[str]) -> BufferedWriter:
        """Windows cannot rename an open file, but neither can another process remove it."""
        file = open(path, "wb")  # noqa: SIM115
        lock(file.fileno())
        return file

    def _change(descriptor: int, mode: int) -> None:
        offset = os.lseek(descriptor, 0, os.SEEK_CUR)
        os.lseek(descriptor, _LOCKED_BYTE, os.SEEK_SET)
        try:
            msvcrt.locking(descriptor, mode, 1)
        finally:
            os.lseek(descriptor, offset, os.SEEK_SET)

else:
    lazy import fcntl

    def lock(descriptor: int, *, shared: bool = False, wait: bool = True) -> None:
        """Lock a file. Without `wait`, raises BlockingIOError if another holder has it."""
        mode = fcntl.LOCK_SH if shared else fcntl.LOCK_EX
        fcntl.flock(descriptor, mode if wait else mode | fcntl.LOCK_NB)

    def unlock(descriptor: int) -> None:
        fcntl.flock(descriptor, fcntl.LOCK_UN)

    def locked_new_file(path: os.PathLike[str]) -> BufferedWriter:
        """Create a file that gets its name only when it is locked, so that none finds it free."""
        unnamed = f"{os.fspath(path)}.new"
        file = open(unnamed, "wb")  # noqa: SIM115
        lock(file.fileno())
        os.rename(unnamed, path)
        return file


def open_lock_file(path: os.PathLike[str]) -> int:
    """Open or create a file to lock. Windows must not translate its line ends."""
    return os.open(path, os.O_RDWR | os.O_CREAT | getattr(os, "O_BINARY", 0), 0o666)


@contextmanager
def holding(path: os.PathLike[str], *, shared: bool = False) -> Iterator[None]:
    """Wait for the lock of a file, and hold it for the duration of the block."""
    with ExitStack() as stack:
        descriptor = open_lock_file(path)
        stack.callback(os.close, descriptor)
        lock(descriptor, shared=shared)
        # Closing the descriptor does not release the lock while a forked child still has it.
        stack.callback(unlock, descriptor)
        yield
