"""Paths and addresses of open descriptors, which Linux provides in /proc and macOS by `fcntl`.

The simulator calls this module while it has patched `os`, so it keeps the real functions.
"""

import contextlib
import os
import sys
from collections.abc import Iterator
from types import SimpleNamespace
from typing import Any

_real: Any = SimpleNamespace(**vars(os))


def address_family(sockaddr: bytes) -> int:
    """Return the family, which fills two bytes on Linux and follows a length on macOS."""
    return sockaddr[1] or sockaddr[0]


if sys.platform == "linux":
    SYNC_COMMANDS: tuple[int, ...] = ()
    """The commands of `fcntl` that make a file durable."""
    OWN_DESCRIPTORS = "/proc/self/fd"
    """The folder that lists the descriptors of this process."""

    def path_of(number: int) -> str:
        """Return the current path of an open file or folder. Raises EBADF if it is closed."""
        _real.fstat(number)
        return str(_real.readlink(f"{OWN_DESCRIPTORS}/{number}"))

    def resolved(path: str) -> str:
        """Resolve the symbolic links in a path. Raises OSError if it does not exist."""
        number = _real.open(path, os.O_PATH)
        try:
            return path_of(number)
        finally:
            _real.close(number)

    def reopen(number: int) -> int | None:
        """Return a new descriptor to `pread` a file with, whatever its name and mode are."""
        return int(_real.open(f"{OWN_DESCRIPTORS}/{number}", os.O_RDONLY))

    def is_nameless(flags: int) -> bool:
        """Return whether the flags of open(2) create a file without a name."""
        return flags & os.O_TMPFILE == os.O_TMPFILE

    def descriptor_of_parent(number: str) -> str | None:
        """Return a path that opens a descriptor of the parent process, if the system has one."""
        return f"/proc/{os.getppid()}/fd/{number}"

    @contextlib.contextmanager
    def short_socket_path(path: str) -> Iterator[str]:
        """Provide a name for a socket file, because addresses are limited to about 100 bytes."""
        folder = os.open(os.path.dirname(path), os.O_PATH)
        try:
            yield f"{OWN_DESCRIPTORS}/{folder}/{os.path.basename(path)}"
        finally:
            os.close(folder)

else:
    lazy import tempfile

    _F_GETPATH, _F_FULLFSYNC, _F_BARRIERFSYNC, _MAXPATHLEN = 50, 51, 85, 1024
    """From <sys/fcntl.h> and <sys/param.h> of macOS."""
    SYNC_COMMANDS = (_F_FULLFSYNC, _F_BARRIERFSYNC)
    OWN_DESCRIPTORS = "/dev/fd"

    if sys.platform != "win32":
        import fcntl

        _real.fcntl = fcntl.fcntl

    def path_of(number: int) -> str:
        """Return the path with the letter case of the file system, or nothing for a pipe."""
        _real.fstat(number)
        try:
            path = _real.fcntl(number, _F_GETPATH, bytes(_MAXPATHLEN))
        except OSError:
            return ""
        return os.fsdecode(path.partition(b"\0")[0])

    def resolved(path: str) -> str:
        _real.stat(path)
        try:
            number = _real.open(path, os.O_RDONLY | _real.O_NONBLOCK)
        except OSError:
            # A socket, or a file that this user may not read, cannot be opened.
            folder, name = os.path.split(path.rstrip("/"))
            return os.path.join(resolved(folder or "."), name)
        try:
            return path_of(number)
        finally:
            _real.close(number)

    def reopen(number: int) -> int | None:
        """Return None for a file that is open only for writing and has lost its name.

        Opening /dev/fd would only duplicate the descriptor with its mode (fd(4)).
        """
        with contextlib.suppress(OSError):
            _real.pread(number, 1, 0)
            return int(_real.dup(number))
        path = path_of(number)
        with contextlib.suppress(OSError):
            if os.path.samestat(_real.stat(path), _real.fstat(number)):
                return int(_real.open(path, os.O_RDONLY))
        return None

    def is_nameless(flags: int) -> bool:
        return False

    def descriptor_of_parent(number: str) -> str | None:
        return None

    @contextlib.contextmanager
    def short_socket_path(path: str) -> Iterator[str]:
        # The user's own temporary folder takes half of the permitted length on macOS.
        with tempfile.TemporaryDirectory(prefix="planc-", dir="/tmp") as short:
            os.symlink(os.path.abspath(os.path.dirname(path)), f"{short}/to")
            yield f"{short}/to/{os.path.basename(path)}"
