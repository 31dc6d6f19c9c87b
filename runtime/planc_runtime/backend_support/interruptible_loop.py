"""Runner for an asyncio event loop that always wakes up when a Unix signal arrives.

Python runs signal handlers between two instructions of the main thread. A signal that arrives just
before the loop blocks, or that the kernel delivers to another thread, would be handled only after
the wait. Without a timer, that is never. The C-level handler therefore writes to a socket that the
loop also waits on.
"""

from __future__ import annotations

import asyncio
import contextlib
import signal
import socket
import threading
from collections.abc import Awaitable, Callable, Iterator
from typing import TypeVar

T = TypeVar("T")


def run(main: Callable[[], Awaitable[T]]) -> T:
    """Run `main` like `asyncio.run`, but without losing interrupts."""

    async def woken() -> T:
        with _woken_by_signals():
            return await main()

    # A project's policy may choose uvloop, whose sockets would bypass the test network.
    with asyncio.Runner(loop_factory=asyncio.SelectorEventLoop) as runner:
        return runner.run(woken())


@contextlib.contextmanager
def _woken_by_signals() -> Iterator[None]:
    if threading.current_thread() is not threading.main_thread():
        # Only the main thread handles signals, and it is not running this loop.
        yield
        return
    loop = asyncio.get_running_loop()
    receiver, sender = socket.socketpair()
    with receiver, sender:
        receiver.setblocking(False)
        sender.setblocking(False)
        loop.add_reader(receiver, receiver.recv, 4096)
        previous_fd = signal.set_wakeup_fd(sender.fileno(), warn_on_full_buffer=False)
        try:
            yield
        finally:
            signal.set_wakeup_fd(previous_fd)
            loop.remove_reader(receiver)
