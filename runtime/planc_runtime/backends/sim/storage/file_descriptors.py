"""File descriptor wrappers that report a simulated node's writes and syncs to the disk model.

They also raise the errors of disk faults.
"""

import errno
import io
import os
import stat
from collections.abc import Callable
from fcntl import F_GETFL, fcntl
from typing import Any

from planc_host.path_containment import is_below
from planc_host.system_calls.descriptors import is_nameless
from planc_host.system_calls.paths import IGNORES_LETTER_CASE
from planc_runtime.backend_support.disk_errors import REJECTED, Access
from planc_runtime.backends.sim.faults.io_steps import file_step
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.backends.sim.scheduling import blocking_retry_loops
from planc_runtime.backends.sim.storage import file_calls
from planc_runtime.backends.sim.storage.disk import Disk
from planc_runtime.backends.sim.storage.file_durability_model import File
from planc_runtime.backends.sim.storage.real_filesystem import key_of, real, resolved, status
from planc_runtime.backends.sim.storage.serialized_buffers import serialized
from planc_runtime.backends.sim.unsupported import raise_unsupported
from planc_vocabulary.io_steps import Verb
lazy from planc_runtime.backend_support.file_holes import has_hole, may_have_holes

WRITING_MODES = frozenset("wax+")
WRITING_FLAGS = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC

descriptors: dict[int, Descriptor] = {}
"""The open descriptors of all nodes in the running simulation, by number."""


class Descriptor:
    """An open descriptor of a node. The constructor raises EBADF if it is closed."""

    def __init__(self, process: Process, number: int) -> None:
        self.process = process
        self.disk = process.host.disk
        self.number = number
        found, flags = real.fstat(number), fcntl(number, F_GETFL)
        self.key = key_of(found)
        self.mode: int = found.st_mode
        self.appends = bool(flags & os.O_APPEND)
        self.syncs = bool(flags & (os.O_DSYNC | os.O_SYNC))
        """True if every write is durable when it returns. On macOS, the flags are distinct."""
        self._file = self.disk.known(self.key)

    @property
    def file(self) -> File | None:
        """The tracked file, or None until some descriptor has changed it."""
        if self._file is None:
            self._file = self.disk.known(self.key)
        return self._file

    def duplicate(self, number: int) -> Descriptor:
        """Wrap a duplicate of this descriptor. It keeps the tracked file even if that is
        unlinked.
        """
        copy = Descriptor(self.process, number)
        copy._file = self.file
        return copy

    def register(self) -> Descriptor:
        """Register the descriptor, so that it is closed when its process ends."""
        descriptors[self.number] = self
        self.process.adopt(self)
        return self

    def unregister(self) -> None:
        if descriptors.get(self.number) is self:
            del descriptors[self.number]
        self.process.disown(self)

    def release(self) -> None:
        """Close the descriptor because its process has ended."""
        if descriptors.get(self.number) is self:
            del descriptors[self.number]
            # A file object may have taken over the number and closed it, as Python does when it
            # caches bytecode. The number may then belong to another file.
            if (found := status(self.number)) is not None and key_of(found) == self.key:
                real.close(self.number)

    def size(self) -> int:
        return int(real.fstat(self.number).st_size)

    @file_step(lambda self: file_calls.on_file(Verb.SYNCS, self.number))
    def sync(self) -> None:
        """Implement fsync, fdatasync and msync."""
        admit(self.process, Access.SYNC, self.number)
        if not begin_sync(self.process, self._drop_dirty_pages):
            return
        if stat.S_ISDIR(self.mode):
            self.disk.sync_folder(self.number)
        elif self.file is not None:
            self.disk.sync_file(self.file, self.number)

    def _drop_dirty_pages(self) -> None:
        if self.file is not None:
            with self.disk.rereading():
                self.file.fail_sync(self.number, self.size())

    def fitting(self, data: Any, offset: int | None = None) -> Any:
        """Return the data of a write, or the part of it that fits. Raises ENOSPC."""
        if not self.disk.errors.affects_writes:
            return data
        view = memoryview(data)
        length = self.require_space(view.nbytes, offset, is_divisible=True)
        return data if length == view.nbytes else view.tobytes()[:length]

    def require_space(
        self, length: int, offset: int | None = None, *, is_divisible: bool = False
    ) -> int:
        """Return the length that fits, or raise ENOSPC. None is the descriptor's own offset."""
        if not self.disk.errors.affects_writes or not stat.S_ISREG(self.mode):
            return length
        admit(self.process, Access.WRITE, self.number)
        size = self.size()
        if offset is None:
            offset = real.lseek(self.number, 0, os.SEEK_CUR)
        if self.appends:
            offset = size
        if is_divisible and (part := self.disk.shorten(offset, offset + length, size)):
            return part
        try:
            self.disk.require_space(takes_more=self._takes_space(offset, offset + length))
        except OSError:
            blocking_retry_loops.denied(self.process)
            raise
        return length

    def _takes_space(self, low: int, high: int) -> bool:
        found = real.fstat(self.number)
        if high > found.st_size:
            return True
        return may_have_holes(found, low, high) and has_hole(self.number, found, low, high)

    def wrote(self, count: int, data: Any = None, offset: int | None = None) -> None:
        """Record that `count` bytes were written, at an offset or up to the descriptor's own."""
        file = self._file or self.file
        if file is None or not count:
            return
        if offset is None:
            offset = real.lseek(self.number, 0, os.SEEK_CUR) - count
        elif self.appends:
            offset = self.size() - count
        if data is None:
            file.changed(offset, offset + count)
        elif type(data) is bytes and count == len(data):
            file.wrote(offset, data)
        else:
            file.wrote(offset, memoryview(data).tobytes()[:count])
        file.modified = self.process.wall_now()
        if self.syncs:
            self.sync()

    def truncated(self) -> None:
        """Record a size change. A hole needs no disk space."""
        if self.file is not None:
            self.file.truncated(self.size())
            self.file.modified = self.process.wall_now()


