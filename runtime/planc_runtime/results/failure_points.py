"""The record of what a hunt knows about the failure points of one operation, load or start.

The hunt writes it for a run, which continues it and writes it back before each trial. It therefore
survives the cluster, which a violation makes useless for further trials.
"""

from collections.abc import Collection, Iterable
from enum import StrEnum
from pathlib import Path
from typing import NamedTuple

from pydantic import Field

from planc_host.forked_call import in_parent
from planc_runtime.results.fault_summary import FaultSummary
from planc_runtime.results.json_record import Record, read_record, write_record
from planc_vocabulary.faults import POWER_CUTS
from planc_vocabulary.io_steps import Moment, Verb

_VERSION = 1
_MAX_MARGIN = 0.5
_MISSES_IN_LOOP = 3
"""A step may be missing once, because the cluster was still recovering from the trial before."""
_MISSES_IN_LOAD = 2
"""A load that has not reached its step runs once more, for twice as long."""
DOWNTIME = 0.05
"""The seconds for which the fault of a trial lasts."""
TRIALS_PER_CLUSTER = 60
"""The checks read the whole history, so each trial makes the next one slower."""
WINDOW = 1.2
"""Seconds for which the idle cluster is watched, and an operation after its last step. Many pollers
and flushers run once a second."""


class Phase(StrEnum):
    """A part of the run that traces the whole load. A `mark` with its value begins it."""

    FIRST_LOAD = "in the first load"
    LOAD = "under load"
    AFTER_LOAD = "after the load"
    STOP = "in a stop"
    START = "in the start after a stop"
    CATCH_UP = "in a catch-up"
    """A replica starts after it has missed a load, so its peers may have to send a snapshot."""
    # The rest have no points. They show which steps other subjects cover, and which are timers.
    OPERATIONS = "in single operations"
    RECOVERY = "in a recovery"
    IDLE = "while idle"
    UNTRACED = "untraced"


class Point(Record):
    """A step that a node makes. Nodes have the names that a plan uses for them."""

    node: str
    verb: Verb
    label: str
    peer: str = ""
    occurrence: int = 1
    """Its position among the steps with this name, from 1."""
    verb_occurrence: int = 1
    """Its position among the steps with this node, verb and peer, whatever their labels."""
    is_marked: bool = False
    """Whether the idle cluster makes such steps too, so that only the operation's value tells it
    apart. `occurrence` then counts the steps with that value."""
    is_rare: bool = False
    """Whether most traces lacked it."""
    phase: Phase | None = None
    """This and the following fields are set for the points of the whole load."""
    seconds: float = 0.0
    """Its time since its phase began."""
    frequency: int = 1
    """How often its phase has passed it."""
    ends_series: bool = False
    """Whether the node's next step is one that every operation makes, or there is none."""
    neighbours: str = ""
    """What tells it from other points with its name in any run. `occurrence` varies with a load."""

    @property
    def action(self) -> str:
        number = f" #{self.occurrence}" if self.occurrence > 1 else ""
        return f'{self.verb} "{self.label}"{number}'

    def __str__(self) -> str:
        parts = (self.node, self.action, self.peer and f"to {self.peer}", self.phase)
        return " ".join(filter(None, parts))


class TrialOutcome(StrEnum):
    NOT_TRIED = "not tried"
    SKIPPED = "skipped"
    ACCEPTED = "accepted"
    """It has not run, because any failure would be an advisory that the team has accepted."""
    NOT_REACHED = "not reached"
    PASSED = "passed"
    INCONCLUSIVE = "inconclusive"
    FAILED = "failed"


class Undecided(StrEnum):
    """Why a trial is inconclusive."""

    BUSY_HOST = "busy host"
    UNCLAIMED_FAULT = "unclaimed fault"
    """No plan claims to tolerate its fault, so not even a failure would have broken a promise."""
    UNDECIDED_CHECK = "undecided check"
    UNPROVEN_FAULT = "indeterminate"
    NOT_REPEATED = "not repeated"
    """It failed once with shortened waits, which is no proof of a violation."""
    ERROR = "error"


HEAD_START = -1
"""The turn of the few trials that precede the first sweep, because they fail most often."""


