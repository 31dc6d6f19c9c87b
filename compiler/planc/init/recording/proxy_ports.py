"""The ports on loopback at which a live recording listens."""

import errno
import socket
import sys
from contextlib import ExitStack
from dataclasses import dataclass, replace

from planc.init.recording.entry_points import ServicePort
from planc.live.loopback_port import LOOPBACK


@dataclass(frozen=True)
class ProxyPort:
    service_port: ServicePort
    sockets: list[socket.socket]
    numbers: list[int]
    """The ports of the client's localhost that lead to the sockets."""
    warning: str = ""
    """Why it is not the published port, and what follows from that."""

    @property
    def number(self) -> int:
        return self.numbers[0]

    @property
    def url(self) -> str:
        return f"http://localhost:{self.number}"


def reserve_for_sandbox(service_port: ServicePort, closer: ExitStack) -> ProxyPort:
    """Listen at any port. A sandbox has its own localhost, where the published ports are free."""
    port = reserve(replace(service_port, published=()), closer)
    return ProxyPort(service_port, port.sockets, [*service_port.published] or port.numbers)


def reserve(service_port: ServicePort, closer: ExitStack) -> ProxyPort:
    """Listen at the published port if that is free, because applications often know their URL."""
    sockets, warning = list[socket.socket](), ""
    for number in service_port.published:
        try:
            sockets += _listeners(number, closer)
        except OSError as error:
            is_taken = error.errno == errno.EADDRINUSE
            state = "is taken, perhaps by your own stack" if is_taken else "needs privileges"
            warning = f"port {number} {state}, so requests to localhost:{number} are not recorded"
    while not sockets:
        try:
            sockets = _listeners(0, closer)
        except OSError as error:
            if error.errno != errno.EADDRINUSE:
                raise
    return ProxyPort(service_port, sockets, [each.getsockname()[1] for each in sockets], warning)


def _listeners(number: int, closer: ExitStack) -> list[socket.socket]:
    """Listen at both addresses of `localhost`. Raises OSError."""
    if number and sys.platform != "linux":
        # Elsewhere, a port on loopback can be bound while an engine has it on all addresses.
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, sys.platform != "win32")
            probe.bind(("", number))
    with ExitStack() as undo:
        found = [undo.enter_context(socket.create_server((LOOPBACK, number)))]
        try:
            address = ("::1", found[0].getsockname()[1])
            found.append(undo.enter_context(socket.create_server(address, family=socket.AF_INET6)))
        except OSError as error:
            if error.errno == errno.EADDRINUSE:  # Any other error means that there is no IPv6.
                raise
        closer.push(undo.pop_all())
    return found
