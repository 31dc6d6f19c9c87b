"""Measurement of read staleness: how long ago the value that a read returned had been overwritten.

A value is replaced when another write has ended that began after the value's own write had ended:
then there is no order in which the value is still the newest. A delete writes none. The initial
state, also read as none, is replaced by the first write. If several writes wrote the same value,
the read is attributed to the one that makes it freshest.

No read is left out. If its writer is unknown, or if an operation whose effect is unknown may have
replaced the value, its age is an interval.
"""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Collection, Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import accumulate
from math import inf

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.measures.interval_comparison import Bounds
from planc_runtime.checkers.measures.latency import least_samples, statistic
from planc_runtime.checkers.measures.measurement import Measurement, no_measurement
from planc_runtime.checkers.measures.registry import MeasureInput, per_window
from planc_runtime.checkers.measures.sample_filtering_and_reclassification import GRACE
from planc_runtime.checkers.operation_formatting import describe
from planc_runtime.checkers.realtime_order import changed_nothing
from planc_runtime.history import History, Operation, Outcome
from planc_runtime.history.normalize import normalize_history
from planc_runtime.interfaces.unit_formatting import show
from planc_vocabulary.phrases import plural

_WRITES = ("write", "cas", "delete")
_OBSERVERS = ("read", "final_read", "contains", "read_all", "watch")
_MAX_EVIDENCE_READS = 5


@dataclass(slots=True)
class _Age:
    read: Operation
    low: float
    high: float
    follows_change: bool
    """Whether the key had changed before the read, so that the read could have been stale."""
    reason: str = ""


class _Changes:
    """The changes of one key, as (begin, end)."""

    def __init__(self, spans: Iterable[tuple[float, float]]) -> None:
        done = sorted(spans)
        self._begins = [begin for begin, _ in done]
        self._ends = [*[*accumulate((end for _, end in reversed(done)), min)][::-1], inf]

    def age(self, written: float, read: Operation) -> float:
        """Return how long before a read the first change that began after a moment had ended."""
        return max(0.0, read.invoked - self._ends[bisect_right(self._begins, written)])


@per_window("staleness", default_stat="max", worst=inf, counts_refusals=False)
def _staleness_in_window(measure_input: MeasureInput) -> Measurement:
    chosen = {
        o.index
        for o in measure_input.timeline.select(
            History(measure_input.operations), measure_input.window
        )
    }
    everything = normalize_history(measure_input.shared).operations
    return staleness(everything, chosen, measure_input.stat, measure_input.timeline.disturbed.spans)


def staleness(
    operations: Iterable[Operation],
    chosen: Collection[int],
    stat: str,
    disturbed: Sequence[tuple[float, float]] = (),
) -> Measurement:
    """Measure the reads whose indexes are `chosen`, against all writes of their keys.

    `disturbed` are the spans in which a fault was active or the system was settling after one.
    """
    keys: dict[Hashable, list[Operation]] = defaultdict(list)
    for operation in operations:
        if operation.outcome is not Outcome.FAIL:
            keys[canonical(operation.key)].append(operation)
    all_ages = [*_ages(found) for found in keys.values()]
    _mark_unbounded_ages(all_ages, disturbed)
    ages = [age for age in all_ages if age.read.index in chosen]
    needed = least_samples(stat)
    if len(ages) < needed:
        reason = f"{plural(len(ages), 'read')} are too few for {stat} staleness"
        return no_measurement("s", f"{reason}, which needs {needed:,}", len(ages))
    worst = sorted((age for age in ages if age.low > 0), key=lambda age: -age.low)[
        :_MAX_EVIDENCE_READS
    ]
    evidence = [f"overwritten {show(age.low, 's')} earlier: {describe(age.read)}" for age in worst]
    low, high = statistic([a.low for a in ages], stat), statistic([a.high for a in ages], stat)
    reason = max(ages, key=lambda age: age.high - age.low).reason
    if not any(age.follows_change for age in ages):
        high = inf
        reason = "no read followed a write of its key, so none could be stale; write those keys"
    return Measurement(low, "s", len(ages), evidence).widened(Bounds(low, high), reason)


