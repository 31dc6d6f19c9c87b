"""Per-host threads and context variables that make user code connect from its assigned network
host.
"""

from __future__ import annotations

import contextvars
import socket
from collections.abc import Callable
from concurrent.futures import Executor, ThreadPoolExecutor


class HostContext:
    """One host, with a `context` for async code and threads for blocking code.

    Sockets that Python creates in the context belong to the host. In the threads, so do sockets
    that C code creates. C code that is called from the event loop uses the worker's own host.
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
    """Factory of host contexts. Without a descriptor for the test network, all share one host."""

    def __init__(self, own: str, descriptor: int | None) -> None:
        self._own_host = own
        self._netns = None
        if descriptor is not None:
            # Only Linux has test networks, and only there do their modules load.
            from planc_runtime.optional.linux.netns import rpc_client, socket_factory

            self._netns = rpc_client.NetnsClient(socket.socket(fileno=descriptor))
            socket_factory.SocketPatch().__enter__()

    def of(self, host: str) -> HostContext:
        if self._netns is None or host in ("", self._own_host):
            return HostContext(host)
        from planc_runtime.optional.linux.netns import socket_factory

        factory = socket_factory.NetnsSocketFactory(self._netns, host)
        host_context = HostContext(host, factory.redirect_thread)
        host_context.context.run(socket_factory.use_factory, factory)
        return host_context
