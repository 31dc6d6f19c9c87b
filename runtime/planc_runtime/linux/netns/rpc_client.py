"""RPC client for the server that manages the test network's namespaces, with file descriptor
passing.

Calls block, because a response takes only a few system calls and the caller needs a requested
socket immediately. The client is thread-safe.
"""

import socket
import threading
from typing import Any

from planc_runtime.errors import CannotRun
from planc_runtime.linux.netns import json_packets

_TIMEOUT = 30.0
"""Timeout in seconds. The server responds in microseconds unless the host is overloaded."""


class NetnsError(OSError):
    """The kernel rejected a request to the netns server."""


class NetnsClient:
    def __init__(self, channel: socket.socket) -> None:
        self.rebind(channel)

    def rebind(self, channel: socket.socket) -> None:
        """Switch to another channel. A forked process must not read its parent's responses."""
        self._channel = channel
        self._channel.settimeout(_TIMEOUT)
        self._lock = threading.Lock()

    def request(self, op: str, **arguments: Any) -> Any:
        """Send a request and return its result. Raises NetnsError, or CannotRun without a
        response.
        """
        return self.exchange(op, **arguments)[0]

    def request_with_fd(self, op: str, descriptor: int, **arguments: Any) -> Any:
        """Send a request with a descriptor, and return its result."""
        return self.exchange(op, (descriptor,), **arguments)[0]

    def exchange(
        self, op: str, given: tuple[int, ...] = (), **arguments: Any
    ) -> tuple[Any, list[int]]:
        """Send a request with descriptors, and return its result and the descriptors received."""
        try:
            with self._lock:
                json_packets.send(self._channel, {"op": op, **arguments}, given)
                message, passed = json_packets.receive(self._channel)
        except ConnectionError:
            raise CannotRun(
                "the test network is gone: its supervisor was terminated externally"
            ) from None
        except OSError as error:
            raise CannotRun(
                f"the test network does not respond: {error.strerror or error}"
            ) from None
        if "reason" in message:
            raise NetnsError(message["errno"], message["reason"])
        return message["reply"], passed

    def new_channel(self) -> socket.socket:
        """Return a new channel to the server, for use by another process."""
        parent_socket, child_socket = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        with child_socket:
            self.request_with_fd("listen", child_socket.fileno())
        return parent_socket

    def close(self) -> None:
        self._channel.close()
