"""The entries of the record that are no facts: claims, evidence, and how the run has ended.

`number` is that of the statement of a claim, unless the entry says otherwise.
"""

from dataclasses import dataclass

from planc_runtime.engine.overload.cpu_waits import Period
from planc_runtime.engine.record.claims import Claim, Heading, Observed, Strength
from planc_runtime.engine.record.facts import Fact
from planc_runtime.engine.record.recovery import Restarted, Unchecked, Unserved
from planc_runtime.history.operation import Operation
from planc_runtime.history.verdict import Verdict
from planc_runtime.history.witness import Replica
from planc_runtime.results.summary import Reason
from planc_runtime.results.verdict_rule import Ending
from planc_vocabulary.result_kinds import Excused

SESSION_ADVICE = "to test that a session survives, `call` the login in a client without `auth call`"


@dataclass(frozen=True, slots=True)
class NearbyFault:
    name: str
    kind: str
    end: float | None
    is_on_node: bool


@dataclass(frozen=True, slots=True)
class ExitCircumstances:
    """What the plan had allowed or done when a node exited."""

    at: float
    setting: str = ""
    """The setting that lets the node exit."""
    faults: tuple[NearbyFault, ...] = ()
    """The latest comes first."""
    is_by_probe: bool = False
    lost_child: str = ""
    """The fault that had just killed a child of the node."""


@dataclass(frozen=True, slots=True)
class ObservedExit:
    """See `NodeExit`."""

    node: str
    circumstances: ExitCircumstances
    symptom: str
    description: str
    log: str
    last_lines: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Restarts:
    """The exits after which a restart policy has started a node again."""

    times: tuple[float, ...]
    last: ObservedExit
    error: str
    """Why it could not be started again."""
    is_mortal: bool
    streak: int
    """How often it has exited without settling in between."""
    started_up: float
    """The time until which other nodes may have been starting."""
    body_end: float
    disturbances: tuple[tuple[float, float | None, float], ...]
    """The start and the end of each fault or exploration, and the seconds in which the other nodes
    that it has restarted must be ready.
    """


@dataclass(frozen=True, slots=True)
class SidecarRestarts:
    """See `SidecarExits`."""

    account: str
    times: tuple[float, ...]
    goes_on: bool
    last_lines: tuple[str, ...]
    is_mortal: bool
    faults: tuple[tuple[float, float | None], ...]


Sighting = Unserved | Restarts | SidecarRestarts
"""What a check that planc adds has seen. It has a result only if that is no pass."""


@dataclass(frozen=True, slots=True)
class Sighted:
    number: int
    heading: Heading
    sighting: Sighting
    at: float | None
    """None if it concerns the end of the run."""


@dataclass(frozen=True, slots=True)
class Stated:
    number: int
    heading: Heading
    claim: Claim
    at: float | None
    """None if it concerns the end of the run."""


@dataclass(frozen=True, slots=True)
class Derived:
    """The next claims are the results of an `explore together`.

    The file of the record omits them, because they follow from the next block in trials.jsonl.
    """

    first: int
    end: int
    at: float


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
    claim: Observed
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
    """An excuse that the judge has applied to a measure within an expression."""

    excuse: Excused


@dataclass(frozen=True, slots=True)
class LateWait:
    """A wait of the set-up that has ended only in the time that a busy host had taken away."""

    subject: str
    bound: float
    seconds: float
    host_delay: str


@dataclass(frozen=True, slots=True)
class AbsentAnswers:
    """The replies to the calls that had to succeed, and found no key."""

    errors: tuple[str | None, ...]


@dataclass(frozen=True, slots=True)
class RejectedSessions:
    client: str
    count: int
    is_shared: bool


@dataclass(frozen=True, slots=True)
class SkippedMessages:
    """Those that subscribers without a position have missed while they reconnected."""

    count: int


@dataclass(frozen=True, slots=True)
class FailedExecutions:
    """Those of a test command that ran as a load."""

    suite: str
    count: int
    total: int
    first_failure: str


Overlooked = LateWait | AbsentAnswers | RejectedSessions | SkippedMessages | FailedExecutions
"""The observations that belong to no claim, and after which the scenario has gone on."""


@dataclass(frozen=True, slots=True)
class Remarked:
    """An observation that no claim checks. It replaces an earlier one on its topic."""

    topic: str
    text: str
    """Empty if the earlier one does not hold any more."""
    leads: bool = False


@dataclass(frozen=True, slots=True)
class Stopped:
    """An error has ended the run."""

    ending: Ending
    because: str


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
    untested_logins: tuple[Reason, ...]
    restarted: tuple[Restarted, ...]
    untested_pods: tuple[Reason, ...]
    """The replacements of pods that no request has tested."""
    never_worked: bool
    """True if an operation has ended the run by never working."""
    is_partial: bool
    """True if a stress run has left something to the declared run."""
    invariants: tuple[str, ...]
    """The lines that must hold with any faults."""
    first_claims: tuple[tuple[str, int], ...]
    """For the line of each fault, the first number of a claim after its first step."""
    hindrances: tuple[str, ...] = ()
    """See `IsolatesFiles`."""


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
    is_running_system: bool


Entry = (
    Fact
    | Stated
    | Sighted
    | Derived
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
    | Unchecked
    | Overlooked
    | Remarked
    | Stopped
    | Closed
    | Aftermath
    | Holdings
    | Comparable
)
