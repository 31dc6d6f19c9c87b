"""Observer of what a command reads, and of what it affects outside one directory.

It refuses io_uring, through which a command would open files unseen, and changes no other call. A
copy of the directory can replace the command only if the report has no objection, and only while
the files that the command read stay as they are.
"""

import errno
import functools
import json
import os
import socket
import struct
from typing import TypedDict

from planc_runtime.linux.syscalls import seccomp, syscall_sets
from planc_runtime.linux.syscalls.caller_state import AT_FDCWD, Caller
from planc_runtime.linux.syscalls.seccomp import Call
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker
from planc_runtime.linux.syscalls.syscall_sets import PATH_CALLS, PathUse

_WRITING = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC
_OPEN_FLAGS = {"open": 1, "openat": 2}
_STREAMS = ("/dev/null", "/dev/zero", "/dev/tty", "/dev/std", "/dev/fd/", "/proc/self/fd/")
_KERNEL = ("/proc/", "/sys/", "/dev/random", "/dev/urandom")
_USER_DATABASES = ("/run/nscd/", "/run/systemd/userdb/", "/var/lib/sss/pipes/")
"""The sockets that the C library asks for the names of users."""
_NETLINK_DUMP = 0x300
_MAX_PATHS = 50_000
_MAX_LINKS = 40
_ELF_32 = b"\x7fELF\x01"


class Report(TypedDict):
    read: dict[str, bool]
    """The paths outside the directory that it opened or looked up, and whether each existed."""
    listed: list[str]
    created: list[str]
    """Paths outside the directory that did not exist, and that it may have created."""
    objection: str
    """An effect that no copy has, as the end of the sentence "it ...". Empty if there is none."""
    was_interrupted: bool
    """True if a signal ended a call's wait for the observer. `stat` can then fail with EINTR."""
    was_refused: bool
    """True if it asked for io_uring. Most programs then use ordinary calls."""


