"""Patch of Python's `socket` that marks the connections with which the engine observes the nodes.

Status probes and clients share the runner's address. A fault between a node and the clients must
not blind the engine, so the agents pass the connections that have a high hop limit.
"""

import contextlib
import socket
import threading
from collections.abc import Iterator
from typing import Any

from planc_runtime.backends.kubernetes.agent.link_end import OBSERVER_HOP_LIMIT
from planc_runtime.interfaces.backend import HOST

_OPTIONS = {
    socket.AF_INET: (socket.IPPROTO_IP, socket.IP_TTL),
    socket.AF_INET6: (socket.IPPROTO_IPV6, socket.IPV6_UNICAST_HOPS),
}


@contextlib.contextmanager
def marked_observer_sockets() -> Iterator[None]:
    """Mark the new sockets of the engine's own context, but not those of any client host."""
    create, thread = socket.socket.__init__, threading.get_ident()

    def create_and_mark(
        self: socket.socket, family: int = -1, type: int = -1, proto: int = -1, fileno: Any = None
    ) -> None:
        create(self, family, type, proto, fileno)
        if fileno is None and self.family in _OPTIONS and _is_observer(thread):
            self.setsockopt(*_OPTIONS[self.family], OBSERVER_HOP_LIMIT)

    socket.socket.__init__ = create_and_mark  # type: ignore[method-assign]
    try:
        yield
    finally:
        socket.socket.__init__ = create  # type: ignore[method-assign]


def _is_observer(thread: int) -> bool:
    # A client's blocking call runs in a thread without its context, and must not be marked.
    return not HOST.get() and threading.get_ident() == thread
