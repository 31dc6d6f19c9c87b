"""The record of what a hunt knows about the failure points of one operation or one recovery.

The hunt writes it for a run, which continues it and writes it back before each trial. It therefore
survives the cluster, which a violation makes useless for further trials.
"""

from __future__ import annotations

from enum import StrEnum
from pathlib import Path

from pydantic import Field

from planc_runtime.results.json_record import Record, read_record, write_record
from planc_vocabulary.io_steps import Moment, Verb

_VERSION = 1
_MAX_MARGIN = 0.5
DOWNTIME = 0.05
"""The seconds for which the fault of a trial lasts."""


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

    @property
    def action(self) -> str:
        number = f" #{self.occurrence}" if self.occurrence > 1 else ""
        return f'{self.verb} "{self.label}"{number}'

    def __str__(self) -> str:
        return f"{self.node} {self.action}" + (f" to {self.peer}" if self.peer else "")


class TrialOutcome(StrEnum):
    NOT_TRIED = "not tried"
    SKIPPED = "skipped"
    NOT_REACHED = "not reached"
    PASSED = "passed"
    INCONCLUSIVE = "inconclusive"
    FAILED = "failed"
    """It has failed again on a new cluster."""


class PointTrial(Record):
    point: int
    """The index in `Exploration.points`."""
    kind: str
    moment: Moment
    target: str
    """The node that the fault hits. For a lost message, it is the server of the connection."""
    restart: str = ""
    """The fault that follows a disk error, so that the node has only its disk to go by."""
    goes_on: bool = False
    """Whether another operation precedes that restart."""
    outcome: TrialOutcome = TrialOutcome.NOT_TRIED
    reason: str = ""
    attempts: int = 0
    is_patient: bool = False
    """Whether its checks take their whole bounds, instead of ending as soon as they hold."""


class Assignment(Record):
    """What a run has to do with its plan."""

    loop_line: int
    """The line of the `repeat`, each iteration of which is one trace or one trial."""
    workload: str
    """The workload that sends the one operation."""
    sequel: str
    """The workload that follows a disk error. It is this one, or the one before it."""
    recovering: str = ""
    """The node whose recovery after the operation is explored, instead of the operation."""
    is_first_start: bool = False
    """Whether to trace the first start of all nodes instead. Its trials need a cluster each."""
    faults: dict[str, list[str]]
    """The kinds of faults that each node may get."""
    seconds: float
    """The wall-clock time after which no trial starts."""


class Exploration(Record):
    assignment: Assignment
    is_traced: bool = False
    points: list[Point] = Field(default_factory=list)
    """In the order of time."""
    trials: list[PointTrial] = Field(default_factory=list)
    """In the order in which they are tried."""
    background: list[Point] = Field(default_factory=list)
    """The steps that the idle cluster makes, and that could not be attributed to the operation."""
    blind_spots: list[str] = Field(default_factory=list)
    undecided_checks: dict[str, str] = Field(default_factory=dict)
    """The checks that are inconclusive even without a fault, each with the reason."""
    is_all_working: bool = True
    """Whether each operation and each query of the checks works without a fault."""
    aftermath: float = 0.0
    """The seconds from the response, or from a recovered node's readiness, to the last step."""
    settling: float = 0.0
    """The same for the operation, even if it only precedes a recovery."""
    batch: list[int] = Field(default_factory=list)
    """The trials whose faults have hit the cluster of the last run, in order."""
    is_verified: bool = False
    """Whether all checks held with their whole bounds after the last trial of `batch`."""

    @property
    def untried(self) -> list[PointTrial]:
        return [each for each in self.trials if each.outcome is TrialOutcome.NOT_TRIED]

    @property
    def settled_after(self) -> float:
        """The seconds in which an operation has made its last steps, with a margin."""
        return self.settling + min(2 * self.settling, _MAX_MARGIN)

    @classmethod
    def read(cls, path: Path) -> Exploration:
        return read_record(path, cls, _VERSION)

    def write(self, path: Path) -> None:
        write_record(path, self)
