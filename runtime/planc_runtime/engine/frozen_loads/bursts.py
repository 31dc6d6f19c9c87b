"""Bursts: operations of a load that are sent together, so that they can provoke a race.

Evenly spaced requests reach a fast service one at a time, and random keys seldom meet. An operation
therefore sometimes takes the next ones with it, mostly on the same key. They are sent early instead
of being added, so the rate and the mix stay as declared, and the service has caught up when the
following operation is due.
"""

from __future__ import annotations

import itertools
from collections import defaultdict, deque
from dataclasses import dataclass
from statistics import median

from planc_runtime.engine.frozen_loads.burst_styles import SPREAD, styles_for
from planc_runtime.engine.frozen_loads.generator import BurstGenerator
from planc_runtime.engine.frozen_loads.steering import BurstShape
from planc_runtime.interfaces.client import Reply
from planc_runtime.workloads.load_client import LoadStats
from planc_runtime.workloads.operation_rules import GeneratedOperation, key_of, with_key
from planc_vocabulary.operation_verbs import READING_VERBS

_SPARSE = 8
"""Operations between two bursts if they must be rare."""
_MAX_ADVANCE = 0.15
"""Seconds by which an operation may be early in a frequent burst. A short fault must meet load."""
_OVERWRITES = frozenset({"write", "delete"})
"""One of these can hide the loss of a simultaneous one, so half of them are sent alone."""
_PATIENCE = 16
"""The most operations that go alone before an overtaker. A lopsided mix needs its other bursts."""
_TIMED = 5
"""The number of recent leaders of a kind from which its usual duration is taken."""


@dataclass(slots=True)
class Member:
    """An operation of a burst."""

    invoked: float
    in_flight: bool = True
    seconds: float = 0.0
    """The time until it succeeded."""

    def ended(self, reply: Reply, now: float) -> None:
        self.in_flight = False
        self.seconds = now - self.invoked if reply.succeeded else 0.0


