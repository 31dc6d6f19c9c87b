"""Counters of the runs and their outcomes during `planc hunt`, for its progress display and
summary.
"""

import time
from collections import Counter, deque
from dataclasses import dataclass, field
from enum import Enum, auto

from planc.hunt.excuses import Excuse, excuse_for
from planc.hunt.findings.finding_store import Finding
from planc.hunt.findings.standing import Standing
from planc.hunt.incidents.opening_matrix import Matrix
from planc.hunt.incidents.opening_rounds import EpisodeOutcome
from planc.hunt.points.coverage import PointCoverage
from planc.hunt.races.results import OverlapResults
from planc.hunt.schedules.state_coverage import StateCoverage
from planc.hunt.trials.trial import Trial
from planc.hunt.trials.trial_result import TrialResult, TrialViolation

_UNDECIDED = ("inconclusive", "error", "skipped")


class RunPurpose(Enum):
    SCHEDULE = auto()
    """The first run of a generated schedule."""
    REPLAY = auto()
    """A run that shrinks, confirms or rechecks a failure."""
    CALIBRATION = auto()
    """A run that measures the failover time of a cluster, or shows that a fault is unsupported."""
    POINTS = auto()
    """A run with many trials at failure points."""


@dataclass
class HuntStats:
    verdicts: Counter[str] = field(default_factory=Counter)
    """The number of runs by verdict, for all purposes."""
    simulated_seconds: float = 0.0
    is_simulated: bool = True
    """False if the scenarios ran in real time."""
    purposes: Counter[RunPurpose] = field(default_factory=Counter)
    started: float = field(default_factory=time.monotonic)
    findings: list[Finding] = field(default_factory=list)
    """The findings, advisories and known bugs, including the earlier ones that still fail."""
    shrinking: list[TrialViolation] = field(default_factory=list)
    """The failures that are being shrunk."""
    duplicates: int = 0
    """The number of schedules that violated a check which already has a finding."""
    outcomes: Counter[str] = field(default_factory=Counter)
    """The number of schedules by verdict. It includes calibration runs that did not finish."""
    abort_reason: str = ""
    """Set when an `abort when` condition has ended a run, and with it the hunt."""
    was_interrupted: bool = False
    """Whether a signal such as Ctrl-C has ended the hunt before its time."""
    unsupported: dict[str, str] = field(default_factory=dict)
    """The kinds of faults that the backend has refused, each with the reason."""
    excluded: dict[str, str] = field(default_factory=dict)
    """The base scenarios and inferred checks that the hunt has dropped, each with the reason."""
    last_reasons: dict[str, str] = field(default_factory=dict)
    """For each verdict, the reason that its last schedule gave."""
    coverage: StateCoverage = field(default_factory=StateCoverage)
    known_states: frozenset[str] = frozenset()
    """The states that earlier hunts have covered."""
    new_state_times: deque[float] = field(default_factory=lambda: deque(maxlen=10_000))
    """The monotonic time at which each new state was first observed."""
    opening: Matrix = field(default_factory=Matrix)
    points: list[PointCoverage] = field(default_factory=list)
    overlaps: OverlapResults = field(default_factory=OverlapResults)
    only_overlaps: bool = False
    """Whether the plans have no base scenario, so that no schedule is due."""
    only_points: bool = False
    """Whether the points stage is the whole hunt."""
    old_programs: set[str] = field(default_factory=set)
    build_failure: str = ""
    """The message and the output of a failed build, which ends the hunt."""
    withdrawn: dict[str, str] = field(default_factory=dict)
    """The failures that have not become an entry of `findings`, each with the reason."""
    undecided_runs: int = 0
    """The number of schedules without a verdict that keep the hunt from passing."""
    excused_runs: Counter[Excuse] = field(default_factory=Counter)
    """The number of the other schedules without a verdict, except those that did not finish."""
    is_strict: bool = False
    """Whether advisories fail the hunt."""

    @property
    def failing_standings(self) -> list[Standing]:
        return [Standing.FINDING, *[Standing.ADVISORY] * self.is_strict]

    @property
    def gate_failures(self) -> list[Finding]:
        """The entries of `findings` that make the hunt fail."""
        return self.entries(*self.failing_standings)

    @property
    def has_failed(self) -> bool:
        return bool(self.gate_failures or self.overlaps.entries(Standing.FINDING))

    def count(self, standing: Standing) -> int:
        return len(self.entries(standing)) + len(self.overlaps.entries(standing))

    def entries(self, *standings: Standing) -> list[Finding]:
        return [each for each in self.findings if Standing.of(each) in standings]

    @property
    def runs(self) -> int:
        return self.verdicts.total()

    def record(self, result: TrialResult, purpose: RunPurpose, trial: Trial) -> None:
        self.verdicts[result.verdict] += 1
        self.purposes[purpose] += 1
        self.old_programs.update(result.old_programs)
        if result.build_failed:
            self.build_failure, self.abort_reason = result.reason, "a build failed"
        self.simulated_seconds += result.simulated_seconds
        new_states = result.coverage.states - self.coverage.states - self.known_states
        self.new_state_times += [time.monotonic()] * len(new_states)
        self.coverage.add(result.coverage)
        is_cut = purpose is RunPurpose.CALIBRATION and result.verdict == "interrupted"
        if purpose is RunPurpose.SCHEDULE or is_cut:
            self.outcomes[result.verdict] += 1
            self.last_reasons[result.verdict] = result.reason
        if purpose is RunPurpose.SCHEDULE and result.verdict in _UNDECIDED:
            self._count_undecided(trial, result)

    def _count_undecided(self, trial: Trial, result: TrialResult) -> None:
        excuse = excuse_for((*trial.earlier, trial), was_host_busy=result.is_overloaded)
        if result.has_only_idle_faults:
            excuse = Excuse.IDLE_FAULTS
        elif result.is_vacuous and trial.episode is None:
            # The opening shows whether the plan's own load can feed its checks.
            excuse = Excuse.THIN_HISTORY
        if excuse:
            self.excused_runs[excuse] += 1
        elif not _is_in_matrix(trial, result):
            self.undecided_runs += 1


def _is_in_matrix(trial: Trial, result: TrialResult) -> bool:
    """Return whether the matrix names the episodes that a run has left undecided."""
    if trial.episode is None or not (result.verdict == "inconclusive" or result.fault_count):
        return False
    outcomes = [each.outcome for each in result.rounds]
    has_ended_early = len(outcomes) <= len(trial.earlier) or EpisodeOutcome.NOT_TRIED in outcomes
    return has_ended_early or EpisodeOutcome.INCONCLUSIVE in outcomes