class AccessObserver:
    """The observer of the calls `syscall_sets.ACCESSES` of a command and its descendants."""

    def __init__(self, broker: SyscallBroker, directory: str, report: str) -> None:
        self._broker, self._file = broker, report
        self._own = f"{os.path.realpath(directory)}/"
        self._spellings = (self._own, f"{directory}/")
        self._names = syscall_sets.numbers(syscall_sets.ACCESSES)
        self._report = Report(
            read={}, listed=[], created=[], objection="", was_interrupted=False, was_refused=False
        )
        self._next_id: int | None = None
        self._seen: set[tuple[str, PathUse]] = set()
        self._real_folder = functools.cache(os.path.realpath)
        self._created: set[str] = set()
        self._known_threads: set[int] = set()
        self._own_ports: set[bytes] = set()
        self._next_gate, broker.gate = broker.gate, self._pass
        seccomp.hand_over_cpu(broker.fileno())

    def note_program(self, path: str) -> None:
        """Note a program, and the interpreter that its first line names, which may be a link."""
        self._use(path, PathUse.READ)
        if os.path.isfile(path) and os.access(path, os.R_OK):
            with open(path, "rb") as program:
                line = program.readline(256)
            if line.startswith(_ELF_32):
                self._object("runs a 32-bit program, whose calls planc cannot see")
            if line.startswith(b"#!") and (words := line[2:].split()) and words[0][:1] == b"/":
                self._use(os.fsdecode(words[0]), PathUse.READ)

    def save(self, *, leaves_processes: bool) -> None:
        """Write the report. Call this when the command's main process has exited."""
        if leaves_processes:
            self._object("leaves a process running")
        self._report["created"] = sorted(self._created)
        # Only this process sees the same files as the command.
        for path in filter(os.path.lexists, self._report["created"]):
            self._object(f"creates {path}, which is outside the node's directory")
        self._report["was_interrupted"] |= self._broker.has_answered_too_late
        self._broker.gate = self._next_gate
        try:
            with open(self._file, "w", encoding="utf-8") as file:
                json.dump(self._report, file)
        except OSError:
            return  # Without a report, the result is not reused.

    def _object(self, reason: str) -> None:
        self._report["objection"] = self._report["objection"] or reason

    def _pass(self, call: Call) -> None:
        # The kernel numbers the calls, and drops one that is interrupted before it is received.
        if self._next_id not in (None, call.id):
            self._report["was_interrupted"] = True
        self._next_id = call.id + 1
        if not self._report["objection"] and (name := self._names.get(call.number)):
            if name == "io_uring_setup":
                self._report["was_refused"] = True
                self._broker.respond(call, errno.ENOSYS)
                return
            try:
                self._note(name, call)
            except OSError, OverflowError, ValueError, struct.error:
                # An interrupted call has done nothing, and is seen again if it is restarted.
                if self._broker.is_waiting(call):
                    self._object("makes calls that planc cannot inspect on this host")
        self._next_gate(call)

    def _note(self, name: str, call: Call) -> None:
        caller, arguments = Caller(call.thread), call.arguments
        if call.thread not in self._known_threads:
            # The kernel opens the interpreter of a script without a call.
            self._use(os.readlink(f"/proc/{call.thread}/exe"), PathUse.READ)
            self._known_threads.add(call.thread)
        if name in PATH_CALLS:
            self._note_paths(name, caller, arguments)
        match name:
            case "execve" | "execveat":
                self._known_threads.discard(call.thread)
                place = (AT_FDCWD, arguments[0]) if name == "execve" else arguments[:2]
                if program := caller.written_path(*place):
                    self.note_program(program)
            case "symlink" | "symlinkat" | "rename" | "renameat" | "renameat2":
                self._seen.clear()  # A known path may lead elsewhere now.
                self._real_folder.cache_clear()
            case "getdents" | "getdents64":
                folder = caller.target(arguments[0])
                if not f"{folder}/".startswith((self._own, *_KERNEL)):
                    self._report["listed"].append(folder)
            case "bind" | "connect":
                address = caller.memory(arguments[1], min(arguments[2], 128))
                self._note_address(caller, address, is_bind=name == "bind")
            case "sendto":
                address = caller.memory(arguments[4], min(arguments[5], 128))
                self._note_message(caller, address, arguments[1])
            case "sendmsg":
                at, length, vectors = struct.unpack("=QI4xQ", caller.memory(arguments[1], 24))
                if at:
                    address = caller.memory(at, min(length, 128))
                    self._note_message(caller, address, caller.number(vectors) or 0)
            case "mount" | "umount2" | "sethostname":
                self._object("changes its host")

    def _note_paths(self, name: str, caller: Caller, arguments: tuple[int, ...]) -> None:
        for folder, place, use in PATH_CALLS[name]:
            descriptor = AT_FDCWD if folder is None else arguments[folder]
            if not (path := caller.written_path(descriptor, arguments[place])):
                continue
            flags = arguments[_OPEN_FLAGS[name]] if name in _OPEN_FLAGS else 0
            if name == "openat2":
                flags = caller.number(arguments[2]) or 0
            writes = flags & _WRITING and flags & os.O_TMPFILE != os.O_TMPFILE
            self._use(path, PathUse.WRITE if writes else use)

    def _use(self, path: str, use: PathUse) -> None:
        if (path, use) in self._seen or path.startswith(_STREAMS):
            return
        self._seen.add((path, use))
        if path.startswith(_KERNEL):
            # A write to a file of pressure only subscribes the writer to notifications.
            if use is not PathUse.READ and not path.endswith(".pressure"):
                self._object(f"writes to {path}")
            return
        folder, base = os.path.split(path.rstrip("/") or "/")
        real = os.path.normpath(os.path.join(self._real_folder(folder), base))
        if use in (PathUse.READ, PathUse.WRITE) and os.path.islink(real):
            real = os.path.realpath(real)
        # Python checks its bytecode against the source, which is an input.
        if f"{real}/".startswith(self._own) or "__pycache__" in real.split("/"):
            return
        if real in self._created:
            return
        exists = os.path.lexists(real)
        if use is PathUse.READ or (use is PathUse.CREATE and exists):
            if not real.startswith(_KERNEL):  # As with /etc/mtab.
                path = self._from_outside(path)
                self._report["read"].setdefault(path, os.path.exists(path))
        elif exists:
            self._object(f"changes {real}, which is outside the node's directory")
        else:
            self._created.add(real)
        if len(self._report["read"]) > _MAX_PATHS:
            self._object(f"reads more than {_MAX_PATHS} files")

    def _from_outside(self, path: str) -> str:
        """Resolve the links within the directory. Those outside it may change, and so remain."""
        for _ in range(_MAX_LINKS):
            if not (own := next(filter(path.startswith, self._spellings), "")):
                return path
            parts = path.removeprefix(own).split("/")
            for count in range(1, len(parts) + 1):
                if os.path.islink(link := os.path.join(own, *parts[:count])):
                    target = os.path.join(os.path.dirname(link), os.readlink(link))
                    path = os.path.join(os.path.normpath(target), *parts[count:])
                    break
            else:
                break
        return os.path.realpath(path)

    def _note_message(self, caller: Caller, address: bytes, content: int) -> None:
        if _family(address) != socket.AF_NETLINK:
            self._note_address(caller, address, is_bind=False)
        elif struct.unpack("=6xH", caller.memory(content, 8))[0] & _NETLINK_DUMP != _NETLINK_DUMP:
            self._object("configures the network")

    def _note_address(self, caller: Caller, address: bytes, *, is_bind: bool) -> None:
        """Accept only sockets between the command's own processes."""
        family = _family(address)
        if family in (socket.AF_UNSPEC, socket.AF_NETLINK):
            return
        if family == socket.AF_UNIX and address[2:3].strip(b"\0"):
            path = caller.absolute(AT_FDCWD, os.fsdecode(address[2:].partition(b"\0")[0]))
            if not os.path.realpath(path).startswith(_USER_DATABASES):
                # A socket that was there before belongs to another program.
                is_use = is_bind or os.path.exists(path)
                self._use(path, PathUse.WRITE if is_use else PathUse.READ)
            return
        port = address[2:4]
        is_loopback = (family, address[4:8]) == (socket.AF_INET, b"\x7f\0\0\1") or (
            (family, address[8:24]) == (socket.AF_INET6, bytes(15) + b"\1")
        )
        if is_loopback and is_bind:
            self._own_ports.add(port)
        elif not (is_loopback and port in self._own_ports):
            self._object("uses the network")


def _family(address: bytes) -> int:
    return int.from_bytes(address[:2], "little")
