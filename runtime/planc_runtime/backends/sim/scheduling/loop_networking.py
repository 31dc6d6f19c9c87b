"""Mixin of the simulated event loop that creates TCP connections, servers and UDP endpoints."""

import asyncio
import errno
import os
import socket
import ssl as tls_module
from collections.abc import Callable, Iterable
from contextvars import Context, copy_context
from typing import TYPE_CHECKING, Any
from weakref import WeakKeyDictionary

from planc_runtime.backends.sim.networking import dns, native_sockets
from planc_runtime.backends.sim.networking.ports import Reuse
from planc_runtime.backends.sim.networking.raw_tcp import RawStream
from planc_runtime.backends.sim.networking.socket_table import SocketTable
from planc_runtime.backends.sim.networking.sockets import (
    FIRST_DESCRIPTOR,
    Bindings,
    Listener,
    bind_error,
    normalized,
    os_error,
    reuse_of,
    server_of,
)
from planc_runtime.backends.sim.networking.tcp_handshake import Handshake, accept, tls_protocol
from planc_runtime.backends.sim.networking.udp_transport import DatagramTransport
from planc_runtime.backends.sim.processes.current_process import PROCESS
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.backends.sim.scheduling.readiness import HELP
from planc_runtime.backends.sim.unsupported import raise_unsupported
lazy from planc_runtime.backends.sim.networking.network import Network
lazy from planc_runtime.backends.sim.networking.tcp_transport import StreamTransport
lazy from planc_runtime.backends.sim.scheduling.event_loop import SimLoop

if TYPE_CHECKING:

    class _Base(asyncio.BaseEventLoop):
        network: Network
        controller: Process
        now: float
else:
    _Base = object


