"""Check that data acknowledged before each fault was read after it, so that a durability pass is
meaningful.

A store that loses everything in a crash still has a valid history if the old data is never read
again. A durability check therefore passes only if data that was acknowledged before each fault was
observed after it. All functions take normalized histories.
"""

from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import islice
from math import inf, isnan
from typing import NamedTuple

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.counter_bounds import COUNTS, CounterBounds
from planc_runtime.checkers.linearizable.container_models import elements, number
from planc_runtime.checkers.message_history_extraction import delivered_messages
from planc_runtime.checkers.realtime_order import changed_nothing, invocation
from planc_runtime.checkers.single_steps import as_single_steps
from planc_runtime.history import History, Operation, Outcome
from planc_runtime.history.operation import READS

_STORES = frozenset({"write", "cas", "add", "append", "enqueue", "push"})
_TAKES = frozenset({"dequeue", "pop"})


@dataclass(frozen=True, slots=True)
class Fault:
    name: str
    start: float
    end: float | None = None
    """None while the fault is active."""
    targets: Sequence[str] = ()
    restarts: bool = False
    """Whether its targets lose their memory."""
    alone: bool = False
    """Whether no other node can hold the data of its targets."""
    line: str = ""
    crashes: bool = False
    """Whether it kills its targets, which no set-up needs."""

    def __str__(self) -> str:
        return f"`{self.name}` at {self.start:.3f} s"


class _Witness(NamedTuple):
    acknowledged: float
    observed: float
    consumed: bool = False
    """A message can be observed only once, which may be before the fault is healed."""


class Evidence:
    """The times at which data in some histories was acknowledged and later observed."""

    def __init__(self, histories: Iterable[History]) -> None:
        self.changes: list[Operation] = []
        """The acknowledged operations that leave data behind."""
        self._witnesses: list[_Witness] = []
        self._deletions: list[_Witness] = []
        self._counters: list[tuple[CounterBounds, list[Operation]]] = []
        self._first_invoked = inf
        for history in histories:
            self._first_invoked = min(
                [self._first_invoked, *(o.invoked for o in islice(history, 1))]
            )
            for operations in _by_object(as_single_steps(history)):
                self._enter(operations)
        self._first = min((_acknowledged(o) for o in self.changes), default=inf)

    def _enter(self, operations: Sequence[Operation]) -> None:
        changes = [o for o in operations if o.f in _STORES | COUNTS and not changed_nothing(o)]
        self.changes += [o for o in changes if o.outcome is Outcome.OK]
        self._witnesses += _witnesses(operations)
        if counts := [o for o in changes if o.f in COUNTS]:
            reads = [o for o in operations if o.outcome is Outcome.OK and _observes_sum(o)]
            self._counters.append((CounterBounds(counts), reads))
        last = max((o for o in operations if o.f not in READS), key=invocation, default=None)
        if last is not None and last.f in ("delete", "remove"):
            reads = [o for o in operations if o.f in READS and o.outcome is Outcome.OK]
            self._deletions += [_Witness(_acknowledged(last), o.invoked) for o in reads[-1:]]

    def threatens(self, fault: Fault) -> bool:
        """Return whether a fault had any acknowledged data to destroy."""
        if self._first <= fault.start:
            return True
        # What a restarted node acknowledged belongs to its next incarnation.
        return any(
            _acknowledged(o) <= _end(fault)
            and not (fault.restarts and o.display_node in fault.targets)
            for o in self.changes
        )

    def spans(self, fault: Fault, *, healed: bool = True) -> bool:
        """Return whether data from before a fault was observed after its end (or start, if not
        `healed`).
        """
        before = fault.start if fault.restarts and self._first <= fault.start else _end(fault)
        after = fault.end if healed and fault.end is not None else fault.start
        # A deletion that persists counts as evidence only if no other data remains.
        witnesses = self._witnesses
        if not any(w.observed >= after for w in witnesses):
            witnesses = [*witnesses, *self._deletions]
        return any(
            w.acknowledged <= before and w.observed >= (fault.start if w.consumed else after)
            for w in witnesses
        ) or any(
            _was_counted(tally, read, before, reset=fault.restarts)
            for tally, reads in self._counters
            for read in reads
            if read.invoked >= after
        )

    def unspanned(self, faults: Sequence[Fault], *, healed: bool = True) -> list[Fault]:
        """Return the faults that had data to destroy, of which none was observed afterwards."""
        return [f for f in faults if self.threatens(f) and not self.spans(f, healed=healed)]

    def premature(self, faults: Sequence[Fault]) -> Fault | None:
        """Return a fault that preceded all data, unless a fault of its kind also came later.

        A restart before the first operation may set the scenario up, but cannot be its only test.
        """
        severest = [f for f in faults if f.restarts and _end(f) > self._first_invoked] or faults
        return None if not severest or any(map(self.threatens, severest)) else severest[0]


