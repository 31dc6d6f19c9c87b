"""The TCP connections of a node's processes, by the kernel's names for their sockets."""

import errno
import socket
from collections.abc import Callable
from dataclasses import dataclass

from planc_runtime.backend_support.io_steps.conversation import Conversation
from planc_runtime.linux.syscalls.caller_sockets import duplicate_socket
from planc_runtime.linux.syscalls.seccomp import Call

MAX_SOCKETS = 8192
"""The number of recently used sockets that are remembered. Their closing is not intercepted."""
INTERNET = (socket.AF_INET, socket.AF_INET6)


@dataclass(slots=True)
class Socket:
    conversation: Conversation | None = None
    """None unless it is a TCP connection."""
    is_udp: bool = False
    unread: int = 0
    """The bytes that the conversation has seen, and the program has not read yet."""


class Connections:
    def __init__(self) -> None:
        self.destination: Callable[[str, int], str] = lambda address, port: address
        """Returns the address of the host that a connection to an endpoint leads to."""
        self._sockets: dict[str, Socket] = {}
        self._listening: set[int] = set()

    def listens(self, call: Call) -> None:
        """Record a call of `listen`. Connections with its local port have been accepted."""
        with require_socket(call) as listener:
            if listener.family in INTERNET:
                self._listening.add(listener.getsockname()[1])

    def of(self, name: str, call: Call, argument: int = 0) -> Socket:
        """Return what is known about the socket of a call. Raises OSError."""
        known = self._sockets.pop(name, None) or self._inspect(call, argument)
        self._sockets[name] = known
        if len(self._sockets) > MAX_SOCKETS:
            del self._sockets[next(iter(self._sockets))]
        return known

    def _inspect(self, call: Call, argument: int) -> Socket:
        with require_socket(call, argument) as found:
            if found.family not in INTERNET:
                return Socket()
            if found.type != socket.SOCK_STREAM:
                return Socket(is_udp=True)
            accepted = found.getsockname()[1] in self._listening
            address, port, *_ = found.getpeername()
        address = self.destination(address.removeprefix("::ffff:"), port)
        return Socket(Conversation(address, accepted=accepted))


def require_socket(call: Call, argument: int = 0) -> socket.socket:
    found = duplicate_socket(call, argument)
    if found is None:
        raise PermissionError(errno.EPERM, "the socket cannot be inspected")
    return found
