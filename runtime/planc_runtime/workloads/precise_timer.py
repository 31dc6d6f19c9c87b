"""High-resolution timer for open-loop scheduling, based on timerfd.

Event loop timers fire up to a millisecond late, because that is the resolution of the `epoll`
timeout. A timerfd is a descriptor that the loop watches, and is accurate to a few microseconds.
"""

import asyncio
import contextlib
import ctypes
import os
from collections.abc import Callable, Iterator

_MONOTONIC = 1
_NONBLOCK_CLOEXEC = os.O_NONBLOCK | os.O_CLOEXEC if hasattr(os, "O_CLOEXEC") else 0
_SHORTEST = 1e-6


class _Spec(ctypes.Structure):
    """A `struct itimerspec`: the repeat interval, then the delay of the first expiry."""

    _fields_ = (
        ("every_s", ctypes.c_long),
        ("every_ns", ctypes.c_long),
        ("first_s", ctypes.c_long),
        ("first_ns", ctypes.c_long),
    )


class PreciseTimer:
    """Fires at a sequence of times. It falls back to event loop timers if timerfd is
    unavailable.
    """

    def __init__(self, clock: Callable[[], float]) -> None:
        self._clock = clock
        self._loop = asyncio.get_running_loop()
        self._times: Iterator[float] = iter(())
        self._next: float | None = None
        self._callback: Callable[[float], None] = lambda _: None
        self._finished: asyncio.Future[None] = self._loop.create_future()
        self._timer = -1
        self._spec = _Spec()
        if isinstance(self._loop, asyncio.SelectorEventLoop):
            self._libc = ctypes.CDLL(None, use_errno=True)
            if hasattr(self._libc, "timerfd_create"):
                self._timer = self._libc.timerfd_create(_MONOTONIC, _NONBLOCK_CLOEXEC)
        if self._timer >= 0:
            self._loop.add_reader(self._timer, self._on_expiry)

    @property
    def exact(self) -> bool:
        """True if a kernel timer is in use."""
        return self._timer >= 0

    async def each(self, times: Iterator[float], then: Callable[[float], None]) -> None:
        """Call a function with each of the times, as soon as the clock reaches it."""
        if not self.exact:
            for when in times:
                if (left := when - self._clock()) > 0:
                    await asyncio.sleep(left)
                then(when)
            return
        self._times, self._callback = times, then
        self._next = next(times, None)
        self._run_due()
        await self._finished

    def close(self) -> None:
        if self._timer >= 0:
            self._loop.remove_reader(self._timer)
            os.close(self._timer)
            self._timer = -1

    def _on_expiry(self) -> None:
        self._run_due()
        if self._finished.done():
            # Otherwise the timer was rearmed, which has already cleared the expiry.
            with contextlib.suppress(BlockingIOError):
                os.read(self._timer, 8)

    def _run_due(self) -> None:
        """Run the due callbacks directly. Waking a task would add several loop iterations of
        delay.
        """
        if self._finished.done():
            return
        try:
            while (when := self._next) is not None:
                if (left := when - self._clock()) > 0:
                    self._set(left)
                    return
                self._callback(when)
                self._next = next(self._times, None)
        except Exception as error:
            self._finished.set_exception(error)
        else:
            self._finished.set_result(None)

    def _set(self, left: float) -> None:
        seconds = int(left := max(left, _SHORTEST))
        self._spec.first_s, self._spec.first_ns = seconds, int((left - seconds) * 1e9)
        self._libc.timerfd_settime(self._timer, 0, ctypes.byref(self._spec), None)
