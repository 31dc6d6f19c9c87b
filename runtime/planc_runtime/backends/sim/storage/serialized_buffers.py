"""Buffered files that a simulated thread can be held inside of.

A buffered file keeps a real lock while it writes. If a trigger holds that write, another thread
that uses the file would block for real and stall the simulation. It waits in virtual time instead.
"""

import io
import threading
from collections.abc import Callable
from functools import cache
from typing import Any

_LOCKING = (
    "write", "flush", "close", "truncate", "seek", "read", "read1", "readinto", "readline", "peek",
)  # fmt: skip


@cache
def serialized(base: type[io.BufferedIOBase]) -> type[Any]:
    """Return a subclass of a buffered file whose methods take a simulated lock first."""

    def initialize(self: Any, *args: Any) -> None:
        self._turn = threading.RLock()
        base.__init__(self, *args)

    def locked(method: Callable[..., Any]) -> Callable[..., Any]:
        def call(self: Any, *args: Any) -> Any:
            with self._turn:
                return method(self, *args)

        return call

    methods = {name: locked(getattr(base, name)) for name in _LOCKING if hasattr(base, name)}
    return type(base.__name__, (base,), {"__init__": initialize, **methods})
