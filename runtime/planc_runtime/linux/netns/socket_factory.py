"""Patch of Python's `socket` that creates each socket in the network namespace of the calling
task's test host.

A network namespace is a property of a socket, not of the code that uses it. No thread enters a
namespace, and no privilege is needed. Code that uses Python's `socket` (asyncio, httpx, redis) is
redirected in any thread. Native code (libpq, uvloop) is redirected only in the event loop's
executor threads (see `native_socket_redirection`), and otherwise stays outside the test network.
"""

import contextvars
import socket
import threading
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any

from planc_runtime.linux.netns.native_socket_redirection import redirect_thread
from planc_runtime.linux.netns.rpc_client import NetnsClient, NetnsError

_FAMILIES = frozenset({socket.AF_INET, socket.AF_INET6})
_make = socket.socket.__init__


class NetnsSocketFactory:
    """A factory for the sockets of one host."""

    def __init__(self, rpc: NetnsClient, name: str) -> None:
        self._rpc = rpc
        self._name = name

    @property
    def name(self) -> str:
        return self._name

    def redirect_thread(self) -> None:
        """Create all sockets of this thread on the host, including those of native code."""
        redirect_thread(self._rpc, self._name)

    def descriptor(self, family: int, kind: int, protocol: int) -> int:
        try:
            _, passed = self._rpc.exchange(
                "socket", name=self._name, family=family, type=kind, proto=protocol
            )
        except NetnsError as error:
            raise OSError(error.errno, error.strerror) from None
        return passed[0]


_factory: contextvars.ContextVar[NetnsSocketFactory | None] = contextvars.ContextVar(
    "planc_socket_factory", default=None
)


def use_factory(factory: NetnsSocketFactory) -> None:
    """Use a host's factory for the sockets that this context creates from now on."""
    _factory.set(factory)


def client_of(host: contextvars.Context) -> NetnsClient | None:
    """Return the client through which a context gets its sockets, or None without a test
    network.
    """
    factory = host.get(_factory)
    return None if factory is None else factory._rpc


def _init(
    self: socket.socket, family: int = -1, type: int = -1, proto: int = -1, fileno: Any = None
) -> None:
    factory = _factory.get() if fileno is None else None
    if factory is not None:
        family = socket.AF_INET if family == -1 else family
        type = socket.SOCK_STREAM if type == -1 else type
        if family in _FAMILIES:
            proto = max(proto, 0)
            fileno = factory.descriptor(int(family), int(type), proto)
    _make(self, family, type, proto, fileno)


class SocketPatch:
    """A context manager that patches `socket.socket` to use the factories. Uses can overlap."""

    _open = 0
    _lock = threading.Lock()

    def __enter__(self) -> SocketPatch:
        with SocketPatch._lock:
            SocketPatch._open += 1
            socket.socket.__init__ = _init  # type: ignore[method-assign]
        return self

    def __exit__(self, *reason: object) -> None:
        with SocketPatch._lock:
            SocketPatch._open -= 1
            if not SocketPatch._open:
                socket.socket.__init__ = _make  # type: ignore[method-assign]


class ContextExecutor(ThreadPoolExecutor):
    """An executor that runs each call in the context that submitted it.

    Each host has its own threads, whose sockets are always created on that host.
    """

    def __init__(self) -> None:
        super().__init__(thread_name_prefix="planc")
        self._executors: dict[str, ThreadPoolExecutor] = {}

    def submit(self, call: Any, /, *args: Any, **kwargs: Any) -> Future[Any]:
        context, factory = contextvars.copy_context(), _factory.get()
        if factory is None:
            return super().submit(context.run, call, *args, **kwargs)
        if factory.name not in self._executors:
            self._executors[factory.name] = ThreadPoolExecutor(
                thread_name_prefix=f"planc {factory.name}", initializer=factory.redirect_thread
            )
        return self._executors[factory.name].submit(context.run, call, *args, **kwargs)

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        for threads in self._executors.values():
            threads.shutdown(wait, cancel_futures=cancel_futures)
        super().shutdown(wait, cancel_futures=cancel_futures)
