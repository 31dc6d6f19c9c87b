"""A port on loopback that stands for a port of a node."""

import asyncio
import socket
import sys
from collections.abc import Callable
from contextlib import suppress

LOOPBACK = "127.0.0.1"


class LoopbackPort:
    """While its node is down, it refuses connections but keeps its number."""

    def __init__(self, on_connection: Callable[[socket.socket], None]) -> None:
        self._on_connection = on_connection
        self._socket = _bound(0)
        self.number: int = self._socket.getsockname()[1]
        self.is_listening = False

    def follow(self, *, is_up: bool) -> None:
        if is_up and not self.is_listening:
            self._socket.listen(socket.SOMAXCONN)
            asyncio.get_running_loop().add_reader(self._socket, self.accept_waiting)
        elif self.is_listening and not is_up:
            self.close()
            self._socket = _bound(self.number)
        self.is_listening = is_up

    def close(self) -> None:
        asyncio.get_running_loop().remove_reader(self._socket)
        self._socket.close()

    def accept_waiting(self) -> None:
        """Accept the connections that the kernel has already established."""
        with suppress(OSError):  # None is left, or the port is closed.
            for _ in range(socket.SOMAXCONN):
                with suppress(ConnectionError):  # The client has given up.
                    peer = self._socket.accept()[0]
                    peer.setblocking(False)
                    self._on_connection(peer)


def _bound(port: int) -> socket.socket:
    made = socket.socket()
    if sys.platform != "win32":  # There, it would let another program take the port.
        made.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    made.setblocking(False)
    made.bind((LOOPBACK, port))
    return made
