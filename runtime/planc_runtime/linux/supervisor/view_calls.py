"""The interception of a program's file calls that its view would refuse.

They are answered after the handlers of faults have seen them, in the place of the kernel.
"""

import errno
import os
from collections.abc import Callable
from contextlib import suppress
from functools import partial

from planc_host.file_view.hindrances import of_view
from planc_host.file_view.layout import Layout
from planc_host.file_view.open_files import Use
from planc_host.file_view.repairs import Repairs
from planc_runtime.linux.sharing.accesses import accesses
from planc_runtime.linux.syscalls import syscall_sets
from planc_runtime.linux.syscalls.caller_state import AT_FDCWD, Caller, signed
from planc_runtime.linux.syscalls.seccomp import Call
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker
from planc_runtime.linux.syscalls.syscall_sets import PATH_CALLS, PathUse, SyscallRule
lazy from planc_host.forked_call import call_in_fork

_NO_REPLACE, _EXCHANGE = 1, 2
_FOLLOW, _EMPTY_PATH = 0x400, 0x1000
_OPENS = ("open", "openat", "openat2", "creat", "bind")
_SYNCS = ("fsync", "fdatasync")
_OWNER_ARGUMENT = {"chown": 1, "lchown": 1, "fchown": 1, "fchownat": 2}
_REOPENED_WITH = os.O_ACCMODE | os.O_APPEND | os.O_SYNC | os.O_NONBLOCK


def rules_for(layout: Layout) -> tuple[SyscallRule, ...]:
    return syscall_sets.NEW_NAMES if layout.has_all_owners else syscall_sets.CHANGES


