"""Patch for `mmap` that lets the simulated disk track writes to memory-mapped files."""

import contextlib
import mmap
import weakref
from typing import Any, Self

from planc_runtime.backends.sim.faults.io_steps import cannot_see
from planc_runtime.backends.sim.patches.patcher import Patches
from planc_runtime.backends.sim.processes.current_process import PROCESS
from planc_runtime.backends.sim.storage.file_descriptors import (
    Descriptor,
    descriptor_of,
    descriptors,
)
from planc_runtime.backends.sim.storage.real_filesystem import path_of, real
from planc_runtime.interfaces.io_steps import Unseen

_RealMap = mmap.mmap


def apply(patches: Patches) -> None:
    patches.set(mmap, "mmap", Map)


class _Hold:
    """The descriptor that a mapping holds. Both are closed when the process dies."""

    def __init__(self, mapping: Map, descriptor: Descriptor, writes: bool) -> None:
        self.descriptor = descriptors[descriptor.number] = descriptor
        self.writes = writes
        self._mapping = weakref.ref(mapping)
        descriptor.process.adopt(self)

    def release(self) -> None:
        if (mapping := self._mapping()) is not None:
            with contextlib.suppress(BufferError):
                _RealMap.close(mapping)
        self.descriptor.release()
        self.descriptor.process.disown(self)


class Map(_RealMap):
    """Replacement for `mmap.mmap`. Outside a node, it behaves like the original."""

    _hold: _Hold | None = None

    def __new__(cls, fileno: int, length: int, *args: Any, **keywords: Any) -> Self:
        self = super().__new__(cls, fileno, length, *args, **keywords)
        process = PROCESS.get()
        if process is None or not process.is_node or fileno == -1:
            return self
        descriptor = descriptor_of(process, fileno)
        if descriptor is not None:
            writes = _writes_through(*args, **keywords)
            self._hold = _Hold(self, descriptor.duplicate(real.dup(fileno)), writes)
            if writes and descriptor.file is not None:
                descriptor.file.mapped = True
                name = path_of(fileno).removeprefix(f"{descriptor.disk.root}/")
                cannot_see(process, Unseen.MAPPED_FILE, name)
        return self

    def flush(self, *args: Any, **keywords: Any) -> None:
        if self._hold is None or not self._hold.writes or self.closed:
            super().flush(*args, **keywords)
            return
        if args and args[0] % mmap.PAGESIZE:
            # The kernel rejects an unaligned offset before it writes anything.
            super().flush(*args, **keywords)
        self._hold.descriptor.sync()

    def resize(self, newsize: int) -> None:
        super().resize(newsize)
        if self._hold is not None:
            self._hold.descriptor.truncated()

    def close(self) -> None:
        super().close()
        if self._hold is not None:
            self._hold.release()

    def __exit__(self, *_: object) -> None:
        self.close()

    def __del__(self) -> None:
        if self._hold is not None:
            self._hold.release()


def _writes_through(
    flags: int = mmap.MAP_SHARED,
    prot: int = mmap.PROT_WRITE,
    access: int = mmap.ACCESS_DEFAULT,
    *_: Any,
    **__: Any,
) -> bool:
    """Return whether a mapping with these arguments can change its file."""
    if access != mmap.ACCESS_DEFAULT:
        return access == mmap.ACCESS_WRITE
    return bool(flags & mmap.MAP_SHARED and prot & mmap.PROT_WRITE)
