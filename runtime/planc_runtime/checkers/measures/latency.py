"""Latency statistics of operations, measured from their scheduled start to avoid coordinated
omission.

An operation's latency is the time until it is served. An operation that was not served (a timeout,
a lost connection or an error response) gives only a lower bound, the time until it ended. Every
statistic is monotonic in each latency, so its bounds are the statistic of the bounds.

Percentiles are exact and use the nearest rank, without buckets or interpolation. The p99 is the
smallest observed latency that at least 99 % of the operations did not exceed.
"""

from collections.abc import Sequence
from dataclasses import replace
from heapq import nlargest
from math import ceil, inf

from planc_runtime.checkers.measures.interval_comparison import Bounds
from planc_runtime.checkers.measures.measurement import Measurement, no_measurement
from planc_runtime.checkers.measures.registry import Part, per_part
from planc_runtime.checkers.measures.sample_filtering_and_reclassification import (
    without_conflicts,
    without_refused_connections,
)
from planc_runtime.checkers.operation_formatting import describe
from planc_runtime.history import Operation, Outcome, Timeline, Window
from planc_runtime.interfaces.reply_class import OUT_OF_TIME, ReplyClass, is_declared_failure
from planc_runtime.interfaces.unit_formatting import show
from planc_vocabulary.phrases import plural
from planc_vocabulary.result_kinds import PERIOD
lazy from planc_runtime.checkers.error_summary import most_common_error

_WORST = 5


def _timed(
    chosen: Sequence[Operation], operations: list[Operation], timeline: Timeline, window: Window
) -> tuple[Sequence[Operation], str]:
    """Exclude the operations that have no response time, and note how many they are."""
    reached = without_refused_connections(chosen, operations, timeline)
    timed = without_conflicts(reached)
    notes = [
        f"{plural(count, noun)} {reason}"
        for count, noun, reason in (
            (len(chosen) - len(reached), "connection", "refused during faults"),
            (len(reached) - len(timed), "transaction", "aborted by a conflict"),
        )
        if count
    ]
    return timed, f"not counting {' and '.join(notes)}" if notes else ""


@per_part("latency", default_stat="mean", worst=inf, sample_filter=_timed)
def _latency_of_part(part: Part, stat: str) -> Measurement:
    spans = part.spans.spans
    return latency(part.operations, stat, spans[-1][1] if spans else 0.0)


@per_part("send lag", default_stat="p99")
def _send_lag_of_part(part: Part, stat: str) -> Measurement:
    return send_lag(part.operations, stat)


def latency(operations: Sequence[Operation], stat: str, now: float = -inf) -> Measurement:
    """Measure `stat`, which is "mean", "max", "min" or a percentile such as "p99.9".

    A percentile needs enough operations for at least one to exceed it: 100 for p99. An operation
    that is still in flight has waited until `now`.
    """
    needed = least_samples(stat)
    if len(operations) < needed:
        reason = f"{plural(len(operations), 'operation')} are too few for {stat} latency"
        return no_measurement("s", f"{reason}, which needs {needed:,}", len(operations))
    waits = [
        (max(now, o.intended) if o.completed is None else o.completed) - o.intended
        for o in operations
    ]
    low = statistic(waits, stat)
    worst = nlargest(_WORST, range(len(waits)), key=waits.__getitem__)
    evidence = [f"{show(waits[at], 's')}: {describe(operations[at])}" for at in worst]
    due = operations[worst[0]].intended
    data = {PERIOD: [due, due + waits[worst[0]]]}
    found = Measurement(low, "s", len(operations), evidence, data=data)
    # Load shedding that the client declares is not served, but it is timed.
    shed = ReplyClass.SHED if any(o.served for o in operations) else None
    exact = [o.served or o.reply_class is shed for o in operations]
    if not (unserved := [o for o, known in zip(operations, exact, strict=True) if not known]):
        return found
    upper_bounds = [wait if known else inf for wait, known in zip(waits, exact, strict=True)]
    return found.widened(
        Bounds(low, statistic(upper_bounds, stat)), _lower_bound_reason(unserved, len(operations))
    )


def _lower_bound_reason(unserved: Sequence[Operation], total: int) -> str:
    common, error = most_common_error(unserved)
    count = f"{len(unserved):,} of {plural(total, 'operation')} were not served"
    count = "nothing was served" if len(unserved) == total else count
    if common is ReplyClass.DROPPED:
        advice = "raise `clients`, or the client's `timeout`"
    elif common in OUT_OF_TIME:
        advice = "raise the client's `timeout` above the limit, or measure `outside faults`"
    elif common is ReplyClass.SHED:
        advice = (
            "declared refusals are timed only if some request is served, so widen the window,"
            " for example to the whole run"
        )
    else:
        advice = "narrow the measure with `of OPERATION` or `outside faults`"
        # A status such as 502 is an error even if the plan has declared it.
        if not is_declared_failure(error):
            advice = f"declare an expected refusal with `fails when`, or {advice}"
    return f"{count} (most often: {error}), so their latency is only a lower bound; {advice}"


def send_lag(operations: Sequence[Operation], stat: str = "p99") -> Measurement:
    """Measure the time from an operation's intended start until it was sent.

    An operation also lags when it waits for its client's previous response, so a stalled system
    that exhausts the load generator's clients raises this measure too.
    """
    if not operations:
        return no_measurement("s", "no operation was attempted")
    as_latency = [replace(o, completed=o.invoked, outcome=Outcome.OK) for o in operations]
    return replace(latency(as_latency, stat), evidence=())


def quantile_of(stat: str) -> float:
    """Return 0.99 for "p99". Raises ValueError if `stat` is not a percentile."""
    quantile = float(stat.removeprefix("p")) / 100
    if not stat.startswith("p") or not 0 <= quantile <= 1:
        raise ValueError(f"{stat!r} is not a percentile")
    return quantile


def least_samples(stat: str) -> int:
    """Return the minimum sample size of a statistic, such as 100 for "p99"."""
    if stat in ("mean", "max", "min"):
        return 1
    tail = 1 - quantile_of(stat)
    return 1 if tail <= 0 else ceil(round(1 / tail, 6))


def statistic(latencies: Sequence[float], stat: str) -> float:
    """Return the "mean", "max", "min" or a percentile of some durations."""
    match stat:
        case "mean":
            return sum(latencies) / len(latencies)
        case "max":
            return max(latencies)
        case "min":
            return min(latencies)
        case _:
            return percentile(latencies, quantile_of(stat))


def percentile(latencies: Sequence[float], quantile: float) -> float:
    """Return the smallest value that at least the fraction `quantile` of the values does not
    exceed.
    """
    rank = ceil(round(quantile * len(latencies), 9))
    return sorted(latencies)[max(rank, 1) - 1]
