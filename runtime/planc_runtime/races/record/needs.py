"""The evidence that the judge can ask for. `Need[T]` is answered with a `T`.

A rule is a generator, which yields a need and is resumed with the answer:

    view = yield from Read(run, reads)

A need without an answer adds facts, or only changes the state of the stack. Many replace the
tables that a trial has left, so their order matters.
"""

from collections.abc import Collection, Generator, Sequence
from dataclasses import dataclass, field, fields
from typing import Any

from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.races.record.attempts import Attempt, CacheUse
from planc_runtime.races.record.calls import Start, StudiedCall, Write
from planc_runtime.races.record.changes import Place
from planc_runtime.races.record.points import Point
from planc_runtime.races.record.runs import Order, Run, View, Violation
from planc_runtime.races.record.trials import Trial

type Judging[T] = Generator[Need[Any], Any, T]


class Need[T]:
    __slots__ = ()

    def __iter__(self) -> Judging[T]:
        answer: T = yield self
        return answer

    @property
    def question(self) -> tuple[object, ...]:
        """What tells it from other needs in a record. Runs and times are left out."""
        values = (getattr(self, each.name) for each in fields(self) if each.compare)  # type: ignore[arg-type]
        return tuple(values)


@dataclass(frozen=True, slots=True)
class Perform(Need[Attempt]):
    trial: Trial
    stall: float | None = field(default=None, compare=False)
    """The seconds of a pause, in place of those that the plan states."""
    with_other_writes: bool = False
    """Whether the scene of an incident needs them."""


@dataclass(frozen=True, slots=True)
class Confirm(Need[bool]):
    """New references. From now on, each run of the trial has more time for late work."""


@dataclass(frozen=True, slots=True)
class NewReferences(Need[bool]):
    """The answer says whether the calls have worked."""


@dataclass(frozen=True, slots=True)
class SwitchToFreshRecords(Need[bool]):
    """Whether a refused write works on fresh records, which it gets from now on."""


@dataclass(frozen=True, slots=True)
class FurtherTimers(Need[bool]):
    """Whether the idle system makes unknown changes. It is watched if some runs suggest that."""

    places: Sequence[Place] = field(compare=False)
    runs: Sequence[Run] = field(compare=False)


# --- time -------------------------------------------------------------------------------------


@dataclass(frozen=True, slots=True)
class Wait(Need[None]):
    seconds: float = field(compare=False)
    is_for_repair: bool = False


@dataclass(frozen=True, slots=True)
class RepairPause(Need[bool]):
    """One of the pauses in which a service may repair some tables. False if its time is over."""

    tables: Collection[str] = field(compare=False)
    is_first: bool = False


# --- tables and statements --------------------------------------------------------------------


@dataclass(frozen=True, slots=True)
class Reread(Need[Run]):
    """The latest run, with the tables as they are now."""

    run: Run = field(compare=False)


@dataclass(frozen=True, slots=True)
class AtRest(Need[Run]):
    """The same, once a worker has had time to repair them."""

    run: Run = field(compare=False)


@dataclass(frozen=True, slots=True)
class ReturnTo(Need[None]):
    """The tables that a run has left are restored."""

    run: Run = field(compare=False)


@dataclass(frozen=True, slots=True)
class StatementsSoFar(Need[Sequence[SqlStatement]]):
    """Those since the beginning of the latest run."""


@dataclass(frozen=True, slots=True)
class WereNamed(Need[bool]):
    """Whether a statement has named one of some tables since a time."""

    tables: Collection[str] = field(compare=False)
    since: float = field(compare=False)


@dataclass(frozen=True, slots=True)
class Violations(Need[Sequence[Violation]]):
    """The invariants that stay false at the end of the latest run."""

    run: Run = field(compare=False)


# --- reads ------------------------------------------------------------------------------------


@dataclass(frozen=True, slots=True)
class Read(Need[View]):
    """The replies to some reads of the records of a run."""

    run: Run = field(compare=False)
    reads: Sequence[StudiedCall] = ()


@dataclass(frozen=True, slots=True)
class ReadInSeries(Need[None]):
    """A `ViewInSeries` after a new serial run, or once more after the last one."""

    start: Start
    order: Order
    is_new_run: bool = True


@dataclass(frozen=True, slots=True)
class FailingReads(Need[View]):
    """Those of some reads that keep failing."""

    run: Run = field(compare=False)
    reads: Sequence[StudiedCall] = ()


@dataclass(frozen=True, slots=True)
class FailsAfterRestore(Need[bool]):
    read: StudiedCall


@dataclass(frozen=True, slots=True)
class FailingAfterOrders(Need[None]):
    """A `FailingInSeries` for each order that has none."""

    start: Start
    orders: Sequence[Order]


@dataclass(frozen=True, slots=True)
class CacheUses(Need[Sequence[CacheUse]]):
    """How a read uses the entries of Redis that are known to have its answer."""

    run: Run = field(compare=False)
    read: StudiedCall


# --- further runs -----------------------------------------------------------------------------


@dataclass(frozen=True, slots=True)
class Alone(Need[Run]):
    start: Start
    write: Write


@dataclass(frozen=True, slots=True)
class RepeatableRun(Need[Run | None]):
    """A run of a write where it works, which may be on fresh records."""

    entry: StudiedCall


@dataclass(frozen=True, slots=True)
class Twice(Need[None]):
    """A `SentTwice`."""

    start: Start
    write: Write


@dataclass(frozen=True, slots=True)
class SerialOrders(Need[Sequence[Run]]):
    """The runs A, B, AB and BA. Each of the last two has the reply to A first."""

    start: Start
    writes: tuple[Write, Write]
    earlier: Sequence[Run] = field(compare=False)
    """The runs that they repeat, if any."""


@dataclass(frozen=True, slots=True)
class Retry(Need[Run]):
    """The latest run, continued with its write."""

    run: Run = field(compare=False)


@dataclass(frozen=True, slots=True)
class RetryWithoutRemainder(Need[Reply]):
    """The reply to a run's write, with its first tables but with its last cookies."""

    run: Run = field(compare=False)


@dataclass(frozen=True, slots=True)
class EmptyCache(Need[None]):
    """A write removes the entry of a read, and the next restore does not bring it back."""

    start: Start
    write: Write


@dataclass(frozen=True, slots=True)
class HeldAlone(Need[Reply]):
    """The reply to a write that is held without a rival."""

    start: Start
    write: Write
    point: Point
    seconds: float = field(compare=False)


@dataclass(frozen=True, slots=True)
class RepeatBeforeJob(Need[Attempt]):
    """A write is sent twice while its job is queued, or else held at a point."""

    start: Start
    write: Write
    in_job: Point | None


# --- nodes ------------------------------------------------------------------------------------


@dataclass(frozen=True, slots=True)
class Restart(Need[None]):
    machines: Sequence[str] | None = None
    """None stands for all services."""


@dataclass(frozen=True, slots=True)
class StartExited(Need[None]):
    machines: Sequence[str]


NeedOfTables = Reread | AtRest | ReturnTo | StatementsSoFar | WereNamed | Violations | FurtherTimers
NeedOfReads = (
    Read | ReadInSeries | FailingReads | FailsAfterRestore | FailingAfterOrders | CacheUses
)
NeedOfRuns = (
    Alone
    | RepeatableRun
    | Twice
    | SerialOrders
    | Retry
    | RetryWithoutRemainder
    | EmptyCache
    | HeldAlone
    | RepeatBeforeJob
)
