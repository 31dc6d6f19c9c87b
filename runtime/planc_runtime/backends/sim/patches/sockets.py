"""Patches that make `socket` and `select.poll` use the simulated network instead of the real one.

Libraries often create a socket only to pass it to asyncio (`sock=`). Binding such a socket reserves
a port on the simulated host, and nothing on the real one.
"""

from __future__ import annotations

import errno
import select
import socket
from typing import Any
from weakref import WeakKeyDictionary

from planc_runtime.backends.sim import dns
from planc_runtime.backends.sim.patches.blocking_sockets import HELP, BlockingSockets, refuse_tls
from planc_runtime.backends.sim.patches.patcher import Patches, per_process
from planc_runtime.backends.sim.ports import WILDCARDS
from planc_runtime.backends.sim.process import PROCESS, Process
from planc_runtime.backends.sim.sockets import FIRST_DESCRIPTOR, open_sockets, os_error
from planc_runtime.backends.sim.unsupported import unsupported_function

_ASYNC_ONLY = ("connect_ex", "accept", "sendto", "recvfrom")
_BACKLOG = 128
"""The default of `socket.listen`."""


def apply(patches: Patches) -> None:
    blocking = BlockingSockets()
    bound: WeakKeyDictionary[socket.socket, Any] = WeakKeyDictionary()

    def bind(process: Process, sock: socket.socket, address: Any) -> None:
        host, port = address[:2]
        if process.loop.behaviour.socket_states and sock.type == socket.SOCK_STREAM:
            if sock in bound:
                raise os_error(errno.EINVAL)
            listener = process.loop.bind_socket(sock, host, port)
            host, port = host if host in WILDCARDS else listener.address, listener.port
        bound[sock] = (host or "0.0.0.0", port or process.host.ports.ephemeral("tcp"))

    def listen(process: Process, sock: socket.socket, backlog: int = _BACKLOG) -> None:
        if process.loop.behaviour.socket_states and sock not in bound:
            bind(process, sock, ("", 0))
        if (listener := process.loop.listener_of(sock)) is not None:
            listener.listen(backlog)

    def shutdown(process: Process, sock: socket.socket, how: int) -> None:
        listener = process.loop.listener_of(sock)
        if listener is not None and listener.listening:
            listener.sock.shutdown(how)
        else:
            blocking.shutdown(process, sock, how)

    def getsockname(process: Process, sock: socket.socket) -> Any:
        return blocking.name(sock, "sockname") or bound.get(sock, ("0.0.0.0", 0))

    def getpeername(process: Process, sock: socket.socket) -> Any:
        if (name := blocking.name(sock, "peername")) is None:
            raise os_error(errno.ENOTCONN)
        return name

    _method(patches, "bind", bind)
    _method(patches, "getsockname", getsockname)
    _method(patches, "listen", listen)
    _method(patches, "shutdown", shutdown)
    _method(patches, "getpeername", getpeername)
    for name in _ASYNC_ONLY:
        _method(patches, name, unsupported_function(f"call {name}() of a blocking socket", HELP))
    for name in ("connect", "recv", "recv_into", "send", "sendall"):
        _method(patches, name, getattr(blocking, name))
    close = vars(socket.socket)["_real_close"]

    def real_close(sock: socket.socket, *args: Any) -> None:
        if (process := PROCESS.get()) is not None:
            blocking.close(process, sock)
            if (listener := process.loop.listener_of(sock)) is not None:
                listener.close()
        close(sock, *args)

    patches.set(socket.socket, "_real_close", real_close)
    refuse_tls(patches)
    for name, simulated in (
        ("getaddrinfo", _getaddrinfo),
        ("gethostbyname", lambda process, host: _getaddrinfo(process, host, 0)[0][4][0]),
        ("gethostname", lambda process: process.host.name),
        ("getfqdn", lambda process, name="": name or process.host.name),
    ):
        real = getattr(socket, name)
        patches.function(socket, name, per_process(real, simulated))
    patches.function(select, "poll", per_process(select.poll, lambda process: Poll()))


def _method(patches: Patches, name: str, simulated: Any) -> None:
    """Override a method that `socket.socket` inherits from its base written in C."""
    real = getattr(socket.socket, name)

    def method(self: socket.socket, *args: Any) -> Any:
        process = PROCESS.get()
        if process is None or self.family not in (socket.AF_INET, socket.AF_INET6):
            return real(self, *args)
        return simulated(process, self, *args)

    if name in vars(socket.socket):
        patches.set(socket.socket, name, method)
    else:
        setattr(socket.socket, name, method)
        patches.undo(delattr, socket.socket, name)


def _getaddrinfo(
    process: Process,
    host: Any,
    port: Any,
    family: int = 0,
    type: int = 0,
    proto: int = 0,
    flags: int = 0,
) -> Any:
    network = process.loop.network
    return dns.resolve(network, process.host, host, port, family=family, type=type, flags=flags)


class Poll:
    """Replacement for `select.poll` that handles simulated descriptors and delegates real ones."""

    def __init__(self) -> None:
        self._real: select.poll | None = None
        """Created when the first real descriptor is registered."""
        self._simulated: dict[int, int] = {}

    def register(self, fd: Any, mask: int = select.POLLIN) -> None:
        number = fd if isinstance(fd, int) else fd.fileno()
        if number >= FIRST_DESCRIPTOR:
            self._simulated[number] = mask
        else:
            if self._real is None:
                self._real = _REAL_POLL()
            self._real.register(number, mask)

    modify = register

    def unregister(self, fd: Any) -> None:
        number = fd if isinstance(fd, int) else fd.fileno()
        if self._simulated.pop(number, None) is None:
            if self._real is None:
                raise KeyError(number)
            self._real.unregister(number)

    def poll(self, timeout: float | None = None) -> list[tuple[int, int]]:
        ready = []
        for number, mask in self._simulated.items():
            sock = open_sockets.get(number)
            if sock is None:
                ready.append((number, select.POLLNVAL))
            elif mask & select.POLLIN and sock.readable():
                ready.append((number, select.POLLIN))
        return ready if self._real is None else ready + self._real.poll(0)


_REAL_POLL = select.poll
