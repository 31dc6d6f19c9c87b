"""The guard's filter on Linux, which sees the calls of all code in a thread and its children."""

import errno
import os
import select
import socket
import struct
import sys
import threading
from concurrent.futures import Executor
from pathlib import Path

import planc_runtime
from planc_runtime.backends.external.allowed_hosts import AllowedHosts, plain_ip
from planc_runtime.errors import CannotRun
from planc_runtime.linux.syscalls import seccomp, syscall_sets
from planc_runtime.linux.syscalls.caller_state import Caller
from planc_runtime.linux.syscalls.seccomp import Call
from planc_vocabulary.server_addresses import Address

_WATCHED = tuple(each for each in syscall_sets.CONNECTIONS if each.call != "bind")
_MESSAGE = struct.Struct("=QI")
"""The head of a msghdr: the address and its length."""
_LARGEST_ADDRESS = 28
_OLD_KERNEL = "the backend `external` needs Linux 5.8 with seccomp user notifications"
_OTHER_LISTENER = (
    "another program already intercepts this process's system calls, and Linux allows only one; "
    "on WSL, set `networkingMode=nat` in .wslconfig and run `wsl --shutdown`, and elsewhere run "
    "planc on a host without such a program"
)
_RELEASE = (
    "import sys; sys.path.insert(0, sys.argv[1]);"
    "from planc_runtime.backends.external.guard_release import main; main()"
)


class SeccompFilter:
    def __init__(self, thread: Executor) -> None:
        self.hosts: AllowedHosts | None = None
        """None between scenarios, when every connection is refused."""
        try:
            self._listener = thread.submit(seccomp.listen, _WATCHED).result()
        except OSError as error:
            raise CannotRun(
                f"planc cannot confine the run to the allowed hosts: seccomp: {error.strerror}",
                help=_OTHER_LISTENER if error.errno == errno.EBUSY else _OLD_KERNEL,
            ) from None
        self._calls = syscall_sets.numbers(_WATCHED)
        threading.Thread(target=self._serve, name="planc-guard", daemon=True).start()
        _start_release(self._listener)

    def _serve(self) -> None:
        poll = select.poll()
        poll.register(self._listener, select.POLLIN)
        while poll.poll()[0][1] & select.POLLIN:
            if (call := seccomp.receive(self._listener)) is not None:
                seccomp.respond(self._listener, call, 0 if self._permits(call) else errno.EACCES)

    def _permits(self, call: Call) -> bool:
        caller, hosts = Caller(call.thread), self.hosts or AllowedHosts(())
        try:
            address = _destination(caller, self._calls[call.number], call.arguments)
            if address is None or hosts.permits(address):
                return True
            # Resolvers connect datagram sockets to compare routes, which sends nothing.
            protocol = os.getxattr(caller.opened(call.arguments[0]), "system.sockprotoname")
            if not protocol.startswith(b"UDP") or self._calls[call.number] != "connect":
                hosts.refused[address] = None
        except OSError, ValueError, OverflowError, struct.error:
            pass  # An address that cannot be read is refused.
        return False


def _destination(caller: Caller, name: str, arguments: tuple[int, ...]) -> Address | None:
    """Return the IP address and port that a call names, or None if it names none."""
    if name == "sendmsg":
        pointer, length = _MESSAGE.unpack(caller.memory(arguments[1], _MESSAGE.size))
    else:
        pointer, length = arguments[1:3] if name == "connect" else arguments[4:6]
    raw = caller.memory(pointer, min(length, _LARGEST_ADDRESS)) if pointer and length else b""
    family = int.from_bytes(raw[:2], sys.byteorder)
    if family not in (socket.AF_INET, socket.AF_INET6):
        return None
    packed = raw[4:8] if family == socket.AF_INET else raw[8:24]
    return Address(plain_ip(packed), int.from_bytes(raw[2:4], "big"))


def _start_release(listener: int) -> None:
    """Start the process that lifts the guard when this one exits. See `guard_release`."""
    lifeline, _held_until_exit = os.pipe()
    packages = str(Path(planc_runtime.__file__).parent.parent)
    actions = [
        (os.POSIX_SPAWN_DUP2, lifeline, 0),
        (os.POSIX_SPAWN_DUP2, listener, 1),
        (os.POSIX_SPAWN_OPEN, 2, os.devnull, os.O_WRONLY, 0),
    ]
    argv = [sys.executable, "-I", "-S", "-c", _RELEASE, packages]
    # Its own group spares it a Ctrl-C. `setsid` would too, but conda's Python lacks that option.
    os.posix_spawn(sys.executable, argv, {}, file_actions=actions, setpgroup=0)
    os.close(lifeline)
