"""Mixin of the simulated event loop that implements `add_reader`, `sock_recv` and similar calls."""

import asyncio
import socket
from collections.abc import Callable
from contextvars import copy_context
from select import POLLIN, POLLNVAL, POLLOUT
from typing import TYPE_CHECKING, Any

from planc_runtime.backends.sim.networking.socket_table import descriptor_number
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.backends.sim.scheduling.readiness import BUSY_POLL_DELAY, BUSY_POLLS, Watch

if TYPE_CHECKING:

    class _Base(asyncio.BaseEventLoop):
        def process(self) -> Process: ...
else:
    _Base = object


class _Handler:
    """A level-triggered callback for one event of one descriptor."""

    def __init__(self, process: Process, number: int, event: int, call: Callable[[], Any]) -> None:
        loop = process.loop
        self._process, self._call, self._context = process, call, copy_context()
        self._repeats = 0
        self._is_active = True
        self._watch = Watch(
            lambda: loop.sockets.events(number, event) & ~POLLNVAL,
            real=loop.is_real_descriptor(number),
            wake=lambda: loop.call_soon_as(process, self._context, self._run),
        )
        self._arm()

    def cancel(self) -> None:
        self._is_active = False
        self._process.readiness.remove(self._watch)

    def _arm(self) -> None:
        self._repeats = self._repeats + 1 if self._watch.ready() else 0
        if not self._repeats:
            self._process.readiness.add(self._watch)
        elif self._repeats <= BUSY_POLLS:
            self._watch.wake()
        else:
            self._process.loop.call_later(BUSY_POLL_DELAY, self._run, context=self._context)

    def _run(self) -> None:
        try:
            if self._is_active and self._watch.ready():
                self._call()
        finally:
            if self._is_active:
                self._arm()


class DescriptorMixin(_Base):
    """The methods of SimLoop that work on descriptors and on programs' own sockets."""

    def __init__(self) -> None:
        super().__init__()
        self._handlers: dict[tuple[Process, int, int], _Handler] = {}

    def add_reader(self, fd: Any, callback: Callable[..., Any], *args: Any) -> None:  # type: ignore[override]
        self._add_handler(fd, POLLIN, lambda: callback(*args))

    def add_writer(self, fd: Any, callback: Callable[..., Any], *args: Any) -> None:  # type: ignore[override]
        self._add_handler(fd, POLLOUT, lambda: callback(*args))

    def remove_reader(self, fd: Any) -> bool:
        return self._remove_handler(fd, POLLIN)

    def remove_writer(self, fd: Any) -> bool:
        return self._remove_handler(fd, POLLOUT)

    def _add_handler(self, fd: Any, event: int, call: Callable[[], Any]) -> None:
        process, number = self.process(), descriptor_number(fd)
        self._remove_handler(number, event)
        self._handlers[process, number, event] = _Handler(process, number, event, call)

    def _remove_handler(self, fd: Any, event: int) -> bool:
        number = fd if isinstance(fd, int) else fd.fileno()
        handler = self._handlers.pop((self.process(), number, event), None)
        if handler is not None:
            handler.cancel()
        return handler is not None

    async def _when_ready[T](self, sock: Any, event: int, call: Callable[..., T], *args: Any) -> T:
        """Repeat a call on a non-blocking socket until it completes."""
        number = sock.fileno()
        while True:
            try:
                return call(*args)
            except BlockingIOError:
                ready = asyncio.Event()
                self._add_handler(number, event, ready.set)
            try:
                await ready.wait()
            finally:
                self._remove_handler(number, event)

    async def sock_accept(self, sock: Any) -> Any:
        accepted, address = await self._when_ready(sock, POLLIN, sock.accept)
        accepted.setblocking(False)
        return accepted, address

    async def sock_recv(self, sock: socket.socket, n: int) -> bytes:
        return await self._when_ready(sock, POLLIN, sock.recv, n)

    async def sock_recv_into(self, sock: socket.socket, buf: Any) -> int:
        return await self._when_ready(sock, POLLIN, sock.recv_into, buf)

    async def sock_recvfrom(self, sock: Any, bufsize: int) -> Any:
        return await self._when_ready(sock, POLLIN, sock.recvfrom, bufsize)

    async def sock_recvfrom_into(self, sock: Any, buf: Any, nbytes: int = 0) -> Any:
        return await self._when_ready(sock, POLLIN, sock.recvfrom_into, buf, nbytes)

    async def sock_sendto(self, sock: socket.socket, data: Any, address: Any) -> int:
        return await self._when_ready(sock, POLLOUT, sock.sendto, data, address)

    async def sock_sendall(self, sock: Any, data: Any) -> None:
        view = memoryview(data).cast("B")
        while view:
            view = view[await self._when_ready(sock, POLLOUT, sock.send, view) :]
