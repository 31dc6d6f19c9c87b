"""A deadline that grows by the time which a busy host takes away."""

from dataclasses import dataclass

from planc_runtime.engine.overload.detector import OverloadMonitor
from planc_runtime.history.windows import Intervals

MAX_FACTOR, _MAX_EXTRA = 10, 60.0
"""A host that is always busy must not keep a failure from being reported."""
PROMPT = 0.9
"""Seconds within which an error is prompt. A later one may come from a timeout of the service."""

PATIENCE, SIMULATED_PATIENCE = 60.0, 120.0
"""Seconds that outlast the usual leases, circuit breakers and visibility timeouts."""


def recovery_bound(nodes: int) -> float:
    """Return the seconds after a fault within which requests must work again.

    A single node has no leases or sessions of others to wait for.
    """
    return 30.0 if nodes > 1 else 10.0


@dataclass(frozen=True, slots=True)
class Patience:
    overload: OverloadMonitor
    since: float
    seconds: float
    backlog: float = 0.0
    """Seconds that the nodes lost earlier, and that they need to catch up."""

    @property
    def longest_extension(self) -> float:
        return min((MAX_FACTOR - 1) * self.seconds, _MAX_EXTRA)

    def is_over(self, now: float) -> bool:
        """Return whether the nodes and planc have had `seconds` in which they could run."""
        overloaded = Intervals.union(self.overload.spans).within(self.since, now).duration
        lost = max(overloaded, self.overload.nodes.around(self.since, now)) + self.backlog
        return now >= self.since + self.seconds + min(lost, self.longest_extension)


@dataclass(slots=True)
class Standstill:
    """The time for which a check has got one and the same wrong answer.

    A system that catches up shows progress. One that shows none in a whole bound in which its nodes
    could run has no use for the rest of an extension.
    """

    overload: OverloadMonitor
    seconds: float
    _answer: object = None
    _since: float | None = None

    def begin(self, answer: object, since: float) -> None:
        self._answer, self._since = answer, since

    def is_over(self, answer: object, began: float, ended: float) -> bool:
        """Note the answer of an attempt, and return whether further attempts would be in vain."""
        if self._since is None or answer != self._answer:
            self.begin(answer, ended)
            return False
        return began - self._since - self.overload.nodes.around(self._since, began) >= self.seconds

    def interrupt(self) -> None:
        """Note an attempt that has shown nothing."""
        self._since = None
