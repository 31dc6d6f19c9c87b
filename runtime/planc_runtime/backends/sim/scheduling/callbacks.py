"""Callback and timer handles of the simulated event loop.

asyncio's handles have a context but no owner, and its timer heap breaks ties arbitrarily. Here
every callback belongs to one process, so a kill can drop it and a pause can hold it. Its due time
is in virtual time, independent of its owner's clock.
"""

from collections.abc import Callable
from contextvars import Context
from typing import Any

lazy from planc_runtime.backends.sim.processes.process import Process


class Callback:
    """A callback of one process, as returned by `call_soon` and `call_at`.

    It has the methods of asyncio.Handle but does not inherit from it, because a run creates
    millions and asyncio's are several times as expensive. For the same reason it has no
    constructor, and `loop_scheduling` sets all its fields. It has no subclass either, because
    Python caches the place of an attribute for one class only.
    """

    __slots__ = ("args", "call", "context", "dropped", "due", "follows_clock", "process", "queued")

    call: Callable[..., object]
    args: tuple[Any, ...]
    context: Context
    process: Process
    due: float
    follows_clock: bool
    """True for a timer, which is due by its owner's clock, whatever that clock's drift."""
    queued: bool
    """True while it is in the loop's timer heap."""
    dropped: bool

    def cancel(self) -> None:
        if self.dropped:
            return
        self.dropped = True
        # A cancelled timer may stay in the heap for long, so release what it references.
        self.call = _nothing
        self.args = ()
        if self.queued:
            self.process.loop.timer_cancelled()

    def cancelled(self) -> bool:
        return self.dropped

    def when(self) -> float:
        """Return the due time on the owner's monotonic clock."""
        return self.process.host.clock.monotonic(self.due)

    def __repr__(self) -> str:
        return f"<callback of {self.process.name} due at {self.due:.6f} s: {self.call!r}>"


def _nothing() -> None:
    """Do nothing. This replaces the callback of a cancelled timer."""
