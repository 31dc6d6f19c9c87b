"""The claims of a plan: what each line demands, with the values that its expressions had.

A claim refers to no variable, node or client, so it means the same when it is read from a file.
Those that may need evidence have a `number`, to which the evidence refers.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum, auto
from math import inf
from typing import Any, Literal

from planc_runtime.checkers.log_patterns import Markers, Matches
from planc_runtime.engine.record.facts import ClientFacts, Progress
from planc_runtime.history.operation import Operation
from planc_runtime.history.scraped_metric import ScrapedMetric
from planc_runtime.history.verdict import Concern, Verdict
from planc_runtime.history.windows import Window
from planc_runtime.interfaces.exchange import Exchange
from planc_runtime.interfaces.reply_class import ReplyClass


class Strength(Enum):
    """What an expectation says about loads other than the declared one."""

    INVARIANT = "invariant"
    """It holds under any load."""
    CONDITION = "condition"
    """It holds at any timing, but may rely on the service accepting the requests."""
    WITNESS = "witness"
    """Something can happen, so one run that shows it is enough."""


@dataclass(frozen=True, slots=True)
class Heading:
    """Where a claim is in the plan. `ExpectationSummary` describes these fields."""

    line: str
    text: str
    concern: Concern = Concern.SAFETY
    known_bug: str = ""
    part: str | None = None
    leads: bool = False
    """True if it is listed first, because it may have caused the other failures."""


@dataclass(frozen=True, slots=True)
class Seen:
    """The finished verdict of a check that decides by itself, such as a test command."""

    verdict: Verdict


@dataclass(frozen=True, slots=True)
class Look:
    """One evaluation of a condition. `Sample` describes the fields that both have."""

    holds: bool | None
    seen: tuple[str, ...] = ()
    evidence: tuple[str, ...] = ()
    unseen: str = ""
    """What is unknown, if nodes that never reported their state leave the condition undecided."""
    condition_error: str = ""
    is_type_error: bool = False
    doubt: str = ""
    examples: Sequence[Exchange] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Condition:
    wanted: str
    unseen_role: str = ""
    """Names a role in the condition that no node was ever seen in."""
    role_readings: tuple[str, ...] = ()
    """What the `role` lines have read. Only a result that is no pass needs them."""


@dataclass(frozen=True, slots=True)
class Looked(Condition):
    """`expect CONDITION`."""

    look: Look


class Evidence(Enum):
    """What an attempt has shown."""

    HOLDS = auto()
    WRONG = auto()
    """A prompt wrong answer, or data that is missing."""
    SLOW = auto()
    """Nothing that a lack of CPU time could not explain, such as a timeout."""


@dataclass(frozen=True, slots=True)
class Extension:
    """The result of an extended wait."""

    evidence: Evidence
    elapsed: float
    """The seconds since the wait began, including its bound."""
    cause: str
    """How busy the host was, as a clause."""


@dataclass(frozen=True, slots=True)
class Awaited(Condition):
    """`eventually`, with the look that has ended its wait."""

    within: float
    last: Look
    true_after: float | None
    dead_nodes: str = ""
    """Why the wait has ended early."""
    extension: Extension | None = None
    incident: str = ""
    """The latest of many, for all of which the plan has one line."""
    turned_after: float | None = None
    """The seconds after which it was no longer true, so that this is its second wait."""
    watched: float | None = None
    """The seconds from the start of the line until it was last seen true."""


@dataclass(frozen=True, slots=True)
class Watched(Condition):
    """`always`, `never` or `stays`."""

    must_hold: bool
    decided: int
    """The number of looks in which it was true or false."""
    unobserved: int = 0
    violation: Look | None = None
    violated_at: float = 0.0
    mistyped: Look | None = None
    unknown: tuple[str, ...] = ()
    """The evidence of the last look that was undecided."""
    measure_doubt: str = ""
    absence_doubt: str = ""
    overload_doubt: str = ""
    known: dict[str, float] | None = None
    """The share of the time for which the state of each node was known."""
    visibility: str = ""
    cut_after: float | None = None
    """The seconds after which the end of its block has ended the watch."""


@dataclass(frozen=True, slots=True)
class SearchedLogs:
    """`no log line matches`."""

    wanted: str
    matches: Matches


@dataclass(frozen=True, slots=True)
class SearchedMarkers:
    """`reached`."""

    wanted: str
    markers: Markers
    faults: int


@dataclass(frozen=True, slots=True)
class StoppedFlow:
    """A flow that has missed a deadline, or has ended before an `expect`."""

    index: int
    invoked: float
    ended: float
    reply_class: ReplyClass | None
    may_lack_key: bool
    """Whether a "not found" can mean that its key is absent."""
    shares_key: bool = False
    """True if another operation has changed its key meanwhile."""
    has_rival: bool = False
    """True if that explains the miss: it has read the other value, or planc chose the same key."""


@dataclass(frozen=True, slots=True)
class FaultOfFlows:
    start: float
    end: float
    next_through: float | None
    """The start of the first flow that has got through after it."""


@dataclass(frozen=True, slots=True)
class Unexcused:
    """A closer look at the stopped flows that no excuse covers."""

    first_error: str | None
    are_only_slow: bool
    host_delay: str
    """How busy the host was, if they are only slow."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Flows:
    """What the flows of one name have done in one `run`."""

    wanted: str
    name: str
    total: int
    completed: int
    stopped: tuple[StoppedFlow, ...]
    faults: tuple[FaultOfFlows, ...]
    limited: tuple[int, ...] = ()
    """The indices of the stopped flows that nothing explains, if the plan allows such flows."""
    unexcused: Unexcused | None = None
    requests: tuple[Operation, ...] = ()
    """Those of the flow that shows a violation."""


