"""Seccomp handler of a node's file writes, which fails them on a full disk and journals them for
power loss.

Interception costs a few microseconds per write, including writes to sockets, so it is enabled only
in scenarios with such faults. Calls outside the node's disk continue unchanged.
"""

import contextlib
import errno
import os
from collections.abc import Callable, Mapping, Sequence
from functools import lru_cache
from pathlib import Path
from typing import NamedTuple

from planc_host.output_folders import is_cache_folder, is_in_scenario_folder
from planc_runtime.backend_support.disk_errors import DiskErrors
from planc_runtime.backend_support.file_holes import has_hole, may_have_holes
from planc_runtime.backend_support.sparse_files import Range
from planc_runtime.linux.host_faults.bypassing_writes import BypassingWrites
from planc_runtime.linux.host_faults.file_content_undo_log import END
from planc_runtime.linux.host_faults.short_writes import write_part
from planc_runtime.linux.host_faults.write_journal import Journal
from planc_runtime.linux.syscalls import syscall_sets
from planc_runtime.linux.syscalls.caller_state import AT_FDCWD, Caller, Cursor
from planc_runtime.linux.syscalls.container_paths import ContainerPaths
from planc_runtime.linux.syscalls.seccomp import Call
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker
from planc_runtime.linux.syscalls.submitted_requests import SubmittedRequest

_REMOVE_FOLDER = 0x200
_ANONYMOUS = 0x20
_KEEP_SIZE, _PUNCH, _MOVES = 1, 2, 8 | 0x20
"""The modes of fallocate. `_MOVES` are those that shift the rest of the file."""
_RWF_SYNCS, _RWF_APPEND = 2 | 4, 0x10
_CURRENT_OFFSET = (1 << 64) - 1
_AT_CURSOR = ("write", "writev")
_DIVISIBLE = (*_AT_CURSOR, "pwrite64", "pwritev", "pwritev2")


class Write(NamedTuple):
    """A change to the bytes of a file from `low` up to `high`."""

    descriptor: int
    low: int
    high: int
    needs_space: bool = True
    syncs: bool = False
    reserved: Range | None = None
    """The range that must have blocks afterwards, if it is not the one that changes."""


