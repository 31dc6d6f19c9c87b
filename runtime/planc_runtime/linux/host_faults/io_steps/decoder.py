"""Decoding of an intercepted call into the step that it is about to make."""

import contextlib
import os
import socket
import struct
from collections.abc import Callable

from planc_runtime.backend_support.io_steps.attempt import MAX_CONTENT, Attempt
from planc_runtime.backend_support.io_steps.file_steps import FileSteps
from planc_runtime.interfaces.io_steps import Unseen
from planc_runtime.linux.host_faults.io_steps.connections import (
    Connections,
    require_socket,
)
from planc_runtime.linux.host_faults.write_interceptor import (
    OPEN_ARGUMENTS,
    PATH_ARGUMENTS,
    WRITTEN_DESCRIPTOR,
    open_flags,
    path_argument,
)
from planc_runtime.linux.syscalls.caller_state import AT_FDCWD, Caller
from planc_runtime.linux.syscalls.seccomp import Call
from planc_vocabulary.io_steps import Verb

_ON_DESCRIPTOR = {
    **dict.fromkeys(("write", "pwrite64", "writev", "pwritev", "pwritev2"), Verb.WRITES),
    **dict.fromkeys(("sendto", "sendmsg", "sendfile", "splice"), Verb.WRITES),
    **dict.fromkeys(("copy_file_range", "fallocate"), Verb.WRITES),
    **dict.fromkeys(("fsync", "fdatasync", "sync_file_range", "syncfs"), Verb.SYNCS),
    "ftruncate": Verb.TRUNCATES,
}
_ON_NAMES = {
    **dict.fromkeys(("rename", "renameat", "renameat2"), Verb.RENAMES),
    **dict.fromkeys(("link", "linkat", "symlink", "symlinkat"), Verb.CREATES),
    **dict.fromkeys(("unlink", "unlinkat", "rmdir"), Verb.REMOVES),
}
_MS_SYNC = 4
_DNS_PORT = 53


class Decoder:
    """The decoder for one incarnation. It passes blind spots to `cannot_see`."""

    def __init__(self, files: FileSteps, cannot_see: Callable[[Unseen, str], None]) -> None:
        self.connections = Connections()
        self._files = files
        self._cannot_see = cannot_see

    def attempt(self, call: Call, name: str, caller: Caller) -> Attempt | None:
        """Return the step of a call, or None if it is none. Raises OSError."""
        arguments = call.arguments
        if name in _ON_DESCRIPTOR:
            return self._on_descriptor(call, name, caller)
        if name in _ON_NAMES:
            paths = [path_argument(caller, arguments, *place) for place in PATH_ARGUMENTS[name]]
            # A call that finds nothing to rename or remove changes nothing.
            changes = os.path.lexists(paths[0]) != (_ON_NAMES[name] is Verb.CREATES)
            return self._files.attempt(_ON_NAMES[name], paths) if changes else None
        if name in OPEN_ARGUMENTS:
            return self._opening(name, caller, arguments)
        match name:
            case "truncate":
                path = caller.path(AT_FDCWD, arguments[0], follow=True)
                return self._files.attempt(Verb.TRUNCATES, [path])
            case "msync" if arguments[2] & _MS_SYNC:
                return self._files.attempt(Verb.SYNCS, [caller.mapped(arguments[0])[0]])
            case "mmap" if arguments[3] & 1:
                file = self._files.name(caller.target(arguments[4]))
                # SQLite's index of its write-ahead log is rebuilt after a crash.
                if file is not None and not file.endswith("-shm"):
                    self._cannot_see(Unseen.MAPPED_FILE, file)
            case "io_submit":
                self._cannot_see(Unseen.NATIVE_IO, name)
            case "listen":
                self.connections.listens(call)
        return None

    def changes_file(self, call: Call, name: str, caller: Caller) -> bool:
        """Return whether a call writes to or syncs an open file. Raises OSError."""
        if name not in _ON_DESCRIPTOR:
            return False
        descriptor = call.arguments[WRITTEN_DESCRIPTOR.get(name, 0)]
        return os.readlink(caller.opened(descriptor)).startswith("/")

    def _opening(self, name: str, caller: Caller, arguments: tuple[int, ...]) -> Attempt | None:
        flags = open_flags(caller, name, arguments)
        if not flags & (os.O_CREAT | os.O_TRUNC):
            return None
        path = path_argument(caller, arguments, *OPEN_ARGUMENTS[name], follow=True)
        if not os.path.exists(path):
            return self._files.attempt(Verb.CREATES, [path]) if flags & os.O_CREAT else None
        truncates = flags & os.O_TRUNC and not flags & os.O_EXCL
        return self._files.attempt(Verb.TRUNCATES, [path]) if truncates else None

    def _on_descriptor(self, call: Call, name: str, caller: Caller) -> Attempt | None:
        argument, verb = WRITTEN_DESCRIPTOR.get(name, 0), _ON_DESCRIPTOR[name]
        opened = os.readlink(caller.opened(call.arguments[argument]))
        if opened.startswith("socket:") and verb is Verb.WRITES:
            known = self.connections.of(opened, call, argument)
            if known.is_udp:
                self._datagram(call, name, caller)
            if known.conversation is None:
                return None
            data = _payload(call, name, caller)
            return known.conversation.send(data) if data or name in ("sendfile", "splice") else None
        path = caller.target(call.arguments[argument]) if opened.startswith("/") else ""
        if self._files.name(path) is None:
            return None
        return self._files.attempt(verb, [path], _payload(call, name, caller))

    def _datagram(self, call: Call, name: str, caller: Caller) -> None:
        pointer = call.arguments[4] if name == "sendto" else 0
        if name == "sendmsg":
            pointer = caller.number(call.arguments[1]) or 0
        if pointer:
            raw = caller.memory(pointer, 24).ljust(24, b"\0")
            family, port = struct.unpack_from("=H", raw)[0], int.from_bytes(raw[2:4])
            packed = raw[4:8] if family == socket.AF_INET else raw[8:24]
            address = ""
            with contextlib.suppress(ValueError):
                address = socket.inet_ntop(family, packed)
        else:
            with require_socket(call) as found:
                address, port, *_ = found.getpeername()
        if port != _DNS_PORT:
            self._cannot_see(Unseen.DATAGRAMS, address.removeprefix("::ffff:"))


def _payload(call: Call, name: str, caller: Caller) -> bytes:
    data = b""
    for address, length in caller.buffers(name, call.arguments):
        if length and len(data) < MAX_CONTENT:
            data += caller.memory(address, min(length, MAX_CONTENT - len(data)))
    return data
