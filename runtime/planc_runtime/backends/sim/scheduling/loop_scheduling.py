"""Mixin of the simulated event loop that schedules callbacks and timers in a deterministic order.

Callbacks are totally ordered by due time and then by scheduling order. A process's timers follow
its host's clock, whereas network events follow virtual time.
"""

import asyncio
from collections import deque
from collections.abc import Callable
from contextvars import Context, copy_context
from heapq import heapify, heappush
from typing import TYPE_CHECKING, Any

from planc_runtime.backends.sim.host import Host
from planc_runtime.backends.sim.processes.current_process import CONTEXT_OWNER, PROCESS
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.backends.sim.scheduling.callbacks import Callback

if TYPE_CHECKING:

    class _Base(asyncio.BaseEventLoop):
        kernel: Process
        controller: Process
        active: Process | None

        def owner_of_task(self, task: asyncio.Task[Any]) -> Process | None: ...
else:
    _Base = object

QUANTUM = 1e-9
"""The minimum delay of a future timer, so that rounding cannot stop the clock."""
_PURGE_ABOVE = 256


class SchedulingMixin(_Base):
    """The scheduling methods of SimLoop. `now` is the virtual time in seconds."""

    def __init__(self) -> None:
        super().__init__()
        self.now = 0.0
        self._due: deque[Callback] = deque()
        self._timers: list[tuple[float, int, Callback]] = []
        self._cancelled = 0
        self._sequence = 0

    def time(self) -> float:
        """Return the monotonic clock of the calling process's host."""
        process = PROCESS.get() or self.controller
        clock = process.host.clock
        if clock.drift:
            return process.monotonic()
        return clock.base + (process.read_time() - clock.anchor)

    def owner_of(self, callback: object, context: Context) -> Process:
        """Return the process of a callback that is being scheduled with an explicit context.

        A node may pass any context, also one that a shared module has kept from another node.
        """
        labelled = context.get(CONTEXT_OWNER)
        if labelled is not None and not labelled.is_node:
            return labelled
        task = getattr(callback, "__self__", None)
        if isinstance(task, asyncio.Task) and (owner := self.owner_of_task(task)):
            return owner
        running = PROCESS.get() or self.controller
        return running if running.is_node else labelled or running

    def call_soon(  # type: ignore[override]
        self, callback: Callable[..., object], *args: Any, context: Context | None = None
    ) -> Callback:
        if context is None:
            context, process = copy_context(), PROCESS.get()
        else:
            # Every future passes a context, so the usual cases of `owner_of` are spared the call.
            process = context.get(CONTEXT_OWNER)
            if process is None or (process.is_node and process is not self.active):
                process = self.owner_of(callback, context)
        handle = Callback()
        handle.call, handle.args, handle.context = callback, args, context
        handle.process, handle.follows_clock = process or self.controller, False
        handle.due, handle.queued, handle.dropped = self.now, False, False
        self._due.append(handle)
        return handle

    call_soon_threadsafe = call_soon  # type: ignore[assignment]

    def call_soon_as(
        self, process: Process, context: Context, callback: Callable[..., object], *args: Any
    ) -> Callback:
        """Schedule a callback of a process, whichever process is running."""
        handle = Callback()
        handle.call, handle.args, handle.context = callback, args, context
        handle.process, handle.follows_clock = process, False
        handle.due, handle.queued, handle.dropped = self.now, False, False
        self._due.append(handle)
        return handle

    def call_later(  # type: ignore[override]
        self,
        delay: float,
        callback: Callable[..., object],
        *args: Any,
        context: Context | None = None,
    ) -> Callback:
        if context is None:
            context, process = copy_context(), PROCESS.get() or self.controller
        else:
            process = self.owner_of(callback, context)
        start = process.busy_until
        if start < self.now:
            start = self.now
        clock = process.host.clock
        due = start + (clock.span(delay) if clock.drift else delay)
        if process.is_node:
            # The node's clock must show that the delay has elapsed, despite rounding.
            due += QUANTUM
        handle = Callback()
        handle.call, handle.args, handle.context = callback, args, context
        handle.process, handle.follows_clock = process, True
        handle.due, handle.queued, handle.dropped = due, True, False
        self._sequence += 1
        heappush(self._timers, (due, self._sequence, handle))
        return handle

    def call_at(  # type: ignore[override]
        self,
        when: float,
        callback: Callable[..., object],
        *args: Any,
        context: Context | None = None,
    ) -> Callback:
        if context is None:
            context, process = copy_context(), PROCESS.get() or self.controller
        else:
            process = self.owner_of(callback, context)
        clock = process.host.clock
        due = clock.virtual(when) if clock.drift else clock.anchor + (when - clock.base)
        if due <= self.now and when > process.monotonic():
            due = self.now + QUANTUM
        handle = Callback()
        handle.call, handle.args, handle.context = callback, args, context
        handle.process, handle.follows_clock = process, True
        handle.due, handle.queued, handle.dropped = due, True, False
        self._sequence += 1
        heappush(self._timers, (due, self._sequence, handle))
        return handle

    def at(
        self,
        due: float,
        callback: Callable[..., object],
        args: tuple[Any, ...],
        context: Context,
        process: Process,
    ) -> Callback:
        """Schedule a callback at a virtual time, ignoring host clocks. A past time means now."""
        handle = Callback()
        handle.call, handle.args, handle.context = callback, args, context
        handle.process, handle.follows_clock = process, False
        handle.due, handle.queued, handle.dropped = due, True, False
        self._sequence += 1
        heappush(self._timers, (due, self._sequence, handle))
        return handle

    def kernel_at(self, due: float, callback: Callable[..., object], *args: Any) -> Callback:
        """Schedule a kernel callback, which belongs to no node and is never held."""
        return self.at(due, callback, args, self.kernel.context, self.kernel)

    def scheduled(self) -> list[Callback]:
        """Return all callbacks that have not run yet, in no particular order."""
        return [*self._due, *(timer[2] for timer in self._timers)]

    def has_due(self) -> bool:
        """Return whether other callbacks are ready at this instant."""
        return bool(self._due)

    def timer_cancelled(self) -> None:
        self._cancelled += 1
        if self._cancelled > _PURGE_ABOVE and self._cancelled * 2 > len(self._timers):
            self.rearrange(lambda timer: None if timer.dropped else timer.due)

    def rearrange(self, due: Callable[[Callback], float | None]) -> list[Callback]:
        """Reschedule each timer at `due(timer)`. Remove and return those for which it returns
        None.
        """
        remaining: list[tuple[float, int, Callback]] = []
        removed: list[Callback] = []
        for _, sequence, timer in sorted(self._timers):
            instant = due(timer)
            if instant is None:
                timer.queued = False
                removed.append(timer)
            else:
                timer.due = instant
                remaining.append((instant, sequence, timer))
        heapify(remaining)
        self._timers[:] = remaining
        self._cancelled = sum(timer.dropped for _, _, timer in remaining)
        return removed

    def retime(self, host: Host, change: Callable[[], None]) -> None:
        """Change a host's clock rate. Its timers keep their deadlines on that host's clock."""
        shown = {
            id(timer): timer.when()
            for _, _, timer in self._timers
            if timer.follows_clock and timer.process.host is host
        }
        change()

        def due(timer: Callback) -> float:
            if id(timer) in shown:
                return max(host.clock.virtual(shown[id(timer)]), self.now)
            return timer.due

        self.rearrange(due)

    def drop(self, process: Process) -> list[Callback]:
        """Remove and return every timer of a process that is about to die."""
        return self.rearrange(lambda timer: None if timer.process is process else timer.due)
