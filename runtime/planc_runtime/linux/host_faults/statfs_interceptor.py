"""Interception of `statfs`, which reports the free space and the mode that disk faults set.

Some programs size their store by the free space (NATS JetStream) or stop before it runs out. The
handler makes the call on their behalf and alters the result.
"""

import ctypes
import os
import struct
from collections.abc import Iterable

from planc_runtime.backend_support.disk_errors import DiskErrors
from planc_runtime.linux.process.libc import checked
from planc_runtime.linux.syscalls import syscall_sets
from planc_runtime.linux.syscalls.caller_state import AT_FDCWD, Caller
from planc_runtime.linux.syscalls.container_paths import ContainerPaths
from planc_runtime.linux.syscalls.seccomp import Call
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker

_SIZE = 120
"""The size of the kernel's struct statfs, which is the same on all supported architectures."""
_FREE = struct.Struct("=QQ")
_FREE_AT = 24
"""The offset of the fields f_bfree and f_bavail."""
_BLOCKS, _BLOCKS_AT = struct.Struct("=Q"), 16
_FLAGS, _FLAGS_AT = struct.Struct("=Q"), 80
_libc = ctypes.CDLL(None, use_errno=True)


class FreeSpaceHandler:
    """The handler for free space queries in the resolved directories of a node's disk."""

    def __init__(
        self,
        broker: SyscallBroker,
        errors: DiskErrors,
        folders: Iterable[str],
        container: ContainerPaths | None = None,
    ) -> None:
        self._broker = broker
        self._prefixes = tuple(f"{folder}/" for folder in folders)
        self._container = container
        self._names = syscall_sets.numbers(syscall_sets.FREE_SPACE)
        self._errors = errors
        self.asked = 0
        """The number of queries that found less free space."""
        broker.handle(syscall_sets.FREE_SPACE, self._on_statfs)

    def _on_statfs(self, call: Call) -> None:
        is_filled = self._errors.free_blocks(0) is not None
        if (is_filled or self._errors.is_read_only) and self._alter(call):
            self.asked += self._broker.finish(call, 0) and is_filled
        else:
            self._broker.respond(call)

    def _alter(self, call: Call) -> bool:
        """Write the result under the faults. Return False if the path is outside the disk."""
        caller, (path_or_fd, buffer) = Caller(call.thread, self._container), call.arguments[:2]
        try:
            if self._names[call.number] == "fstatfs":
                real_path, accessible_path = caller.target(path_or_fd), caller.opened(path_or_fd)
            else:
                real_path = accessible_path = caller.path(AT_FDCWD, path_or_fd, follow=True)
            if not f"{real_path}/".startswith(self._prefixes):
                return False
            self._broker.write(call, buffer, altered(_statfs(accessible_path), self._errors))
        except OSError:
            # The caller has exited or the path does not exist, so let the kernel handle the call.
            return False
        return True


def altered(content: bytes, errors: DiskErrors) -> bytes:
    """Return a struct statfs as a faulty disk reports it."""
    result = bytearray(content)
    if (free := errors.free_blocks(*_BLOCKS.unpack_from(content, _BLOCKS_AT))) is not None:
        _FREE.pack_into(result, _FREE_AT, free, free)
    if errors.is_read_only:
        _FLAGS.pack_into(
            result, _FLAGS_AT, _FLAGS.unpack_from(content, _FLAGS_AT)[0] | os.ST_RDONLY
        )
    return bytes(result)


def _statfs(path: str) -> bytes:
    """Return the kernel's struct statfs for a path."""
    buffer = ctypes.create_string_buffer(_SIZE)
    number = syscall_sets.architecture().numbers["statfs"]
    checked(_libc.syscall(ctypes.c_long(number), os.fsencode(path), buffer), path)
    return buffer.raw
