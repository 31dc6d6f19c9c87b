"""Where the system calls of a node that wait for an answer arrive, and who answers which.

A process can have one listener, so everybody who wants to be asked about calls shares it: one desk
for each incarnation, served from its keeper's loop. A handler must answer the call or keep it for
later; a call that nobody handles goes on.
"""

from __future__ import annotations

import contextlib
import os
import select
from collections.abc import Callable, Iterable

from planc_runtime.linux.syscalls import seccomp, syscall_sets
from planc_runtime.linux.syscalls.seccomp import Call
from planc_runtime.linux.syscalls.syscall_sets import Watched

_AT_ONCE = 64
"""Calls that are answered before the keeper looks at anything else."""


class Desk:
    """Answers the waiting calls of one incarnation; `listener` becomes its own."""

    def __init__(self, listener: int) -> None:
        self._listener = listener
        self._poll = select.poll()
        self._poll.register(listener, select.POLLIN)
        self._handlers: dict[int, tuple[Watched, Callable[[Call], object]]] = {}
        self._listeners: dict[int, tuple[Watched, Callable[[Call], object]]] = {}

    def fileno(self) -> int:
        return self._listener

    def handle(self, watched: Iterable[Watched], handler: Callable[[Call], object]) -> None:
        """Have a handler answer these calls; who comes later, answers instead."""
        for one in watched:
            self._handlers.update(dict.fromkeys(syscall_sets.numbers((one,)), (one, handler)))

    def overhear(self, watched: Iterable[Watched], listener: Callable[[Call], object]) -> None:
        """Have somebody look at these calls, before whoever answers them does."""
        for one in watched:
            self._listeners.update(dict.fromkeys(syscall_sets.numbers((one,)), (one, listener)))

    def take(self) -> bool:
        """Take in the calls that wait; False when nobody is left who could call."""
        for _ in range(_AT_ONCE):
            events = self._poll.poll(0)
            if not events or not events[0][1] & select.POLLIN:
                return not events
            if (call := seccomp.receive(self._listener)) is not None:
                self._serve(call)
        return True

    def _serve(self, call: Call) -> None:
        """Pass a call on to who asked for it; it may be here for somebody else's conditions."""
        watched, listener = self._listeners.get(call.number, (None, None))
        if watched is not None and listener is not None and watched.concerns(call.arguments):
            # When the caller has gone, there is nobody to be counted.
            with contextlib.suppress(OSError):
                listener(call)
        watched, handler = self._handlers.get(call.number, (None, self.answer))
        if watched is None or watched.concerns(call.arguments):
            handler(call)
        else:
            self.answer(call)

    def answer(self, call: Call, error: int = 0) -> bool:
        """Let a call go on, or fail; False when its caller does not wait any more."""
        return seccomp.answer(self._listener, call, error)

    def wait(self, seconds: float) -> bool:
        """Wait for a call, for whoever has no loop; False when none came in time."""
        return bool(self._poll.poll(seconds * 1000))

    def finish(self, call: Call, value: int) -> bool:
        """Let a call return a value without having been made."""
        return seccomp.finish(self._listener, call, value)

    def write(self, call: Call, address: int, words: bytes) -> None:
        """Write into the memory of a caller that waits; raises OSError."""
        seccomp.write(self._listener, call, address, words)

    def close(self) -> None:
        os.close(self._listener)
