"""Workload rules that keep the damage of a fault visible until an operation has looked at it."""

from collections import deque
from collections.abc import Callable, Hashable
from itertools import cycle
from math import inf
from statistics import median

from planc_runtime.checkers.counter_bounds import COUNTS
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import SERVED, ReplyClass
from planc_runtime.workloads.fault_state import FaultReader
from planc_runtime.workloads.operation_rules import (
    GeneratedOperation,
    Rule,
    Substitute,
    key_of,
    with_key,
)
from planc_runtime.workloads.spec import LARGEST_AMOUNT, LoadSpec
from planc_vocabulary.operation_semantics import VALUES

_CHALLENGES = 4
"""The answered attempts to acquire a lock after which its holder may release it again."""
ANSWERS = SERVED | {ReplyClass.NOT_FOUND}
_LATE = 4
"""A write is late once it has taken this many times as long as usual."""
_RETRY = 1.0
"""Seconds within which a service is expected to repeat a write."""
_LAST_READ = 0.2
"""Seconds before the end of that time from which the next read looks for the repeated write."""


class FrozenKeys(Rule):
    """Stops changing some keys that changed during a fault.

    The next write would repair a replica or a cache that has missed such a change.
    """

    def __init__(self, spec: LoadSpec, faults: FaultReader) -> None:
        self._faults = faults
        self._most, self._per_fault = spec.keys.count // 2, max(1, spec.keys.count // 3)
        self._changed: dict[Hashable, None] = {}
        self._frozen: set[Hashable] = set()
        self._open_key: Hashable = None

    def adjust(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        if not stores(op):
            return op
        if self._changed and not self._faults().is_active:
            room = min(self._per_fault, self._most - len(self._frozen))
            self._frozen.update([key for key in self._changed if key != self._open_key][:room])
            self._changed.clear()
        if key_of(op) in self._frozen:
            return with_key(op, self._open_key)
        self._open_key = key_of(op)
        return op

    def ended(self, op: GeneratedOperation, process: int, reply: Reply) -> None:
        if reply.succeeded and stores(op) and self._faults().is_active:
            self._changed[key_of(op)] = None


class HeldLock(Rule):
    """Keeps the first lock held when a restart begins or ends, until others have asked for it."""

    def __init__(self, spec: LoadSpec, faults: FaultReader, substitute: Substitute) -> None:
        self._faults, self._substitute = faults, substitute
        self._locks = (None, f"{spec.key_prefix}-0")
        self._restart_edges, self._challenges = faults().restart_edges, 0

    def adjust(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        state = self._faults()
        if state.is_imminent or state.restart_edges > self._restart_edges:
            self._restart_edges, self._challenges = state.restart_edges, _CHALLENGES
        if self._challenges and op[0].meaning.verb == "release" and key_of(op) in self._locks:
            return self._substitute("acquire", key_of(op), process)
        return op

    def ended(self, op: GeneratedOperation, process: int, reply: Reply) -> None:
        is_challenge = op[0].meaning.verb == "acquire" and key_of(op) in self._locks
        if self._challenges and is_challenge and reply.reply_class in SERVED:
            self._challenges -= 1


class SparedCounters(Rule):
    """Leaves the first counter to the changes that a fault interrupts.

    An unknown outcome would excuse a restart that applies the last acknowledged change twice.
    """

    def __init__(self, spec: LoadSpec, faults: FaultReader) -> None:
        self._faults, self._first = faults, f"{spec.key_prefix}-0"
        # The last changes that should end differ in their keys, because one of them may not.
        self._others = cycle(f"{spec.key_prefix}-{n}" for n in range(1, spec.keys.count))

    def adjust(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        is_spared = op[0].meaning.verb in COUNTS and self._faults().is_imminent
        return with_key(op, next(self._others)) if is_spared else op

    def adjust_volley(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        return with_key(op, self._first) if op[0].meaning.verb in COUNTS else op


class RoundAmounts(Rule):
    """Reserves one amount for the changes of counters whose outcome a fault may leave unknown.

    A few different amounts add up to nearly any sum, and so would excuse a lost or repeated change.
    """

    def __init__(self, faults: FaultReader) -> None:
        self._faults = faults

    def adjust(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        if self._faults().is_active:
            return self.adjust_volley(op, process)
        return _with_amount(op, lambda amount: min(amount, LARGEST_AMOUNT - 1))

    def adjust_volley(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        return _with_amount(op, lambda _: LARGEST_AMOUNT)


class LateWrites(Rule):
    """Reads and overwrites the key of a write that is late or unknown, and then leaves it alone.

    A service that repeats a write after a lost response then restores a value that was replaced.
    The rule waits for the read before it overwrites, since the operations of a clump overlap.
    """

    def __init__(self, clock: Callable[[], float]) -> None:
        self._clock = clock
        self._last_read_at = inf
        self._durations: deque[float] = deque(maxlen=9)
        self._in_flight: dict[int, tuple[float, Hashable]] = {}
        self._key: Hashable = None
        self._other_key: Hashable = None
        self._until = -inf
        self._verbs: list[str] = []
        """The verbs of the next operations that go to the key, last first."""
        self._reader: int | None = None
        """The process whose read the next write waits for."""

    def adjust(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        if self._reader is not None:
            return self.adjust_rival(op, process)
        op = self._to_watched_key(op, process)
        if self._verbs == ["write"] and key_of(op) == self._key:
            self._reader = process
        return op

    def _to_watched_key(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        if self._in_flight and self._durations:
            began, key = next(iter(self._in_flight.values()))
            if self._clock() - began > _LATE * median(self._durations):
                self._watch(key)
        if not self._verbs and self._clock() >= self._last_read_at:
            self._verbs, self._last_read_at = ["read"], inf
        if self._verbs and op[0].meaning.verb == self._verbs[-1]:
            self._verbs.pop()
            return with_key(op, self._key)
        return self.adjust_rival(op, process)

    def _watch(self, key: Hashable) -> None:
        if self._clock() >= self._until:
            self._key, self._verbs, self._until = key, ["write", "read"], self._clock() + _RETRY
            self._last_read_at = self._until - _LAST_READ

    def adjust_rival(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        if op[0].meaning.verb != "write":
            return op
        if key_of(op) != self._key:
            self._other_key = key_of(op)
        elif self._clock() < self._until and self._other_key is not None:
            op = with_key(op, self._other_key)
        self._in_flight[process] = self._clock(), key_of(op)
        return op

    def replaced(self, process: int, successor: int) -> None:
        self._in_flight.pop(process, None)
        self._reader = None if process == self._reader else self._reader

    def ended(self, op: GeneratedOperation, process: int, reply: Reply) -> None:
        is_watched = key_of(op) == self._key and self._clock() < self._until
        if process in self._in_flight and is_watched and not self._verbs:
            self._verbs = ["read"]
        self._reader = None if process == self._reader else self._reader
        if (write := self._in_flight.pop(process, None)) is None:
            return
        if reply.succeeded:
            self._durations.append(self._clock() - write[0])
        elif reply.outcome is Outcome.UNKNOWN:
            self._watch(write[1])


def _with_amount(op: GeneratedOperation, chosen: Callable[[int], int]) -> GeneratedOperation:
    kind, args = op
    if kind.meaning.verb not in COUNTS:
        return op
    pairs = zip(kind.meaning.roles, args, strict=True)
    return kind, tuple(chosen(arg) if role == "amount" else arg for role, arg in pairs)


def stores(op: GeneratedOperation) -> bool:
    """Return whether an operation stores or deletes the value of a key."""
    meaning = op[0].meaning
    changes = meaning.verb == "delete" or not VALUES.isdisjoint(meaning.roles)
    return changes and meaning.key is not None
