"""The evidence that the judge may lack. `evidence/gatherer.py` obtains each kind.

A rule calls `require`, which returns the evidence if the record has it. Otherwise the rule is
abandoned, and runs again from its start when the need has been met.
"""

from collections.abc import Callable, Collection, Hashable, Sequence
from dataclasses import dataclass, field
from typing import Any, ClassVar, cast

from planc_runtime.engine.record.entries import BaselineRuns, CallsRead, CatchUp, Sessions
from planc_runtime.engine.record.run_record import RunRecord
from planc_runtime.history import History
from planc_runtime.history.verdict import Verdict


@dataclass(frozen=True)
class Need[T]:
    """`T` is what the record gets besides the operations that the gathering sends."""

    kind: ClassVar[str]
    claim: int
    round: int = field(default=0, kw_only=True)
    """Tells apart the needs of one kind in one examination."""

    @property
    def key(self) -> tuple[int, str, int]:
        return self.claim, self.kind, self.round


@dataclass(frozen=True)
class ReadsOfLoads(Need[str | None]):
    """A final read of each key that a load has written. It gives the obstacle, if there is one."""

    kind = "final-reads"
    each_node: bool = False


@dataclass(frozen=True)
class ReadsOfCalls(Need[None]):
    """In a scenario without a load, a final read of each key that a call has changed."""

    kind = "called-keys"
    each_node: bool = False


@dataclass(frozen=True)
class CallHistories(Need[CallsRead]):
    """A final read of each key that only calls have written."""

    kind = "call-histories"


@dataclass(frozen=True)
class Drain(Need[None]):
    kind = "drain"


@dataclass(frozen=True)
class Survivors(Need[None]):
    """Reads of the data that should have survived the faults."""

    kind = "survivors"
    unread: Collection[Hashable] = ()
    """The keys that no client has read or replaced since the last fault."""
    spans_restart: bool = False
    """True if any data from before some restart is needed, because none was seen after it."""
    with_queues: bool = False


@dataclass(frozen=True)
class OwnersOfData(Need[None]):
    """Whether the nodes of faults, which have acknowledged nothing, belong to other shards."""

    kind = "owners"


@dataclass(frozen=True)
class RepeatedReads(Need[CatchUp]):
    """Repetitions of final reads, until no key is behind or the time for convergence is over."""

    kind = "repeats"
    keys: set[Hashable]
    keys_behind: Callable[[], set[Hashable]]
    """Returns the keys that are still behind in the record."""


@dataclass(frozen=True)
class RepeatedCallReads(Need[CallsRead]):
    kind = "call-repeats"
    shows_loss: Callable[[Sequence[History]], bool]


@dataclass(frozen=True)
class SessionsOfClients(Need[Sessions]):
    kind = "sessions"


@dataclass(frozen=True)
class OwnModel(Need[Verdict]):
    """A search with a model of the plan, which is the user's code."""

    kind = "model"
    prop: str
    model: str
    history: History
    measures_power: bool


@dataclass(frozen=True)
class StoredBaseline(Need[BaselineRuns]):
    kind = "baseline"
    name: str


@dataclass(frozen=True)
class KeptBaseline(Need[str]):
    """The storing of a baseline. It gives a phrase that says whether this run was kept."""

    kind = "kept-baseline"
    name: str
    runs: BaselineRuns


class Lacking(Exception):
    """The record lacks evidence. Only `judge` catches this."""

    def __init__(self, need: Need[Any]) -> None:
        self.need = need


def require[T](record: RunRecord, need: Need[T]) -> T:
    if need.key not in record.evidence:
        raise Lacking(need)
    return cast(T, record.evidence[need.key])
