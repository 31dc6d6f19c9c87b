"""The entries of the record that are no facts: claims, evidence, and how the run has ended.

`number` is that of the statement of a claim, unless the entry says otherwise.
"""

from __future__ import annotations

from dataclasses import dataclass

from planc_runtime.engine.overload.cpu_waits import Period
from planc_runtime.engine.record.claims import Claim, Heading, Strength
from planc_runtime.engine.record.facts import Fact
from planc_runtime.history.operation import Operation
from planc_runtime.history.verdict import Verdict
from planc_runtime.history.witness import Replica
from planc_runtime.results.summary import Reason
from planc_runtime.results.verdict_rule import Ending
from planc_vocabulary.excuses import Excused


@dataclass(frozen=True, slots=True)
class Stated:
    number: int
    heading: Heading
    claim: Claim
    at: float | None
    """None if it concerns the end of the run."""


@dataclass(frozen=True, slots=True)
class Examined:
    """The judge has examined a claim on everything that precedes this entry."""

    number: int


@dataclass(frozen=True, slots=True)
class CatchUp:
    """The course of the repetitions after a bad final read."""

    seconds: float
    relapses: int
    """How often a bad read followed a good one."""
    is_replicated: bool
    bad_rounds: int = 0
    delay: str = ""
    """How busy the host was, if the reads were good only in the extra time."""


@dataclass(frozen=True, slots=True)
class CallsRead:
    """The calls of each cluster with their final reads, which are kept apart from the history."""

    histories: tuple[tuple[Operation, ...], ...]
    catch_up: CatchUp | None = None


@dataclass(frozen=True, slots=True)
class Sessions:
    links: dict[int, int]
    """See `SessionLinks`."""


@dataclass(frozen=True, slots=True)
class BaselineRuns:
    length: float
    """The length of a block in seconds."""
    values: tuple[tuple[float, ...], ...]
    """The measure of each block, for each run."""


Obtained = str | CatchUp | CallsRead | Sessions | BaselineRuns | Verdict | None


@dataclass(frozen=True, slots=True)
class Gathered:
    """A need has been met. The requests that this took are in the history."""

    claim: int
    """The number in the claim."""
    kind: str
    round: int
    obtained: Obtained


@dataclass(frozen=True, slots=True)
class HostDelays:
    """The further periods in which planc or the nodes were short of CPU time."""

    overloaded: tuple[tuple[float, float], ...]
    cpu_waits: tuple[Period, ...]
    subject: str
    """Who was overloaded."""


@dataclass(frozen=True, slots=True)
class Uncovered:
    """The operations of a later statement, which an earlier claim says nothing about."""

    before: int
    """The claims with a lower number are the earlier ones."""
    first: int
    end: int


@dataclass(frozen=True, slots=True)
class SeenAgain:
    """What a later look has found against a claim that had passed."""

    number: int
    verdict: Verdict
    at: float


@dataclass(frozen=True, slots=True)
class Premature:
    """A check in a block has ended before a fault above it began."""

    numbers: tuple[int, ...]
    ended: float
    fault: str
    began: float
    at: float


@dataclass(frozen=True, slots=True)
class Withdrawn:
    """Claims that do not count for the scenario, such as those of a trial of a search."""

    numbers: tuple[int, ...]


@dataclass(frozen=True, slots=True)
class OfTrial:
    """Claims of a trial that do count for the scenario."""

    numbers: tuple[int, ...]
    label: str
    """Introduces their results: "at rate = 200: "."""


@dataclass(frozen=True, slots=True)
class Doubted:
    reason: Reason


@dataclass(frozen=True, slots=True)
class Spared:
    """An excuse of what has no result: of a wait, or of a check that planc adds."""

    excuse: Excused


@dataclass(frozen=True, slots=True)
class Stopped:
    """An error has ended the run."""

    ending: Ending
    because: str


@dataclass(frozen=True, slots=True)
class ObservedExit:
    """See `NodeExit`."""

    node: str
    at: float
    cause: str
    symptom: str
    description: str
    log: str
    last_lines: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class ServedCall:
    """The latest call of one operation that a node has served."""

    client: str
    f: str
    node: str | None
    invoked: float
    has_succeeded: bool
    """Whether any such call was more than a deliberate rejection."""


@dataclass(frozen=True, slots=True)
class Closed:
    """The last checks are done. These are the observations that only the verdict needs."""

    exits: tuple[ObservedExit, ...]
    served_calls: tuple[ServedCall, ...]
    omissions: tuple[Reason, ...]
    """The statements that were not executed, or only in part."""
    keys_never_found: tuple[str, ...]
    unproven: tuple[str, ...]
    """The operations of loads that were never seen to work."""
    untested: tuple[Reason, ...]
    """The logins, nodes and versions that no request has tested."""
    never_worked: bool
    """True if an operation has ended the run by never working."""
    is_partial: bool
    """True if a stress run has left something to the declared run."""
    invariants: tuple[str, ...]
    """The lines that must hold with any faults."""
    first_claims: tuple[tuple[str, int], ...]
    """For the line of each fault, the first number of a claim after its first step."""


@dataclass(frozen=True, slots=True)
class Aftermath:
    """What became of a condition after its deadline."""

    number: int
    outcome: str
    """Empty if it was not watched."""
    true_after: float | None = None
    """The seconds after which it held, unless a heal explains that."""


@dataclass(frozen=True, slots=True)
class Holdings:
    """What each replica holds of a write that a failed claim misses."""

    number: int
    replicas: tuple[Replica, ...]


@dataclass(frozen=True, slots=True)
class Comparable:
    """What the join of a stress run and a declared run needs to know. See `RunNotes`."""

    strengths: tuple[tuple[str, Strength], ...]
    turned_away: int
    errors: tuple[tuple[str, int], ...]
    outages: tuple[tuple[str, str | None, Excused], ...]
    is_partial: bool
    has_added_clients: bool
    is_running_system: bool


Entry = (
    Fact
    | Stated
    | Examined
    | Gathered
    | HostDelays
    | Uncovered
    | SeenAgain
    | Premature
    | Withdrawn
    | OfTrial
    | Doubted
    | Spared
    | Stopped
    | Closed
    | Aftermath
    | Holdings
    | Comparable
)
