"""Seccomp handlers that rewrite the addresses in a node's socket calls to route its traffic through
the proxy.

A `connect` to another node goes to the proxy. A `bind` to the wildcard address or localhost uses
the node's own address, so that nodes do not take each other's ports. A datagram to a partitioned
node is dropped. All other calls continue unchanged.
"""

import errno
import socket
import struct
from collections.abc import Callable, Mapping, Sequence

from planc_runtime.linux.proxy import sockaddr
from planc_runtime.linux.proxy.listener_lookup import is_listening
from planc_runtime.linux.proxy.route_resolver import RouteResolver
from planc_runtime.linux.syscalls import syscall_sets
from planc_runtime.linux.syscalls.caller_sockets import duplicate_socket
from planc_runtime.linux.syscalls.caller_state import Caller
from planc_runtime.linux.syscalls.seccomp import Call
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker

_LOCALHOST = "127.0.0.1"
_ANYWHERE = ("0.0.0.0", _LOCALHOST)
_MESSAGE = struct.Struct("=QI4xQQ")
"""The head of a msghdr: name, its length, vectors, their number."""


class Redirector:
    """The handlers for one incarnation, which run in its node supervisor's loop.

    A node with `sandbox` has `localhost`, the address to which each of its ports leads. Its other
    ports lead to the node itself, unless only one of its `neighbours` listens there. TCP reaches no
    host outside the world, such as the database that the developer's `.env` names.
    """

    def __init__(
        self,
        broker: SyscallBroker,
        resolver: RouteResolver,
        localhost: Mapping[int, str] | None = None,
        neighbours: Sequence[str] = (),
    ) -> None:
        self._localhost, self._neighbours = localhost, neighbours
        self._broker = broker
        self._resolver = resolver
        self.proxied = 0
        self.dropped = 0
        handlers: dict[str, Callable[[Call], None]] = {
            "connect": self._connect,
            "bind": self._bind,
            "sendto": self._send_to,
            "sendmsg": self._send_message,
        }
        for watched in syscall_sets.CONNECTIONS:
            broker.handle([watched], self._guarded(handlers[watched.call]))

    def _guarded(self, handler: Callable[[Call], None]) -> Callable[[Call], None]:
        """Wrap a handler so that the caller gets EHOSTUNREACH if it fails, instead of blocking."""

        def respond(call: Call) -> None:
            try:
                handler(call)
            except OSError:
                self._broker.respond(call, errno.EHOSTUNREACH)

        return respond

    def _connect(self, call: Call) -> None:
        raw = read_address(call)
        named = sockaddr.read(raw)
        resolver = self._resolver
        if self._localhost is not None and sockaddr.is_internet(raw) and self._is_stream(call):
            if port := sockaddr.localhost_port(raw):
                address = self._localhost.get(port) or self._listener_at(port)
                named = sockaddr.Endpoint(address, port, False)
                rewrite(self._broker, call, sockaddr.encode(raw, named.address, port))
            elif named is None or named.address.rpartition(".")[0] != resolver.prefix:
                self._broker.respond(call, errno.ENETUNREACH)
                return
        if named is None or named.port == 0:
            pass
        elif named.address == _LOCALHOST and is_listening(resolver.own, named.port):
            rewrite(self._broker, call, sockaddr.encode(raw, resolver.own, named.port))
        elif resolver.is_peer(named.address) and not self._is_stream(call):
            self._give_address(call)
        elif resolver.is_proxied(named.address, named.port):
            port = resolver.port(named.address, named.port)
            rewrite(self._broker, call, sockaddr.encode(raw, resolver.proxy_address, port))
            self.proxied += 1
        self._broker.respond(call)

    def _listener_at(self, port: int) -> str:
        own = self._resolver.own
        return next((e for e in (own, *self._neighbours) if is_listening(e, port)), own)

    def _bind(self, call: Call) -> None:
        raw = read_address(call)
        named = sockaddr.read(raw)
        if named is not None and named.address in _ANYWHERE and self._speaks_ipv4(call, named):
            rewrite(self._broker, call, sockaddr.encode(raw, self._resolver.own, named.port))
        self._broker.respond(call)

    def _send_to(self, call: Call) -> None:
        caller = Caller(call.thread)
        if self._is_dropped(call, caller, call.arguments[4], call.arguments[5]):
            self._broker.finish(call, call.arguments[2])
        else:
            self._broker.respond(call)

    def _send_message(self, call: Call) -> None:
        caller = Caller(call.thread)
        name, length, vectors, count = _MESSAGE.unpack(
            caller.memory(call.arguments[1], _MESSAGE.size)
        )
        if name and self._is_dropped(call, caller, name, length):
            self._broker.finish(call, caller.vector_length(vectors, count))
        else:
            self._broker.respond(call)

    def _is_dropped(self, call: Call, caller: Caller, address: int, length: int) -> bool:
        named = sockaddr.read(caller.memory(address, min(length, sockaddr.LARGEST)))
        if named is None or not self._resolver.is_peer(named.address):
            return False
        self._give_address(call)
        cut = self._resolver.cuts(named.address)
        if cut:
            self.dropped += 1
            self._resolver.report_packet(named.address)
        return cut

    # --- the socket itself ----------------------------------------------------------------------

    def _give_address(self, call: Call) -> None:
        """Bind an unbound datagram socket to its node's address. The kernel would use 127.0.0.1."""
        found = duplicate_socket(call)
        if found is None:
            return
        with found:
            if found.type == socket.SOCK_DGRAM and found.getsockname()[1] == 0:
                own = self._resolver.own
                found.bind((f"::ffff:{own}" if found.family == socket.AF_INET6 else own, 0))

    def _is_stream(self, call: Call) -> bool:
        """Return whether a socket is TCP. Assume that it is if it cannot be inspected."""
        found = duplicate_socket(call)
        if found is None:
            return True
        with found:
            return found.type == socket.SOCK_STREAM

    def _speaks_ipv4(self, call: Call, named: sockaddr.Endpoint) -> bool:
        """Return whether a socket accepts IPv4 connections."""
        found = duplicate_socket(call) if named.mapped else None
        if found is None:
            return True
        with found:
            return not found.getsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY)


def read_address(call: Call) -> bytes:
    """Return the address argument of `connect` or `bind`."""
    size = min(call.arguments[2], sockaddr.LARGEST)
    return Caller(call.thread).memory(call.arguments[1], size)


def rewrite(broker: SyscallBroker, call: Call, content: bytes) -> None:
    """Overwrite the address argument of a call. Raises OSError."""
    broker.write(call, call.arguments[1] + sockaddr.REWRITE_OFFSET, content)
