"""The division of `--for` among incidents, failure points and random schedules on real servers.

Each of the three could use up a short hunt by itself. A free thread therefore goes to the stage
that is furthest behind its share of the time. A stage without work leaves its share to the others.
"""

import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field

INCIDENTS, POINTS, SCHEDULES = 0.4, 0.4, 0.2
_USUAL_RUN = 10.0
"""The seconds that a run is assumed to go on for, so that idle threads choose different stages."""

Step = Callable[[], bool]


@dataclass(eq=False)
class Account:
    """The time that threads have spent on one stage."""

    share: float
    step: Step
    spent: float = 0.0
    starts: list[float] = field(default_factory=list)
    """When each step began that has not ended."""

    def lead(self, now: float) -> float:
        running = sum(now - each + _USUAL_RUN for each in self.starts)
        return (self.spent + running) / self.share


class TimeShares:
    def __init__(self, *accounts: Account) -> None:
        """Of the stages that are equally far behind, the first gets the thread."""
        self._accounts = accounts
        self._lock = threading.Lock()

    def step(self) -> bool:
        with self._lock:
            now = time.monotonic()
            in_turn = sorted(self._accounts, key=lambda each: each.lead(now))
        return any(self.charge(each, each.step) for each in in_turn)

    def charge(self, account: Account, step: Step) -> bool:
        """Run a step, and count its time towards the share of a stage."""
        with self._lock:
            account.starts.append(began := time.monotonic())
        try:
            return step()
        finally:
            with self._lock:
                account.starts.remove(began)
                account.spent += time.monotonic() - began
