"""Per-host threads and context variables that make user code connect from its assigned network
host.
"""

import contextvars
from collections.abc import Callable
from concurrent.futures import Executor, ThreadPoolExecutor


class HostContext:
    """One host, with a `context` for async code and threads for blocking code.

    Sockets that Python creates in the context belong to the host. In the threads, so do sockets
    that C code creates. C code that is called from the event loop uses the Python process's own
    host.
    """

    def __init__(self, name: str, initializer: Callable[[], None] | None = None) -> None:
        self.context = contextvars.copy_context()
        self._name = name
        self._initializer = initializer

    def thread(self) -> Executor:
        return self.threads(1)

    def threads(self, max_threads: int) -> Executor:
        return ThreadPoolExecutor(max_threads, self._name, self._initializer)


class HostContexts:
    """Factory of host contexts. Without a test network, all share one host."""

    def of(self, host: str) -> HostContext:
        return HostContext(host)