@dataclass(frozen=True, slots=True, kw_only=True)
class TimedFlows(Flows):
    """A `within` in a flow, which some flows have missed."""

    is_competing: bool
    """True if the clients compete for something that a healthy service may not have to give."""


@dataclass(frozen=True, slots=True, kw_only=True)
class CheckedFlows(Flows):
    """An `expect` in a flow."""

    wrong: int
    witness: str
    """What the first of the wrong flows has seen."""
    first_error: str | None
    """That of the first of all flows."""
    evaluated: int | None
    """The number of flows in which it was true, if it is in a block that a flow may skip."""
    has_checked_alternative: bool
    """True if a `when` guards it, and the flows have checked something else."""
    rivalled: int
    """The number of further flows, which planc's own overlaps have disturbed."""
    vacuous_part: str = ""
    """Its `all` or `any`, if it has held in every flow only because a list was empty."""


@dataclass(frozen=True, slots=True)
class ResumedFlow:
    """An `expect` that a flow did not satisfy when planc resumed it after a fault."""

    wanted: str
    name: str
    interrupted: int
    age: float
    miss: str
    is_answer: bool
    is_known_outage: bool
    requests: tuple[Operation, ...]
    """The first ones, whose work was accepted, and the last."""


@dataclass(frozen=True, slots=True)
class PerishedFlows:
    """Interrupted flows whose results do not last, and one of which has not found its result."""

    wanted: str
    name: str
    interrupted: int
    last_request: str
    error: str | None


@dataclass(frozen=True, slots=True)
class Polled:
    """What the polls of an `appears` or an `agrees with` have shown at one place."""

    found: Verdict
    """What the checker has found in their rows, which the record does not keep."""
    extension: Extension | None = None
    still_wrong: int = 0
    """The number of violations at the end of the extension."""


@dataclass(frozen=True, slots=True)
class AcrossServices:
    """`appears` or `agrees with`."""

    as_written: Polled
    nodes: tuple[tuple[str, Polled | None], ...] = ()
    """The further check of each node that a call may read. None if it did not end."""
    were_nodes_disturbed: bool = False
    """True if a fault has made those checks void."""
    sample: tuple[int, int] | None = None
    """How many of how many operations were read back, unless all were."""
    dead_nodes: str = ""
    """Why a call can never be answered again."""
    silent_nodes: tuple[tuple[str, str], ...] = ()
    """The nodes that had to answer and never did, each with its last error."""


@dataclass(frozen=True, slots=True)
class DifferentTrial:
    """A trial that has ended otherwise than its references, and has shown no harm."""

    call: str
    tables: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Explored:
    """An `explore together` whose trials have shown no new harm, with what else they have seen."""

    of_trials: Verdict
    other_requests: tuple[DifferentTrial, ...]
    """The trials in which a flow has sent other requests than in series."""
    bookkeeping: tuple[DifferentTrial, ...]
    """Those that differ only in logs or sessions."""
    ignored_repetitions: tuple[str, ...]
    """The calls whose repetition is acknowledged but ignored while their job is pending."""
    broken_in_series: tuple[tuple[str, str], ...] = ()
    """The reads that fail after serial writes too, each with those writes."""


OfFlows = TimedFlows | CheckedFlows | ResumedFlow | PerishedFlows
Observed = (
    Seen
    | Looked
    | Awaited
    | Watched
    | SearchedLogs
    | SearchedMarkers
    | OfFlows
    | AcrossServices
    | Explored
)
"""The claims that contain all their evidence, because the moment of their line does not return."""


