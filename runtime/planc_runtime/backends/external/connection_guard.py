"""Guard that lets a scenario connect only to the allowed hosts.

The scenario's event loop runs in a thread with a filter. On Linux, every thread and process that it
starts inherits the filter. So the guard also covers SQL drivers, commands and the plan's Python
code, whatever address a redirect or a leader hint gives them. Other systems have `audit_filter`.
The guard prevents mistakes, and is no sandbox for hostile code.

A seccomp filter cannot be removed, so it is on the event loop's thread and not on the pytest
process. The guard's own thread needs the interpreter lock, which a C library may hold while it
connects. Drivers and user code therefore run in Python processes.
"""

import asyncio
import contextlib
import contextvars
import signal
import threading
from collections.abc import Callable, Coroutine, Iterator
from concurrent.futures import ThreadPoolExecutor, wait
from functools import cache
from typing import Any, Protocol

from planc_host.platform_support import LINUX, host_system
from planc_host.system_calls.processes import STOP_SIGNALS
from planc_runtime.backends.external.allowed_hosts import AllowedHosts
from planc_runtime.backends.external.audit_filter import AuditFilter
lazy from planc_runtime.backends.external.seccomp_filter import SeccompFilter

_SIGNAL_CHECK_INTERVAL = 0.05
"""The kernel may deliver a signal to another thread, which does not end this thread's wait."""


class _Filter(Protocol):
    hosts: AllowedHosts | None


@cache
def process_guard() -> ConnectionGuard:
    """Return the guard of this process. A filter cannot be removed, so scenarios share one."""
    return ConnectionGuard()


class ConnectionGuard:
    def __init__(self) -> None:
        self._thread = ThreadPoolExecutor(1, "planc-external")
        self._filter: _Filter
        if host_system() == LINUX:
            self._filter = SeccompFilter(self._thread)
        else:
            self._filter = AuditFilter()

    def run[T](self, hosts: AllowedHosts, main: Callable[[], Coroutine[Any, Any, T]]) -> T:
        """Run a coroutine under the guard. Ctrl-C cancels it once, and then waits for its end."""
        self._filter.hosts = hosts
        loop = asyncio.SelectorEventLoop()  # The sockets of uvloop raise no audit events.
        interrupted: asyncio.Future[None] = loop.create_future()

        async def cancellable() -> T:
            task = asyncio.current_task()
            assert task is not None
            interrupted.add_done_callback(lambda _: task.cancel())
            return await main()

        def run_loop() -> T:
            with asyncio.Runner(loop_factory=lambda: loop) as runner:
                return runner.run(cancellable())

        def interrupt() -> None:
            if not interrupted.done():
                interrupted.set_result(None)

        with _on_signals(lambda: loop.call_soon_threadsafe(interrupt)) as signals:
            running = self._thread.submit(contextvars.copy_context().run, run_loop)
            while not wait([running], _SIGNAL_CHECK_INTERVAL).done:
                pass
        self._filter.hosts = None
        if signals:
            raise KeyboardInterrupt
        return running.result()


@contextlib.contextmanager
def _on_signals(interrupt: Callable[[], object]) -> Iterator[list[int]]:
    """Call a function instead of exiting, so that the hooks are undone. Yields the signals."""
    received: list[int] = []

    def handle(number: int, _frame: object) -> None:
        received.append(number)
        with contextlib.suppress(RuntimeError):  # The loop may have ended.
            interrupt()

    is_main = threading.current_thread() is threading.main_thread()
    numbers = STOP_SIGNALS if is_main else ()
    wanted = [each for each in numbers if signal.getsignal(each) not in (signal.SIG_IGN, None)]
    previous = {each: signal.signal(each, handle) for each in wanted}
    try:
        yield received
    finally:
        for number, handler in previous.items():
            signal.signal(number, handler)