class WriteInterceptor:
    """The handler for calls that change files. It records them in the journals, if there are any.

    `disks` has the resolved directories of the node's disk, each with its journal. `shared` has
    those of the project, whose files a power cut must not touch and therefore cannot test.
    """

    def __init__(
        self,
        broker: SyscallBroker,
        errors: DiskErrors,
        disks: Mapping[str, Journal | None],
        container: ContainerPaths | None = None,
        shared: Sequence[str] = (),
    ) -> None:
        self._shared = tuple(f"{folder.rstrip('/')}/" for folder in shared)
        self._broker = broker
        self._prefixes = tuple(f"{folder}/" for folder in disks)
        self._journals = [journal for journal in disks.values() if journal is not None]
        self._container = container
        self._names = syscall_sets.numbers(syscall_sets.FILES)
        self._errors = errors
        self._unanswered: dict[tuple[int, ...], int] = {}
        """The result of a short write that a signal has interrupted, for its repetition."""
        self.refused = self.shortened = 0
        self.bypassing = BypassingWrites(errors)
        broker.handle(syscall_sets.WRITES, self._on_write)
        broker.handle(syscall_sets.NAMES, self._on_name)
        broker.handle((syscall_sets.SYNC,), self._on_sync)

    def _journal_of(self, path: str) -> Journal | None:
        """Return the journal of a file or directory."""
        return next((each for each in self._journals if each.holds(f"{path}/")), None)

    def _count(self, path: str) -> None:
        """Count a call as evidence that a power cut could have had an effect.

        An image writes wherever it likes, so only calls that reach its volumes count.
        """
        if (journal := self._journal_of(path)) is not None:
            journal.seen += 1
        elif self._container is None:
            self._journals[0].seen += 1

    def record_sync(self, call: Call) -> None:
        """Record a sync that is about to execute."""
        if not self._journals:
            return
        self._notice_new_files()
        caller, handle = Caller(call.thread, self._container), call.arguments[0]
        name = syscall_sets.numbers(syscall_sets.SYNCS)[call.number]
        path, inode = caller.mapped(handle) if name == "msync" else (caller.target(handle), 0)
        self._count(path)
        if name == "syncfs":
            for each in self._journals:
                each.synced()
        elif (journal := self._journal_of(path)) is None:
            return
        elif name == "msync":
            # A removed file stays in the store while a durable entry needs it.
            link_path = journal.names.link_path(inode)
            journal.synced_file(str(link_path) if link_path.exists() else path, path)
        elif name in ("fsync", "fdatasync"):
            journal.synced_file(caller.opened(handle), path)

    def record_failed_sync(self, call: Call) -> None:
        """Record a sync that is about to fail with EIO."""
        caller, handle = Caller(call.thread, self._container), call.arguments[0]
        name = syscall_sets.numbers(syscall_sets.SYNCS)[call.number]
        if name not in ("syncfs", "msync"):
            self.record_failed_sync_of(caller, handle)
            return
        for journal in self._journals:
            if name == "syncfs":
                for file in journal.changed_files():
                    journal.sync_failed(file)
            elif journal.holds(path := caller.mapped(handle)[0]):
                journal.sync_failed(path)

    def record_failed_sync_of(self, caller: Caller, descriptor: int) -> None:
        """Record that the sync of one open file is about to fail with EIO."""
        for journal in self._journals:
            if journal.holds(caller.target(descriptor)):
                journal.sync_failed(caller.opened(descriptor))

    def holds(self, path: str) -> bool:
        return f"{path}/".startswith(self._prefixes)

    def takes_space(self, caller: Caller, request: SubmittedRequest) -> bool:
        """Return whether a request of `io_submit` needs more of the disk. Raises OSError."""
        now = caller.stat(request.descriptor)
        return request.writes and _takes_space(caller, _submitted(caller, request, now), now)

    def record_submitted(self, caller: Caller, request: SubmittedRequest) -> None:
        """Record a request of `io_submit` that is about to execute. Raises OSError."""
        self._notice_new_files()
        path, now = caller.target(request.descriptor), caller.stat(request.descriptor)
        if request.writes:
            self._record(caller, path, now, _submitted(caller, request, now))
        elif request.syncs and (journal := self._journal_of(path)) is not None:
            journal.seen += 1
            journal.synced_file(caller.opened(request.descriptor), path)

    def _on_sync(self, call: Call) -> None:
        for journal in self._journals:
            journal.synced()
        self._broker.respond(call)

    def _on_write(self, call: Call) -> None:
        if self._shorten(call, is_held=False) is None:
            self._respond(call, self._check_write)

    def refuse(self, call: Call) -> bool:
        """Deny space to a call that was held at a step. Return False if it no longer waits."""
        was_waiting = self._shorten(call, is_held=True)
        return self._answer(call, errno.ENOSPC) if was_waiting is None else was_waiting

    def _shorten(self, call: Call, *, is_held: bool) -> bool | None:
        """Return None unless this is the short write, and else whether the caller still waited."""
        if not (self._errors.shortens or self._unanswered):
            return None
        key = (call.thread, call.number, *call.arguments[:3])
        count = self._unanswered.pop(key, 0)
        with contextlib.suppress(OSError, OverflowError):
            count = count or self._write_part(call, is_held)
        if not count:
            return None
        if not (was_waiting := self._broker.finish(call, count)):
            self._unanswered[key] = count
        return was_waiting

    def _write_part(self, call: Call, is_held: bool) -> int:
        caller, name = Caller(call.thread, self._container), self._names.get(call.number, "")
        path = caller.target(call.arguments[0]) if name in _DIVISIBLE else ""
        # Some releases of Python take a short write of their bytecode cache for a whole one.
        if not path.startswith(self._prefixes) or "/__pycache__/" in path:
            return 0
        now = caller.stat(call.arguments[0])
        write = _EXTENTS[name](caller, call.arguments, now.st_size)
        length = self._errors.short_length(write.low, write.high, now.st_size, is_held=is_held)
        if length is None:
            return 0
        self._notice_new_files()
        self._record(caller, path, now, write._replace(high=write.low + length))
        moves = name in _AT_CURSOR or call.arguments[3] == _CURRENT_OFFSET
        if count := write_part(call, name, caller, length, write.low, moves=moves):
            self.shortened += 1
            self._errors.write_shortened()
        return count

    def _on_name(self, call: Call) -> None:
        self._respond(call, self._check_name)

    def _notice_new_files(self) -> None:
        for journal in self._journals:
            journal.notice_new_files()

    def _respond(self, call: Call, check: Callable[[Caller, str, tuple[int, ...]], int]) -> None:
        try:
            self._notice_new_files()
            caller = Caller(call.thread, self._container)
            error = check(caller, self._names[call.number], call.arguments)
        except OSError:
            # The caller has exited or the file does not exist, so let the kernel handle the call.
            error = 0
        self._answer(call, error)

    def _answer(self, call: Call, error: int) -> bool:
        was_waiting = self._broker.respond(call, error)
        if was_waiting and error == errno.ENOSPC:
            self.refused += 1
            self._errors.write_refused()
        return was_waiting

    # --- contents -----------------------------------------------------------------------------

    def _check_write(self, caller: Caller, name: str, arguments: tuple[int, ...]) -> int:
        if name == "truncate":
            return self._truncate(caller, arguments)
        descriptor = arguments[WRITTEN_DESCRIPTOR.get(name, 0)]
        path = caller.target(descriptor)
        if not path.startswith(self._prefixes):
            if self._journals and path.startswith(self._shared) and _is_data(path, self._shared):
                self._journals[0].record_untracked(f"writes to {path}, outside `{{node.data}}`")
                self._shared = ()
            return 0
        file_stat = caller.stat(descriptor)
        if name == "mmap":
            if arguments[3] & _ANONYMOUS:
                return 0
            self.bypassing.note_mapping(path, file_stat)
            if (journal := self._journal_of(path)) is not None:
                journal.mapping(caller.opened(descriptor), file_stat)
            return 0
        write = _EXTENTS[name](caller, arguments, file_stat.st_size)
        if self._errors.refuses_space and _takes_space(caller, write, file_stat):
            return errno.ENOSPC
        self._record(caller, path, file_stat, write)
        return 0

    def _record(self, caller: Caller, path: str, now: os.stat_result, write: Write) -> None:
        if (journal := self._journal_of(path)) is None:
            return
        journal.seen += 1
        file = caller.opened(write.descriptor)
        if write.syncs:
            journal.synced_file(file, path, (write.low, write.high))
        else:
            journal.contents.changing(file, now, write.low, write.high)

    def _truncate(self, caller: Caller, arguments: tuple[int, ...]) -> int:
        path = caller.path(AT_FDCWD, arguments[0], follow=True)
        if (journal := self._journal_of(path)) is not None:
            journal.contents.changing(path, os.stat(path), arguments[1], END)
        return 0

    # --- names --------------------------------------------------------------------------------

    def _check_name(self, caller: Caller, name: str, arguments: tuple[int, ...]) -> int:
        if name in MKDIR_ARGUMENTS:
            path = path_argument(caller, arguments, *MKDIR_ARGUMENTS[name])
            if not path.startswith(self._prefixes) or os.path.lexists(path):
                return 0
            if self._errors.refuses_space:
                return errno.ENOSPC
            if (journal := self._journal_of(path)) is not None:
                journal.names.making_folder(path)
            return 0
        if not self._journals:
            return 0
        if name in OPEN_ARGUMENTS:
            self._open(caller, name, arguments)
            return 0
        paths = [path_argument(caller, arguments, *indexes) for indexes in PATH_ARGUMENTS[name]]
        self._count(paths[-1])
        for path in paths:
            if (journal := self._journal_of(path)) is None or not journal.holds(path):
                continue
            if name == "rmdir" or (name == "unlinkat" and arguments[2] & _REMOVE_FOLDER):
                journal.names.removing_folder(path)
            else:
                journal.names.touch(path)
        exchanges = name == "renameat2" and arguments[4]
        if len(paths) == 2 and not exchanges and (journal := self._journal_of(paths[1])):
            journal.names.replacing(*paths)
        return 0

    def _open(self, caller: Caller, name: str, arguments: tuple[int, ...]) -> None:
        folder, path_index = OPEN_ARGUMENTS[name]
        path = path_argument(caller, arguments, folder, path_index, follow=True)
        self._count(path)
        if (journal := self._journal_of(path)) is None:
            return
        flags = open_flags(caller, name, arguments)
        if flags & os.O_CREAT:
            journal.creating(path)
        if flags & os.O_TRUNC and os.path.isfile(path) and not flags & os.O_EXCL:
            journal.contents.changing(path, os.stat(path), 0, END)


