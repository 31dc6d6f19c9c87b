"""Sender of the TCP SYN packets that verify a link fault. Agents know them by their source port."""

import contextlib
import socket
from collections.abc import Iterable, Sequence
from typing import Any


class LinkProber:
    def __init__(self) -> None:
        # The socket stays bound, so that no other connection gets this port.
        self._reservation = _bound_socket(socket.AF_INET, 0)
        self.port: int = self._reservation.getsockname()[1]

    def send(self, destinations: Iterable[Sequence[Any]]) -> None:
        """Send one probe to each address and port."""
        for address, port in destinations:
            family = socket.AF_INET6 if ":" in address else socket.AF_INET
            with contextlib.suppress(OSError), _bound_socket(family, self.port) as probe:
                probe.connect_ex((address, port))

    def close(self) -> None:
        self._reservation.close()


def _bound_socket(family: int, port: int) -> socket.socket:
    bound = socket.socket(family, socket.SOCK_STREAM | socket.SOCK_NONBLOCK)
    bound.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)
    # A probe must not look like one of the runner's status probes, which no fault affects.
    if family == socket.AF_INET:
        bound.setsockopt(socket.IPPROTO_IP, socket.IP_TTL, 64)
    else:
        bound.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_UNICAST_HOPS, 64)
    bound.bind(("", port))
    return bound
