"""Patch of `socket.connect` that routes the test process's own connections through the
fault-injecting proxy.

It covers code that uses Python's `socket` (asyncio, httpx, redis). Native code (libpq, gRPC,
uvloop) reaches the nodes directly, so link faults do not affect it.
"""

import contextvars
import socket
import threading
from typing import Any

from planc_runtime.linux.proxy.route_resolver import RouteResolver

_resolver: contextvars.ContextVar[RouteResolver | None] = contextvars.ContextVar(
    "planc_guide", default=None
)
_connect = socket.socket.connect
_connect_ex = socket.socket.connect_ex


def use_resolver(resolver: RouteResolver) -> None:
    """Proxy the future connections of this context as the resolver's host."""
    _resolver.set(resolver)


def renew() -> None:
    """Give this context a new resolver. A forked process must not read its parent's responses."""
    if (resolver := _resolver.get()) is not None:
        use_resolver(RouteResolver(resolver.prefix, resolver.own))


def _proxied_address(connection: socket.socket, address: Any) -> Any:
    resolver = _resolver.get()
    tcp = connection.family == socket.AF_INET and connection.type == socket.SOCK_STREAM
    if resolver is None or not tcp or not resolver.is_proxied(*address):
        return address
    return resolver.proxy_address, resolver.port(*address)


def _proxied_connect(self: socket.socket, address: Any) -> None:
    return _connect(self, _proxied_address(self, address))


def _proxied_connect_ex(self: socket.socket, address: Any) -> int:
    return _connect_ex(self, _proxied_address(self, address))


class ConnectPatch:
    """A context manager that installs the patch. Uses can overlap."""

    _open = 0
    _lock = threading.Lock()

    def __enter__(self) -> ConnectPatch:
        with ConnectPatch._lock:
            ConnectPatch._open += 1
            socket.socket.connect = _proxied_connect  # type: ignore[method-assign,assignment]
            socket.socket.connect_ex = _proxied_connect_ex  # type: ignore[method-assign,assignment]
        return self

    def __exit__(self, *reason: object) -> None:
        with ConnectPatch._lock:
            ConnectPatch._open -= 1
            if not ConnectPatch._open:
                socket.socket.connect = _connect  # type: ignore[method-assign]
                socket.socket.connect_ex = _connect_ex  # type: ignore[method-assign]