class Rank(NamedTuple):
    """The place of a trial in the order of a hunt, lowest first."""

    is_postponed: bool = False
    """Whether it is unlikely to show anything new, as when its fault has failed at other points."""
    last_hunt: int = 0
    """The number of the last hunt of the corpus that has run it without a failure, or 0."""
    is_stock: bool = False
    turn: int = 0
    """The number of faults that its point gets before it, or `HEAD_START`."""
    is_store: bool = False
    is_repetition: bool = False
    """Whether earlier points have its name, as the lines of a log do, or it may not recur."""
    frequency: int = 0
    is_safe: bool = False
    """False next to a step that destroys data."""

    @property
    def sweep(self) -> tuple[bool, int, bool, int]:
        """The part that all trials of one pass over the points share."""
        return self.is_postponed, self.last_hunt, self.is_stock, min(self.turn, 1)


class PointTrial(Record):
    point: int
    """The index in `Exploration.points`."""
    kind: str
    moment: Moment
    target: str
    """The node that the fault hits. For a lost message, it is the server of the connection."""
    partial: str = ""
    """The partial outcome of a disk fault, as a plan names it after `with`."""
    files: str = ""
    """The pattern of the only files whose changes a power cut loses."""
    rank: Rank = Rank()
    is_alone: bool = False
    """Whether it needs a cluster of its own, because its step depends on all that came before."""
    restart: str = ""
    """The fault that follows a disk error, so that the node has only its disk to go by."""
    goes_on: bool = False
    """Whether another operation precedes that restart."""
    is_claimed: bool = True
    """Whether a plan claims to tolerate its fault, and the restart after it."""
    outcome: TrialOutcome = TrialOutcome.NOT_TRIED
    reason: str = ""
    undecided: Undecided | None = None
    evidence: list[str] = Field(default_factory=list)
    """What a failure has shown, such as the end of the log of a node that exited."""
    is_excused: bool = False
    """Whether its failure is an advisory."""
    has_passed_earlier: bool = False
    """Whether an earlier hunt of the corpus has passed it."""
    is_urgent: bool = False
    """Whether it has moved to the front, because an unclaimed fault has failed at its point."""
    misses: int = 0
    """How often its step did not come."""
    met_busy_host: bool = False
    needs_new_cluster: bool = False
    """Whether it must be the first of its cluster, because it was undecided after other trials."""
    has_full_waits: bool = False
    """Whether its checks take their whole bounds, instead of ending as soon as they hold."""

    @property
    def is_plain_power_cut(self) -> bool:
        """Whether it loses all unsynced changes, instead of a part or those of some files."""
        return self.kind in POWER_CUTS and not (self.partial or self.files)

    def record_undecided(self, why: Undecided, reason: str) -> None:
        """Make the trial inconclusive. After a busy host, it first gets one more run."""
        if why is Undecided.BUSY_HOST and not self.met_busy_host:
            self.outcome, self.met_busy_host = TrialOutcome.NOT_TRIED, True
            return
        self.outcome, self.reason = TrialOutcome.INCONCLUSIVE, reason
        self.undecided = why if self.is_claimed else Undecided.UNCLAIMED_FAULT


class Assignment(Record):
    """What a run has to do with its plan."""

    loop_line: int
    """The line of the `repeat`, each iteration of which is one trace or one trial."""
    workload: str
    """The workload that sends the one operation."""
    follow_up: str
    """The workload that follows a disk error. It is this one, or the one before it."""
    load: list[str] = Field(default_factory=list)
    """The workloads of the plan's own load, which precedes the loop."""
    recovering: str = ""
    """The node whose recovery after the operation is explored, instead of the operation."""
    is_first_start: bool = False
    """Whether to trace the first start of all nodes instead. Its trials need a cluster each."""
    is_load: bool = False
    """Whether to trace the phases before the loop instead. Their trials need a cluster each too."""
    faults: dict[str, list[str]]
    """The kinds of faults that each node may get."""
    unclaimed: dict[str, list[str]] = Field(default_factory=dict)
    """Those of them that no plan claims to tolerate."""
    accepted: dict[str, list[str]] = Field(default_factory=dict)
    """Those of these whose failures the team has accepted."""
    stock: list[str] = Field(default_factory=list)
    """The nodes whose own bugs the project cannot fix."""
    restarts: bool = True
    """False if the checks do not even survive a restart between operations."""
    only_traces: bool = False
    """Whether a run that traces ends there. Otherwise its cluster gets the first trials."""
    seconds: float
    """The wall-clock time after which no trial starts."""

    @property
    def is_start(self) -> bool:
        return self.is_first_start or bool(self.recovering)


