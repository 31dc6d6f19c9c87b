"""Computation of availability, error rate, throughput, goodput and request ratios from an operation
history.

*Availability* is the fraction of operations that the system served. That includes ok operations and
deliberate refusals, such as a mismatched cas (see `Operation.served`). For the fraction of *time*,
see `outages`.
"""

from collections import Counter
from collections.abc import Sequence
from dataclasses import replace
from statistics import median

from planc_runtime.checkers.measures.interval_comparison import Bounds
from planc_runtime.checkers.measures.measurement import Measurement, no_measurement
from planc_runtime.checkers.measures.payload_size import payload
from planc_runtime.checkers.measures.registry import MeasureInput, Part, per_part, per_window
from planc_runtime.checkers.measures.sample_filtering_and_reclassification import (
    as_seen_inside,
    in_window,
    stall_threshold,
)
from planc_runtime.checkers.operation_formatting import describe
from planc_runtime.history import Intervals, Operation, Timeline, Window, WindowKind
from planc_runtime.interfaces.unit_formatting import show
from planc_vocabulary.phrases import plural

_NO_OPERATIONS = "no operation was attempted"
_EXAMPLES = 5
_SLOW_WINDOW = 4
"""The responses after a window for each one inside it, if a response takes most of the window."""


def _as_seen_inside(
    chosen: Sequence[Operation], operations: list[Operation], timeline: Timeline, window: Window
) -> tuple[Sequence[Operation], str]:
    """Give the operations of a bounded window the outcomes that they had inside it."""
    if window.kind not in (WindowKind.DURING_FAULTS, WindowKind.BETWEEN):
        return chosen, ""
    spans = timeline.intervals(window)
    seen = list(as_seen_inside(chosen, spans, stall_threshold(operations)))
    unserved = sum(not o.served for o in seen)
    notes = []
    if late := unserved - sum(not o.served for o in chosen):
        notes.append(f"counting {plural(late, 'request')} served only after the window as unserved")
    # Without an error, the operations on the edges cannot change the figure.
    if unserved and (crossing := len(chosen) - len(seen)):
        notes.append(f"not counting {plural(crossing, 'request')} served across the window's edge")
    return seen, ", ".join(notes)


@per_part("availability", worst=0.0, sample_filter=_as_seen_inside)
def availability(part: Part, stat: str) -> Measurement:
    """Measure the share of operations that were served; one in flight may still be served."""
    errors = error_rate(part, stat)
    if errors.value is None:
        return errors
    total = len(part.operations)

    def others(share: float) -> float:
        # In floating point, 1 - 0.07 is less than 0.93, which would fail `>= 93%`.
        return (total - round(share * total)) / total

    low, high = errors.interval
    return replace(errors, value=others(errors.value), within=Bounds(others(high), others(low)))


@per_part("error rate", worst=1.0, sample_filter=_as_seen_inside)
def error_rate(part: Part, stat: str) -> Measurement:
    """Measure the share of operations that were not served: 1 - availability."""
    operations = part.operations
    if not operations:
        return no_measurement("ratio", _NO_OPERATIONS)
    errors = [o for o in operations if not o.served]
    found = Measurement(len(errors) / len(operations), "ratio", len(operations), _failures(errors))
    ended = sum(o.completed is not None for o in errors)
    reason = f"{plural(len(errors) - ended, 'request')} had not ended; expect this after the load"
    return found.widened(Bounds.exactly(ended / len(operations)), reason)


@per_part("throughput", worst=0.0, by_completion=True)
def throughput(part: Part, stat: str) -> Measurement:
    """Measure served operations per second, counting each at the time of its response."""
    return _rate([o for o in part.operations if o.served], part.operations, part.spans)


@per_part("goodput", worst=0.0, by_completion=True)
def goodput(part: Part, stat: str) -> Measurement:
    """Measure successful operations per second. Refusals do not count."""
    return _rate([o for o in part.operations if o.succeeded], part.operations, part.spans)


@per_part("throughput in bytes", worst=0.0, by_completion=True)
def throughput_in_bytes(part: Part, stat: str) -> Measurement:
    """Measure the payload bytes per second of the successful operations in a window."""
    operations, intervals = part.operations, part.spans
    if not operations:
        return no_measurement("bytes/s", _NO_OPERATIONS)
    if intervals.duration <= 0:
        return no_measurement("bytes/s", "the window has no length", len(operations))
    done = [o for o in operations if o.succeeded]
    if done and not any(map(payload, done)):
        return no_measurement("bytes/s", "no operation wrote or returned a value", len(done))
    inside = _answered_in(intervals, done)
    total = sum(map(payload, inside))
    line = f"{show(total, 'bytes')} of {plural(len(inside), 'operation')}"
    return Measurement(
        total / intervals.duration,
        "bytes/s",
        len(inside),
        [f"{line} in {intervals.duration:.3f} s"],
    )


def _rate(
    successful: Sequence[Operation], attempted: Sequence[Operation], intervals: Intervals
) -> Measurement:
    if not attempted:
        return no_measurement("/s", _NO_OPERATIONS)
    if intervals.duration <= 0:
        return no_measurement("/s", "the window has no length", len(attempted))
    inside = len(_answered_in(intervals, successful))
    line = f"{plural(inside, 'operation')} in {intervals.duration:.3f} s"
    return Measurement(inside / intervals.duration, "/s", inside, [line])


def _answered_in(intervals: Intervals, successful: Sequence[Operation]) -> list[Operation]:
    """Return the operations that completed in a window, shifted by the median latency.

    The median is taken over the responses inside the window, so that requests which an outage
    delayed do not count as served during it.
    """
    answered = [(o.completed, o) for o in successful if o.completed is not None]
    seen = [done - o.intended for done, o in answered if intervals.contains(done)]
    typical = median(seen) if seen else 0.0
    # Rounding keeps floating-point error from excluding an operation on the edge.
    shifted = [(done, o) for done, o in answered if intervals.contains(round(done - typical, 6))]
    later = [o for done, o in shifted if not intervals.contains(done)]
    # A few slow responses must not draw in the backlog that was served when an outage ended.
    length = max(end - start for start, end in intervals.spans)
    most = len(seen) * (_SLOW_WINDOW if length / 2 < typical < length else 1)
    counted = [o for done, o in shifted if intervals.contains(done)] + later[:most]
    # The shift alone would lose a load's first request whenever that is quicker than the median.
    inside = [o for done, o in answered if all(map(intervals.contains, (o.intended, done)))]
    return max(counted, inside, key=len)


@per_window("share of requests")
def share_of_requests(given: MeasureInput) -> Measurement:
    """Measure one node's share of the operations sent; without a node, the largest share."""
    operations, node = in_window(given.operations, given.timeline, given.window), given.of
    counts = Counter(o.display_node for o in operations if o.display_node)
    total = counts.total()
    if not total:
        return no_measurement("ratio", "no operation is known to have been sent to a node")
    shares = {name: count / total for name, count in sorted(counts.items())}
    value = max(shares.values()) if node is None else shares.get(node, 0.0)
    evidence = [f"{name}: {show(share, 'ratio')}" for name, share in shares.items()]
    return Measurement(value, "ratio", total, evidence, data={"shares": shares})


def _failures(unserved: Sequence[Operation]) -> list[str]:
    """Return the most frequent errors with their counts, followed by example operations."""
    reasons = Counter(o.error or f"outcome {o.outcome.value}" for o in unserved)
    lines = [f"{count:,} x {reason}" for reason, count in reasons.most_common(_EXAMPLES)]
    return lines + [describe(operation) for operation in unserved[:_EXAMPLES]]
