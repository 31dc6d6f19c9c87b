"""Watchdog that ends a job on request, and kills one of a batch that does not respond."""

import time
from collections.abc import Callable
from pathlib import Path

from planc.execution.runner.pytest_supervisor import KILL_AFTER_STOPS, PytestSession

Cancel = Callable[[float], bool]
"""Receives the seconds for which a run has been executing, and returns whether it must end."""
_SIM_GRACE, _REAL_GRACE = 1.0, 60.0
"""Seconds between the interrupt and the kill. Only real servers leave something to clean up."""


def seconds_waiting_for_cpu(pid: int | None) -> float:
    """Return how long a process was runnable without running, or 0 if the host does not say."""
    try:
        return int(Path(f"/proc/{pid}/schedstat").read_text().split()[1]) / 1e9
    except OSError, ValueError, IndexError:
        return 0.0


class RunWatchdog:
    def __init__(self, session: PytestSession, cancel: Cancel) -> None:
        self._session, self._cancel = session, cancel
        self._is_simulated = session.request.backend == "sim"
        self._grace = _SIM_GRACE if self._is_simulated else _REAL_GRACE
        self._started: float | None = None
        self._interrupted: float | None = None

    def tick(self) -> None:
        session, now = self._session, time.monotonic()
        # The time that a run has waited for its turn does not count.
        self._started = self._started or now
        seconds = now - self._started
        if self._is_simulated:
            # A simulated run that a busy host slows down is not unresponsive.
            seconds = max(0.0, seconds - seconds_waiting_for_cpu(session.pid))
        if not session.stops and self._cancel(seconds):
            session.stop()
        if session.stops and session.request.purpose.is_batch:
            self._interrupted = self._interrupted or now
            while now - self._interrupted >= self._grace and session.stops < KILL_AFTER_STOPS:
                session.stop()
