"""What one run of a scenario learns besides its summary, for its verdict and for the other run."""

from collections import Counter
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field

from planc_host.file_view.hindrances import Interruption
from planc_runtime.engine.judge.run_results import RunResults
from planc_runtime.engine.record.claims import Strength
from planc_runtime.engine.record.entries import Comparable
from planc_runtime.engine.scenario_config import Refusal, RefusedLoad
from planc_runtime.interfaces.exchange import Exchange
from planc_runtime.results.fault_summary import FaultSummary
from planc_runtime.results.redaction import Redactor
from planc_runtime.results.story import Story
from planc_runtime.results.summary import (
    CleanUpSummary,
    ExitSummary,
    NodeSummary,
    OmissionSummary,
    PartSummary,
    Reached,
    StatementSummary,
    WorkloadSummary,
)
from planc_runtime.results.verdict_rule import Ending
from planc_vocabulary.additions import Added
from planc_vocabulary.result_kinds import Excused

UNMEASURED = "its measures were not judged, because the scenario had only its stress run"
"""The doubt about a titled part that a declared run removes."""


@dataclass(frozen=True, slots=True)
class RecoveryBound:
    """A limit on `recovery` that its load was too short to decide."""

    seconds: float
    line: str
    judged_at: float
    workload: str | None
    operation: str | None


@dataclass(frozen=True, slots=True)
class EndingError:
    """Where an error has ended a run."""

    line: int | None
    """The line of the scenario's function in its module. It is None outside of that function."""
    is_timeout: bool


@dataclass(slots=True)
class Description:
    """The fields of a `ScenarioSummary` that describe its run. An empty one is not known yet."""

    duration: float = 0.0
    conditions: list[str] = field(default_factory=list)
    faults: list[FaultSummary] = field(default_factory=list)
    idle_faults: list[StatementSummary] = field(default_factory=list)
    workloads: list[WorkloadSummary] = field(default_factory=list)
    added: Mapping[Added, int] = field(default_factory=dict)
    reach: list[Reached] = field(default_factory=list)
    errors: list[Exchange] = field(default_factory=list)
    nodes: list[NodeSummary] = field(default_factory=list)
    exits: list[ExitSummary] = field(default_factory=list)
    killed_nodes: list[str] = field(default_factory=list)
    old_programs: list[str] = field(default_factory=list)
    other_logs: list[NodeSummary] = field(default_factory=list)
    logged: list[str] = field(default_factory=list)
    logged_with_error: list[str] = field(default_factory=list)
    stacks: list[str] = field(default_factory=list)
    not_executed: list[OmissionSummary] = field(default_factory=list)
    came_due: list[str] = field(default_factory=list)
    not_reached: list[StatementSummary] = field(default_factory=list)
    clean_up: list[CleanUpSummary] = field(default_factory=list)
    replay: str = ""


@dataclass(slots=True)
class Accounts:
    """What a live run tells a reader. No verdict rests on it. The numbers are those of claims."""

    description: Description = field(default_factory=Description)
    context: list[str] = field(default_factory=list)
    """The lines that follow the reason of the verdict."""
    parts: dict[str, PartSummary] = field(default_factory=dict)
    """The titled parts that have begun."""
    lines_of_clean_up: set[str] = field(default_factory=set)
    stories: dict[int, Story] = field(default_factory=dict)
    periods: dict[int, list[float]] = field(default_factory=dict)
    """The time of the first request in an outage."""
    log_lines: dict[int, list[str]] = field(default_factory=dict)
    credentials: Redactor = field(default_factory=Redactor)
    """The quoted arguments of requests that only their use reveals as secret."""


@dataclass(slots=True)
class RunNotes:
    run_results: RunResults = field(default_factory=RunResults)
    accounts: Accounts = field(default_factory=Accounts)
    claims: dict[str, Strength] = field(default_factory=dict)
    """The strength of each `expect`, by its line."""
    remarks: list[str] = field(default_factory=list)
    """The remarks on the races that the run could not provoke or judge."""
    ended_before_load: bool = False
    """True if a step ended the body before its first workload."""
    step_starts: tuple[float, float] = (0.0, 0.0)
    """The times at which the previous step and the current one began."""
    never_worked: tuple[str, str] | None = None
    """The workload whose operation has ended the run by never working, and a line about that."""
    ending_error: EndingError | None = None
    needs_declared_load: bool = False
    """True if a step of a stress run has needed the value of a measure, and so could not go on."""
    is_partial: bool = False
    """True if a stress run has left something to the declared run."""
    results_before: dict[str, int] = field(default_factory=dict)
    """How many claims preceded the first step of each line. Virtual time cannot order them."""
    turned_away: int = 0
    """The requests that a working service refused as too many, or served too late."""
    errors: Counter[str] = field(default_factory=Counter)
    """The operations of loads that ended with an error or a timeout before the first fault."""
    outages: dict[tuple[str, str | None], Excused] = field(default_factory=dict)
    """The excuse of each workload and operation that fails without a fault.

    The operation None stands for all.
    """
    refused: list[RefusedLoad] = field(default_factory=list)
    confirmed: set[Refusal] = field(default_factory=set)
    """The refusals of a failed run that this comparison run has too."""
    faults_for_good: list[FaultSummary] = field(default_factory=list)
    """Those that were still active after the last statement."""
    judged_by_majority: set[str] = field(default_factory=set)
    """The workloads that had to be served without a minority of their cluster."""
    given_up: set[str] = field(default_factory=set)
    """The workloads whose outage has a verdict. No later check waits for it to end."""
    recovery_bounds: list[RecoveryBound] = field(default_factory=list)
    deferred: set[str] = field(default_factory=set)
    """The workloads whose outage a stress run has left undecided, to see the declared run first."""
    awaited: set[str] = field(default_factory=set)
    """The workloads whose load ended in an outage, which then got the whole patience."""
    explorations: list[tuple[float, float]] = field(default_factory=list)
    """The periods of `explore together`, whose trials break connections as faults do."""
    interruption: Interruption = Interruption.NONE
    """If it has not passed, whether the repairs of its view have disturbed a program."""
    needs_closer_look: bool = False
    """True if `explore together` has ended the run, because its writes may have jobs."""
    began_with_data: bool = False
    is_running_system: bool = False
    systems: Collection[str] = ()
    """See `NamesSystems`."""

    @property
    def ending(self) -> Ending:
        return self.run_results.ending

    def comparable(self) -> Comparable:
        """Return what the record must have, so that a stored run can be joined with the other."""
        return Comparable(
            tuple(self.claims.items()),
            self.turned_away,
            tuple(self.errors.items()),
            tuple((*key, excuse) for key, excuse in self.outages.items()),
            self.is_partial,
            self.is_running_system,
        )

    @classmethod
    def of(cls, stored: Comparable) -> RunNotes:
        return cls(
            claims=dict(stored.strengths),
            turned_away=stored.turned_away,
            errors=Counter(dict(stored.errors)),
            outages={(workload, name): excuse for workload, name, excuse in stored.outages},
            is_partial=stored.is_partial,
            is_running_system=stored.is_running_system,
        )
