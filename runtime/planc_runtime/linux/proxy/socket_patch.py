"""A patch of `socket.connect` that proxies this process' connections as the current context's host.

It covers code that uses Python's `socket` (asyncio, httpx, redis). Native code (libpq, gRPC,
uvloop) reaches the nodes directly, so link faults do not affect it.
"""

from __future__ import annotations

import contextvars
import socket
import threading
from typing import Any

from planc_runtime.linux.proxy.route_resolver import Guide

_guide: contextvars.ContextVar[Guide | None] = contextvars.ContextVar("planc_guide", default=None)
_connect = socket.socket.connect
_connect_ex = socket.socket.connect_ex


def take(guide: Guide) -> None:
    """Proxy the future connections of this context as the resolver's host."""
    _guide.set(guide)


def renew() -> None:
    """Give this context a new resolver. A forked process must not read its parent's responses."""
    if (guide := _guide.get()) is not None:
        take(Guide(guide.prefix, guide.own))


def _led(connection: socket.socket, address: Any) -> Any:
    guide = _guide.get()
    tcp = connection.family == socket.AF_INET and connection.type == socket.SOCK_STREAM
    if guide is None or not tcp or not guide.leads(*address):
        return address
    return guide.exchange, guide.port(*address)


def _led_connect(self: socket.socket, address: Any) -> None:
    return _connect(self, _led(self, address))


def _led_connect_ex(self: socket.socket, address: Any) -> int:
    return _connect_ex(self, _led(self, address))


class Led:
    """A context manager that installs the patch. Uses can overlap."""

    _open = 0
    _lock = threading.Lock()

    def __enter__(self) -> Led:
        with Led._lock:
            Led._open += 1
            socket.socket.connect = _led_connect  # type: ignore[method-assign,assignment]
            socket.socket.connect_ex = _led_connect_ex  # type: ignore[method-assign,assignment]
        return self

    def __exit__(self, *reason: object) -> None:
        with Led._lock:
            Led._open -= 1
            if not Led._open:
                socket.socket.connect = _connect  # type: ignore[method-assign]
                socket.socket.connect_ex = _connect_ex  # type: ignore[method-assign]
