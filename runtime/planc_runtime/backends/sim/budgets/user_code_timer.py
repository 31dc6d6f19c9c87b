"""Timer that applies a scenario's timeout to the plan's own Python, in real time.

That code runs on the simulator's thread, so virtual time stands still while it blocks or computes.
The watchdog calls the timer from its signal handler.
"""

import asyncio
from collections.abc import Collection
from types import CodeType, FrameType

from planc_runtime.backends.sim.halt_errors import busy_line, is_program_frame
from planc_runtime.errors import OutOfTime
from planc_runtime.interfaces.backend import UserCodeLimit
lazy from planc_runtime.backends.sim.scheduling.event_loop import SimLoop

_CLEANUP_SECONDS = 600.0
"""Virtual seconds that a cancelled body may take. It has then certainly caught the cancellation."""


class UserCodeTimer:
    def __init__(self, loop: SimLoop, limit: UserCodeLimit, module: str) -> None:
        self._loop = loop
        self._limit = limit
        self._module = module
        self._call: FrameType | None = None
        self._since = 0.0
        self._cancelled_at: float | None = None

    def restart(self) -> None:
        self._call = None

    def inspect(self, frame: FrameType | None, stop: Collection[CodeType], now: float) -> None:
        """Halt the run and cancel the running call, if that has lasted too long."""
        call = self._outermost_call(frame, stop)
        if call is None or call is not self._call:
            self._call, self._since = call, now
            return
        if self._loop.halted is None:
            if now - self._since < self._limit.call_seconds:
                return
            cause = f"the plan's Python did not return from {busy_line(frame, stop)}"
            self._loop.halt(OutOfTime(self._limit.seconds, cause))
        raise asyncio.CancelledError

    def ignored_cancellation(self) -> OutOfTime | None:
        """Return the error for a body that outlives its timeout. Any thread may call this."""
        if not self._limit.is_cancelling:
            return None
        if self._cancelled_at is None:
            self._cancelled_at = self._loop.now
        if self._loop.now - self._cancelled_at < _CLEANUP_SECONDS:
            return None
        return OutOfTime(self._limit.seconds, "the plan's Python catches asyncio.CancelledError")

    def _outermost_call(
        self, frame: FrameType | None, stop: Collection[CodeType]
    ) -> FrameType | None:
        """Each call has its own frame, so a checker's many calls of a model do not add up."""
        found = None
        while frame is not None and frame.f_code not in stop:
            if is_program_frame(frame) and frame.f_code.co_filename != self._module:
                found = frame
            frame = frame.f_back
        return found
