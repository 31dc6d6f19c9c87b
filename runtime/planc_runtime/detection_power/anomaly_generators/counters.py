"""Generators that inject counter anomalies into a history: reads that miss or double-count a
change.

All changes before a read are merged into one operation, which keeps the checked history small.
"""

from bisect import bisect_left
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import accumulate
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.counter_bounds import amount_of
from planc_runtime.checkers.linearizable.container_models import number
from planc_runtime.checkers.realtime_order import completion, invocation
from planc_runtime.detection_power.anomaly_types import InjectedAnomaly, RecordedRun
from planc_runtime.detection_power.history_sampling import group_by, name_of, round_robin, shuffled
from planc_runtime.history import Operation, Outcome
from planc_runtime.history.operation import READS

_CHANGES = frozenset({"increment", "decrement"})


class _Counter:
    def __init__(self, operations: Sequence[Operation]) -> None:
        changes = [o for o in operations if o.f in _CHANGES and o.outcome is not Outcome.FAIL]
        self.ended = sorted(changes, key=completion)
        self.moments = [completion(change) for change in self.ended]
        self.sums = [0.0, *accumulate(map(amount_of, self.ended))]
        self.reads = [o for o in operations if o.f in READS and o.outcome is Outcome.OK]

    def before(self, read: Operation) -> int:
        """Return the number of changes that had completed when a read was invoked."""
        return bisect_left(self.moments, invocation(read))


def lost_counts(recorded: RecordedRun) -> Iterator[InjectedAnomaly]:
    """Make a final read miss an acknowledged change."""
    deciding = [o for o in recorded.operations if o.f != "read"]
    return wrong_counts(replace(recorded, operations=deciding), doubles=False)


def wrong_counts(recorded: RecordedRun, *, doubles: bool = True) -> Iterator[InjectedAnomaly]:
    """Make reads alternately miss an acknowledged change and count one twice."""
    initial = number(canonical(recorded.options.get("initial", 0)))
    counted = [o for o in recorded.operations if o.f in _CHANGES or o.f in READS]
    if not any(o.f in _CHANGES for o in counted):
        return iter(())

    def of(operations: Sequence[Operation]) -> Iterator[InjectedAnomaly]:
        counter = _Counter(operations)
        for place, read in enumerate(shuffled(counter.reads, recorded.rng)):
            done = counter.before(read)
            if not done:
                continue
            amount = abs(amount_of(counter.ended[recorded.rng.randrange(done)]))
            concurrent = [o for o in counter.ended[done:] if invocation(o) < completion(read)]
            completed_sum, amounts = counter.sums[done], list(map(amount_of, concurrent))
            low = initial + completed_sum + sum(a for a in amounts if a < 0)
            high = initial + completed_sum + sum(a for a in amounts if a > 0)
            twice = doubles and bool(place % 2)
            value = _plain(high + amount if twice else low - amount)
            wrong = replace(read, args=_named(read), value=value)
            context = [_change(counter.ended[:done], completed_sum)]
            context += [_change([o], a) for o, a in zip(concurrent, amounts, strict=True)]
            kind = "amounts counted twice" if twice else "lost amounts"
            if amount:
                yield InjectedAnomaly(kind, [*context, wrong])

    return round_robin(map(of, shuffled(list(group_by(counted, name_of).values()), recorded.rng)))


def _change(changes: Sequence[Operation], total: float) -> Operation:
    """Merge changes into one that spans them and has the outcome of the last."""
    first, last = min(changes, key=invocation), changes[-1]
    return replace(
        first, f="increment", args=(*_named(first), _plain(total)), value=None,
        completed=last.completed, ended=last.ended, outcome=last.outcome,
    )  # fmt: skip


def _named(operation: Operation) -> tuple[Any, ...]:
    """Return the counter's key, or a placeholder, because an amount can only follow a key."""
    return operation.args[:1] or ("the counter",)


def _plain(value: float) -> float:
    return int(value) if float(value).is_integer() else value
