"""Asyncio transport for one end of a simulated TCP connection, with flow control, FIN and RST.

Written data enters the kernel buffers up to `WINDOW` and waits in the transport beyond that, so
`drain()` blocks if the peer does not read. A closing end sends FIN, or RST if it has unread data.
Data that arrives at a closed end is answered with RST. As with asyncio on Linux, a program sees an
RST at its next read or write.
"""

import asyncio
import errno
import socket
from asyncio.transports import _FlowControlMixin
from collections import deque
from collections.abc import Callable
from contextvars import Context
from typing import Any

from planc_runtime.backends.sim.networking.network_link import StalledSegments
from planc_runtime.backends.sim.networking.ports import TIME_WAIT, Accepted
from planc_runtime.backends.sim.networking.sockets import SimSocket, os_error
from planc_runtime.backends.sim.networking.tcp_segmentation import CHUNK, MSS, Segmenter, burst_size
from planc_runtime.backends.sim.processes.process import Process
lazy from planc_runtime.backends.sim.networking.message_log import Message
lazy from planc_runtime.backends.sim.networking.network import Network
lazy from planc_runtime.backends.sim.networking.network_link import Link
lazy from planc_runtime.backends.sim.scheduling.callbacks import Callback

WINDOW = 262_144
"""Bytes that the two kernels hold for one direction of a connection."""
_HEADERS = 66