def _ages(operations: Sequence[Operation]) -> Iterator[_Age]:
    """Yield the age of each read of one key."""
    reads = [o for o in operations if o.f == "read" and o.outcome is Outcome.OK]
    writes = _writes(operations, reads)
    others = [o for o in operations if o.f not in _WRITES and o.f not in _OBSERVERS]
    spans = [*found for found in writes.values()]
    known = _Changes(spans)
    possible = _Changes([*spans, *((o.invoked, o.completed or inf) for o in others)])
    # For each value: when its writes began, and the latest end of those begun until then.
    begins = {value: [begin for begin, _ in found] for value, found in writes.items()}
    ends = {value: [*accumulate((end for _, end in found), max)] for value, found in writes.items()}
    for read in reads:
        value = canonical(read.value)
        started_count = bisect_right(
            begins.get(value, ()), inf if read.completed is None else read.completed
        )
        written = ends[value][started_count - 1] if started_count else -inf
        low = known.age(written, read) if started_count or value is None else 0.0
        age = _Age(read, low, possible.age(written, read), possible.age(-inf, read) > 0)
        if age.high > low and others:
            age.reason = (
                f"`{others[0].called}` changes a key in a way that staleness cannot follow; measure"
                " a workload of reads, writes and deletes with `on WORKLOAD`"
            )
        elif age.high > low:
            age.reason = (
                f"no recorded write wrote what this read returned: {describe(read)}; make `returns`"
                " give the value as it was written"
            )
        yield age


def _writes(
    operations: Sequence[Operation], reads: Sequence[Operation]
) -> dict[Hashable, list[tuple[float, float]]]:
    """Return when each value was written, as (begin, moment by which it had taken effect)."""
    writes: dict[Hashable, list[tuple[float, float]]] = defaultdict(list)
    for o in operations:
        if o.f in _WRITES and not changed_nothing(o):
            ended = o.completed if o.outcome is Outcome.OK and o.completed is not None else inf
            writes[None if o.f == "delete" else canonical(o.args[-1])].append((o.invoked, ended))
    unacknowledged = {
        value
        for value, found in writes.items()
        if value is not None and len(found) == 1 and found[0][1] == inf
    }
    for read in reads:
        # A write of unknown outcome had taken effect when its value was first read.
        if (value := canonical(read.value)) in unacknowledged and read.completed is not None:
            [(begin, end)] = writes[value]
            if read.completed >= begin:
                writes[value] = [(begin, min(end, read.completed))]
    return {value: sorted(found) for value, found in writes.items()}


def _mark_unbounded_ages(ages: Sequence[_Age], disturbed: Sequence[tuple[float, float]]) -> None:
    """Make the age of a stale value a lower bound if a node still returned it at the end.

    A replica that lags is always a little behind at the end. That is no reason for doubt as long as
    replicas were seen to catch up from a similar age. Nor is a stale read during a fault, if that
    key was not read again, and the node's later reads show that it had caught up.
    """
    series: dict[Hashable, list[_Age]] = defaultdict(list)
    for age in ages:
        series[canonical(age.read.key), age.read.display_node].append(age)
    caught_up, last = 0.0, []
    for found in series.values():
        final = canonical(found[-1].read.value)
        last.append(found[-1])
        earlier = (
            age.low for age in found if not found[-1].low or canonical(age.read.value) != final
        )
        caught_up = max(caught_up, max(earlier, default=0.0))
    newest = {age.read.display_node: age for age in sorted(ages, key=lambda age: age.read.invoked)
              if age.follows_change}  # fmt: skip
    for age in last:
        if age.low > GRACE + 2 * caught_up and not _healed(
            age, newest[age.read.display_node], disturbed
        ):
            age.high = inf
            age.reason = (
                f"the last read of a key was still stale: {describe(age.read)}; let the load run"
                " longer"
            )


def _healed(stale: _Age, newest: _Age, disturbed: Sequence[tuple[float, float]]) -> bool:
    """Return whether a stale read fell into a fault, and the node's last read was fresh."""
    in_fault = any(start <= stale.read.invoked <= end for start, end in disturbed)
    return in_fault and newest.high <= GRACE
