"""A run of some calls from one start, whether in series or as a trial."""

from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from planc_runtime.history.operation_kinds import STOPPED_AT
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.plan.location import SourceLocation
from planc_runtime.races.record.answers import is_throttled
from planc_runtime.races.record.calls import Start, StudiedCall, Write
from planc_runtime.races.record.changes import Change, Place
from planc_runtime.races.record.sql_traces import interpreted

Order = tuple[Write, ...]
View = Mapping[StudiedCall, Reply]
"""The replies to some reads."""


@dataclass(frozen=True, eq=False, slots=True)
class Run:
    """What was seen. `Knowledge.outcome` interprets it with all that has been learned since."""

    start: Start
    writes: Sequence[Write]
    replies: Sequence[Reply]
    change: Change
    sent: Counter[Place]
    tables: Collection[str]
    """The names of all tables."""
    statements: Sequence[SqlStatement]
    began: float
    answered: float
    with_several_keys: frozenset[Place] = field(default=frozenset(), kw_only=True)
    """The routes of mocks whose requests have had different idempotency keys."""

    @property
    def trace(self) -> list[SqlStatement]:
        """The statements of a single call, as the choice of points needs them."""
        return interpreted(self.statements, self.tables, self.change.tables)

    @property
    def duration(self) -> float:
        """The seconds that the last call of a serial run has taken."""
        return self.answered - self.began

    @property
    def was_throttled(self) -> bool:
        return any(map(is_throttled, self.replies))


class Violation(NamedTuple):
    """An `expect` of a block, or of one of its flows, that is false."""

    location: SourceLocation
    measured: str


def violation_in(entry: StudiedCall, reply: Reply) -> Violation | None:
    """Return the `expect` at which a flow has stopped."""
    if reply.reply_class is not ReplyClass.VIOLATED:
        return None
    location = entry.call.expectations.get((reply.extra or {}).get(STOPPED_AT, -1))
    return Violation(location or entry.location, f"in {entry.call.name}, an {reply.error}")
