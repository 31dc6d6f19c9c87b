"""The proxy's listening socket for the connections from one host to one port of another.

It makes the kernel treat SYNs as a firewall would. During a partition, the accept queue is kept
full, so the kernel drops each SYN and a retransmission succeeds after the heal. During a refusal,
the port is bound but not listening, so the kernel responds with RST.
"""

import asyncio
import contextlib
import socket
from collections.abc import Callable

_BACKLOG = 512
_FILLERS = 2
"""A backlog of 0 holds one connection, and the second ensures that the queue is full."""


class Listener:
    def __init__(self, address: str, serve: Callable[[socket.socket], None]) -> None:
        self._loop = asyncio.get_running_loop()
        self._serve = serve
        self._listener = _bound((address, 0))
        self._fillers: dict[tuple[str, int], socket.socket] = {}
        self._state = ""
        self.port: int = self._listener.getsockname()[1]

    def set(self, *, silent: bool, refusing: bool) -> None:
        """Set how new connections are treated. Established connections are not affected."""
        desired_state = "silent" if silent else "refusing" if refusing else "open"
        before, self._state = self._state, desired_state
        if desired_state == before:
            return
        if before == "open":
            self._loop.remove_reader(self._listener)
        if desired_state == "refusing":
            self._stop()
            return
        self._listener.listen(_BACKLOG if desired_state == "open" else 0)
        self.accept()
        self._drop_fillers()
        if desired_state == "open":
            self._loop.add_reader(self._listener, self.accept)
        else:
            self._fill()

    def close(self) -> None:
        if self._state == "open":
            self._loop.remove_reader(self._listener)
        self._drop_fillers()
        self._listener.close()

    def _stop(self) -> None:
        """Stop listening but keep the port bound."""
        where = self._listener.getsockname()
        self.accept()
        self._drop_fillers()
        self._listener.close()
        self._listener = _bound(where)

    def _drop_fillers(self) -> None:
        for filler in self._fillers.values():
            filler.close()
        self._fillers.clear()

    def _fill(self) -> None:
        for _ in range(_FILLERS):
            filler = socket.socket()
            filler.setblocking(False)
            filler.connect_ex(self._listener.getsockname())
            self._fillers[filler.getsockname()] = filler

    def accept(self) -> None:
        """Accept all queued connections, which their clients already consider established."""
        # The queue is empty, or the socket is not listening.
        with contextlib.suppress(OSError):
            while True:
                accepted, source = self._listener.accept()
                if source in self._fillers:
                    accepted.close()
                else:
                    accepted.setblocking(False)
                    self._serve(accepted)


def _bound(where: tuple[str, int]) -> socket.socket:
    listener = socket.socket()
    listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    listener.setblocking(False)
    listener.bind(where)
    return listener
