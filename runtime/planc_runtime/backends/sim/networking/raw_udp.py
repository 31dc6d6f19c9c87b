"""UDP port that a program uses through socket calls instead of an asyncio transport."""

import errno
import select
from collections import deque
from typing import Any

from planc_runtime.backends.sim.networking.ports import Reuse
from planc_runtime.backends.sim.networking.socket_table import READABLE, WRITABLE
from planc_runtime.backends.sim.networking.sockets import bind_error, normalized, os_error
from planc_runtime.backends.sim.networking.udp_transport import (
    MAX_PAYLOAD,
    RECEIVE_BUFFER,
    DatagramTransport,
)
from planc_runtime.backends.sim.processes.process import Process


class RawDatagrams(DatagramTransport):
    """A bound port whose datagrams wait in the kernel. No method blocks."""

    def __init__(self, process: Process, address: str, port: int, reuse: Reuse) -> None:
        loop, host = process.loop, process.host
        local = normalized(address), port or host.ports.ephemeral("udp")
        super().__init__(loop.network, process, local, None, loop.kernel.context)
        self.reuse, self.gate = reuse, loop.kernel
        self.changes = 0
        self._queue: deque[tuple[bytes, tuple[str, int]]] = deque()
        self._pending = 0
        if not host.owns(local[0]):
            raise bind_error(errno.EADDRNOTAVAIL, *local)
        if not host.ports.bind("udp", self.port, self, loop.now):
            raise bind_error(errno.EADDRINUSE, *local)
        process.adopt(self)

    def connect(self, address: str, port: int) -> None:
        self._remote = (address, port)

    def name(self, which: str) -> Any:
        if which == "peername":
            return self._remote
        return self.name_towards(self._remote[0]) if self._remote else (self.address, self.port)

    def arrived(self, data: bytes, source: tuple[str, int]) -> bool:
        if self._remote is not None and source != self._remote:
            return True
        if self._unread + len(data) > RECEIVE_BUFFER:
            return False
        self._unread += len(data)
        self._queue.append((data, source))
        self._changed()
        return True

    def _error(self, error: OSError) -> None:
        self._pending = error.errno or 0
        self._changed()

    def _changed(self) -> None:
        self.changes += 1
        self.process.readiness.notify(self)

    def take_error(self) -> int:
        error, self._pending = self._pending, 0
        return error

    def events(self) -> int:
        return WRITABLE | (READABLE if self._queue else 0) | (self._pending and select.POLLERR)

    def receive_from(self, size: int, *, peek: bool) -> tuple[bytes, Any] | None:
        """Return the next datagram and its source, or None to wait."""
        if self._pending:
            raise os_error(self.take_error())
        if not self._queue:
            return None
        data, source = self._queue[0]
        if not peek:
            self._unread -= len(self._queue.popleft()[0])
        return data[:size], source

    def send_to(self, data: bytes, address: tuple[str, int] | None) -> int:
        if (address := address or self._remote) is None:
            raise os_error(errno.EDESTADDRREQ)
        if len(data) > MAX_PAYLOAD:
            raise os_error(errno.EMSGSIZE)
        if self._pending:
            raise os_error(self.take_error())
        self._send(data, *address)
        return len(data)

    def close(self) -> None:
        self.release()
        self.process.disown(self)