def _takes_space(caller: Caller, write: Write, now: os.stat_result) -> bool:
    """Return whether a write extends its file or fills a hole."""
    low, high = write.reserved or (write.low, write.high)
    if not write.needs_space or high > now.st_size:
        return write.needs_space
    if not may_have_holes(now, low, high):
        return False
    descriptor = os.open(caller.opened(write.descriptor), os.O_RDONLY | os.O_CLOEXEC)
    try:
        return has_hole(descriptor, now, low, high)
    finally:
        os.close(descriptor)


@lru_cache(maxsize=1024)
def _is_data(path: str, shared: tuple[str, ...]) -> bool:
    """Return False for the node's log, its coverage, and the caches of its tools."""
    # A project may itself be in a cache folder.
    inner = Path(max(filter(path.startswith, shared), key=len))
    folders = (each for each in Path(path).parents if inner in each.parents)
    is_output = is_in_scenario_folder(Path(path)) or any(map(is_cache_folder, folders))
    return os.path.isfile(path) and not is_output and not path.startswith(("/proc/", "/sys/"))


def open_flags(caller: Caller, name: str, arguments: tuple[int, ...]) -> int:
    match name:
        case "creat":
            return os.O_CREAT | os.O_TRUNC
        case "openat2":
            return caller.number(arguments[2]) or 0
        case _:
            return arguments[OPEN_ARGUMENTS[name][1] + 1]


