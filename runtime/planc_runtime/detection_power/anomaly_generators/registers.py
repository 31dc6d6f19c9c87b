"""Generators that inject stale register reads and lost writes into a history.

Such a read is definitely invalid if a write was acknowledged before its invocation, and every write
of the returned value completed before that write was invoked.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from itertools import islice
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.realtime_order import Moment, changed_nothing, completion, invocation
from planc_runtime.detection_power.anomaly_types import InjectedAnomaly, RecordedRun
from planc_runtime.detection_power.history_sampling import objects, round_robin, shuffled
from planc_runtime.history import Operation, Outcome
from planc_runtime.history.operation import READS

WRITES = frozenset({"write", "cas", "delete"})
_MAX_LOOKBACK = 50
"""The number of earlier writes that are searched for an older value."""
_MAX_CONTEXT = 8
"""The maximum number of reads of a lost write, and of writers of one value, in a checked
history.
"""
REGISTER = {"model": "register"}


@dataclass(frozen=True, slots=True)
class Written:
    operation: Operation
    value: Any
    """The value as it was written, or None for a delete."""


@dataclass(slots=True)
class Writers:
    """The possible writes of one value, in order of invocation."""

    writes: list[Written] = field(default_factory=list)
    began: list[Moment] = field(default_factory=list)
    done: list[Moment] = field(default_factory=list)
    """The running maximum of the completion times."""

    def add(self, write: Written) -> None:
        ended = completion(write.operation)
        self.writes.append(write)
        self.began.append(invocation(write.operation))
        self.done.append(max(ended, self.done[-1]) if self.done else ended)

    def until(self, moment: Moment) -> Sequence[Written]:
        return self.writes[: bisect_right(self.began, moment)]

    def may_write_between(self, since: Moment, until: Moment) -> bool:
        place = bisect_right(self.began, until)
        return place > 0 and self.done[place - 1] >= since


class Register:
    """The possible writes and the ok reads of one key."""

    def __init__(self, operations: Sequence[Operation]) -> None:
        done = [o for o in operations if o.outcome is not Outcome.FAIL and not changed_nothing(o)]
        done.sort(key=invocation)
        self.reads = [o for o in done if o.f in READS and o.outcome is Outcome.OK]
        self.writes = [Written(o, _written_value(o)) for o in done if o.f in WRITES]
        self.by_value: dict[Hashable, Writers] = {}
        for write in self.writes:
            self.by_value.setdefault(canonical(write.value), Writers()).add(write)

    def latest_before(self, read: Operation) -> Written | None:
        """Return the last-invoked write among those acknowledged before a read was invoked."""
        return next(self._acknowledged_before(read), None)

    def replaced_by(self, write: Written, read: Operation) -> Written | None:
        """Return a value from before a write that a later read can no longer return.

        The value is None if the register was empty before the write.
        """
        candidates = [*islice(self._acknowledged_before(write.operation), _MAX_CONTEXT)]
        candidates.append(Written(write.operation, None))
        since, until = invocation(write.operation), completion(read)
        for older in candidates:
            value = canonical(older.value)
            writers = self.by_value.get(value)
            if value != canonical(write.value) and not (
                writers and writers.may_write_between(since, until)
            ):
                return older
        return None

    def sole_writer(self, read: Operation) -> Written | None:
        writers = self.by_value.get(canonical(read.value))
        return writers.writes[0] if writers and len(writers.writes) == 1 else None

    def never_again(self, value: Any, newer: Any) -> bool:
        """Return whether a value that `newer` overwrote can never have been written again."""
        writers = self.by_value.get(canonical(value))
        once = len(writers.writes) == 1 if writers else value is None
        return once and canonical(value) != canonical(newer)

    def _acknowledged_before(self, operation: Operation) -> Iterator[Written]:
        began = invocation(operation)
        place = bisect_left(self.writes, began, key=lambda write: invocation(write.operation))
        for write in reversed(self.writes[max(0, place - _MAX_LOOKBACK) : place]):
            if completion(write.operation) < began:
                yield write

    def writers_of(self, *values: Any, until: Moment) -> Iterator[Operation]:
        """Yield the writers of some values, with each cas converted to a plain write."""
        for value in {canonical(value): None for value in values}:
            writers = self.by_value.get(value)
            if writers:
                for write in writers.until(until)[-_MAX_CONTEXT:]:
                    yield _plain(write)


def _written_value(write: Operation) -> Any:
    if write.f == "delete":
        return None
    return write.args[1] if write.f == "write" and len(write.args) > 2 else write.args[-1]


def _plain(write: Written) -> Operation:
    operation = write.operation
    if operation.f != "cas":
        return operation
    return replace(operation, f="write", args=(*operation.args[:-2], write.value), value=None)


def wrong_reads(recorded: RecordedRun) -> Iterator[InjectedAnomaly]:
    """Yield stale reads and lost writes alternately."""
    used_last = {_stale: False, _lost: False}
    for register, read in _reads(recorded, READS):
        for generate in sorted(used_last, key=used_last.__getitem__):
            anomaly = generate(register, read)
            if anomaly is not None:
                used_last = {each: each is generate for each in used_last}
                yield anomaly
                break


def lost_at_the_end(recorded: RecordedRun) -> Iterator[InjectedAnomaly]:
    """Make a final read return the value from before a write that a fault could have lost."""
    for register, read in _reads(recorded, frozenset({"final_read"})):
        latest, anomaly = register.latest_before(read), _stale(register, read)
        if latest and anomaly and recorded.was_exposed(latest.operation):
            yield replace(anomaly, kind="lost writes", options={})


def _stale(register: Register, read: Operation) -> InjectedAnomaly | None:
    """Make a read return the value from before the latest acknowledged write."""
    latest = register.latest_before(read)
    older = register.replaced_by(latest, read) if latest is not None else None
    if latest is None or older is None:
        return None
    context = register.writers_of(latest.value, older.value, until=completion(read))
    wrong = replace(read, value=older.value)
    return InjectedAnomaly("stale reads", [*context, wrong], options=REGISTER)


def _lost(register: Register, read: Operation) -> InjectedAnomaly | None:
    """Undo the write that a read observed, so that all its readers return the previous value."""
    lost = register.sole_writer(read)
    if lost is None or not completion(lost.operation) < invocation(read):
        return None
    older = register.replaced_by(lost, read)
    if older is None:
        return None
    value = canonical(lost.value)
    seen = islice((each for each in register.reads if canonical(each.value) == value), _MAX_CONTEXT)
    affected_reads = {each.index: each for each in (read, *seen)}.values()
    context = register.writers_of(lost.value, older.value, until=completion(read))
    wrong = [replace(each, value=older.value) for each in affected_reads]
    return InjectedAnomaly("lost writes", [*context, *wrong], options=REGISTER)


def _reads(recorded: RecordedRun, names: frozenset[str]) -> Iterator[tuple[Register, Operation]]:
    """Yield reads in random order, alternating between keys."""

    def of(operations: Sequence[Operation]) -> Iterator[tuple[Register, Operation]]:
        register = Register(operations)
        reads = [read for read in register.reads if read.f in names]
        return ((register, read) for read in shuffled(reads, recorded.rng))

    return round_robin(map(of, objects(recorded.operations, recorded.rng)))