class ViewCalls:
    """`on_unsynced` gets each path to which a file has moved whose content was not synced."""

    def __init__(
        self, broker: SyscallBroker, repairs: Repairs, on_unsynced: Callable[[str], object]
    ) -> None:
        self._broker, self._repairs, self._on_unsynced = broker, repairs, on_unsynced
        watched = (*rules_for(repairs.layout), *map(SyscallRule, _SYNCS))
        self._names = syscall_sets.numbers(watched)
        self._synced: dict[tuple[int, int], int] = {}
        """The time of the last change before a sync, for files outside the scenario's folder."""
        broker.substitute = self._carry_out

    def _carry_out(self, call: Call) -> int | None:
        """Return the error of a call, which may be 0, or None if the kernel must execute it."""
        if (name := self._names.get(call.number)) is None:
            return None
        try:
            work = self._prepare(name, call, Caller(call.thread))
            if work is None or not os.path.samefile(f"/proc/{call.thread}/root", "/"):
                return None
        except OSError, OverflowError:
            # The kernel reports a bad address or a missing file by itself.
            return None
        try:
            _as_user_of(call.thread, work)
        except OSError as error:
            return error.errno or errno.EIO
        return 0

    def _prepare(self, name: str, call: Call, caller: Caller) -> Callable[[], None] | None:
        """Let the kernel succeed, or else return the work that replaces the call."""
        repairs, arguments = self._repairs, call.arguments
        if name.startswith("rename"):
            old, new = _paths(name, arguments, caller)
            return self._rename(call, old, new, arguments[4] if name == "renameat2" else 0)
        if name.startswith("link"):
            return self._link(name, call, caller)
        if name in _SYNCS:
            self._note_sync(caller, arguments[0])
        elif name in _OPENS:
            for each in accesses(name, arguments, caller):
                repairs.allow_change(each.name)
        elif name in _OWNER_ARGUMENT:
            return self._change_owner(name, arguments, caller)
        elif name not in PATH_CALLS:
            repairs.allow_attributes(caller.target(arguments[0]))
        elif PATH_CALLS[name][0][2] is PathUse.WRITE:
            repairs.allow_attributes(os.path.realpath(*_paths(name, arguments, caller)))
        else:
            repairs.allow_name(*_paths(name, arguments, caller))
        return None

    def _rename(self, call: Call, old: str, new: str, flags: int) -> Callable[[], None] | None:
        repairs = self._repairs
        if not repairs.crosses_mounts(old, new):
            repairs.allow_rename(old, new)
            if flags & _EXCHANGE:
                repairs.allow_rename(new, old)
            return None
        if flags & ~_NO_REPLACE:
            repairs.report(of_view(f"refused to exchange {old} and {new}"))
            return None
        if flags and os.path.lexists(new):
            return partial(_fail, errno.EEXIST)
        self._note_arrival(old, new)
        return partial(repairs.move, old, new, partial(self._follow, call))

    def _link(self, name: str, call: Call, caller: Caller) -> Callable[[], None] | None:
        flags = call.arguments[4] if name == "linkat" else 0
        old, new = _paths(name, call.arguments, caller)
        if flags & (_FOLLOW | _EMPTY_PATH):
            old = caller.written_path(*call.arguments[:2]) or caller.opened(call.arguments[0])
            old = old.replace("/proc/self/", f"/proc/{call.thread}/", 1)
        found = os.path.realpath(old) if flags else old
        if not self._repairs.crosses_mounts(found, new):
            self._repairs.allow_new_name(found, new)
            return None
        source = found if os.path.lexists(found) else old
        self._note_arrival(source, new)
        return partial(self._repairs.link, source, new)

    def _change_owner(
        self, name: str, arguments: tuple[int, ...], caller: Caller
    ) -> Callable[[], None] | None:
        user, group = map(signed, arguments[_OWNER_ARGUMENT[name] :][:2])
        if name == "fchown":
            path = caller.target(arguments[0])
        else:
            (path,) = _paths(name, arguments, caller)
        if self._repairs.lacks_owner(user, group):
            return partial(self._repairs.change_owner, path, user, group)
        self._repairs.allow_attributes(path)
        return None

    def _follow(self, call: Call, use: Use, copy: str) -> bool:
        """Point a descriptor of the caller at the copy of its file. Return whether that worked."""
        if use.descriptor is None or not os.path.exists(f"/proc/{use.pid}/task/{call.thread}"):
            return False
        with suppress(OSError):
            with open(f"/proc/{use.pid}/fdinfo/{use.descriptor}") as lines:
                _, offset, _, octal, *rest = lines.read().split()
            if "lock:" in rest:
                return False
            flags = int(octal, 8)
            reopened = os.open(copy, flags & _REOPENED_WITH)
            try:
                os.lseek(reopened, int(offset), os.SEEK_SET)
                self._broker.replace_descriptor(call, use.descriptor, reopened, flags)
            finally:
                os.close(reopened)
            return True
        return False

    def _note_sync(self, caller: Caller, descriptor: int) -> None:
        layout = self._repairs.layout
        if layout.mount_of(caller.target(descriptor)) != layout.real:
            status = caller.stat(descriptor)
            self._synced[status.st_dev, status.st_ino] = status.st_mtime_ns

    def _note_arrival(self, old: str, new: str) -> None:
        try:
            status = os.stat(old, follow_symlinks=old.startswith("/proc/"))
        except OSError:
            return  # The repair raises it for the caller.
        if self._synced.pop((status.st_dev, status.st_ino), None) != status.st_mtime_ns:
            self._on_unsynced(new)


def _paths(name: str, arguments: tuple[int, ...], caller: Caller) -> list[str]:
    found = (
        caller.path(AT_FDCWD if folder is None else arguments[folder], arguments[path])
        for folder, path, _ in PATH_CALLS[name]
    )
    return list(map(os.path.normpath, found))


def _fail(code: int) -> None:
    raise OSError(code, os.strerror(code))


def _as_user_of(thread: int, work: Callable[[], None]) -> None:
    """A program that has dropped root's privileges must not regain them through planc."""
    with open(f"/proc/{thread}/status") as lines:
        ids = {line[0]: line[1:] for line in map(str.split, lines) if line}
    user, group = int(ids["Uid:"][-1]), int(ids["Gid:"][-1])
    if user == os.geteuid():
        work()
        return

    def work_as_user() -> None:
        os.setgroups(list(map(int, ids["Groups:"])))
        os.setgid(group)
        os.setuid(user)
        work()

    call_in_fork(work_as_user)
