"""The claims of a plan: what each line demands, with the values that its expressions had.

A claim refers to no variable, node or client, so it means the same when it is read from a file.
Those that may need evidence have a `number`, to which the evidence refers.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum
from math import inf
from typing import Any, Literal

from planc_runtime.engine.record.facts import ClientFacts, Progress
from planc_runtime.history.scraped_metric import ScrapedMetric
from planc_runtime.history.verdict import Concern, Verdict
from planc_runtime.history.windows import Window

CLAIMS_OUTAGE = "claims_outage"
"""The data key of a measure that would have failed if the system had recovered."""
CLAIMS_ERRORS = "claims_errors"
"""The data key of a measure that a perfect service would fail, in whichever window."""
OUTAGE_OF = "outage_of"
"""The data key with the workload and the operation of such a measure. None stands for all."""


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
    """What a line has found by looking at the running system, which cannot be asked again."""

    verdict: Verdict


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


Claim = Seen | Property | Durability | Limit | NoRegression | NoGrowth | Compound


def leaves(claim: Claim) -> Iterator[Claim]:
    if isinstance(claim, Compound):
        for part in claim.parts:
            yield from leaves(part)
    else:
        yield claim
