"""The entries of the record that are no facts: the course of the trials, and how a block ended."""

from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum, auto
from typing import Any, NamedTuple

from planc_runtime.engine.record.claims import Heading
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.statements.overlaps import CallRule, DeclaredJob, KnownHarm
from planc_runtime.races.record.calls import StudiedCall
from planc_runtime.races.record.changes import Place
from planc_runtime.races.record.facts import Fact
from planc_runtime.races.record.needs import Need
from planc_runtime.races.record.runs import Violation
from planc_runtime.races.record.trials import BlockIncident, Ending, Subject, Trial


class NoRecovery(NamedTuple):
    machine: str
    """The service has stayed broken after its absence."""


class LostJob(NamedTuple):
    tables: frozenset[str]
    has_worker_crashed: bool


class StaleRead(NamedTuple):
    position: int


class WholeRecovery(NamedTuple):
    """A kind of trial after which all writes of the block have worked again."""

    turn: int
    is_thorough: bool
    is_of_worker: bool


class ConfirmedCause(NamedTuple):
    harm: str
    statements: frozenset[tuple[str, ...]]


Precedent = NoRecovery | LostJob | StaleRead | WholeRecovery | ConfirmedCause
"""The result of a wait or a check that is too slow to be repeated in each trial."""


@dataclass(frozen=True, slots=True)
class BatchBegun:
    """The next trials belong to one batch. Only the results of earlier batches bear on them."""

    place: tuple[int, ...]
    """Its place in the order of all batches."""
    precedents: frozenset[Precedent] = frozenset()


@dataclass(frozen=True, slots=True)
class TrialBegun:
    subject: Subject
    trial: Trial
    at: float


@dataclass(frozen=True, slots=True)
class Answered:
    """A need of the present trial has been met."""

    need: type[Need[Any]]
    question: tuple[object, ...]
    at: float
    answer: Any = None
    lacks_fresh_records: bool = False
    """If so, there is no answer."""


@dataclass(frozen=True, slots=True)
class Abandoned:
    """An error or a signal has ended the present trial."""


@dataclass(frozen=True, slots=True)
class Skipped:
    """Some trials are not run."""

    subject: Subject
    trials: Sequence[Trial]
    ending: Ending


@dataclass(frozen=True, slots=True)
class Quoted:
    """The whole SQL of an alarm. No rule needs literals, so other statements are stored without."""

    texts: Mapping[tuple[str, float], str]
    """They are keyed by the connection and the time."""
    logged: Mapping[float, Sequence[str]] = field(default_factory=dict)
    """The log lines of a server error, keyed by the time at which its run began."""


@dataclass(slots=True)
class Omissions:
    """What the search could not try. A number is the position of a call."""

    unrepeatable: set[int] = field(default_factory=set)
    out_of_time: set[int] = field(default_factory=set)
    """The writes that have not had a trial which a pass needs."""
    outside_tables: set[int] = field(default_factory=set)
    """The calls that change what a read shows, but no record."""
    without_limit: dict[Place, str] = field(default_factory=dict)
    """The numbers that a write has lowered without reaching a limit, each with that write."""
    unreached_limits: dict[str, str] = field(default_factory=dict)
    """The other writes that may have a limit at which they were not tried, each with the reason."""
    untried_limits: int = 0
    """The number of writes whose limit was not sought in time."""
    higher_limits: int = 0
    """The number of writes for which only a hunt seeks a limit above ten."""
    throttled_trials: int = 0
    """The number of trials whose serial runs have met a rate limit."""
    apart: list[str] = field(default_factory=list)
    """The pairs that work in no common state."""


@dataclass(slots=True)
class InvariantTally:
    held: Counter[SourceLocation] = field(default_factory=Counter)
    undecided: Counter[SourceLocation] = field(default_factory=Counter)
    broken: set[SourceLocation] = field(default_factory=set)
    """These are not checked again."""
    in_series: list[Violation] = field(default_factory=list)


@dataclass(frozen=True, slots=True)
class Stores:
    """What planc can read of the data. `Databases` describes most of the fields."""

    has_sql_server: bool = False
    has_server: bool = False
    unread: Sequence[str] = ()
    unread_tables: Sequence[str] = ()
    has_unread_database: bool = False
    has_other_store: bool = False
    restore_obstacle: str | None = None
    blind_spots: Sequence[str] = ()


@dataclass(frozen=True, slots=True)
class JobDoubts:
    """The jobs that the trials may not have awaited. Their finders describe the fields."""

    unclaimed: Sequence[tuple[str, StudiedCall, float]] = ()
    """Each table, with the write before its change and the seconds for which that was followed."""
    beside_timer: Mapping[str, StudiedCall] = field(default_factory=dict)
    absent: Sequence[DeclaredJob] = ()
    unfollowed: Collection[str] = ()
    missed: Mapping[StudiedCall, frozenset[str]] = field(default_factory=dict)
    refused_after_trials: Sequence[StudiedCall] = ()
    silent_workers: Collection[str] = ()
    late_workers: Collection[str] = ()


@dataclass(frozen=True, slots=True)
class Reach:
    """What the trials of a stack have covered, once all of them have run."""

    calls: Sequence[StudiedCall] = ()
    invariants: Sequence[SourceLocation] = ()
    omissions: Omissions = field(default_factory=Omissions)
    stores: Stores = Stores()
    jobs: JobDoubts = JobDoubts()
    before_jobs: Sequence[StudiedCall] = ()
    broken_in_order: Sequence[StudiedCall] = ()
    """`RaceSession` describes these two."""
    bookkeeping: Collection[str] = ()
    """The tables and columns that have changed in some run, and have counted as bookkeeping."""


@dataclass(frozen=True, slots=True)
class StackEnded:
    invariants: InvariantTally
    reach: Reach | None = None
    """It is None if the block has ended early."""


StackEntry = Fact | BatchBegun | TrialBegun | Answered | Abandoned | Skipped | Quoted | StackEnded


@dataclass(frozen=True, slots=True)
class BlockFacts:
    """What the plan and the command line say about a block."""

    location: SourceLocation
    rules: Sequence[CallRule] = ()
    known: Sequence[KnownHarm] = ()
    incidents: Sequence[BlockIncident] = ()
    skipped: Collection[str] = ()
    is_whole_session: bool = False
    selection: Sequence[str] = ()
    """The names of the one or two calls of a replay."""
    is_dry: bool = False
    """Whether it has no time for trials."""
    is_hunt: bool = False
    allows_idle_faults: bool = False
    follows_failure: bool = False
    """Whether the scenario had failed before the block."""
    replay: tuple[str, str] = ("", "")
    """The command that repeats some calls, before and after their names."""
    headings: Mapping[SourceLocation, Heading] = field(default_factory=dict)
    """The plan's line for each location that a result can have."""


class Standing(Enum):
    """What the trials of a further stack count for."""

    UNFINISHED = auto()
    """The block has ended before that stack, so only its alarms count."""
    FINISHED = auto()
    LOST = auto()
    """Its scenario has not passed. Another stack has repeated its trials."""


@dataclass(frozen=True, slots=True)
class StackHeading:
    """The next entries are those of one stack."""

    number: int
    standing: Standing = Standing.FINISHED
    failure: str = ""
    """That of the scenario of a lost stack, if it had one."""