def admit(process: Process, access: Access, file: str | int) -> None:
    """Delay a call or raise its error, if the file or the folder is on a faulty disk."""
    disk = process.host.disk
    if not disk.errors.affects_accesses or process.dead or not _is_on(disk, file):
        return
    if delay := disk.errors.delay_of(access):
        disk.counts[access.value] += 1
        process.occupy(delay)
    if error := disk.errors.error_of(access):
        disk.counts[REJECTED] += 1
        blocking_retry_loops.denied(process)
        raise OSError(error, os.strerror(error))


def _is_on(disk: Disk, file: str | int) -> bool:
    found = status(file)
    is_stored = found is not None and stat.S_IFMT(found.st_mode) in (stat.S_IFREG, stat.S_IFDIR)
    return is_stored and disk.holds(resolved(file))


def begin_sync(process: Process, on_failure: Callable[[], None] = lambda: None) -> bool:
    """Wait on a slow disk and raise EIO on a failing one. Returns False if the process is dead."""
    disk = process.host.disk
    if disk.delay:
        disk.counts["delayed"] += 1
        process.occupy(disk.delay)
    if disk.errors.fails_sync:
        disk.errors.sync_failed()
        disk.counts["failed"] += 1
        on_failure()
        blocking_retry_loops.denied(process)
        raise OSError(errno.EIO, os.strerror(errno.EIO))
    disk.counts["syncs"] += not process.dead
    return not process.dead


def descriptor_of(process: Process, number: int, *, syncing: bool = False) -> Descriptor | None:
    """Return a node's descriptor, also one that C code has opened on the node's disk."""
    known = descriptors.get(number)
    disk = process.host.disk
    if known is None and disk.touch(number, real.fstat(number), trusted=syncing):
        return Descriptor(process, number)
    return known


@file_step(file_calls.opening)
def open_path(process: Process, path: str, flags: int, mode: int = 0o666) -> int:
    """Implement open(2), and record the file that it creates or truncates."""
    if IGNORES_LETTER_CASE:
        _require_same_case(process, path)
    if not flags & WRITING_FLAGS:
        return int(real.open(path, flags, mode))
    disk, found = process.host.disk, status(path)
    if found is None and flags & os.O_CREAT:
        admit(process, Access.CHANGE, os.path.dirname(path))
    elif flags & WRITING_FLAGS != os.O_CREAT:
        admit(process, Access.CHANGE, path)
    file = None if found is None else disk.touch(path, found)
    exclusive = flags & os.O_CREAT and flags & os.O_EXCL
    if found is not None and file is not None and flags & os.O_TRUNC and not exclusive:
        removed = unlink_before_truncate(path)
        number = real.open(path, flags | (os.O_CREAT if removed else 0), mode)
        if removed:
            real.fchmod(number, stat.S_IMODE(found.st_mode))
            disk.replaced(key_of(found), number)
        file.truncated(0)
    else:
        number = real.open(path, flags, mode)
        is_new = found is None or is_nameless(flags)
        file = disk.created(number) if is_new else None
        if is_new and file is None and not flags & os.O_DSYNC:
            disk.written_outside(real.fstat(number), is_synced=False)
    if file is not None:
        file.modified = process.wall_now()
    elif (project := process.loop.project) and _is_data_in(project, resolved(number), disk):
        # A power cut leaves that file as it is, and so cannot test it.
        disk.note_unmodelled(f"it writes to {path}, outside `{{node.data}}`")
    return int(number)


def _is_data_in(project: str, path: str, disk: Disk) -> bool:
    return is_below(path, project) and "/__pycache__/" not in path and not disk.holds(path)


