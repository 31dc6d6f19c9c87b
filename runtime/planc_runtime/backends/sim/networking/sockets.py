"""Simulated socket objects and TCP listeners.

Libraries get a transport's socket to read addresses, set options, or poll for a closed peer.
SimSocket supports these uses without touching the real network. Its descriptor is a number that no
real file has.
"""

import asyncio
import errno
import itertools
import select
import socket
import struct
from contextvars import Context
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any
from weakref import WeakValueDictionary

from planc_host.system_calls.error_texts import error_number, error_text
from planc_runtime.backends.sim.networking.ports import WILDCARDS, Reuse
from planc_runtime.backends.sim.processes.process import Process

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.backends.sim.networking.tcp_transport import StreamTransport

FIRST_DESCRIPTOR = 1 << 24
"""This is above any descriptor that the operating system assigns."""

_descriptors = itertools.count(FIRST_DESCRIPTOR)
open_sockets: WeakValueDictionary[int, SimSocket] = WeakValueDictionary()

Address = tuple[Any, ...]

MAX_BACKLOG = 4096
"""Linux's default for net.core.somaxconn."""
LINGER = (socket.SOL_SOCKET, socket.SO_LINGER)
_LINGER_FIELDS = struct.Struct("ii")
"""The fields of SO_LINGER: the on/off flag and the time in seconds."""


class SimSocket:
    """The subset of the socket interface that code needs when asyncio performs the I/O."""

    def __init__(
        self,
        local: tuple[str, int],
        remote: tuple[str, int] | None = None,
        kind: socket.SocketKind = socket.SOCK_STREAM,
    ) -> None:
        self._local = local
        self._remote = remote
        self.type = kind
        self.family = socket.AF_INET6 if ":" in local[0] else socket.AF_INET
        self.proto = socket.IPPROTO_TCP if kind == socket.SOCK_STREAM else socket.IPPROTO_UDP
        self.owner: Any = None
        """The transport, once there is one."""
        self._options: dict[tuple[int, int], Any] = {}
        self._descriptor = next(_descriptors)
        open_sockets[self._descriptor] = self

    def fileno(self) -> int:
        return self._descriptor

    def readable(self) -> bool:
        return bool(getattr(self.owner, "readable", False))

    def getsockname(self) -> Address:
        return self._named(self._local)

    def getpeername(self) -> Address:
        if self._remote is None:
            raise os_error(errno.ENOTCONN)
        return self._named(self._remote)

    def _named(self, address: tuple[str, int]) -> Address:
        return (*address, 0, 0) if self.family == socket.AF_INET6 else address

    def setsockopt(self, level: int, option: int, value: Any, *rest: Any) -> None:
        self._options[level, option] = value

    def getsockopt(self, level: int, option: int, *size: int) -> Any:
        if (level, option) == (socket.SOL_SOCKET, socket.SO_TYPE):
            return int(self.type)
        value = self._options.get((level, option), 0)
        if not size:
            return value if isinstance(value, int) else struct.unpack_from("i", value)[0]
        raw = struct.pack("i", value) if isinstance(value, int) else bytes(value)
        return raw.ljust(size[0], b"\0")[: size[0]]

    def inherit(self, other: SimSocket | socket.socket) -> None:
        """Copy the relevant options from a listener or from a program's own socket."""
        if isinstance(other, SimSocket):
            self._options.update(other._options)
        else:
            self._options[LINGER] = other.getsockopt(*LINGER, _LINGER_FIELDS.size)

    @property
    def resets_on_close(self) -> bool:
        """True if SO_LINGER is on with a time of zero."""
        if LINGER not in self._options:
            return False
        enabled, seconds = _LINGER_FIELDS.unpack(self.getsockopt(*LINGER, _LINGER_FIELDS.size))
        return bool(enabled) and seconds == 0

    def shutdown(self, how: int) -> None:
        if how not in (socket.SHUT_RD, socket.SHUT_WR, socket.SHUT_RDWR):
            raise os_error(errno.EINVAL)
        if self.type != socket.SOCK_STREAM:
            self.getpeername()
        else:
            self.owner.shutdown(reading=how != socket.SHUT_WR, writing=how != socket.SHUT_RD)

    def setblocking(self, flag: bool) -> None:
        """Do nothing, because a simulated socket never blocks."""

    def settimeout(self, seconds: float | None) -> None:
        """Do nothing, because a simulated socket never blocks."""

    def gettimeout(self) -> float:
        return 0.0

    def listen(self, backlog: int = 0) -> None:
        self.owner.listen(backlog)

    def close(self) -> None:
        """Do nothing. Only closing the transport closes the connection."""

    def detach(self) -> int:
        return self._descriptor

    def __repr__(self) -> str:
        return f"<sim socket {self._local} -> {self._remote}>"


