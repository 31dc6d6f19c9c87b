"""Seccomp handler that binds a socket to all addresses if its program asks for 127.0.0.1 or ::1.

Development servers listen on these. Connections then reach the program's own socket, so crashes and
faults look exactly as they do for any other node.
"""

import contextlib
import socket
from collections.abc import Callable

from planc_runtime.linux.syscalls import syscall_sets
from planc_runtime.linux.syscalls.caller_sockets import duplicate_socket
from planc_runtime.linux.syscalls.caller_state import Caller
from planc_runtime.linux.syscalls.seccomp import Call
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker

_ADDRESS = {socket.AF_INET: slice(4, 8), socket.AF_INET6: slice(8, 24)}
_PORT = slice(2, 4)
_WILDCARDS = {
    socket.inet_aton("127.0.0.1"): "0.0.0.0",
    bytes(10) + b"\xff\xff" + socket.inet_aton("127.0.0.1"): "::ffff:0.0.0.0",
    bytes(15) + b"\x01": "::",
}
_IPV6_ONLY = (socket.IPPROTO_IPV6, socket.IPV6_V6ONLY)


class LoopbackBinds:
    def __init__(self, broker: SyscallBroker, on_port: Callable[[int], None]) -> None:
        """`on_port` gets each TCP port that the program asks for, on any address."""
        self._broker, self._on_port = broker, on_port
        self._widened: dict[int, bytes] = {}
        """The address that the program asked for, by port."""
        broker.handle(syscall_sets.BINDS, self._on_bind)

    def _on_bind(self, call: Call) -> None:
        is_bound = False
        # In any doubt the call continues, and the kernel gives its own answer.
        with contextlib.suppress(OSError, OverflowError):
            if (own := duplicate_socket(call)) is not None:
                with own:
                    is_bound = own.family in _ADDRESS and self._bind(own, call)
        if is_bound:
            self._broker.finish(call, 0)
        else:
            self._broker.respond(call)

    def _bind(self, own: socket.socket, call: Call) -> bool:
        place = _ADDRESS[own.family]
        raw = Caller(call.thread).memory(call.arguments[1], min(call.arguments[2], place.stop))
        address, port = raw[place], int.from_bytes(raw[_PORT], "big")
        if port and own.type == socket.SOCK_STREAM:
            self._on_port(port)
        if port and address in _WILDCARDS and _bind_to_all(own, _WILDCARDS[address], port):
            self._widened[port] = address
            _share_port(own)
            return True
        # A program may bind a second address, which the wildcard must not take from it.
        if self._widened.get(port, address) != address:
            _share_port(own)
        return False


def _bind_to_all(own: socket.socket, wildcard: str, port: int) -> bool:
    # A signal can make the caller repeat a call that has been carried out.
    if own.getsockname()[:2] == (wildcard, port):
        return True
    was_ipv6_only = wildcard == "::" and own.getsockopt(*_IPV6_ONLY)
    if was_ipv6_only:
        own.setsockopt(*_IPV6_ONLY, 0)
    try:
        own.bind((wildcard, port))
    except OSError:
        if was_ipv6_only:
            own.setsockopt(*_IPV6_ONLY, 1)
        return False
    return True


def _share_port(own: socket.socket) -> None:
    own.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)
