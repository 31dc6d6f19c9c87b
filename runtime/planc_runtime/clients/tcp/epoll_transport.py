"""Batched socket I/O: one epoll instance serves all client connections of an event loop.

asyncio's transports cost a callback, a handle and several system calls per message, which is more
than the rest of a workload. Here the event loop watches a single epoll descriptor. Each iteration
reads all ready sockets, handles the data, and then sends all writes, because alternating between
the kernel and Python evicts both from the CPU caches. Other event loops, in particular the
simulator's, use their own transports.
"""

import asyncio
import contextlib
import select
import socket
import struct
from collections.abc import Callable
from typing import Any, ClassVar, Protocol
from weakref import WeakKeyDictionary

_INITIAL_READ = 1 << 14
"""Initial read size in bytes. It grows when a read fills the buffer."""
_LARGE_READ = 1 << 18
_READABLE = getattr(select, "EPOLLIN", 1)
_MANY_CONNECTIONS = 100
"""A closed connection occupies its port for a minute, and a host has about 28,000 ports for one
destination. So many clients could use them up by replacing their connections each second."""
_NO_LINGER = struct.pack("ii", 1, 0)


class StreamProtocol(Protocol):
    """The subset of asyncio.Protocol that a connection uses."""

    def connection_made(self, transport: Any) -> None: ...
    def data_received(self, data: bytes) -> None: ...
    def eof_received(self) -> None: ...
    def connection_lost(self, error: Exception | None) -> None: ...


class Poller:
    """The poller of one event loop. Its epoll descriptor is open while there are connections."""

    _of: ClassVar[WeakKeyDictionary[asyncio.AbstractEventLoop, Poller]] = WeakKeyDictionary()

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        self.loop = loop
        self.unsent: list[tuple[SocketTransport, bytes]] | None = None
        """Writes that are deferred to the end of the current batch. None between batches."""
        self._transports: dict[int, SocketTransport] = {}
        self._epoll: select.epoll | None = None

    @classmethod
    def here(cls) -> Poller:
        loop = asyncio.get_running_loop()
        if loop not in cls._of:
            cls._of[loop] = cls(loop)
        return cls._of[loop]

    @property
    def is_crowded(self) -> bool:
        return len(self._transports) >= _MANY_CONNECTIONS

    def add(self, transport: SocketTransport, descriptor: int) -> None:
        if self._epoll is None:
            self._epoll = select.epoll()
            self.loop.add_reader(self._epoll.fileno(), self._poll)
        self._transports[descriptor] = transport
        self._epoll.register(descriptor, select.EPOLLIN)

    def change(self, descriptor: int, *, writes: bool) -> None:
        assert self._epoll is not None
        self._epoll.modify(descriptor, select.EPOLLIN | (select.EPOLLOUT if writes else 0))

    def remove(self, descriptor: int) -> None:
        assert self._epoll is not None
        del self._transports[descriptor]
        self._epoll.unregister(descriptor)
        if not self._transports:
            self.loop.remove_reader(self._epoll.fileno())
            self._epoll.close()
            self._epoll = None

    def _poll(self) -> None:
        """Serve one batch. It reads the sockets itself, which saves a call for each message."""
        assert self._epoll is not None
        transports = self._transports
        received: list[tuple[SocketTransport, bytes]] = []
        for descriptor, events in self._epoll.poll(0):
            transport = transports[descriptor]
            if events != _READABLE and not transport.flush(events):
                continue
            try:
                data = transport.socket.recv(transport.read_size)
            except BlockingIOError, InterruptedError:
                continue
            except OSError as error:
                transport.read_error, data = error, b""
            if len(data) == transport.read_size:
                transport.read_size = _LARGE_READ
            received.append((transport, data))
        unsent = self.unsent = []
        for transport, data in received:
            try:
                if not transport.open:
                    continue  # Another connection's handler closed it during this batch.
                if data:
                    transport.protocol.data_received(data)
                else:
                    transport.end()
            except Exception as error:
                # Report the error as asyncio does, and still deliver the other connections' data.
                self.loop.call_exception_handler({"message": str(error), "exception": error})
        self.unsent = None
        for transport, data in unsent:
            transport.write(data)


class SocketTransport:
    """A minimal asyncio transport for one socket."""

    __slots__ = (
        "_descriptor",
        "_poller",
        "_unsent",
        "open",
        "protocol",
        "read_error",
        "read_size",
        "socket",
    )  # fmt: skip

    def __init__(self, poller: Poller, connected: socket.socket, protocol: StreamProtocol) -> None:
        self._poller = poller
        self.socket = connected
        self._descriptor = connected.fileno()
        self.protocol = protocol
        self.open = True
        self.read_size = _INITIAL_READ
        self.read_error: OSError | None = None
        """The error of the last read, which ends the connection."""
        self._unsent = b""
        poller.add(self, self._descriptor)
        protocol.connection_made(self)

    def write(self, data: bytes) -> None:
        if (unsent := self._poller.unsent) is not None:
            unsent.append((self, data))
            return
        if self._unsent:
            self._unsent += data
            return
        try:
            sent = self.socket.send(data)
        except BlockingIOError:
            sent = 0
        except OSError as error:
            # As in asyncio, a write error is reported later as a lost connection.
            self._poller.loop.call_soon(self._lose, error)
            return
        if sent < len(data):
            self._unsent = data[sent:]
            self._poller.change(self._descriptor, writes=True)

    def abort(self) -> None:
        """Close the socket immediately without notifying the protocol."""
        if self._descriptor >= 0:
            self._poller.remove(self._descriptor)
            self._descriptor = -1
            self.open = False
            self.socket.close()

    def release_port(self) -> None:
        """Let the following `abort` free the port at once, if ports may become scarce.

        That takes a reset. It follows the end of the stream, which is all that the server reads.
        """
        if self._poller.is_crowded:
            with contextlib.suppress(OSError):
                self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, _NO_LINGER)
                self.socket.shutdown(socket.SHUT_WR)

    def flush(self, events: int) -> bool:
        """Send pending data if the socket takes it, and return whether there is more to handle."""
        if events & select.EPOLLOUT:
            data, self._unsent = self._unsent, b""
            self._poller.change(self._descriptor, writes=False)
            self.write(data)
        return bool(events & ~select.EPOLLOUT)

    def end(self) -> None:
        """Pass EOF or the error of the last read to the protocol."""
        if self.read_error is None:
            self.protocol.eof_received()
        self._lose(self.read_error)

    def _lose(self, error: Exception | None) -> None:
        if self._descriptor >= 0:
            self.abort()
            self.protocol.connection_lost(error)


async def connect(make: Callable[[], StreamProtocol], host: str, port: int | None) -> None:
    """Connect a protocol to an address, from the host of the current context. Raises OSError."""
    loop = asyncio.get_running_loop()
    # A name may have several addresses of either family, and asyncio tries them all.
    is_name = ":" not in host and not host.replace(".", "").isdigit()
    if is_name or not isinstance(loop, asyncio.SelectorEventLoop) or not hasattr(select, "epoll"):
        protocol: Any = make
        await loop.create_connection(protocol, host, port or 0)
        return
    sock = socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET, socket.SOCK_STREAM)
    try:
        sock.setblocking(False)
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        await loop.sock_connect(sock, (host, port or 0))
    except BaseException:
        with contextlib.suppress(OSError):
            sock.close()
        raise
    SocketTransport(Poller.here(), sock, make())