@dataclass(eq=False)
class Listener:
    """A port that a process accepts connections on."""

    process: Process
    address: str
    port: int
    context: Context
    sock: SimSocket
    factory: Any = None
    """The protocol factory, or None until the server starts serving."""
    server: Any = None
    tls: Any = None
    tls_timeouts: tuple[float | None, float | None] = (None, None)
    reuse: Reuse = field(default_factory=Reuse)
    listening: bool = False
    backlog: int = MAX_BACKLOG
    queue: dict[StreamTransport, None] = field(default_factory=dict)
    """Connections that are established and not yet accepted."""
    backing: socket.socket | None = None
    """The program's own socket, once a server has taken it over."""
    changes: int = 0

    def changed(self) -> None:
        self.changes += 1
        self.process.descriptors_changed(self)

    def events(self) -> int:
        if not self.listening:
            return select.POLLOUT | select.POLLWRNORM | select.POLLHUP
        return select.POLLIN | select.POLLRDNORM if self.queue else 0

    def take(self) -> StreamTransport | None:
        """Implement accept(2) without blocking. Returns None if no connection waits."""
        if not self.listening:
            raise os_error(errno.EINVAL)
        if (transport := next(iter(self.queue), None)) is not None:
            if self.process.host.denies_descriptor():
                self.process.readiness.polled()
                raise os_error(errno.EMFILE)
            del self.queue[transport]
        return transport

    def listen(self, backlog: int) -> None:
        ports, loop = self.process.host.ports, self.process.loop
        if not self.listening and not ports.is_free("tcp", self.port, self, loop.now):
            raise os_error(errno.EADDRINUSE)
        self.listening = True
        self.backlog = min(max(backlog, 0), MAX_BACKLOG)

    @property
    def is_full(self) -> bool:
        """True if a new SYN is dropped. Linux queues one connection more than the backlog."""
        return len(self.queue) > self.backlog

    def shutdown(self, *, reading: bool, writing: bool) -> None:
        if not self.listening:
            raise os_error(errno.ENOTCONN)
        if reading:
            self._stop_listening()
            self.changed()

    def _stop_listening(self) -> None:
        self.listening = False
        waiting, self.queue = self.queue, {}
        for transport in waiting:
            transport.abandon(reset=True)

    def release(self) -> None:
        self._stop_listening()
        self.process.host.ports.unbind("tcp", self.port, self)
        backing, self.backing = self.backing, None
        if backing is not None:
            backing.close()

    def close(self) -> None:
        self.release()
        self.process.disown(self)


@dataclass
class Bindings:
    """The listeners that one server binds on its host."""

    process: Process
    taken: list[Listener] = field(default_factory=list)

    def bind(self, address: str, port: int, reuse: Reuse) -> Listener:
        """Bind a TCP port, or any free one for 0. Raises OSError as bind() does."""
        process, host = self.process, self.process.host
        if not host.owns(address):
            raise bind_error(errno.EADDRNOTAVAIL, address, port)
        port = port or host.ports.ephemeral("tcp")
        listener = Listener(process, address, port, process.context, SimSocket((address, port)))
        listener.sock.owner = listener
        listener.reuse = reuse
        listener.sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, int(reuse.address))
        listener.sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, int(reuse.port))
        if not host.ports.bind("tcp", port, listener, process.loop.now):
            raise bind_error(errno.EADDRINUSE, address, port)
        process.adopt(listener)
        self.taken.append(listener)
        return listener

    def give_up(self) -> None:
        for listener in self.taken:
            listener.close()


def os_error(number: int, text: str | None = None) -> OSError:
    """Return an error that reads as on Linux, since a node may put its text into a reply."""
    return OSError(error_number(number), text or error_text(number))


def reuse_of(sock: socket.socket) -> Reuse:
    options = (socket.SO_REUSEADDR, socket.SO_REUSEPORT)
    return Reuse(*(bool(sock.getsockopt(socket.SOL_SOCKET, option)) for option in options))


def bind_error(number: int, address: str, port: int) -> OSError:
    reason = error_text(number).lower()
    return os_error(
        number, f"error while attempting to bind on address {(address, port)}: {reason}"
    )


def normalized(host: str | None) -> str:
    """Normalize every spelling of the wildcard address to 0.0.0.0."""
    return "0.0.0.0" if host is None or host in WILDCARDS else host


def server_of(loop: asyncio.AbstractEventLoop, listeners: list[Listener], **parts: Any) -> Any:
    """Create an asyncio Server over simulated sockets."""
    sockets: Any = [listener.sock for listener in listeners]
    return asyncio.base_events.Server(
        loop,
        sockets,
        parts["factory"],
        parts["tls"],
        parts["backlog"],
        *parts["tls_timeouts"],
    )