class Exploration(Record):
    assignment: Assignment
    is_traced: bool = False
    points: list[Point] = Field(default_factory=list)
    """In the order of time."""
    trials: list[PointTrial] = Field(default_factory=list)
    background: list[Point] = Field(default_factory=list)
    """The steps that the idle cluster makes, and that could not be attributed to the operation."""
    blind_spots: list[str] = Field(default_factory=list)
    undecided_checks: dict[str, str] = Field(default_factory=dict)
    """The checks that are inconclusive even without a fault, each with the reason."""
    last_step_delay: float = 0.0
    """The seconds from the response, or from a recovered node's readiness, to the last step."""
    settling: float = 0.0
    """The same for the operation, even if it only precedes a recovery."""
    queue: list[int] = Field(default_factory=list)
    """The trials that a run is to try, in order. Other runs may have the others meanwhile."""
    batch: list[int] = Field(default_factory=list)
    """The trials whose faults have hit the cluster of the last run, in order."""
    rounds: int = 0
    """The iterations that the last run began, with or without a fault."""
    has_shortened_wait: bool = False
    """Whether the last of them cut a wait short or ended on a suspicion. A failure is then no proof
    of a violation."""
    has_open_checks: bool = False
    """Whether a check has ended as soon as it held, although a late duplicate could fail it."""
    is_verified: bool = False
    """Whether all checks held with their whole bounds after the last trial of `batch`."""

    @property
    def untried(self) -> list[PointTrial]:
        """The most promising first."""
        untried = (each for each in self.trials if each.outcome is TrialOutcome.NOT_TRIED)
        return sorted(untried, key=lambda each: each.rank)

    def index_of(self, trial: PointTrial) -> int:
        return next(index for index, each in enumerate(self.trials) if each is trial)

    def record_miss(self, missed: PointTrial) -> None:
        """Count a trial whose step did not come, and give it up if that has happened too often.

        If the step has never come, all trials at its point are given up together.
        """
        missed.misses += 1
        point = self.points[missed.point]
        siblings = [each for each in self.trials if each.point == missed.point]
        has_come = any(e.outcome in (TrialOutcome.PASSED, TrialOutcome.FAILED) for e in siblings)
        # A compaction has fallen into one trace. The trials of the whole load can reach it.
        was_chance = point.is_rare and not point.verb.is_message and not has_come
        if point.phase:
            enough = _MISSES_IN_LOAD
        else:
            enough = 1 if missed.is_alone or was_chance else _MISSES_IN_LOOP
        concerned = [missed] if has_come else siblings
        # Only a trial's own second run has a longer load.
        misses = missed.misses if point.phase else sum(each.misses for each in concerned)
        if misses < enough:
            return
        for each in concerned:
            if each.outcome is TrialOutcome.NOT_TRIED:
                each.outcome = TrialOutcome.NOT_REACHED

    @property
    def settled_after(self) -> float:
        """The seconds in which an operation has made its last steps, with a margin."""
        return self.settling + min(2 * self.settling, _MAX_MARGIN)

    @classmethod
    def read(cls, path: Path) -> Exploration:
        return read_record(path, cls, _VERSION)

    def write(self, path: Path) -> None:
        # A simulation's own writes go to its private files.
        in_parent(write_record, path, self)


def restart_kind(allowed: Collection[str]) -> str:
    """Return the mildest of some faults that leaves a node only its disk to go by, or ""."""
    return next((each for each in ("crash", "lose_unsynced") if each in allowed), "")


def doubt_about(faults: Iterable[FaultSummary]) -> str:
    """Return why a trial with these faults is inconclusive although its checks held, or ""."""
    doubtful = (each for each in faults if each.hold == "indeterminate")
    return next((f"its fault was {each.hold.value}: {each.proof}" for each in doubtful), "")
