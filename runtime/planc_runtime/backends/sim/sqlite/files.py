"""File object that performs SQLite's reads, writes and syncs on a simulated disk."""

import ctypes
import os

from planc_runtime.backend_support.disk_errors import Access
from planc_runtime.backends.sim.faults.io_steps import file_step
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.backends.sim.sqlite.c_api import IOERR_READ, IOERR_SHORT_READ, OK
from planc_runtime.backends.sim.sqlite.locks import Locks
from planc_runtime.backends.sim.storage import file_calls
from planc_runtime.backends.sim.storage.file_descriptors import Descriptor, admit, open_path
from planc_runtime.backends.sim.storage.real_filesystem import path_of, real
from planc_vocabulary.io_steps import Verb

_locks: dict[str, Locks] = {}
"""The lock state of each open file, by path."""


class DatabaseFile:
    """A database, journal or write-ahead log. After its process has died, writes are discarded."""

    def __init__(self, process: Process, path: str, number: int, descriptor: Descriptor) -> None:
        self.process = process
        self.path = path
        self.number = number
        self.descriptor = descriptor
        self.locks = _locks.setdefault(path, Locks())
        self.locks.users += 1
        self.open = True
        self.new_journal = False
        """True if the next sync must also sync the directory, as SQLite does for a new journal."""
        self.is_deferred = False
        """True until the first change if the file has only been opened for reading."""
        process.adopt(self)

    def read(self, into: int, count: int, offset: int) -> int:
        if not self.open:
            return IOERR_READ
        admit(self.process, Access.READ, self.number)
        data = real.pread(self.number, count, offset)
        ctypes.memmove(into, data, len(data))
        if len(data) < count:
            ctypes.memset(into + len(data), 0, count - len(data))
            return IOERR_SHORT_READ
        return OK

    @file_step(file_calls.writing_memory)
    def write(self, source: int, count: int, offset: int) -> None:
        """Write bytes from a C buffer. Raises OSError on a full disk."""
        self._open_for_writing()
        rest = ctypes.string_at(source, count)
        # SQLite's own file layer also continues after a short write.
        while self.open and rest:
            written = _pwrite(self.number, self.descriptor.fitting(rest, offset), offset)
            self.descriptor.wrote(written, rest, offset)
            rest, offset = rest[written:], offset + written

    @file_step(lambda self, size: file_calls.on_file(Verb.TRUNCATES, self.number))
    def truncate(self, size: int) -> None:
        self._open_for_writing()
        if self.open:
            admit(self.process, Access.CHANGE, self.number)
            _ftruncate(self.number, size)
            self.descriptor.truncated()

    def _open_for_writing(self) -> None:
        if self.is_deferred and self.open:
            writable = open_path(self.process, path_of(self.number), os.O_RDWR | os.O_CLOEXEC)
            real.dup2(writable, self.number, inheritable=False)
            _close(writable)
            self.is_deferred = False

    def sync(self) -> None:
        """Sync the file. Raises OSError on a failing disk."""
        if self.open:
            self.descriptor.sync()
            if self.new_journal:
                self.new_journal = False
                self.descriptor.disk.sync_folder(os.path.dirname(self.path))

    def size(self) -> int:
        return _fstat(self.number).st_size if self.open else 0

    def close(self) -> None:
        if self.open:
            self.open = False
            self.process.disown(self)
            _close(self.number)
            self.locks.leave(self)
            if not self.locks.users:
                _locks.pop(self.path, None)

    def release(self) -> None:
        """Close and unlock the file because its process has ended."""
        self.close()


_pwrite, _ftruncate, _fstat, _close = os.pwrite, os.ftruncate, os.fstat, os.close
