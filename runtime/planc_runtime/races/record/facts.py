"""The facts that a stack learns about its system. Each is added once, and never changes.

A fact is an observation, such as the changes of two equal runs. The judge derives from them what
is random or bookkeeping, so a new rule for that applies to stored trials too.
"""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.plan.location import SourceLocation
from planc_runtime.races.record.calls import Start, StudiedCall
from planc_runtime.races.record.changes import Change, Place
from planc_runtime.races.record.jobs import Kind, RowMarks
from planc_runtime.races.record.points import Point
from planc_runtime.races.record.runs import Order, Run, View


class Sighting(NamedTuple):
    """What one call has done in the run in order."""

    name: str
    change: Change
    statements: Sequence[SqlStatement]


@dataclass(frozen=True, slots=True)
class CallsInOrder:
    reads: Sequence[Sighting]
    writes: Sequence[Sighting]


@dataclass(frozen=True, slots=True)
class IntendedWrites:
    changes: Sequence[Change]


@dataclass(frozen=True, slots=True)
class Arguments:
    """The values that a call has sent."""

    change: Change
    values: Collection[str]


@dataclass(frozen=True, slots=True)
class Revealed:
    """The values in a response that are no echo of its request."""

    change: Change
    values: Collection[str]


@dataclass(frozen=True, slots=True)
class Credentials:
    """A table holds a cookie or a token of a client."""

    table: str
    is_key: bool


@dataclass(frozen=True, slots=True)
class EqualRuns:
    """The changes of the same calls from the same start."""

    first: Change
    second: Change


@dataclass(frozen=True, slots=True)
class SerialChanges:
    """The changes of A, B, AB and BA."""

    changes: Sequence[Change]


@dataclass(frozen=True, slots=True)
class Timed:
    """What changes without a call."""

    places: Collection[Place]
    """The cells, the parts of tables, and the routes of mocks."""
    rows: Mapping[str, RowMarks] = field(default_factory=dict)
    """The rows of timers in the tables to which a write adds rows too."""


@dataclass(frozen=True, slots=True)
class UnusableCalls:
    refused: Sequence[StudiedCall] = ()
    """The calls that work in no state of the run in order."""
    unsent: Sequence[tuple[str, StudiedCall]] = ()
    """The names of the calls that need the result of such a call, each with that call."""


@dataclass(frozen=True, slots=True)
class SessionState:
    """It holds until the next one."""

    reads: Sequence[StudiedCall] = ()
    writes: Sequence[StudiedCall] = ()
    may_restore: bool = True
    has_invariants: bool = False
    broken_invariants: frozenset[SourceLocation] = frozenset()
    starts: int = 0
    """It counts the starts of nodes that may end a login."""
    clusters: Mapping[str, str] = field(default_factory=dict)
    """The cluster of each machine."""
    workers: frozenset[str] = frozenset()
    idle: frozenset[Kind] = frozenset()
    """The statements that need no call."""


@dataclass(frozen=True, slots=True)
class References:
    """The runs without a disturbance that the trials of a subject are compared with."""

    subject: int
    runs: Sequence[Run]
    starts: int = 0
    """See `SessionState`."""
    is_repetition: bool = False
    """Whether they repeat the subject's last ones, and so show what is random."""
    in_job: Point | None = None
    """For a write and its copy, a statement at which its job can be held."""


@dataclass(frozen=True, slots=True)
class SentTwice:
    """A subject's write and its repetition in series, since its last references."""

    subject: int
    run: Run


@dataclass(frozen=True, slots=True)
class ViewInSeries:
    subject: int
    start: Start
    order: Order
    view: View


@dataclass(frozen=True, slots=True)
class FailingInSeries:
    """The reads that fail after some calls in series, as for a record that has been deleted."""

    subject: int
    order: Order
    reads: Collection[StudiedCall]


Fact = (
    CallsInOrder
    | IntendedWrites
    | Arguments
    | Revealed
    | Credentials
    | EqualRuns
    | SerialChanges
    | Timed
    | UnusableCalls
    | SessionState
    | References
    | SentTwice
    | ViewInSeries
    | FailingInSeries
)