def _end(fault: Fault) -> float:
    return inf if fault.end is None else fault.end


def _acknowledged(operation: Operation) -> float:
    answered = operation.outcome is Outcome.OK and operation.completed is not None
    return operation.completed or 0.0 if answered else inf


def _by_object(history: Iterable[Operation]) -> Iterable[list[Operation]]:
    found: dict[Hashable, list[Operation]] = defaultdict(list)
    for operation in history:
        if operation.outcome is not Outcome.FAIL:
            payloads = operation.f in _STORES | {"remove", "contains"}
            named = len(operation.args) > payloads
            found[canonical(operation.key) if named else None].append(operation)
    return found.values()


def stored(operation: Operation) -> tuple[Hashable, ...]:
    """Return the values by which a read may show a write, which can have several parameters."""
    if operation.f == "delete":
        return (None,)
    first = 2 if operation.f == "cas" else 1
    return tuple(map(canonical, operation.args[first:] or operation.args[-1:]))


def _witnesses(operations: Sequence[Operation]) -> Iterator[_Witness]:
    """Yield for each observation of one object when its oldest data was acknowledged."""
    since: dict[Hashable, float] = {}
    grows = any(each.f in ("append", "add") for each in operations)
    for operation in operations:
        if operation.f in _STORES and operation.args and not changed_nothing(operation):
            # A value that is written again proves only that its last write survived.
            written = _acknowledged(operation)
            if operation.f == "cas" and operation.outcome is Outcome.OK and operation.args[1:]:
                # A cas succeeds only on the previous value, so its new value is evidence of that
                # one too.
                written = min(written, since.get(canonical(operation.args[1]), inf))
                yield _Witness(written, operation.invoked)
            if (value := stored(operation)[0]) is not None:
                since[value] = written
        elif operation.outcome is Outcome.OK:
            oldest = min(
                (since.get(each, inf) for each in _observed(operation, since, grows)), default=inf
            )
            if oldest < inf:
                yield _Witness(oldest, operation.invoked, operation.f in _TAKES)


def _observed(
    operation: Operation, known: dict[Hashable, float], grows: bool
) -> Iterable[Hashable]:
    if operation.f in _TAKES:
        return delivered_messages(operation)
    found = canonical(operation.value)
    if operation.f == "contains":
        return stored(operation) if found == "true" else ()
    if operation.f not in READS:
        return ()
    if found in known:
        return (found,)
    if isinstance(found, str):
        # A string that is appended to starts with its oldest piece.
        return [
            each
            for each in list(known)[:8]
            if grows and isinstance(each, str) and found.startswith(each)
        ]
    return elements(found)


def _observes_sum(operation: Operation) -> bool:
    answered = operation.f in READS | COUNTS and operation.value is not None
    return answered and not isnan(number(canonical(operation.value)))


def _was_counted(tally: CounterBounds, read: Operation, before: float, *, reset: bool) -> bool:
    """Return whether a read includes the changes before a time. With `reset`, it must prove
    that.
    """
    earlier = tally.acknowledged(min((before, 2**62), invocation(read)))
    value, least, most = number(canonical(read.value)), tally.least(read), tally.most(read)
    if not reset:
        return bool(earlier)
    # Indeterminate changes could compensate for a counter that was reset to zero.
    return least <= value <= most and not least <= value + earlier <= most
