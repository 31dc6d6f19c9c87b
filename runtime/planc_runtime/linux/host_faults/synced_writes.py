"""Counter of the writes that are durable without a sync call, and so bypass the faults of syncs.

Intercepting every write would slow down the services that never write that way. planc sees only
the opening of a file with O_SYNC or O_DSYNC, and then looks at whether the file changes. It also
sees a write that asks for a sync itself.
"""

import contextlib
import os
import stat
from collections.abc import Iterator

from planc_runtime.linux.host_faults.write_interceptor import OPEN_ARGUMENTS, open_flags
from planc_runtime.linux.process import procfs
from planc_runtime.linux.syscalls import syscall_sets
from planc_runtime.linux.syscalls.caller_state import AT_FDCWD, Caller
from planc_runtime.linux.syscalls.seccomp import Call
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker

COUNTER = "synced writes"
_WRITABLE = os.O_WRONLY | os.O_RDWR


class SyncedWrites:
    """The counter of one incarnation, whose processes are the descendants of `root`."""

    def __init__(self, broker: SyscallBroker, root: int) -> None:
        self._root = root
        self._names = syscall_sets.numbers(syscall_sets.SYNCED_WRITES)
        self._is_used = self._is_faulty = False
        self._count = 0
        self._modified: dict[int, int] = {}
        """The time of each watched file's last change, by a descriptor that outlasts its name."""
        broker.observe(syscall_sets.SYNCED_WRITES, self._on_call)

    def counts(self) -> dict[str, int]:
        self._look()
        return {COUNTER: self._count} if self._count else {}

    def set(self, *, is_faulty: bool) -> None:
        """Begin or end a time in which every sync is delayed or fails."""
        self._look()
        while self._modified:
            os.close(self._modified.popitem()[0])
        self._is_faulty = is_faulty
        for path in self._open_files() if is_faulty and self._is_used else ():
            with contextlib.suppress(OSError):
                descriptor = os.open(path, os.O_PATH | os.O_CLOEXEC)
                self._modified[descriptor] = os.fstat(descriptor).st_mtime_ns

    def _on_call(self, call: Call) -> None:
        """A file that is opened during a fault may be gone at the next look, so it counts now."""
        for path in self._synced_files(call):
            self._is_used = True
            self._count += self._is_faulty and not _is_device_or_pipe(path)

    def _synced_files(self, call: Call) -> Iterator[str]:
        caller, name = Caller(call.thread), self._names[call.number]
        if name not in OPEN_ARGUMENTS:
            yield caller.opened(call.arguments[0])
        # The filter cannot read the flags of `openat2`.
        elif (flags := open_flags(caller, name, call.arguments)) & os.O_DSYNC and flags & _WRITABLE:
            folder, path = OPEN_ARGUMENTS[name]
            start = AT_FDCWD if folder is None else call.arguments[folder]
            yield f"/proc/{call.thread}/root{caller.written_path(start, call.arguments[path])}"

    def _look(self) -> None:
        for descriptor, before in self._modified.items():
            now = self._modified[descriptor] = os.fstat(descriptor).st_mtime_ns
            self._count += now != before

    def _open_files(self) -> Iterator[str]:
        """Yield a path for each regular file that the node has open for such writes."""
        for process in procfs.descendants(self._root):
            caller = Caller(process.pid)
            for descriptor in _descriptors(process.pid):
                with contextlib.suppress(OSError):
                    path = caller.opened(descriptor)
                    # The mode of the link in /proc is that with which the file was opened.
                    is_writable = os.lstat(path).st_mode & stat.S_IWUSR
                    if is_writable and os.path.isfile(path) and caller.cursor(descriptor).syncs:
                        yield path


def _descriptors(pid: int) -> list[int]:
    try:
        return [int(each) for each in os.listdir(f"/proc/{pid}/fd")]
    except OSError:
        return []


def _is_device_or_pipe(path: str) -> bool:
    return os.path.exists(path) and not os.path.isfile(path)