class StreamTransport(_FlowControlMixin):
    """One end of a connection; it reads nothing until it is attached to a protocol."""

    _start_tls_compatible = True
    peer: StreamTransport
    is_accepted = False
    diversion: Callable[[Callable[..., object], tuple[Any, ...]], None] | None = None
    """Takes the segments of this end instead of the network, after a fault of its connection."""
    port: Accepted | None = None
    """An accepted end's claim on its listener's port."""
    watcher: Callable[[], None] | None = None
    """Called after each change, if the program reads with socket calls instead of a protocol."""
    needs_window = False
    """True if such a program waits until it can send again."""
    _maybe_pause_protocol: Callable[[], None]
    _maybe_resume_protocol: Callable[[], None]

    def __init__(
        self, network: Network, process: Process, link: Link, incoming: Link, sock: SimSocket
    ) -> None:
        names = {"sockname": sock.getsockname(), "peername": sock.getpeername()}
        super().__init__({"socket": sock, **names}, process.loop)
        self.network = network
        self.process = process
        self.gate = process
        """The process that receives segments. It becomes the kernel after the owner has ended."""
        self.sock = sock
        self.link = link
        self.incoming = incoming
        self.port_numbers: tuple[int, int] = (names["sockname"][1], names["peername"][1])
        """The local and the remote port."""
        self.context: Context = process.context
        self.last_arrival = 0.0
        self.noted = network.messages.between_nodes(link)
        """True if written data is recorded in the message log."""
        self._message: Message | None = None
        """The most recently logged message."""
        self.in_flight = 0
        """Bytes that the kernels hold: sent, and not yet read by the peer's program."""
        self._protocol: Any = None
        self._buffered = False
        self._server: Any = None
        self._outbox: deque[memoryview] = deque()
        """Data that is written but not yet in the kernel. `_waiting` is its size in bytes."""
        self._waiting = 0
        self._reading = False
        self._inbox: deque[bytes] = deque()
        """Data that has arrived but is unread. An empty element is the peer's FIN."""
        self._closing = self._eof_written = self._fin_sent = self._lost = False
        self._close_error: Exception | None = None
        self._fin_arrived = self._read_shut = self._at_eof = self._was_reset = False
        self._error: OSError | None = None
        """The error that the next write fails with."""
        self._read_scheduled = False
        self._segmenter = Segmenter(incoming.boundaries)
        sock.owner = self
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def attach(self, protocol: asyncio.BaseProtocol, context: Context, server: Any = None) -> None:
        """Attach a protocol and start reading. The caller must call `connection_made`."""
        self.set_protocol(protocol)
        self.context, self._server = context, server
        if server is not None:
            server._attach(self)
        if self._lost:
            self._call_soon(self._connection_lost, self._close_error)
        self.resume_reading()

    def _call_soon(self, callback: Callable[..., object], *args: Any) -> None:
        self.process.loop.call_soon_as(self.gate, self.context, callback, *args)

    def abandon(self, *, reset: bool = False) -> None:
        """Close an end that no program has accepted yet."""
        self.process.disown(self)
        if reset:
            self._send_reset()
        self.release()

    def write(self, data: bytes | bytearray | memoryview) -> None:
        if type(data) is not bytes:
            if not isinstance(data, (bytes, bytearray, memoryview)):
                kind = type(data).__name__
                raise TypeError(f"data argument must be a bytes-like object, not {kind}")
            data = bytes(data)
        if self._eof_written:
            raise RuntimeError("Cannot call write() after write_eof()")
        if not data or self._closing or self.process.dead:
            return
        if self._error is not None:
            self._force_close(self._error)
        elif self._outbox or len(data) > CHUNK or self.in_flight >= WINDOW:
            self._outbox.append(memoryview(data))
            self._waiting += len(data)
            self._pump()
            self._maybe_pause_protocol()
        else:
            self._send(data)

    def _send(self, data: bytes, headers: int = _HEADERS) -> None:
        size = len(data)
        if size > MSS and self.link.rule.rate is not None:
            burst = burst_size(self.link.rule.rate)
            if size > burst:
                for start in range(0, size, burst):
                    self._send(data[start : start + burst], 0 if start else headers)
                return
        self.in_flight += size
        sent, arrived = self.network.send_segment(
            self, self.peer.segment_arrived, (data,), size + headers
        )
        if self.noted:
            if self._message is not None and self._message.sent == sent:
                self._message.add(data, arrived)
            else:
                self._message = self.network.messages.note(self.link, sent, arrived, data)

    def _pump(self) -> None:
        """Move buffered data into the kernel while the window has room."""
        outbox = self._outbox
        while outbox and self.in_flight < WINDOW:
            data = outbox.popleft()
            if len(data) > CHUNK:
                outbox.appendleft(data[CHUNK:])
                data = data[:CHUNK]
            self._waiting -= len(data)
            self._send(bytes(data))

    def acknowledged(self) -> None:
        """Continue sending, because the peer has read data and freed window space."""
        if self._lost:
            return
        if self.watcher is not None:
            self.needs_window = False
            self.watcher()
        self._pump()
        self._maybe_resume_protocol()
        if not self._outbox:
            if self._eof_written:
                self._send_fin()
            if self._closing:
                self._close_kernel()
                self._lose(None)

    def writelines(self, list_of_data: Any) -> None:
        self.write(b"".join(list_of_data))

    def write_eof(self) -> None:
        if not (self._closing or self._eof_written):
            self._eof_written = True
            if not self._outbox:
                self.shutdown(reading=False, writing=True)

    def shutdown(self, *, reading: bool, writing: bool) -> None:
        """Implement shutdown(2) for the transport's socket."""
        if self._lost:
            raise os_error(errno.EBADF)
        if self._disconnected:
            raise os_error(errno.ENOTCONN)
        if writing:
            self._error = os_error(errno.EPIPE)
            self._send_fin()
            if self._outbox:
                self._force_close(self._error)
        if reading:
            self._read_shut = True
            self._call_soon(self._read)

    def can_write_eof(self) -> bool:
        return True

    def get_write_buffer_size(self) -> int:
        return self._waiting

    def pause_reading(self) -> None:
        self._reading = False

    def resume_reading(self) -> None:
        if not self._reading and not self._closing:
            self._reading = True
            # asyncio polls the socket again, so it sees EOF a second time.
            repeat_eof, self._at_eof = self._at_eof, False
            if self._inbox or repeat_eof or self._was_reset or self._read_shut:
                self._call_soon(self._read)

    def is_reading(self) -> bool:
        return self._reading and not self._closing

    @property
    def readable(self) -> bool:
        """True if `poll` would report data, EOF or an error."""
        return bool(self._inbox) or self._lost or self._was_reset

    def segment_arrived(self, data: bytes) -> None:
        """Receive data from the network. Empty data is the peer's FIN."""
        if not (data or self._was_reset):
            self._fin_arrived = True
            self._enter_time_wait()
        if self._closing or self._was_reset or self.process.dead:
            if data and not self._was_reset:
                self._send_reset()
        elif self._read_shut and self._fin_sent and data:
            self._send_reset()
            self._read()
        elif self._read_scheduled or (self.peer.in_flight > len(data) and self._more_is_due()):
            self._inbox.append(data)
            if not self._read_scheduled:
                self._read_scheduled = True
                self._call_soon(self._scheduled_read)
        elif self._inbox or not self._reading or self._read_shut or len(data) > MSS:
            self._inbox.append(data)
            self._read()
        else:
            self._deliver(data)

    def _more_is_due(self) -> bool:
        """Return whether the program could read a segment together with others of this instant."""
        return bool(self.process.held or self.process.loop.has_due())

    def _scheduled_read(self) -> None:
        self._read_scheduled = False
        self._read()

    def _read(self) -> None:
        inbox = self._inbox
        if self.watcher is not None:
            self.watcher()
        while self._reading and not (self._closing or self._at_eof or self._read_scheduled):
            if inbox and inbox[0]:
                self._deliver(self._segmenter.take(inbox))
                if inbox:
                    self._read_later()
            elif inbox:
                self._deliver(inbox.popleft())
            elif self._was_reset and not self._fin_arrived:
                self._force_close(self._error)
            elif self._read_shut or self._fin_arrived:
                self._deliver(b"")
            else:
                break

    def _read_later(self) -> None:
        """Continue reading at this instant, after the program has handled the previous read.

        The callback must not be a bound method, because a partition treats those as segments in
        flight.
        """
        self._read_scheduled = True
        loop = self.process.loop
        loop.at(loop.now, StreamTransport._scheduled_read, (self,), self.context, self.process)

    def _deliver(self, data: bytes) -> None:
        """Pass received data to the protocol. Empty data is the peer's FIN."""
        try:
            if data:
                peer = self.peer
                peer.in_flight -= len(data)
                if peer._outbox or peer.needs_window:
                    self.network.send_segment(self, peer.acknowledged, (), _HEADERS)
                if self._buffered:
                    self._fill(self._protocol, data)
                else:
                    self._protocol.data_received(data)
            else:
                self._at_eof = True
                if not self._protocol.eof_received():
                    self.close()
        except Exception as error:
            self._fail(error)

    def consumed(self, size: int) -> None:
        """Free the window for data that a program has read with a socket call."""
        peer = self.peer
        peer.in_flight -= size
        if peer._outbox or peer.needs_window:
            self.network.send_segment(self, peer.acknowledged, (), _HEADERS)

    def _fill(self, protocol: asyncio.BufferedProtocol, data: bytes) -> None:
        while data:
            view = memoryview(protocol.get_buffer(len(data)))
            count = min(len(view), len(data))
            view[:count] = data[:count]
            protocol.buffer_updated(count)
            data = data[count:]

    def close(self) -> None:
        if not self._closing:
            self._closing = True
            if not self._outbox:
                self._close_kernel()
                self._lose(None)

    def abort(self) -> None:
        """Close immediately, discarding data that is not yet in the kernel."""
        self._force_close(None)

    def _force_close(self, exc: Exception | None) -> None:
        """Abort with a reason; asyncio's TLS calls this by name."""
        self._closing = True
        self._outbox.clear()
        self._waiting = 0
        self._close_kernel()
        self._lose(exc)

    def _fail(self, error: Exception) -> None:
        """Report an exception of the protocol to the loop, and abort the connection."""
        kind = type(self._protocol).__qualname__
        self.process.loop.call_exception_handler(
            {"message": f"{kind} failed on {self!r}, which is closed", "exception": error}
        )
        self._force_close(error)

    def reset(self) -> None:
        """Reset both ends, like a middlebox that sends RST in both directions."""
        self.reset_arrived()
        self.peer._call_soon(self.peer.reset_arrived)

    def release(self) -> None:
        """Close the connection because its process has ended. Buffered data is lost."""
        unread = any(self._inbox) or self.peer.in_flight > 0
        self._closing = self._lost = True
        self._outbox.clear()
        self.gate = self.process.loop.kernel
        self.context = self.gate.context
        self._close_kernel(unread)

    def is_closing(self) -> bool:
        return self._closing

    @property
    def _disconnected(self) -> bool:
        return self._was_reset or (self._fin_sent and self._fin_arrived)

    def _close_kernel(self, unread: bool = False) -> None:
        if self._disconnected:
            return
        if unread or any(self._inbox) or self.sock.resets_on_close:
            self._send_reset()
        else:
            self._send_fin()
            self._enter_time_wait()

    def _send_fin(self) -> None:
        if not self._fin_sent:
            self._fin_sent = True
            if self._fin_arrived:
                self._free_port()
            self.network.send_segment(self, self.peer.segment_arrived, (b"",), _HEADERS)

    def _enter_time_wait(self) -> None:
        """Start the TIME_WAIT period of the port, if this end closed first."""
        if self.port is not None and self._fin_sent:
            self.port.until = self.process.loop.now + TIME_WAIT

    def _free_port(self) -> None:
        if self.port is not None:
            self.port.until, self.port = 0.0, None

    def _send_reset(self) -> None:
        self._note_reset()
        self.network.send_segment(self, self.peer.reset_arrived, (), _HEADERS)

    def _note_reset(self) -> None:
        if not self._was_reset:
            # Linux reports EPIPE where the peer had sent its FIN before.
            self._error = os_error(errno.EPIPE if self._fin_arrived else errno.ECONNRESET)
            self._was_reset = True
            self._free_port()
        self._fin_sent = True

    def reset_arrived(self) -> None:
        self._note_reset()
        if self._lost or self.process.dead:
            return
        if not self._outbox:
            self._read()
            return
        self._closing = True
        self._inbox.clear()
        self._outbox.clear()
        self._lose(self._error or os_error(errno.ECONNRESET))

    def withdrawn(self, timer: Callback) -> None:
        """Queue a segment that a partition dropped, so that the peer retransmits it after the
        heal.
        """
        sender = self.peer
        stalled = sender.link.stalled.setdefault(sender, StalledSegments(self.network.loop.now))
        stalled.segments.append((timer.call, timer.args))

    def _lose(self, error: Exception | None) -> None:
        if not self._lost:
            self._lost, self._close_error = True, error
            if self.watcher is not None:
                self.watcher()
            if self._protocol is not None:
                self._call_soon(self._connection_lost, error)

    def _connection_lost(self, error: Exception | None) -> None:
        self.process.disown(self)
        try:
            self._protocol.connection_lost(error)
        finally:
            if self._server is not None:
                self._server._detach(self)
                self._server = None

    def set_protocol(self, protocol: asyncio.BaseProtocol) -> None:
        self._protocol = protocol
        self._buffered = isinstance(protocol, asyncio.BufferedProtocol)

    def get_protocol(self) -> asyncio.BaseProtocol:
        return self._protocol  # type: ignore[no-any-return]

    def __repr__(self) -> str:
        return f"<sim connection {self.link.source} -> {self.link.target}>"
