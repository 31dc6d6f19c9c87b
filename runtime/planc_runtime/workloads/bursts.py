"""Bursts: operations of a load that are sent together, so that they can provoke a race.

Evenly spaced requests reach a fast service one at a time, and random keys seldom meet. An operation
that changes data therefore sometimes takes the next ones with it, on the same key. They are sent
early instead of being added, so the rate and the mix stay as declared, and the service has caught
up when the following operation is due.
"""

from __future__ import annotations

from dataclasses import dataclass, field

from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.workloads.operation_generator import OperationGenerator
from planc_runtime.workloads.operation_rules import GeneratedOperation
from planc_runtime.workloads.spec import BurstShape
from planc_vocabulary.operation_verbs import READING_VERBS

_SPARSE = 8
"""Operations between two bursts if they must be rare."""
_MAX_ADVANCE = 0.15
"""Seconds by which an operation may be early in a frequent burst. A short fault must meet load."""
_OVERWRITES = frozenset({"write", "delete"})
"""One of these can hide the loss of a simultaneous one, so half of them are sent alone."""
_REFUSALS = frozenset(
    {ReplyClass.REJECTED, ReplyClass.ABORTED, ReplyClass.SHED, ReplyClass.DENIED, ReplyClass.ERROR}
)
_BUSY = frozenset({429, 503, "RESOURCE_EXHAUSTED", "UNAVAILABLE"})


@dataclass(slots=True)
class Member:
    """An operation of a burst. Its process and its time identify it in a merged history."""

    process: int
    invoked: float
    in_flight: bool = True
    refused: bool = False
    """True if the service turned it away, as it may do with a simultaneous request."""

    def ended(self, reply: Reply) -> None:
        self.in_flight = False
        is_definite = reply.outcome is Outcome.FAIL or reply.fields.get("status") in _BUSY
        self.refused = is_definite and reply.reply_class in _REFUSALS


@dataclass(slots=True)
class BurstLog:
    """What the bursts of a load did."""

    contends: bool = False
    """True if the load was meant to send conflicting operations on one key together."""
    pairs: list[tuple[Member, Member]] = field(default_factory=list)
    """The bursts of a load that is measured."""


class Bursts:
    """Chooses the operations of one workload run, and says when the next one should be early."""

    def __init__(self, shape: BurstShape, generator: OperationGenerator, log: BurstLog) -> None:
        self._shape, self._generator, self._log = shape, generator, log
        self._open: list[GeneratedOperation] = []
        self._leader = Member(0, 0.0, in_flight=False)
        self._size = self._wait = self._followers = self._owed_alone = 0

    @property
    def wants_more(self) -> bool:
        """Whether the next operation would join a burst if it were sent now."""
        return 0 < len(self._open) < self._size and self._leader.in_flight

    def admit(self, advance: float) -> bool:
        """Return whether the next operation may be sent this many seconds early."""
        if advance > _MAX_ADVANCE:
            self._size = 2
            if len(self._open) == 1:
                self._wait = _SPARSE
        return self.wants_more

    def next(self, process: int, now: float) -> tuple[GeneratedOperation, Member | None]:
        """Return the next operation of a process, and its record if it belongs to a burst."""
        if self.wants_more:
            return self._follower(process, now)
        overwrites = sum(kind.meaning.verb in _OVERWRITES for kind, _ in self._open)
        self._owed_alone += overwrites if overwrites > 1 and self._shares_key else 0
        self._open = []
        op, is_free = self._generator.draw(process)
        is_alone = self._owed_alone > 0 and op[0].meaning.verb in _OVERWRITES
        if not is_free or op[0].meaning.verb in READING_VERBS or self._wait > 0 or is_alone:
            self._wait -= 1
            self._owed_alone -= is_alone
            return op, None
        self._open, self._leader = [op], Member(process, now)
        self._size = min(self._shape.size, 2) if self._shape.measured else self._shape.size
        self._wait = _SPARSE if self._shape.measured else 1
        self._log.contends |= self._shares_key
        return op, self._leader

    @property
    def _shares_key(self) -> bool:
        return self._shape.same_key and not self._generator.is_filling_keys

    def _follower(self, process: int, now: float) -> tuple[GeneratedOperation, Member]:
        self._followers += 1
        if self._shares_key:
            # A lost update needs two writes, which a mix of mostly reads would seldom bring.
            op = self._generator.rival(self._open[0], process, twin=self._followers % 2 == 1)
        else:
            op = self._generator.neighbour(self._open, process)
        self._open.append(op)
        member = Member(process, now)
        if self._shape.measured:
            self._log.pairs.append((self._leader, member))
        return op, member