class NetworkingMixin(_Base):
    """The networking methods of SimLoop."""

    def __init__(self) -> None:
        super().__init__()
        self._connected: WeakKeyDictionary[Any, StreamTransport] = WeakKeyDictionary()
        """Connections made through a caller's socket that do not have a protocol yet."""
        self.sockets = SocketTable()
        self.socket_names: WeakKeyDictionary[Any, tuple[str, int]] = WeakKeyDictionary()
        """The addresses to which programs have bound their own TCP sockets."""

    def process(self) -> Process:
        """Return the process whose code is running."""
        return PROCESS.get() or self.controller

    async def getaddrinfo(  # type: ignore[override]
        self,
        host: Any,
        port: Any,
        *,
        family: int = 0,
        type: int = 0,
        proto: int = 0,
        flags: int = 0,
    ) -> list[dns.Info]:
        caller = self.process().host
        return dns.resolve(self.network, caller, host, port, family=family, type=type, flags=flags)

    async def getnameinfo(self, sockaddr: Any, flags: int = 0) -> tuple[str, str]:
        return dns.reverse(self.network, sockaddr[0]), str(sockaddr[1])

    async def create_connection(
        self,
        protocol_factory: Callable[[], Any],
        host: Any = None,
        port: Any = None,
        *,
        ssl: Any = None,
        sock: Any = None,
        server_hostname: str | None = None,
        family: int = 0,
        flags: int = 0,
        ssl_handshake_timeout: float | None = None,
        ssl_shutdown_timeout: float | None = None,
        **_ignored: Any,
    ) -> tuple[Any, Any]:
        """Connect as asyncio does, trying the addresses of a name in order."""
        if sock is not None:
            transport = self._take_connection(sock)
        elif host is None and port is None:
            raise ValueError("host and port was not specified and no sock specified")
        else:
            infos = await self.getaddrinfo(host, port, family=family, type=socket.SOCK_STREAM)
            transport = await self._connect(infos)
        protocol = protocol_factory()
        if ssl is None or ssl is False:
            transport.attach(protocol, copy_context())
            protocol.connection_made(transport)
            return transport, protocol
        context = tls_module.create_default_context() if ssl is True else ssl
        waiter = self.create_future()
        timeouts = (ssl_handshake_timeout, ssl_shutdown_timeout)
        name = server_hostname if server_hostname is not None else _text(host)
        layer = tls_protocol(self._loop(), protocol, context, waiter, timeouts, name)
        transport.attach(layer, copy_context())
        layer.connection_made(transport)
        await waiter
        return layer._app_transport, protocol

    def _take_connection(self, sock: socket.socket) -> StreamTransport:
        """Transfer the connection of a program's own socket to asyncio."""
        if (transport := self._connected.pop(sock, None)) is None:
            if not isinstance(stream := self.sockets.of(sock), RawStream):
                raise_unsupported(self.process(), "give asyncio this kind of socket", HELP)
            transport = stream.hand_over()
            self.sockets.forget(sock.fileno())
        transport.sock.inherit(sock)
        return transport

    async def connect_accepted_socket(
        self, protocol_factory: Callable[[], Any], sock: Any, *, ssl: Any = None, **_ignored: Any
    ) -> tuple[Any, Any]:
        if ssl:
            raise_unsupported(self.process(), "use TLS on a socket that the program accepted", HELP)
        return await self.create_connection(protocol_factory, sock=sock)

    def endpoint_at(self, number: int) -> Any:
        """Return the simulated state of a descriptor that a program uses directly, if any."""
        if (endpoint := self.sockets.at(number)) is not None:
            return endpoint
        for sock in [each for each in self._connected if each.fileno() == number]:
            transport = self._connected.pop(sock)
            self.sockets.add(sock, RawStream(transport.process, transport))
        return self.sockets.at(number)

    def is_real_descriptor(self, number: int) -> bool:
        """Return whether the real kernel decides when a descriptor that is polled is ready."""
        if number >= FIRST_DESCRIPTOR or self.endpoint_at(number) is not None:
            return False
        if (process := self.process()).is_node and native_sockets.has_real_port(number):
            raise_unsupported(process, "use a socket of C code", native_sockets.HELP)
        return True

    async def sock_connect(self, sock: Any, address: Any) -> None:
        """Connect a socket, which is usually then handed to `create_connection(sock=...)`."""
        if sock.type == socket.SOCK_DGRAM:
            sock.connect(address)
            return
        infos = await self.getaddrinfo(address[0], address[1], type=socket.SOCK_STREAM)
        self._connected[sock] = await self._connect(infos)

    async def _connect(self, infos: list[dns.Info]) -> StreamTransport:
        process = self.process()
        if process.host.denies_descriptor():
            raise OSError(errno.EMFILE, os.strerror(errno.EMFILE))
        error = os_error(errno.EHOSTUNREACH)
        for *_, address in infos:
            handshake = Handshake(self._loop(), process, address[0], address[1])
            handshake.begin()
            try:
                return await handshake.connected
            except OSError as failure:
                error = failure
        raise error

    async def create_server(
        self,
        protocol_factory: Callable[[], Any],
        host: Any = None,
        port: Any = None,
        *,
        sock: Any = None,
        backlog: int = 100,
        ssl: Any = None,
        reuse_address: bool | None = None,
        reuse_port: bool | None = None,
        ssl_handshake_timeout: float | None = None,
        ssl_shutdown_timeout: float | None = None,
        start_serving: bool = True,
        **_ignored: Any,
    ) -> Any:
        """Bind in the running process. None and wildcards mean all addresses of its host."""
        process = self.process()
        if process.host.denies_descriptor():
            raise OSError(errno.EMFILE, os.strerror(errno.EMFILE))
        if sock is not None:
            places = self._take_over(sock)
        else:
            reuse = Reuse(reuse_address is None or reuse_address, bool(reuse_port))
            places = self._bind(_hosts(host), port, reuse)
        timeouts = (ssl_handshake_timeout, ssl_shutdown_timeout)
        parts = {"factory": protocol_factory, "tls": ssl, "backlog": backlog}
        server = server_of(self, places.taken, tls_timeouts=timeouts, **parts)
        if start_serving:
            try:
                server._start_serving()
            except OSError:
                places.give_up()
                raise
            await asyncio.sleep(0)
        return server

    def _bind(self, hosts: list[str | None], port: Any, reuse: Reuse) -> Bindings:
        """Bind every address of the host names. If one fails, release them all."""
        process = self.process()
        places = Bindings(process)
        passive: Any = {"type": socket.SOCK_STREAM, "flags": socket.AI_PASSIVE}
        try:
            for host in hosts:
                for info in dns.resolve(self.network, process.host, host, port, **passive):
                    address = normalized(str(info[4][0]))
                    if all(each.address != address for each in places.taken):
                        port = places.bind(address, int(info[4][1] or port or 0), reuse).port
        except BaseException:
            places.give_up()
            raise
        return places

    def bind_socket(self, sock: socket.socket, host: Any, port: int) -> Listener:
        """Reserve a port for a program's own socket until the socket is closed or collected."""
        listener = self._bind(_hosts(host), port, reuse_of(sock)).taken[0]
        self.sockets.add(sock, listener)
        return listener

    def _take_over(self, sock: socket.socket) -> Bindings:
        """Transfer the port of a program's own socket to a server."""
        if not isinstance(listener := self.sockets.of(sock), Listener):
            host, port = sock.getsockname()[:2]
            return self._bind([host], port, reuse_of(sock))
        listener.backing = sock
        listener.sock.inherit(sock)
        return Bindings(listener.process, [listener])

    def _start_serving(
        self,
        protocol_factory: Any,
        sock: Any,
        sslcontext: Any = None,
        server: Any = None,
        backlog: int = 100,
        ssl_handshake_timeout: float | None = None,
        ssl_shutdown_timeout: float | None = None,
        context: Context | None = None,
    ) -> None:
        """Start accepting on a socket. asyncio's Server calls this for each of its sockets."""
        listener = sock.owner
        listener.factory, listener.server, listener.tls = protocol_factory, server, sslcontext
        listener.tls_timeouts = (ssl_handshake_timeout, ssl_shutdown_timeout)
        listener.context = copy_context() if context is None else context
        for transport in listener.queue:
            self._loop().call_soon_as(
                listener.process, listener.context.copy(), accept, listener, transport
            )

    def _stop_serving(self, sock: Any) -> None:
        sock.owner.close()

    async def create_datagram_endpoint(
        self,
        protocol_factory: Callable[[], Any],
        local_addr: Any = None,
        remote_addr: Any = None,
        *,
        sock: Any = None,
        reuse_port: bool | None = None,
        **_ignored: Any,
    ) -> tuple[Any, Any]:
        """Bind a UDP port of the running process. Without a local address, use an ephemeral
        port.
        """
        process = self.process()
        if sock is not None:
            local_addr = sock.getsockname()
            if (port := self.sockets.of(sock)) is not None:
                remote_addr = port.name("peername")
                self.sockets.close(sock.fileno())
                self.socket_names[sock] = local_addr
        remote = await self._datagram_address(remote_addr) if remote_addr else None
        local = await self._datagram_address(local_addr) if local_addr else ("0.0.0.0", 0)
        local = normalized(local[0]), local[1] or process.host.ports.ephemeral("udp")
        transport = DatagramTransport(self.network, process, local, remote, copy_context())
        if not process.host.owns(local[0]):
            raise bind_error(errno.EADDRNOTAVAIL, *local)
        transport.reuse = Reuse(port=bool(reuse_port)) if sock is None else reuse_of(sock)
        if not process.host.ports.bind("udp", local[1], transport, self.now):
            raise bind_error(errno.EADDRINUSE, *local)
        protocol = protocol_factory()
        transport.attach(protocol)
        self.call_soon(protocol.connection_made, transport)
        await asyncio.sleep(0)
        return transport, protocol

    async def _datagram_address(self, address: Any) -> tuple[str, int]:
        flags = socket.AI_PASSIVE
        infos = await self.getaddrinfo(*address[:2], type=socket.SOCK_DGRAM, flags=flags)
        place = infos[0][4]
        return str(place[0]), int(place[1])

    def _loop(self) -> SimLoop:
        return self  # type: ignore[return-value]


def _hosts(host: Any) -> list[str | None]:
    if host is None or host == "":
        return [None]
    if isinstance(host, (str, bytes)) or not isinstance(host, Iterable):
        return [_text(host)]
    return [_text(each) for each in host]


def _text(host: Any) -> str:
    return host.decode() if isinstance(host, bytes) else str(host)
