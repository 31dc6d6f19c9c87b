"""The writes and the reads of each key in a normalized history."""

from collections.abc import Hashable
from dataclasses import dataclass, field

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.counter_bounds import COUNTS
from planc_runtime.checkers.durability_coverage_check import stored
from planc_runtime.checkers.final_read_deduplication import without_repeated
from planc_runtime.checkers.linearizable.container_models import elements
from planc_runtime.checkers.operation_formatting import (
    value_text,
)
from planc_runtime.checkers.realtime_order import (
    BEGINNING,
    Moment,
    changed_nothing,
    completion,
    invocation,
    precedes,
)
from planc_runtime.history import History, Operation, Outcome
from planc_runtime.history.operation import READS
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_vocabulary.operation_verbs import names_of

_WRITES = names_of("write", "delete") | {"cas"}
ADDS = frozenset({"add", "append"})


@dataclass(slots=True)
class KeyHistory:
    name: str
    writes: list[Operation] = field(default_factory=list)
    adds: list[Operation] = field(default_factory=list)
    removes: list[Operation] = field(default_factory=list)
    counts: list[Operation] = field(default_factory=list)
    reads: list[Operation] = field(default_factory=list)
    """The final reads, which decide the verdict."""
    answered: list[Operation] = field(default_factory=list)
    """All successful reads."""
    last: Operation | None = None
    """The last successful read, final or not."""
    seen: dict[Hashable, Moment] = field(default_factory=dict)
    """The invocation of the latest read that returned each value."""

    @property
    def acknowledged(self) -> int:
        return sum(o.outcome is Outcome.OK for o in (*self.writes, *self.adds, *self.counts))

    def add_read(self, read: Operation) -> None:
        self.answered.append(read)
        found = canonical(read.value)
        invoked_at = invocation(read)
        if self.last is None or invoked_at > invocation(self.last):
            self.last = read
        if self.writes or not isinstance(found, (tuple, frozenset)):
            self.seen[found] = max(invoked_at, self.seen.get(found, BEGINNING))

    def checked(self) -> int:
        """Return the number of acknowledged writes whose survival was observed."""
        left = [contents(read) for read in self.reads if self.adds]
        survived = (
            any(completion(write) < self.seen.get(value, BEGINNING) for value in stored(write))
            for write in self.writes
        )
        added = (a.outcome is Outcome.OK and any(holds(p, a) for p in left) for a in self.adds)
        counted = (any(precedes(count, read) for read in self.reads) for count in self.counts)
        return sum(survived) + sum(added) + sum(counted)


def _dropped_keys(history: History) -> set[Hashable]:
    return {canonical(o.key) for o in history if o.reply_class is ReplyClass.VOID}


def key_histories(history: History) -> dict[Hashable, KeyHistory]:
    keys: dict[Hashable, KeyHistory] = {}
    dropped = _dropped_keys(history)
    deciding = {id(o) for o in without_repeated(history) if o.f == "final_read"}
    for operation in history:
        if operation.outcome is Outcome.FAIL or changed_nothing(operation):
            continue
        if dropped and canonical(operation.key) in dropped:
            continue
        if not operation.args and operation.f not in ("delete", *READS, *COUNTS):
            continue  # It has no value that could be lost.
        unnamed = operation.f in ADDS | {"remove"} and len(operation.args) == 1
        name = None if unnamed else operation.key
        key = keys.setdefault(canonical(name), KeyHistory(value_text(name)))
        if operation.f in _WRITES:
            key.writes.append(operation)
        elif operation.f in ADDS:
            key.adds.append(operation)
        elif operation.f == "remove":
            key.removes.append(operation)
        elif operation.f in COUNTS:
            key.counts.append(operation)
        elif operation.f in READS and operation.outcome is Outcome.OK:
            key.add_read(operation)
            if id(operation) in deciding:
                key.reads.append(operation)
    return keys


def contents(read: Operation) -> frozenset[Hashable] | str:
    """Return the elements that a read returned, or the string if the key holds a string."""
    found = canonical(read.value)
    return found if isinstance(found, str) else elements(found)


def holds(present: frozenset[Hashable] | str, add: Operation) -> bool:
    if isinstance(present, str):
        return any(str(value) in present for value in stored(add))
    return not present.isdisjoint(stored(add))
