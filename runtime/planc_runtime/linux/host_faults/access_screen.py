"""Screen that delays or fails the calls that access a node's disk, before their handlers see them.

It only finds out what a call does. `DiskErrors` says what then happens to it.
"""

import os
from collections.abc import Iterator

from planc_runtime.backend_support.disk_errors import REJECTED, Access, DiskErrors
from planc_runtime.linux.host_faults.delayed_calls import DelayedCalls
from planc_runtime.linux.host_faults.write_interceptor import (
    MKDIR_ARGUMENTS,
    OPEN_ARGUMENTS,
    PATH_ARGUMENTS,
    WRITTEN_DESCRIPTOR,
    open_flags,
    path_argument,
)
from planc_runtime.linux.syscalls import syscall_sets
from planc_runtime.linux.syscalls.caller_state import AT_FDCWD, Caller
from planc_runtime.linux.syscalls.container_paths import ContainerPaths
from planc_runtime.linux.syscalls.seccomp import Call
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker
from planc_runtime.linux.syscalls.submitted_requests import submitted_requests

_READ_DESCRIPTOR = {each.call: 0 for each in syscall_sets.FILE_READS} | {
    "sendfile": 1,
    "splice": 0,
    "copy_file_range": 0,
}
"""The index of the argument that is the file from which a call reads."""
_WRITES = {each.call for each in syscall_sets.WRITES} - {"ftruncate", "truncate", "mmap"}
_SYNCS = {each.call for each in syscall_sets.SYNCS} - {"msync"}
_CHANGING_FLAGS = os.O_WRONLY | os.O_RDWR | os.O_TRUNC


class AccessScreen:
    """`prefixes` are the directories of the node's disk, each with a final slash."""

    def __init__(
        self,
        broker: SyscallBroker,
        errors: DiskErrors,
        prefixes: tuple[str, ...],
        container: ContainerPaths | None,
    ) -> None:
        self._broker = broker
        self._errors = errors
        self._prefixes = prefixes
        self._container = container
        self._names = syscall_sets.numbers(
            (*syscall_sets.FILES, *syscall_sets.SYNCS, *syscall_sets.FILE_READS)
        )
        self._sync_delay = 0.0
        self.held = DelayedCalls(self._release)

    def set(self, sync_delay: float) -> None:
        """Follow a change of the rules. Without any, the calls pay nothing for the screen."""
        self._sync_delay = sync_delay
        self._broker.screen = self._admit if sync_delay or self._errors.affects_accesses else None
        self.held.release_all()

    def _admit(self, call: Call) -> None:
        accesses = self._accesses(call)
        delays = {each.value: delay for each in accesses if (delay := self._delay_of(call, each))}
        if delays:
            self.held.hold(call, sum(delays.values()), list(delays))
        else:
            self._answer(call, accesses)

    def _delay_of(self, call: Call, access: Access) -> float:
        # `SyncHandler` delays the ordinary syncs.
        if access is Access.SYNC and self._is_submission(call):
            return self._sync_delay
        return self._errors.delay_of(access)

    def _release(self, call: Call) -> bool:
        return self._answer(call, self._accesses(call))

    def _answer(self, call: Call, accesses: frozenset[Access]) -> bool:
        error = max(map(self._errors.error_of, accesses), default=0)
        # The errors of submitted requests belong in their events.
        if not error or self._is_submission(call):
            return self._broker.deliver(call)
        was_waiting = self._broker.respond(call, error)
        self.held.counts[REJECTED] += was_waiting
        return was_waiting

    def _is_submission(self, call: Call) -> bool:
        return self._names[call.number] == syscall_sets.SUBMIT.call

    def _accesses(self, call: Call) -> frozenset[Access]:
        name = self._names.get(call.number, "")
        if not (self._errors.affects_accesses or name == syscall_sets.SUBMIT.call):
            return frozenset()
        try:
            found = _files_of(Caller(call.thread, self._container), name, call.arguments)
            return frozenset(access for access, path in found if self._holds(access, name, path))
        except OSError, OverflowError:
            # The caller has exited or an argument is invalid, so let the kernel handle the call.
            return frozenset()

    def _holds(self, access: Access, name: str, path: str) -> bool:
        if access is Access.SYNC and name == syscall_sets.SUBMIT.call:
            return True  # As with `fsync`, a sync is slow on any file system.
        # A pipe or a socket in the directory is not stored on the disk.
        is_special = os.path.exists(path) and not (os.path.isfile(path) or os.path.isdir(path))
        return f"{path}/".startswith(self._prefixes) and not is_special


def _files_of(
    caller: Caller, name: str, arguments: tuple[int, ...]
) -> Iterator[tuple[Access, str]]:
    """Yield what a call does, and to which path. Raises OSError."""
    if name in _READ_DESCRIPTOR:
        yield Access.READ, caller.target(arguments[_READ_DESCRIPTOR[name]])
    if name in _WRITES:
        yield Access.WRITE, caller.target(arguments[WRITTEN_DESCRIPTOR.get(name, 0)])
    elif name in _SYNCS:
        yield Access.SYNC, caller.target(arguments[0])
    elif name == "msync":
        yield Access.SYNC, caller.mapped(arguments[0])[0]
    elif name == syscall_sets.SUBMIT.call:
        for request in submitted_requests(caller, arguments):
            yield from ((each, caller.target(request.descriptor)) for each in request.accesses)
    else:
        yield from ((Access.CHANGE, path) for path in _changed_paths(caller, name, arguments))


def _changed_paths(caller: Caller, name: str, arguments: tuple[int, ...]) -> Iterator[str]:
    if name == "ftruncate":
        yield caller.target(arguments[0])
    elif name == "truncate":
        yield caller.path(AT_FDCWD, arguments[0], follow=True)
    elif name in PATH_ARGUMENTS:
        yield from (path_argument(caller, arguments, *each) for each in PATH_ARGUMENTS[name])
    elif name in MKDIR_ARGUMENTS:
        if not os.path.lexists(path := path_argument(caller, arguments, *MKDIR_ARGUMENTS[name])):
            yield path
    elif name in OPEN_ARGUMENTS:
        path = path_argument(caller, arguments, *OPEN_ARGUMENTS[name], follow=True)
        if open_flags(caller, name, arguments) & (
            _CHANGING_FLAGS if os.path.exists(path) else os.O_CREAT
        ):
            yield path
