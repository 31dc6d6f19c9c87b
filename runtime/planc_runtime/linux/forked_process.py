"""Forking of processes that run their own event loop and keep access to the test network.

Forking is necessary because the operations of a plan are bound to functions that cannot be pickled.
"""

import asyncio
import contextlib
import gc
import os
import pickle
import signal
import socket
import stat
import threading
import warnings
from collections.abc import AsyncIterator, Awaitable, Callable, Container, Sequence
from contextvars import Context
from typing import Any

from planc_runtime.backend_support import interruptible_loop
from planc_runtime.interfaces.frames import frame, read_frame
from planc_runtime.linux.netns import socket_factory
from planc_runtime.linux.proxy import socket_patch


class Channel:
    """A channel for pickled objects between a process and its fork."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._reader, self._writer = reader, writer

    @classmethod
    async def over(cls, end: socket.socket) -> Channel:
        return cls(*await asyncio.open_unix_connection(sock=end))

    def say(self, message: object) -> None:
        if not self._writer.is_closing():
            self._writer.write(frame(pickle.dumps(message)))

    async def hear(self) -> Any:
        """Return the next message. Raises EOFError if the peer has exited."""
        try:
            return pickle.loads(await read_frame(self._reader))
        except ConnectionError as lost:
            raise EOFError from lost

    async def close(self) -> None:
        self._writer.close()
        with contextlib.suppress(ConnectionError):
            await self._writer.wait_closed()


Work = Callable[[Channel], Awaitable[None]]


@contextlib.asynccontextmanager
async def forked(work: Work, hosts: Sequence[Context]) -> AsyncIterator[Channel]:
    """Run `work` in a fork, which is killed when the block exits. Raises OSError."""
    process, end = _fork(work, hosts)
    try:
        channel = await Channel.over(end)
        try:
            yield channel
        finally:
            await channel.close()
    finally:
        _kill(process)


def _kill(process: int) -> None:
    os.kill(process, signal.SIGKILL)
    os.waitpid(process, 0)


def _fork(work: Work, hosts: Sequence[Context]) -> tuple[int, socket.socket]:
    rpc = socket_factory.client_of(hosts[0])
    parent_end, child_end = socket.socketpair()
    with child_end, rpc.new_channel() if rpc else contextlib.nullcontext() as to_server:
        with warnings.catch_warnings():
            # The warning is about other threads, whose state the fork does not touch.
            warnings.simplefilter("ignore", DeprecationWarning)
            process = os.fork()
        if process:
            return process, parent_end
        try:
            _release_inherited({each.fileno() for each in (child_end, to_server) if each})
            if rpc and to_server:
                rpc.rebind(to_server)
            for host in hosts:
                host.run(socket_patch.renew)
            # This thread is inside a task of the parent's loop, so the new loop needs its own
            # thread.
            thread = threading.Thread(
                target=interruptible_loop.run, args=(lambda: _run_child(work, child_end),)
            )
            thread.start()
            thread.join()
        finally:
            os._exit(0)


def _release_inherited(keep_open: Container[int]) -> None:
    """Release the parent's sockets and pipes, which must close when the parent closes them or
    dies.
    """
    gc.freeze()
    signal.set_wakeup_fd(-1)
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    devnull = os.open(os.devnull, os.O_RDWR)
    for descriptor in map(int, os.listdir("/dev/fd")):
        with contextlib.suppress(OSError):
            mode = os.fstat(descriptor).st_mode
            if descriptor not in keep_open and (stat.S_ISSOCK(mode) or stat.S_ISFIFO(mode)):
                # Keep the number allocated, because Python objects still refer to it.
                os.dup2(devnull, descriptor)


async def _run_child(work: Work, end: socket.socket) -> None:
    asyncio.get_running_loop().set_default_executor(socket_factory.ContextExecutor())
    channel = await Channel.over(end)
    with contextlib.suppress(EOFError):
        await work(channel)
    await channel.close()
    # Do not wait for threads that hang in a driver.
    os._exit(0)
