"""Reader of the file descriptors, paths and memory of a thread that is blocked in an intercepted
system call.

The thread is blocked, so what is read from /proc is what the kernel will act on. Only a race with
another thread of the same process could change it.
"""

import contextlib
import os
import struct
from typing import NamedTuple

from planc_runtime.linux.syscalls.container_paths import ContainerPaths, resolve

_PATH_LIMIT = 4096
AT_FDCWD = -100
"""AT_FDCWD, the directory descriptor that means the working directory."""
_APPEND, _SYNCING = os.O_APPEND, os.O_DSYNC | os.O_SYNC
_VECTOR = struct.Struct("=QQ")
_MOST_VECTORS = 1024


class Cursor(NamedTuple):
    """The offset and mode of the next write through a descriptor."""

    offset: int
    appends: bool
    syncs: bool
    """True if a write is durable when the call returns."""


class Caller:
    """A blocked thread, whose process must be a descendant of this one or in a container.

    With `container`, all paths are returned as paths of the host, or as "" if they have none.
    """

    def __init__(self, thread: int, container: ContainerPaths | None = None) -> None:
        self._proc = f"/proc/{thread}"
        self._container = container

    def target(self, descriptor: int) -> str:
        """Return the path or kernel name of an open file, or "" if the descriptor is not open."""
        try:
            return self._on_host(os.readlink(self.opened(descriptor)))
        except OSError:
            return ""

    def opened(self, descriptor: int) -> str:
        """Return a path that reopens the file of a descriptor, regardless of its current name."""
        return f"{self._proc}/fd/{signed(descriptor)}"

    def stat(self, descriptor: int) -> os.stat_result:
        return os.stat(self.opened(descriptor))

    def cursor(self, descriptor: int) -> Cursor:
        handle = os.open(f"{self._proc}/fdinfo/{signed(descriptor)}", os.O_RDONLY | os.O_CLOEXEC)
        try:
            content = os.read(handle, 256).split()
        finally:
            os.close(handle)
        flags = int(content[3], 8)
        return Cursor(int(content[1]), bool(flags & _APPEND), bool(flags & _SYNCING))

    def vector_length(self, address: int, count: int) -> int:
        """Return the total length of an iovec array."""
        return sum(length for _, length in self._vectors(address, count))

    def buffers(self, name: str, arguments: tuple[int, ...]) -> list[tuple[int, int]]:
        """Return the addresses and lengths of the memory that a call reads into or writes from."""
        match name:
            case "read" | "write" | "pwrite64" | "recvfrom" | "sendto":
                return [(arguments[1], arguments[2])]
            case "readv" | "writev" | "pwritev" | "pwritev2":
                return self._vectors(arguments[1], arguments[2])
            case "recvmsg" | "sendmsg":
                # The iovec array of a msghdr has the same layout as an iovec.
                return [*self._vectors(*at) for at in self._vectors(arguments[1] + 16, 1)]
        return []

    def _vectors(self, address: int, count: int) -> list[tuple[int, int]]:
        count = min(count, _MOST_VECTORS)
        raw = self.memory(address, count * _VECTOR.size)
        complete_vectors = raw[: len(raw) // _VECTOR.size * _VECTOR.size]
        return list(_VECTOR.iter_unpack(complete_vectors))

    def number(self, address: int) -> int | None:
        """Read an 8-byte number from an address. Return None for a null pointer."""
        return int.from_bytes(self.memory(address, 8), "little") if address else None

    def path(self, descriptor: int, address: int, *, follow: bool = False) -> str:
        """Return a path argument as an absolute path, with the links in its directory resolved.

        With `follow`, a link at its end is resolved too.
        """
        return self.resolve(descriptor, os.fsdecode(self._string(address)), follow=follow)

    def resolve(self, descriptor: int, name: str, *, follow: bool = False) -> str:
        """Like `path`, for a name that has been read already."""
        name = self.absolute(descriptor, name)
        if follow:
            return self._on_host(self._resolve(name))
        folder, base = os.path.split(name.rstrip("/"))
        return self._on_host(os.path.join(self._resolve(folder), base))

    def written_path(self, descriptor: int, address: int) -> str:
        """Return a path argument with its links unresolved, or "" if it is null or empty."""
        name = os.fsdecode(self._string(address)) if address else ""
        return name and self.absolute(descriptor, name)

    def absolute(self, descriptor: int, name: str) -> str:
        """Join a name to the directory of a descriptor, unless it is absolute."""
        if name.startswith("/"):
            return name
        return os.path.join(self._folder(signed(descriptor)), name)

    def _resolve(self, path: str) -> str:
        if self._container is None:
            return _real_path(path)
        return resolve(f"{self._proc}/root", path)

    def _on_host(self, path: str) -> str:
        if self._container is None:
            return path
        return self._container.on_host(f"{self._proc}/root", path)

    def mapped(self, address: int) -> tuple[str, int]:
        """Return the path and inode of the file that is mapped at an address, or ("", 0)."""
        with open(f"{self._proc}/maps", errors="surrogateescape") as maps:
            for line in maps:
                fields = line.split(None, 5)
                low, _, high = fields[0].partition("-")
                if int(low, 16) <= address < int(high, 16):
                    path = fields[5].rstrip("\n") if len(fields) > 5 else ""
                    return self._on_host(path), int(fields[4])
        return "", 0

    def blocks(self, number: int) -> bool:
        """Return whether the thread has blocked a signal."""
        with open(f"{self._proc}/status", "rb") as status:
            mask = next(line.split()[1] for line in status if line.startswith(b"SigBlk:"))
        return bool(int(mask, 16) >> (number - 1) & 1)

    def heap_end(self) -> int | None:
        """Return the end of the `brk` heap, or None if there is no heap yet."""
        with open(f"{self._proc}/maps", errors="surrogateescape") as maps:
            for line in maps:
                if line.endswith("[heap]\n"):
                    return int(line.split()[0].partition("-")[2], 16)
        return None

    def memory(self, address: int, length: int) -> bytes:
        handle = os.open(f"{self._proc}/mem", os.O_RDONLY | os.O_CLOEXEC)
        try:
            return os.pread(handle, length, address)
        finally:
            os.close(handle)

    def _string(self, address: int) -> bytes:
        # Read page by page, because the memory after the string may be unmapped.
        found = b""
        while len(found) < _PATH_LIMIT:
            room = _PATH_LIMIT - (address + len(found)) % _PATH_LIMIT
            chunk, end, _ = self.memory(address + len(found), room).partition(b"\0")
            found += chunk
            if end or not chunk:
                break
        return found

    def _folder(self, descriptor: int) -> str:
        return os.readlink(
            f"{self._proc}/{'cwd' if descriptor == AT_FDCWD else f'fd/{descriptor}'}"
        )


def _real_path(path: str) -> str:
    """Let the kernel resolve a path that exists, which takes a fifth of the time."""
    with contextlib.suppress(OSError):
        descriptor = os.open(path, os.O_PATH | os.O_CLOEXEC)
        try:
            found = os.readlink(f"/proc/self/fd/{descriptor}")
        finally:
            os.close(descriptor)
        # A pipe has no path, and a file that was removed meanwhile has a suffix.
        if found.startswith("/") and not found.endswith(" (deleted)"):
            return found
    return os.path.realpath(path)


def signed(argument: int) -> int:
    """Interpret an argument as the kernel reads an int: as its signed lower 32 bits."""
    low = argument & 0xFFFF_FFFF
    return low - (1 << 32) if low >> 31 else low
