"""TCP connection that a program uses through socket calls instead of an asyncio transport.

It wraps a transport that has no protocol. Segments arrive in the kernel, even while the program's
event loop is blocked, and wait in the transport's inbox. No method blocks.
"""

import asyncio
import errno
import select
from typing import Any

from planc_runtime.backends.sim.networking.socket_table import READABLE, WRITABLE
from planc_runtime.backends.sim.networking.sockets import os_error
from planc_runtime.backends.sim.networking.tcp_handshake import Handshake
from planc_runtime.backends.sim.networking.tcp_transport import WINDOW, StreamTransport
lazy from planc_runtime.backends.sim.processes.process import Process

_PEER_CLOSED: int = getattr(select, "POLLRDHUP", 0)
"""Only programs on Linux can ask for this event."""
_CLOSED = READABLE | WRITABLE | select.POLLHUP | _PEER_CLOSED


class RawStream:
    def __init__(self, process: Process, transport: StreamTransport | None = None) -> None:
        self.process = process
        self.changes = 0
        self.transport: StreamTransport | None = None
        self.handshake: Handshake | None = None
        """Set while the connection is being established."""
        self.is_announced = transport is not None
        """False until connect() has returned the result of the handshake."""
        self.is_blocking_client = False
        """True if a thread connected it with a blocking call. Each of its calls then yields."""
        self._error = 0
        """The pending error, which SO_ERROR or the next call reports once."""
        self._reset_seen = False
        if transport is not None:
            self._adopt(transport)

    def connect(self, address: str, port: int) -> None:
        kernel = self.process.loop.kernel
        self.handshake = Handshake(self.process.loop, self.process, address, port, gate=kernel)
        self.handshake.connected.add_done_callback(self._connected, context=kernel.context)
        self.handshake.begin()

    def _connected(self, result: asyncio.Future[StreamTransport]) -> None:
        is_closed, self.handshake = self.handshake is None, None
        if result.cancelled():
            return
        if isinstance(error := result.exception(), OSError):
            self._error = error.errno or errno.ECONNREFUSED
        elif is_closed or self.process.dead:
            result.result().abandon()
        else:
            self._adopt(result.result())
        self._changed()

    def _adopt(self, transport: StreamTransport) -> None:
        self.transport, transport.watcher = transport, self._changed
        _deliver_to(transport, self.process.loop.kernel)

    def hand_over(self) -> StreamTransport:
        """Give the connection to asyncio."""
        transport = self._connection()
        transport.watcher = None
        _deliver_to(transport, self.process)
        return transport

    def _changed(self) -> None:
        self.changes += 1
        self.process.readiness.notify(self)

    def _connection(self) -> StreamTransport:
        if self.transport is None:
            raise os_error(self.take_error() or errno.ENOTCONN)
        return self.transport

    def _is_reset(self) -> bool:
        """Return whether an RST has arrived, and make its error pending."""
        transport = self.transport
        if transport and not self._reset_seen and (transport._was_reset or transport._close_error):
            self._reset_seen = True
            self._error = errno.EPIPE if transport._fin_arrived else errno.ECONNRESET
        return self._reset_seen

    def take_error(self) -> int:
        self._is_reset()
        error, self._error = self._error, 0
        return error

    def events(self) -> int:
        transport = self.transport
        if self.handshake is not None:
            return 0
        if transport is None or self._is_reset():
            return _CLOSED | (select.POLLERR if self._error else 0)
        events = READABLE if transport._inbox else 0
        if transport._fin_arrived or transport._read_shut:
            events = READABLE | _PEER_CLOSED | (select.POLLHUP if transport._fin_sent else 0)
        transport.needs_window = transport.in_flight >= WINDOW and not transport._fin_sent
        return events if transport.needs_window else events | WRITABLE

    def name(self, which: str) -> Any:
        transport = self.transport
        if transport is None or (which == "peername" and transport._disconnected):
            return None
        return transport.get_extra_info(which)

    def receive(self, size: int, *, peek: bool = False) -> bytes | None:
        """Return up to `size` bytes, no bytes at the end of the stream, or None to wait."""
        if self.handshake is not None:
            return None
        transport = self._connection()
        inbox = transport._inbox
        if inbox and inbox[0]:
            if self.is_blocking_client or peek:
                data = b""
                while inbox and inbox[0] and len(data) < size:
                    data += inbox.popleft()
            else:
                data = transport._segmenter.take(inbox)
                self.changes += len(data) < size and bool(inbox)
            if rest := data[0 if peek else size :]:
                inbox.appendleft(rest)
            if not peek:
                transport.consumed(min(size, len(data)))
            return data[:size]
        if self._is_reset() and self._error and not transport._fin_arrived:
            raise os_error(self.take_error())
        return b"" if self._reset_seen or transport._fin_arrived or transport._read_shut else None

    def send(self, data: memoryview) -> int | None:
        """Return the number of bytes that the kernel took, or None to wait."""
        if self.handshake is not None:
            return None
        transport = self.transport
        if transport is None or self._is_reset() or transport._fin_sent:
            raise os_error(self.take_error() or errno.EPIPE)
        count = min(len(data), max(0, WINDOW - transport.in_flight))
        transport.needs_window = count < len(data)
        if not count:
            return None if data else 0
        transport.write(bytes(data[:count]))
        return count

    def shutdown(self, *, reading: bool, writing: bool) -> None:
        if self.transport is None or self._is_reset():
            raise os_error(errno.ENOTCONN)
        self.transport.shutdown(reading=reading, writing=writing)
        self._changed()

    def close(self) -> None:
        handshake, self.handshake = self.handshake, None
        if handshake is not None:
            handshake.connected.cancel()
        if self.transport is not None:
            self.transport.watcher = None
            self.transport.close()
            self.process.disown(self.transport)


def _deliver_to(transport: StreamTransport, gate: Process) -> None:
    """Make a process receive a transport's segments, including those that are on their way."""
    process, loop = transport.process, transport.process.loop
    transport.gate, transport.context = gate, gate.context
    for callback in (*process.held, *loop.scheduled()):
        is_own = getattr(callback.call, "__self__", None) is transport
        if is_own and not callback.dropped:
            callback.process, callback.context = gate, gate.context
            if gate is not process and callback in process.held:
                process.held.remove(callback)
                callback.call(*callback.args)
