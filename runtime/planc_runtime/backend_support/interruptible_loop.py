"""Runner for an asyncio event loop that always wakes up when a Unix signal arrives.

Python runs signal handlers between two instructions of the main thread. A signal that arrives just
before the loop blocks, or that the kernel delivers to another thread, would be handled only after
the wait. Without a timer, that is never. The C-level handler therefore writes to a socket that the
loop also waits on.
"""

import asyncio
import contextlib
import signal
import socket
import threading
from collections.abc import Awaitable, Callable, Iterator
from types import FrameType

_interrupt = threading.Event()


def is_interrupted() -> bool:
    """Return whether the running loop has had a SIGINT, for code that does not return to it."""
    return _interrupt.is_set()


def run[T](main: Callable[[], Awaitable[T]]) -> T:
    """Run `main` like `asyncio.run`, but without losing interrupts or hanging after them."""

    async def woken() -> T:
        with _woken_by_signals():
            return await main()

    # A project's policy may choose uvloop, whose sockets would bypass the test network.
    with asyncio.Runner(loop_factory=asyncio.SelectorEventLoop) as runner:
        loop = runner.get_loop()
        task = loop.create_task(woken())
        with _cancelled_by_interrupts(task):
            return loop.run_until_complete(task)


@contextlib.contextmanager
def _cancelled_by_interrupts[T](main: asyncio.Task[T]) -> Iterator[None]:
    """Cancel `main` on the first SIGINT and all tasks on the next, and raise KeyboardInterrupt.

    `Runner.run` raises the second interrupt anywhere. Inside asyncio, that can drop the callback
    that resumes a task. Such a task never sees its cancellation, so `Runner.close` waits forever.
    """
    is_main_thread = threading.current_thread() is threading.main_thread()
    if not is_main_thread or signal.getsignal(signal.SIGINT) is not signal.default_int_handler:
        yield
        return
    loop = main.get_loop()

    def cancel_all() -> None:
        if not main.done():  # Otherwise the runner is closing, with tasks of its own.
            for task in asyncio.all_tasks(loop):
                task.cancel()

    def handle(_number: int, frame: FrameType | None) -> None:
        if not is_interrupted():
            _interrupt.set()
            loop.call_soon_threadsafe(main.cancel)
        elif frame and frame.f_globals.get("__package__") == "asyncio":
            loop.call_soon_threadsafe(cancel_all)
        else:
            raise KeyboardInterrupt  # This code may never return to the loop.

    signal.signal(signal.SIGINT, handle)
    try:
        yield
    except asyncio.CancelledError:
        if not is_interrupted():
            raise
    finally:
        signal.signal(signal.SIGINT, signal.default_int_handler)
        was_interrupted = is_interrupted()
        _interrupt.clear()
    if was_interrupted:
        raise KeyboardInterrupt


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
