"""What the points stage knows about one subject, and the tasks that threads run for it."""

from dataclasses import dataclass, field
from random import Random

from planc.hunt.points.coverage import PointCoverage
from planc.hunt.points.scripts import Scripts
from planc.hunt.points.subjects import PointSubject
from planc.hunt.trials.trial_result import TrialResult
from planc.syntax import nodes as n
from planc_runtime.results.failure_points import HEAD_START, Exploration, PointTrial, Rank


@dataclass(eq=False)
class Job:
    subject: PointSubject
    coverage: PointCoverage
    random: Random
    planted_bug: str | None = None
    omitted: list[n.Node] = field(default_factory=list)
    has_baseline: bool = False
    """Whether it is traced, and its checks have held without a fault."""
    has_needed_full_waits: bool = False
    is_flushed: bool = False
    """Set when a file that start-up leaves unsynced has failed a power cut. It would fail all."""
    losing_nodes: set[str] = field(default_factory=set)
    """The nodes that have failed a power cut for another reason."""
    restarts: bool = True
    """Cleared when a restart between operations has failed. It would fail every trial."""
    unverified: set[int] = field(default_factory=set)
    """The indexes of the trials whose cluster has once ended before their last checks."""
    trace_seed: int = 0
    """With this seed, a trial of the load on `sim` makes the traced steps."""
    spent: int = 0
    tasks: list[Task] = field(default_factory=list)
    is_blocked: bool = False

    @property
    def known(self) -> Exploration:
        assert self.coverage.exploration is not None
        return self.coverage.exploration

    @property
    def waiting(self) -> list[PointTrial]:
        """The trials that no thread has taken, the most promising first."""
        if not self.has_baseline:
            return []
        taken = {id(trial) for task in self.tasks for trial in task.trials}
        return [each for each in self.known.untried if id(each) not in taken]

    @property
    def next_rank(self) -> Rank | None:
        """The rank of the work that a thread could take. A trace precedes its turn's trials."""
        if self.is_blocked:
            return None
        if self.has_baseline:
            return next((each.rank for each in self.waiting), None)
        is_stock = self.subject.recovering in self.subject.stock
        return None if self.tasks else Rank(is_stock=is_stock, turn=HEAD_START)

    def scripts(self) -> Scripts:
        omitted, bug = tuple(self.omitted), self.planted_bug
        return Scripts(
            self.subject, bug, omitted, is_flushed=self.is_flushed, restarts=self.restarts
        )

    def omit_failed_check(self, result: TrialResult, used: Scripts) -> bool:
        """Continue without a check that needs the plan's own load. Return whether there is one."""
        failed = result.violations[0]
        if failed.check is None or failed.check in used.omitted:
            return False
        # Another thread may have met it meanwhile.
        if failed.check not in self.omitted:
            self.omitted.append(failed.check)
            self.coverage.omitted_checks.append(failed.text)
        return True

    def block(self, obstacle: str | None) -> None:
        self.is_blocked, self.coverage.obstacle = True, obstacle


@dataclass(eq=False)
class Task:
    """The work of one cluster: a trace, some trials that share it, or one that needs it alone."""

    job: Job
    trials: list[PointTrial]
    seed: int
    scripts: Scripts

    @property
    def is_alone(self) -> bool:
        return any(each.is_alone for each in self.trials)
