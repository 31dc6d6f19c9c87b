"""The direction of a forwarded connection that leads from its socket into the tunnel."""

import asyncio
import socket
from collections.abc import Callable

CHUNK = 64 * 1024
WINDOW = 16
"""The unacknowledged chunks of a connection. One that stalls must not block the others."""


class Outflow:
    """Reads and sends in one step, so that no data is ever between the socket and the tunnel.

    `loop.sock_recv` would keep what it has read for a turn of the loop, out of reach of `flush`.
    """

    def __init__(self, peer: socket.socket, send: Callable[[str, bytes], None]) -> None:
        self._peer, self._send = peer, send
        self._loop = asyncio.get_running_loop()
        self._room = WINDOW
        self._has_ended = asyncio.Event()
        self._error: OSError | None = None
        self._loop.add_reader(peer, self.flush)

    def flush(self) -> None:
        """Send all that the socket has received, as far as the window allows."""
        while self._room and not self._has_ended.is_set():
            try:
                data = self._peer.recv(CHUNK)
            except BlockingIOError:
                return
            except OSError as error:
                self._error, data = error, b""
            if data:
                self._room -= 1
                self._send("data", data)
            else:
                self._send("reset" if self._error else "eof", b"")
                self.close()
            if not self._room:
                self._loop.remove_reader(self._peer)

    def acknowledge(self) -> None:
        if not self._room and not self._has_ended.is_set():
            self._loop.add_reader(self._peer, self.flush)
        self._room += 1

    async def wait(self) -> None:
        """Wait for the end of the data. Raises OSError if the connection broke."""
        await self._has_ended.wait()
        if self._error:
            raise self._error

    def close(self) -> None:
        """Stop reading. The socket must still be open."""
        self._loop.remove_reader(self._peer)
        self._has_ended.set()
