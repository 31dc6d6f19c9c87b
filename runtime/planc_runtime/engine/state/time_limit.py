"""Enforcement of a scenario's overall timeout, which can be suspended while results are checked."""

import asyncio
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import asynccontextmanager, contextmanager
from dataclasses import dataclass
from math import inf

from planc_runtime.errors import OutOfTime

TIMEOUT = 600.0
"""The seconds on the controller's clock that a scenario may take beyond its declared durations."""
SHORTEST_CALL_LIMIT = 10.0
"""Seconds that one call of user code may always take, so that a busy host fails no short test."""
_PATTERN_GRACE = 0.5
"""Seconds that a search may take just before the deadline, so that it is not blamed for that."""


@dataclass(slots=True)
class TimeLimit:
    timeout: asyncio.Timeout | None = None
    """Set while the body of the scenario runs."""
    seconds: float = TIMEOUT
    is_default: bool = True
    """False if the plan has a `timeout`, which includes all durations."""
    declared: float = 0.0
    """The seconds that the statements have added to a default timeout."""
    _suspensions: int = 0
    _left: float | None = None
    _has_body_ended: bool = False
    _was_overrun: bool = False

    @property
    def call_seconds(self) -> float:
        """The limit of one call of user code, where the body's timeout cannot end it."""
        return max(self.seconds, SHORTEST_CALL_LIMIT)

    @property
    def is_cancelling(self) -> bool:
        """Whether the body still runs although the timeout has cancelled it."""
        return (timeout := self.timeout) is not None and timeout.expired()

    def is_overrun(self) -> bool:
        """Return whether the time is up. Code that blocks keeps the timer from firing."""
        deadline = None if self.timeout is None else self.timeout.when()
        now = asyncio.get_running_loop().time()
        return self.is_cancelling or (deadline is not None and now > deadline)

    def remaining(self) -> float:
        """Return the seconds until the timeout. After a timely end of the body, it restarts."""
        if self.timeout is None:
            return 0.0 if self._was_overrun else self.seconds
        if (deadline := self.timeout.when()) is None:
            return self.seconds if self._left is None else self._left
        return max(0.0, deadline - asyncio.get_running_loop().time())

    def left_for_patterns(self, now: Callable[[], float], spent: float) -> float:
        """Return the real seconds that searches may still take. Any thread may call this.

        Virtual time stands still during a search, so their total counts too.
        """
        deadline = None if (timeout := self.timeout) is None else timeout.when()
        until_deadline = inf if deadline is None else max(deadline - now(), _PATTERN_GRACE)
        return min(self.seconds + self.declared - spent, until_deadline)

    def allow(self, seconds: float) -> None:
        """Postpone a default timeout by the duration or the deadline of a statement that begins."""
        if not self.is_default or (timeout := self.timeout) is None or timeout.expired():
            return
        self.declared += seconds
        if (deadline := timeout.when()) is not None:
            timeout.reschedule(deadline + seconds)
        elif self._left is not None:
            self._left += seconds

    def end_body(self) -> None:
        self._was_overrun = self.is_overrun()
        self.timeout, self._has_body_ended = None, True

    @asynccontextmanager
    async def calling(self, reference: str, *, is_search: bool = False) -> AsyncIterator[None]:
        """Bound user code that the body's timeout does not cover. Raises OutOfTime.

        That is a call in the final checks, or a checker's whole search with the user's model.
        """
        seconds = self.call_seconds if self._has_body_ended else None
        now = asyncio.get_running_loop().time
        began = now()
        try:
            async with asyncio.timeout(self.seconds + TIMEOUT if is_search else seconds) as limit:
                yield
        except TimeoutError:
            if not limit.expired():
                raise
            raise OutOfTime(self.seconds, f"python {reference} did not return") from None
        # A simulated `time.sleep` returns at once, and advances only the clock of its own host.
        is_timed = self.timeout is not None and self.timeout.when() is not None
        if is_timed and not self.is_cancelling and (took := now() - began) > self.seconds:
            raise OutOfTime(self.seconds, f"python {reference} took {took:.0f} s")

    @contextmanager
    def suspended(self) -> Iterator[None]:
        """Stop the clock for work that has its own bounds. Suspensions may overlap."""
        timeout, now = self.timeout, asyncio.get_running_loop().time
        if timeout is None or timeout.expired():
            yield
            return
        if not self._suspensions:
            deadline = timeout.when()
            self._left = None if deadline is None else deadline - now()
            timeout.reschedule(None)
        self._suspensions += 1
        try:
            yield
        finally:
            self._suspensions -= 1
            if not self._suspensions and self._left is not None and self.timeout is timeout:
                timeout.reschedule(now() + self._left)
