"""An event loop that an interrupt wakes, whenever it arrives.

Python runs the handler of a signal between two instructions of the main thread. A signal that
comes after the last of them and before the loop has begun to wait, or that the kernel gives to
another thread, would be noticed when the wait is over: without a timer, never. So the kernel's
side of the handler writes into a socket that the loop waits for as well.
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
    """Do as `asyncio.run` does, without an interrupt that is lost."""

    async def woken() -> T:
        with _woken_by_signals():
            return await main()

    return asyncio.run(woken())


@contextlib.contextmanager
def _woken_by_signals() -> Iterator[None]:
    if threading.current_thread() is not threading.main_thread():
        # Signals are the main thread's affair, which does not run this loop.
        yield
        return
    loop = asyncio.get_running_loop()
    receiver, sender = socket.socketpair()
    with receiver, sender:
        receiver.setblocking(False)
        sender.setblocking(False)
        loop.add_reader(receiver, receiver.recv, 4096)
        before = signal.set_wakeup_fd(sender.fileno(), warn_on_full_buffer=False)
        try:
            yield
        finally:
            signal.set_wakeup_fd(before)
            loop.remove_reader(receiver)
