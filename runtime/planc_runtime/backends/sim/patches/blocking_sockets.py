"""Blocking TCP client sockets that let a node's threads use the simulated network, as `requests`
needs.

The node's event loop performs the I/O on the simulated network while the thread waits. The event
loop itself must not block, and servers and datagrams require asyncio.
"""

from __future__ import annotations

import asyncio
import errno
import os
import socket
import ssl
from collections.abc import Coroutine
from typing import Any, NoReturn
from weakref import WeakKeyDictionary

from planc_runtime.backends.sim.patches.patcher import Patches
from planc_runtime.backends.sim.process import PROCESS, Process
from planc_runtime.backends.sim.threads import Lock
from planc_runtime.backends.sim.unsupported import raise_unsupported

HELP = "use asyncio's streams, transports or an asyncio client library"

Streams = tuple[asyncio.StreamReader, asyncio.StreamWriter]


class BlockingSockets:
    """Implements the methods of blocking client sockets."""

    def __init__(self) -> None:
        self._streams: WeakKeyDictionary[socket.socket, Streams] = WeakKeyDictionary()

    def connect(self, process: Process, sock: socket.socket, address: Any) -> None:
        opening = asyncio.open_connection(*address[:2])
        self._streams[sock] = _wait(process, sock, "connect", opening)

    def recv(self, process: Process, sock: socket.socket, size: int, flags: int = 0) -> bytes:
        reader, _ = self._of(sock)
        try:
            read = reader.readexactly if flags & socket.MSG_WAITALL else reader.read
            data: bytes = _wait(process, sock, "recv", read(size))
        except asyncio.IncompleteReadError as end:
            return end.partial
        return data

    def recv_into(
        self, process: Process, sock: socket.socket, buffer: Any, size: int = 0, flags: int = 0
    ) -> int:
        view = memoryview(buffer).cast("B")
        data = self.recv(process, sock, size or len(view), flags)
        view[: len(data)] = data
        return len(data)

    def sendall(self, process: Process, sock: socket.socket, data: Any, flags: int = 0) -> None:
        _, writer = self._of(sock)

        async def send() -> None:
            writer.write(bytes(data))
            await writer.drain()

        _wait(process, sock, "send", send())

    def send(self, process: Process, sock: socket.socket, data: Any, flags: int = 0) -> int:
        self.sendall(process, sock, data)
        return memoryview(data).nbytes

    def shutdown(self, process: Process, sock: socket.socket, how: int) -> None:
        _, writer = self._of(sock)
        if not process.loop.behaviour.socket_states:
            if how != socket.SHUT_RD:
                process.loop.call_soon(writer.write_eof, context=process.context.copy())
            return
        if how != socket.SHUT_WR:
            writer.get_extra_info("socket").shutdown(socket.SHUT_RD)
        if how != socket.SHUT_RD:
            # Data from sendall() may still be in the transport, and is sent first.
            writer.write_eof()

    def close(self, process: Process, sock: socket.socket) -> None:
        """Close the connection behind a socket, if there is one."""
        if sock in self._streams and not process.dead:
            _, writer = self._streams.pop(sock)
            writer.get_extra_info("socket").inherit(sock)
            process.loop.call_soon(writer.close, context=process.context.copy())

    def name(self, sock: socket.socket, which: str) -> Any:
        """Return an address of a connected socket, else None."""
        streams = self._streams.get(sock)
        return None if streams is None else streams[1].get_extra_info(which)

    def _of(self, sock: socket.socket) -> Streams:
        streams = self._streams.get(sock)
        if streams is None:
            raise OSError(errno.ENOTCONN, os.strerror(errno.ENOTCONN))
        return streams


def _wait(process: Process, sock: Any, call_name: str, coro: Coroutine[Any, Any, Any]) -> Any:
    """Run a coroutine on the node's event loop, and block the calling thread until it is done."""
    if not process.is_node or process.threads.running is None:
        coro.close()
        raise_unsupported(process, f"call {call_name}() of a blocking socket", HELP)
    done = Lock()
    done.acquire()
    task = process.loop.create_task(coro, context=process.context.copy())
    task.add_done_callback(lambda _: done.release())
    if not process.threads.wait(done, sock.gettimeout()):
        process.loop.call_soon(task.cancel, context=process.context.copy())
        raise TimeoutError("timed out")
    return task.result()


def refuse_tls(patches: Patches) -> None:
    """Reject TLS on blocking sockets, because OpenSSL would use the real, unconnected
    descriptor.
    """
    real = ssl.SSLContext.wrap_socket

    def wrap_socket(self: ssl.SSLContext, *args: Any, **keywords: Any) -> Any:
        process = PROCESS.get()
        if process is not None and process.is_node:
            _refuse_tls(process)
        return real(self, *args, **keywords)

    patches.set(ssl.SSLContext, "wrap_socket", wrap_socket)


def _refuse_tls(process: Process) -> NoReturn:
    raise_unsupported(process, "use TLS over a blocking socket", HELP)
