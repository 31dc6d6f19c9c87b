"""Resource limits for a checker's search, after which the verdict is inconclusive.

Checking a history can take exponential time. On the simulator a verdict must depend on the history
alone, so the primary limit is the number of visited states. A wall-clock limit is optional, and it
makes the verdict depend on the host.
"""

import time
from dataclasses import dataclass, field

lazy from planc_host.system_calls.resources import resident_mebibytes

_MEMORY_EVERY = 1024
_CLOCK_EVERY = 64
"""The number of states between clock reads. It is small because a custom model can be slow."""


class OutOfBudget(Exception):
    """The search exceeded its budget, so its result is unknown."""


@dataclass(slots=True)
class Budget:
    """Limits on the states, time and memory that a search may use.

    A state takes about 300 bytes, and a large configuration counts as several states, so `states`
    also bounds memory. `mebibytes` limits the resident memory of the whole process.
    """

    states: int = 1_000_000
    seconds: float | None = None
    mebibytes: float | None = None
    spent: int = 0
    _deadline: float | None = field(default=None, repr=False)

    def __post_init__(self) -> None:
        if self.seconds is not None and self._deadline is None:
            self._deadline = time.perf_counter() + self.seconds

    def spend(self, states: int = 1) -> None:
        """Charge visited states to the budget. Raises OutOfBudget when a limit is exceeded."""
        self.spent += states
        if self.spent > self.states:
            raise OutOfBudget(f"gave up after {self.states:,} states")
        if self.spent % _CLOCK_EVERY < states:
            self.check_deadline()
        if self.mebibytes is None or self.spent % _MEMORY_EVERY >= states:
            return
        if resident_mebibytes() > self.mebibytes:
            raise OutOfBudget(f"gave up with {self.mebibytes:,.0f} MiB in use")

    def check_deadline(self) -> None:
        """Raise OutOfBudget if the deadline has passed."""
        if self._deadline is not None and time.perf_counter() > self._deadline:
            raise OutOfBudget(f"gave up after {self.seconds:g} s")

    def part(self, states: int) -> Budget:
        """Return a separate budget for a subtask, capped at the states that remain in this one."""
        allowed = max(0, min(states, self.states - self.spent))
        return self.aside(allowed)

    def aside(self, states: int) -> Budget:
        """Return a budget with its own states for shrinking. It shares the time and memory
        limits.
        """
        return Budget(states, self.seconds, self.mebibytes, _deadline=self._deadline)
