"""The hosts that code acts from, all in one process: each client has an address of its own."""

from __future__ import annotations

import contextvars
import socket
from collections.abc import Callable
from concurrent.futures import Executor, ThreadPoolExecutor

from planc_runtime.linux.netns import socket_factory
from planc_runtime.linux.netns.rpc_client import NetnsClient


class Place:
    """One host: `context` is for what is async, threads are for what blocks.

    Sockets that Python makes in the context are the host's; in a thread, those of code in C are,
    too. Code in C that is called from the event loop acts from where the process itself is.
    """

    def __init__(self, name: str, lead: Callable[[], None] | None = None) -> None:
        self.context = contextvars.copy_context()
        self._name = name
        self._lead = lead

    def thread(self) -> Executor:
        return self.threads(1)

    def threads(self, most: int) -> Executor:
        return ThreadPoolExecutor(most, self._name, self._lead)


class Places:
    """`line` leads to the lab, which makes the sockets; without one, all act from this host."""

    def __init__(self, own: str, line: int | None) -> None:
        self._own = own
        self._line = None if line is None else NetnsClient(socket.socket(fileno=line))
        if self._line is not None:
            socket_factory.SocketPatch().__enter__()

    def of(self, host: str) -> Place:
        if self._line is None or host in ("", self._own):
            return Place(host)
        seat = socket_factory.NetnsSocketFactory(self._line, host)
        place = Place(host, seat.lead_thread)
        place.context.run(socket_factory.use_factory, seat)
        return place
