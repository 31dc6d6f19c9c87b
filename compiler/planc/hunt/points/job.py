"""The state of one subject between its turns in the points stage."""

from __future__ import annotations

from dataclasses import dataclass, field
from random import Random

from planc.hunt.points.coverage import PointCoverage
from planc.hunt.points.subjects import Subject
from planc.hunt.trial_result import TrialResult
from planc.syntax import nodes as n
from planc_runtime.results.failure_points import (
    PointTrial,
)


@dataclass(eq=False)
class Job:
    subject: Subject
    coverage: PointCoverage
    random: Random
    omitted: list[n.Node] = field(default_factory=list)
    has_needed_patience: bool = False
    is_flushed: bool = False
    """Set when a file that start-up leaves unsynced has failed a power cut. It would fail all."""
    losing_nodes: set[str] = field(default_factory=set)
    """The nodes that have failed a power cut for another reason."""
    restarts: bool = True
    """Cleared when a restart between operations has failed. It would fail every trial."""
    seed: int = 0
    """That of its last loop. With it, a trial of the load on `sim` makes the traced steps."""
    spent: int = 0
    running: list[PointTrial] = field(default_factory=list)
    """The trials that have a cluster of their own at this moment."""
    is_blocked: bool = False

    @property
    def unclaimed(self) -> list[PointTrial]:
        untried = self.coverage.exploration.untried if self.coverage.exploration else []
        return [each for each in untried if not any(each is other for other in self.running)]

    @property
    def needs_loop(self) -> bool:
        known = self.coverage.exploration
        if known is None or not known.is_traced or known.untried_in_loop:
            return True
        # The checks have yet to hold without a fault.
        return not (known.is_verified or known.batch)

    @property
    def has_work(self) -> bool:
        return not self.is_blocked and (self.needs_loop or bool(self.unclaimed))

    @property
    def is_stock(self) -> bool:
        """Whether all that remains concerns the internals of stock servers."""
        if not self.coverage.is_traced:
            return self.subject.recovering in self.subject.stock
        return all(each.rank.is_stock for each in self.unclaimed)

    def omit_failed_check(self, result: TrialResult) -> bool:
        """Continue without a check that needs the plan's own load. Return whether there is one."""
        failed = result.violations[0]
        if failed.check is None or failed.check in self.omitted:
            return False
        self.omitted.append(failed.check)
        self.coverage.omitted_checks.append(failed.text)
        return True

    def block(self, obstacle: str) -> None:
        self.is_blocked, self.coverage.obstacle = True, obstacle
