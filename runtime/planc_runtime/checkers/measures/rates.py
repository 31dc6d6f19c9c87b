"""Rate and ratio measures: availability, error rate, throughput, goodput and share of requests.

*Availability* is the fraction of operations that the system served. That includes ok operations and
deliberate refusals, such as a mismatched cas (see `Operation.served`). For the fraction of *time*,
see `outages`.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import replace
from statistics import median

from planc_runtime.checkers.describe import describe, plural
from planc_runtime.checkers.measures.bounds import Bounds
from planc_runtime.checkers.measures.measurement import Measurement, no_measurement
from planc_runtime.checkers.measures.payload_size import payload
from planc_runtime.history import Intervals, Operation
from planc_runtime.interfaces.unit_formatting import show

_NO_OPERATIONS = "no operation was attempted"
_EXAMPLES = 5


def availability(operations: Sequence[Operation]) -> Measurement:
    """Measure the share of operations that were served; one in flight may still be served."""
    errors = error_rate(operations)
    if errors.value is None:
        return errors
    low, high = errors.interval
    return replace(errors, value=1 - errors.value, within=Bounds(1 - high, 1 - low))


def error_rate(operations: Sequence[Operation]) -> Measurement:
    """Measure the share of operations that were not served: 1 - availability."""
    if not operations:
        return no_measurement("ratio", _NO_OPERATIONS)
    errors = [o for o in operations if not o.served]
    found = Measurement(len(errors) / len(operations), "ratio", len(operations), _failures(errors))
    ended = sum(o.completed is not None for o in errors)
    reason = f"{plural(len(errors) - ended, 'request')} had not ended; expect this after the load"
    return found.widened(Bounds.exactly(ended / len(operations)), reason)


def throughput(operations: Sequence[Operation], intervals: Intervals) -> Measurement:
    """Measure served operations per second, counting each at the time of its response."""
    return _rate([o for o in operations if o.served], operations, intervals)


def goodput(operations: Sequence[Operation], intervals: Intervals) -> Measurement:
    """Measure successful operations per second. Refusals do not count."""
    return _rate([o for o in operations if o.succeeded], operations, intervals)


def throughput_in_bytes(operations: Sequence[Operation], intervals: Intervals) -> Measurement:
    """Measure the payload bytes per second of the successful operations in a window."""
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
    good: Sequence[Operation], attempted: Sequence[Operation], intervals: Intervals
) -> Measurement:
    if not attempted:
        return no_measurement("/s", _NO_OPERATIONS)
    if intervals.duration <= 0:
        return no_measurement("/s", "the window has no length", len(attempted))
    inside = len(_answered_in(intervals, good))
    line = f"{plural(inside, 'operation')} in {intervals.duration:.3f} s"
    return Measurement(inside / intervals.duration, "/s", inside, [line])


def _answered_in(intervals: Intervals, good: Sequence[Operation]) -> list[Operation]:
    """Return the operations that completed in a window, shifted by the median latency.

    The median is taken over the responses inside the window, so that requests which an outage
    delayed do not count as served during it.
    """
    answered = [(o.completed, o) for o in good if o.completed is not None]
    seen = [done - o.intended for done, o in answered if intervals.contains(done)]
    usual = median(seen) if seen else 0.0
    # Rounding keeps floating-point error from excluding an operation on the edge.
    return [o for done, o in answered if intervals.contains(round(done - usual, 6))]


def share_of_requests(operations: Sequence[Operation], node: str | None) -> Measurement:
    """Measure one node's share of the operations sent; without a node, the largest share."""
    counts = Counter(o.node for o in operations if o.node is not None)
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