@dataclass(frozen=True, slots=True)
class InWindow:
    """A condition on a window of the run, which says nothing if that window had no answers."""

    observed: Observed
    window: Window


@dataclass(frozen=True, slots=True)
class WorkloadName:
    name: str
    key_name: str
    """The name of its keys, which other workloads may share."""


@dataclass(frozen=True, slots=True)
class Property:
    """`history is PROPERTY`, or with `holds` false, `history is not PROPERTY`."""

    number: int
    prop: str
    asks_api: bool
    """True if some client's server may limit a list without the plan asking for that."""
    holds: bool = True
    workload: WorkloadName | None = None
    model: str | None = None
    window: Window | None = None
    leases: tuple[ClientFacts, ...] = ()
    """The plan's clients that have a `lease`, if the property is about locks."""

    @property
    def has_own_model(self) -> bool:
        return ":" in (self.model or "")


@dataclass(frozen=True, slots=True)
class Durability:
    """`no acknowledged write is lost`, or with `holds` false, `some acknowledged write is lost`."""

    number: int
    text: str
    holds: bool
    asks_api: bool


@dataclass(frozen=True, slots=True)
class MetricSamples:
    name: str
    scraped: dict[str, ScrapedMetric]
    failures: dict[str, tuple[tuple[float, str], ...]]
    """For each running node, the time and the error of each scrape since its last good one."""


@dataclass(frozen=True, slots=True)
class Measured:
    """A number that is computed from the record. `Measure` describes the fields that both have."""

    name: str
    text: str
    stat: str | None = None
    of: str | None = None
    on: WorkloadName | None = None
    window: Window | None = None
    part_since: float = -inf
    """The start of the titled part that has the line."""
    readings: Mapping[str, Sequence[tuple[float, float]]] | None = None
    """For a resource of nodes, the times and the values of each node's readings."""
    metric: MetricSamples | None = None
    nodes: tuple[str, ...] | None = None
    """The display names of the nodes whose operations count. None means all."""
    taken: Progress | None = None
    """How far the run was when an expression took the value. None means the claim's own line."""

    @property
    def workload(self) -> str | None:
        return None if self.on is None else self.on.name

    @property
    def of_nodes(self) -> bool:
        return self.readings is not None or self.metric is not None


@dataclass(frozen=True, slots=True)
class Recent:
    """A measure of the last seconds, as a watched condition has seen it. It is not stored."""

    text: str
    found: Any
    """Its `Measurement`."""


@dataclass(frozen=True, slots=True)
class Computed:
    """The result of `+`, `-`, `*`, `/` or `abs`."""

    symbol: str
    operands: tuple[Quantity, ...]


Quantity = Measured | Computed | Recent | float
"""An operand of a comparison. `judge/quantities.py` turns it into an interval."""


def measures_of(*quantities: Quantity) -> Iterator[Measured]:
    for each in quantities:
        if isinstance(each, Computed):
            yield from measures_of(*each.operands)
        elif isinstance(each, Measured):
            yield each


@dataclass(frozen=True, slots=True)
class Limit:
    """`SUBJECT < LIMIT` with any symbol of a comparison, or `SUBJECT in LOW..HIGH`."""

    text: str
    subject: Quantity
    subject_text: str
    symbol: str
    limits: tuple[Quantity, ...]
    """`in` has the two ends of its range."""

    @property
    def measures(self) -> list[Measured]:
        return list(measures_of(self.subject, *self.limits))


@dataclass(frozen=True, slots=True)
class NoRegression:
    """`MEASURE not slower than baseline by SHARE`."""

    number: int
    name: str
    """Identifies the line among the stored baselines."""
    measure: Measured
    by: float


@dataclass(frozen=True, slots=True)
class NoGrowth:
    """`VALUE levels off`, with the samples of the number that grows most clearly."""

    subject: str
    samples: tuple[float, ...]
    doubt: str
    """Why level samples would prove nothing."""
    cut_short: str
    """Why there are fewer samples than a verdict on growth needs."""


@dataclass(frozen=True, slots=True)
class Compound:
    connective: Literal["not", "and", "or"]
    parts: tuple[Claim, ...]


Claim = Observed | InWindow | Property | Durability | Limit | NoRegression | NoGrowth | Compound


def leaves(claim: Claim) -> Iterator[Claim]:
    if isinstance(claim, Compound):
        for part in claim.parts:
            yield from leaves(part)
    else:
        yield claim