def path_argument(
    caller: Caller,
    arguments: tuple[int, ...],
    folder: int | None,
    path_index: int,
    *,
    follow: bool = False,
) -> str:
    descriptor = AT_FDCWD if folder is None else arguments[folder]
    return caller.path(descriptor, arguments[path_index], follow=follow)


# --- argument positions ---

WRITTEN_DESCRIPTOR = {"mmap": 4, "splice": 2, "copy_file_range": 2}
"""The index of the argument that is the written file, if it is not the first."""

OPEN_ARGUMENTS: dict[str, tuple[int | None, int]] = {
    "open": (None, 0),
    "openat": (0, 1),
    "openat2": (0, 1),
    "creat": (None, 0),
}
"""The indexes of the directory descriptor and the path."""

MKDIR_ARGUMENTS: dict[str, tuple[int | None, int]] = {"mkdir": (None, 0), "mkdirat": (0, 1)}
"""New directories need space and are durable at once."""

PATH_ARGUMENTS: dict[str, tuple[tuple[int | None, int], ...]] = {
    "rename": ((None, 0), (None, 1)),
    "renameat": ((0, 1), (2, 3)),
    "renameat2": ((0, 1), (2, 3)),
    "link": ((None, 1),),
    "linkat": ((2, 3),),
    "symlink": ((None, 1),),
    "symlinkat": ((1, 2),),
    "unlink": ((None, 0),),
    "unlinkat": ((0, 1),),
    "rmdir": ((None, 0),),
}


def _at_cursor(caller: Caller, descriptor: int, length: int, size: int) -> Write:
    return _write(descriptor, caller.cursor(descriptor), length, size)


def _write(descriptor: int, cursor: Cursor, length: int, size: int) -> Write:
    low = size if cursor.appends else cursor.offset
    return Write(descriptor, low, low + length, syncs=cursor.syncs)


def _at(caller: Caller, descriptor: int, offset: int, length: int, size: int) -> Write:
    return _write(descriptor, caller.cursor(descriptor)._replace(offset=offset), length, size)


def _pwritev2(caller: Caller, arguments: tuple[int, ...], size: int) -> Write:
    descriptor, address, count, offset, _, flags = arguments
    length = caller.vector_length(address, count)
    cursor = caller.cursor(descriptor)
    if offset != _CURRENT_OFFSET:
        cursor = cursor._replace(offset=offset)
    return _write(
        descriptor,
        Cursor(
            cursor.offset,
            cursor.appends or bool(flags & _RWF_APPEND),
            cursor.syncs or bool(flags & _RWF_SYNCS),
        ),
        length,
        size,
    )


def _submitted(caller: Caller, request: SubmittedRequest, now: os.stat_result) -> Write:
    opened = caller.cursor(request.descriptor)
    place = Cursor(request.offset, opened.appends or request.appends, opened.syncs or request.syncs)
    return _write(request.descriptor, place, request.length(caller), now.st_size)


def _at_pointer(caller: Caller, arguments: tuple[int, ...], size: int) -> Write:
    """Return the range of splice or copy_file_range, at the given offset or else at the cursor."""
    descriptor, pointer, length = arguments[2:5]
    offset = caller.number(pointer)
    if offset is None:
        return _at_cursor(caller, descriptor, length, size)
    return _at(caller, descriptor, offset, length, size)


def _ftruncate(caller: Caller, arguments: tuple[int, ...], size: int) -> Write:
    """Return the range of a truncation. A hole needs no space."""
    return Write(arguments[0], arguments[1], END, needs_space=False)


def _fallocate(caller: Caller, arguments: tuple[int, ...], size: int) -> Write:
    descriptor, mode, low, length = arguments[:4]
    if mode & ~_KEEP_SIZE:
        return Write(descriptor, low, END - 1 if mode & _MOVES else low + length, False)
    return Write(descriptor, size, max(size, low + length), reserved=(low, low + length))


_EXTENTS: dict[str, Callable[[Caller, tuple[int, ...], int], Write]] = {
    "write": lambda c, a, size: _at_cursor(c, a[0], a[2], size),
    "pwrite64": lambda c, a, size: _at(c, a[0], a[3], a[2], size),
    "writev": lambda c, a, size: _at_cursor(c, a[0], c.vector_length(a[1], a[2]), size),
    "pwritev": lambda c, a, size: _at(c, a[0], a[3], c.vector_length(a[1], a[2]), size),
    "pwritev2": _pwritev2,
    "sendfile": lambda c, a, size: _at_cursor(c, a[0], a[3], size),
    "splice": _at_pointer,
    "copy_file_range": _at_pointer,
    "ftruncate": _ftruncate,
    "fallocate": _fallocate,
}
