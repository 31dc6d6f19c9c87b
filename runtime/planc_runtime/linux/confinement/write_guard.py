"""Screen of a confined program's system calls, which refuses and reports changes of real files."""

import errno
import os
import re
from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path

from planc_host.confinement import Confinement
from planc_host.file_view.hindrances import NO_VIEW
from planc_runtime.linux.confinement.file_changes import FileChange, file_changes
from planc_runtime.linux.confinement.interruptions import InterruptionWatch
from planc_runtime.linux.confinement.policy import WritePolicy
from planc_runtime.linux.syscalls import syscall_sets
from planc_runtime.linux.syscalls.caller_state import AT_FDCWD, Caller
from planc_runtime.linux.syscalls.seccomp import Call
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker
from planc_runtime.linux.syscalls.syscall_sets import SyscallRule

UNWATCHED = f"{NO_VIEW}, and does not let it see whether the kernel has refused a write to yours"
_OWN_PROCESS = re.compile(r"^/proc/(?:self|thread-self)(?=/)|^/dev(?=/fd/)")
_STREAMS = ("/dev/stdout", "/dev/stderr")
_MOST_REPORTS = 10
_REMOVE_FOLDER = 0x200
"""AT_REMOVEDIR."""


class WriteGuard:
    """`others` are the calls that the broker's earlier handlers expect."""

    def __init__(
        self,
        broker: SyscallBroker,
        confinement: Confinement,
        env: Mapping[str, str],
        others: tuple[SyscallRule, ...],
        report: Callable[[str], object],
    ) -> None:
        self._broker, self._home = broker, confinement.home
        self._policy = WritePolicy(confinement, env)
        self._names = syscall_sets.numbers(syscall_sets.CONFINEMENT)
        self._others = {
            name: [e for e in others if e.call == name] for name in self._names.values()
        }
        self._interruptions = InterruptionWatch()
        self._report, self._reported = report, set[str]()
        self._next, broker.gate = broker.gate, self._screen

    def _screen(self, call: Call) -> None:
        if program := self._interruptions.interrupted_program(call):
            self._note(
                f"{NO_VIEW}, and a signal has interrupted a call of {program} while planc checked "
                "it; install the handler with SA_RESTART"
            )
        if (name := self._names.get(call.number)) is None:
            self._next(call)
        elif name != "rt_sigaction" and not self._allows(name, call):
            # After EXDEV, a program copies the file instead.
            self._broker.respond(call, errno.EXDEV if name in ("link", "linkat") else errno.EACCES)
        elif any(each.concerns(call.arguments) for each in self._others[name]):
            self._next(call)
        else:
            self._broker.respond(call)

    def _allows(self, name: str, call: Call) -> bool:
        caller = Caller(call.thread)
        try:
            changes = [*file_changes(name, call.arguments, caller)]
        except (OSError, OverflowError) as error:
            # The kernel refuses a bad address or descriptor too.
            if isinstance(error, PermissionError) and self._broker.is_waiting(call):
                self._note(UNWATCHED)
            return True
        for each in changes:
            if not each.path.startswith("/") or each.path in _STREAMS:
                continue
            if (path := self._destination(each, call)) is None:
                continue
            if not self._policy.allows(each.effect, path):
                if not self._policy.is_optional(path):
                    self._note(f"{NO_VIEW}, so it refused a change of {path}; {self._advice(path)}")
                return False
            if name in ("unlink", "unlinkat", "rmdir"):
                self._policy.note_removal(path, is_folder=_removes_folder(name, call))
        return True

    def _advice(self, path: str) -> str:
        if self._home.real in Path(path).parents:
            return (
                "the private HOME has links to your files, and a program that resolves one gets "
                "the real path, so keep that data below the project or `{node.data}`"
            )
        return "write below the project, HOME or TMPDIR"

    def _destination(self, change: FileChange, call: Call) -> str | None:
        """Return the path without links. A pipe or a file in memory has none."""
        named = _OWN_PROCESS.sub(f"/proc/{call.thread}", change.path)
        if not self._policy.is_optional(named):
            # Without the copy, the path leads to the real file, and the change is refused.
            with suppress(OSError):
                self._home.unlink_way(named)
        path = Caller(call.thread).resolve(AT_FDCWD, named, follow=change.follows)
        is_nameless = named.startswith("/proc/") and not os.path.lexists(path)
        return None if is_nameless else os.path.normpath(path)

    def _note(self, clause: str) -> None:
        if clause not in self._reported and len(self._reported) < _MOST_REPORTS:
            self._reported.add(clause)
            self._report(clause)


def _removes_folder(name: str, call: Call) -> bool:
    return name == "rmdir" or (name == "unlinkat" and bool(call.arguments[2] & _REMOVE_FOLDER))
