"""Counters and back-off of one node's automatic restarts."""

import asyncio
from dataclasses import dataclass

from planc_runtime.plan.declarations.lifecycle_settings import RestartPolicy

FIRST_DELAY, MAX_DELAY = 0.1, 60.0
"""Docker's back-off in seconds, which doubles with each consecutive restart."""
STABLE = 10.0
"""Seconds that an incarnation must run to reset the back-off."""
UNPROBED_START = 30.0
"""Seconds that a node without a readiness probe is assumed to need at most for its start."""


@dataclass(slots=True)
class Restarts:
    total: int = 0
    attempts: int = 0
    """The automatic restarts since the plan last started the node. A limit applies to these."""
    streak: int = 0
    """The number of consecutive exits that the back-off has counted."""
    lifetime: float = 0.0
    """Seconds for which the last incarnation that exited had run."""
    since: float = 0.0
    """The time at which the current incarnation started."""
    waiting: asyncio.Task[None] | None = None
    """The task that waits for the next exit, and then restarts the node."""
    starting: bool = False
    """True while that task launches the program, which must not be cancelled."""

    @property
    def settle_time(self) -> float:
        """Seconds for which a restarted node must run to show that it does not fail as before."""
        return min(max(2 * self.lifetime, 1.0), STABLE)

    def applies(self, policy: RestartPolicy, status: int | None) -> bool:
        """Return whether a policy restarts a node that has exited with this status."""
        if policy.when == "on-failure":
            return status != 0 and (policy.limit is None or self.attempts < policy.limit)
        return policy.when != "no"

    def record_exit(self, now: float) -> float:
        """Count an exit, and return the delay before the restart."""
        self.lifetime = now - self.since
        self.streak = 1 if self.lifetime >= STABLE else self.streak + 1
        return min(FIRST_DELAY * 2.0 ** min(self.streak - 1, 16), MAX_DELAY)

    def record_start(self, *, automatic: bool) -> None:
        if automatic:
            self.total += 1
            self.attempts += 1
        else:
            self.attempts = self.streak = 0

    async def interrupt(self) -> None:
        """Wait for an automatic restart that is under way, so that the plan can take over."""
        if self.starting and self.waiting is not None:
            await asyncio.wait([self.waiting])