class Bursts:
    """Chooses the operations of one workload run, and says when the next one should be early."""

    def __init__(self, shape: BurstShape, generator: BurstGenerator, log: LoadStats) -> None:
        self._shape, self._generator, self._log = shape, generator, log
        self._open: list[GeneratedOperation] = []
        self._leader = Member(0.0, in_flight=False)
        self._size = self._wait = self._followers = self._owed_alone = self._prepared = 0
        self._styles = itertools.cycle(styles_for(shape, generator))
        self._invalidation: tuple[GeneratedOperation, Member] | None = None
        """The change that prepares the next burst with an overtaker."""
        self._overtaker: GeneratedOperation | None = None
        """The change of which the open burst still needs a twin."""
        self._chased: Member | None = None
        self._chasers: deque[str] = deque()
        self._passed = 0
        self._durations: dict[str, deque[float]] = defaultdict(lambda: deque(maxlen=_TIMED))
        self.owed_to_volley: deque[bool] = deque()
        """For each next operation of a volley, whether it is sent ahead. See `volleys`."""
        self._style, self._next_style = SPREAD, next(self._styles)
        self.pause = 0.0
        """Seconds after which the next operation of the open burst should follow."""

    @property
    def wants_more(self) -> bool:
        """Whether the next operation would join a burst if it were sent now."""
        return (0 < len(self._open) < self._size and self._leader.in_flight) or self.may_chase

    @property
    def may_chase(self) -> bool:
        """Whether the open burst waits for a chaser, whose predecessor has been answered."""
        return bool(self._chasers) and self._chased is not None and not self._chased.in_flight

    @property
    def keeps_client(self) -> bool:
        """Whether the next operation should come from the client that has just been answered."""
        return self._style.is_session

    def volley_duration(self, part: float = 1.0) -> float:
        """Return a part of the usual seconds of the slowest kind that a volley sends."""
        kinds = self._generator.interruptible
        return part * max((self._duration(kind.name) for kind in kinds), default=0)

    def _duration(self, kind: str) -> float:
        return median(self._durations[kind] or [0.0])

    def admit(self, advance: float) -> bool:
        """Return whether the next operation may be sent this many seconds early."""
        if advance > _MAX_ADVANCE:
            self._size = min(self._size, 2)
            if len(self._open) == 1:
                self._wait = _SPARSE
            return self.wants_more and not self.may_chase
        return self.wants_more

    def next(self, process: int, now: float) -> tuple[GeneratedOperation, Member | None]:
        """Return the next operation of a process, and its record if it belongs to a burst."""
        if self.owed_to_volley:
            return self._generator.for_volley(process, ahead=self.owed_to_volley.popleft()), None
        if self.may_chase:
            twin, self._chased = self._chasers.popleft() == "twin", Member(now)
            op = self._generator.rival(self._open[0], process, twin=twin, opposite=not twin)
            return op, self._chased
        if self.wants_more:
            return self._follower(process, now)
        if self._awaits_chased():
            return self._generator.next(process), None
        self._close()
        op, is_free = self._generator.draw(process)
        if self._next_style.followers == "overtaker" and self._is_patient():
            is_usable = is_free and key_of(op) is not None
            return self._towards_overtaking(op, Member(now)) if is_usable else (op, None)
        reads = op[0].meaning.verb in READING_VERBS
        is_alone = self._owed_alone > 0 and op[0].meaning.verb in _OVERWRITES
        if not is_free or (reads and not self._next_style.reads_lead) or self._wait > 0 or is_alone:
            self._wait -= 1
            self._owed_alone -= is_alone
            return op, None
        size = min(self._shape.size, 2) if self._shape.measured else self._shape.size
        self._begin(op, Member(now), 1 if self._next_style.is_session else size)
        self._log.contends |= self._shares_key and not reads
        return op, self._leader

    def _awaits_chased(self) -> bool:
        """Count an operation that goes alone, because the burst waits for a slow one to end."""
        self._passed += 1
        is_waiting = bool(self._chasers) and self._chased is not None and self._chased.in_flight
        return self._shape.polls and is_waiting and self._passed <= _PATIENCE

    def _begin(self, op: GeneratedOperation, leader: Member, size: int) -> None:
        self._style, self._next_style = self._next_style, next(self._styles)
        self._open, self._size, self._passed = [op], size, 0
        seconds = self._duration(self._timed) if self._shape.chooses_kinds else self._leader.seconds
        self.pause = self._style.stagger * seconds / (size - 1 or 1)
        self._leader = leader
        self._chase(op, leader)
        self._wait = _SPARSE if self._shape.measured else 1

    def _chase(self, op: GeneratedOperation, member: Member) -> None:
        if op[0].meaning.verb not in READING_VERBS:
            self._chased, self._chasers = member, deque(self._style.chasers)

    @property
    def _timed(self) -> str:
        """The name under which the leader is timed. A read that misses a cache is slower."""
        return self._open[0][0].name + " (cold)" * (self._style.followers == "overtaker")

    def _close(self) -> None:
        if self._open and self._leader.seconds:
            self._durations[self._timed].append(self._leader.seconds)
        overwrites = sum(kind.meaning.verb in _OVERWRITES for kind, _ in self._open)
        self._owed_alone += overwrites if overwrites > 1 and self._shares_key else 0
        if self._shape.reads_back and len(self._open) > 1:
            self._generator.read_soon(self._open)
        self._open, self._overtaker, self._chased = [], None, None

    def _is_patient(self) -> bool:
        """Count an operation that prepares for an overtaker, or skip those styles after many."""
        self._prepared += 1
        if self._prepared <= _PATIENCE:
            return True
        self._invalidation, self._prepared = None, 0
        self._next_style = next(each for each in self._styles if each.followers != "overtaker")
        return False

    def _towards_overtaking(
        self, op: GeneratedOperation, member: Member
    ) -> tuple[GeneratedOperation, Member | None]:
        """Send a change alone, and let the first read after it lead a burst on its key."""
        if self._invalidation is None:
            if op[0] not in self._generator.interruptible:
                return op, None
            self._invalidation = op, member
            return op, member
        change, changer = self._invalidation
        if changer.in_flight or op[0].meaning.verb not in READING_VERBS:
            return op, None
        op = with_key(op, key_of(change))
        self._invalidation, self._overtaker, self._prepared = None, change, 0
        self._begin(op, member, 2)
        return op, member

    @property
    def _shares_key(self) -> bool:
        may_share = self._shape.same_key and not self._generator.is_filling_keys
        return may_share and self._style.same_key

    def _follower(self, process: int, now: float) -> tuple[GeneratedOperation, Member]:
        if self._overtaker is not None:
            op = self._generator.rival(self._overtaker, process, twin=True)
        elif self._shares_key:
            # A lost update needs two writes, which a mix of mostly reads would seldom bring.
            changes = self._open[0][0].meaning.verb not in READING_VERBS
            self._followers += changes
            opposite = self._style.followers == "opposites"
            twin = changes and self._followers % 2 == 1 and not opposite
            op = self._generator.rival(self._open[0], process, twin=twin, opposite=opposite)
        else:
            twin = self._style.followers == "twins"
            op = self._generator.neighbour(self._open, process, twin=twin)
        self._open.append(op)
        member = Member(now)
        self._chase(op, member)
        return op, member