def _require_same_case(process: Process, path: str) -> None:
    """Refuse a name that is a file of its own on Linux, but another file's on this host."""
    found = status(path, follow=False)
    if found is None or not stat.S_ISREG(found.st_mode):
        return
    stored = resolved(path)
    asked, name = os.path.basename(path), os.path.basename(stored)
    if asked != name and asked.casefold() == name.casefold() and process.host.disk.holds(stored):
        raise_unsupported(
            process,
            f"tell the files `{asked}` and `{name}` apart on a volume that ignores letter case",
            "set PLANC_VOLUMES to a folder on a case-sensitive volume",
        )


def unlink_before_truncate(path: str) -> bool:
    """Unlink a file that is about to be truncated, if that is unobservable. Returns whether it did.

    Real file systems flush a file immediately after it is truncated or replaces another. On a busy
    disk that is a hundred times slower than the rest, and real durability does not matter here.
    """
    found = real.lstat(path)
    is_regular = stat.S_ISREG(found.st_mode) and found.st_nlink == 1 and found.st_size > 0
    is_writable = found.st_uid == os.geteuid() and found.st_mode & stat.S_IWUSR
    if not (is_regular and is_writable) or any(
        each.key == key_of(found) for each in descriptors.values()
    ):
        return False
    real.unlink(path)
    return True


def unlink_before_rename(old: str, new: str) -> None:
    """Unlink a file that a rename is about to replace; see `unlink_before_truncate`."""
    source, existing = status(old, follow=False), status(new, follow=False)
    if source is None or existing is None:
        return
    both_regular = stat.S_ISREG(source.st_mode) and stat.S_ISREG(existing.st_mode)
    if both_regular and source.st_dev == existing.st_dev and source.st_ino != existing.st_ino:
        real.unlink(new)


class NodeFile(io.FileIO):
    """An open file of a node. After the node has died, writes are discarded."""

    def __init__(self, process: Process, file: Any, mode: str, closefd: bool, opener: Any) -> None:
        def open_itself(path: str, flags: int) -> int:
            return open_path(process, path, flags)

        super().__init__(file, mode, closefd, opener or open_itself)
        self.process = process
        number = self.fileno()
        before = descriptors.get(number) if opener or isinstance(file, int) else None
        self._descriptor = before or Descriptor(process, number)
        if closefd:
            process.disown(self._descriptor)
            descriptors[number] = self._descriptor
        process.adopt(self)

    def read(self, size: int | None = -1, /) -> bytes:
        admit(self.process, Access.READ, self.fileno())
        return super().read(size)

    def readall(self) -> bytes:
        admit(self.process, Access.READ, self.fileno())
        return super().readall()

    def readinto(self, buffer: Any, /) -> int:
        admit(self.process, Access.READ, self.fileno())
        return super().readinto(buffer)

    @file_step(lambda self, data: file_calls.on_file(Verb.WRITES, self.fileno(), data))
    def write(self, data: Any) -> int:
        descriptor = self._descriptor
        if descriptor.process.dead:
            return memoryview(data).nbytes
        if descriptor.disk.errors.affects_writes:
            offset = descriptor.size() if "a" in self.mode else None
            data = descriptor.fitting(data, offset)
        count = super().write(data)
        descriptor.wrote(count, data)
        return count

    @file_step(lambda self, size=None: file_calls.on_file(Verb.TRUNCATES, self.fileno()))
    def truncate(self, size: int | None = None) -> int:
        if self._descriptor.process.dead:
            return 0
        admit(self.process, Access.CHANGE, self.fileno())
        end = super().truncate(size)
        self._descriptor.truncated()
        return end

    def close(self) -> None:
        if not self.closed:
            if self.closefd:
                self._descriptor.unregister()
            self._descriptor.process.disown(self)
        super().close()

    def release(self) -> None:
        """Close the file because its process has ended. Data in Python's buffers is lost."""
        self.close()

    def __hash__(self) -> int:
        return object.__hash__(self)


def wrap_raw_file(
    raw: NodeFile, mode: str, buffering: int, text: tuple[str | None, str | None, str | None]
) -> Any:
    """Wrap a node's raw file in the buffering and text layers that `open()` uses."""
    binary = "b" in mode
    if buffering == 0:
        if not binary:
            raise ValueError("can't have unbuffered text I/O")
        return raw
    size = buffering if buffering > 1 else io.DEFAULT_BUFFER_SIZE
    kind: Any = io.BufferedReader
    if WRITING_MODES & set(mode):
        kind = io.BufferedRandom if "+" in mode else io.BufferedWriter
        kind = kind if raw.process.steps is None else serialized(kind)
    buffer = kind(raw, size)
    flushed_at_exit = raw.process.exit_handlers.buffered_files if raw.writable() else {}
    flushed_at_exit[buffer] = None
    if binary:
        return buffer
    encoding, errors, newline = text
    wrapper = io.TextIOWrapper(buffer, encoding, errors, newline, line_buffering=buffering == 1)
    wrapper.mode = mode  # type: ignore[misc]
    flushed_at_exit[wrapper] = None
    return wrapper
