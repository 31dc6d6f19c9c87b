"""Latency from the intended start, so that a slow answer also counts for those who had to queue.

The latency of an operation is the time until it is served. An operation that was not served (a
timeout, a lost connection, an error response) only gives a lower bound: the time until it ended.
Every statistic is monotonic in each latency, so its bounds are the statistic of the bounds.

Percentiles are exact, read off the sorted raw values by the nearest rank: p99 is the least latency
that at least 99 % of the operations did not exceed, and some operation really took that long.
Nothing is put into buckets and nothing is interpolated.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import replace
from heapq import nlargest
from math import ceil, inf

from planc_runtime.checkers.measures.bounds import Bounds
from planc_runtime.checkers.measures.measurement import Measurement, nothing
from planc_runtime.checkers.words import describe, plural
from planc_runtime.history import Operation, Outcome
from planc_runtime.interfaces.unit_formatting import show

_WORST = 5
_SHED = frozenset({"429, the plan calls it failed", "503, the plan calls it failed"})
"""Load shedding that the client declares with `fails when`. It is not served, but it is timed."""


def latency(operations: Sequence[Operation], stat: str, now: float = -inf) -> Measurement:
    """Measure `stat`: "mean", "max", "min", or a percentile as "p50", "p99", "p99.9".

    A percentile needs as many operations as make one of them rarer than it: 100 for p99. An
    operation that is still in flight has waited until `now`.
    """
    needed = least_samples(stat)
    if len(operations) < needed:
        reason = f"{plural(len(operations), 'operation')} are too few for {stat} latency"
        return nothing("s", f"{reason}, which needs {needed:,}", len(operations))
    waits = [
        (max(now, o.intended) if o.completed is None else o.completed) - o.intended
        for o in operations
    ]
    low = statistic(waits, stat)
    worst = nlargest(_WORST, range(len(waits)), key=waits.__getitem__)
    evidence = [f"{show(waits[at], 's')}: {describe(operations[at])}" for at in worst]
    found = Measurement(low, "s", len(operations), evidence)
    shed = _SHED if any(o.served for o in operations) else frozenset()
    exact = [o.served or o.error in shed for o in operations]
    if not (unserved := [o for o, known in zip(operations, exact, strict=True) if not known]):
        return found
    most = [wait if known else inf for wait, known in zip(waits, exact, strict=True)]
    return found.widened(Bounds(low, statistic(most, stat)), _why_open(unserved, len(operations)))


def _why_open(unserved: Sequence[Operation], total: int) -> str:
    [(error, _)] = Counter(o.error or "no response" for o in unserved).most_common(1)
    count = f"{len(unserved):,} of {plural(total, 'operation')} were not served"
    count = "nothing was served" if len(unserved) == total else count
    if error.startswith("never sent"):
        advice = "raise `clients`, or the client's `timeout`"
    elif error.startswith("timeout"):
        advice = "raise the client's `timeout` above the limit, or measure `outside faults`"
    else:
        advice = (
            "declare an expected refusal with `fails when`, or narrow the measure with"
            " `of OPERATION` or `outside faults`"
        )
    return f"{count} (most often: {error}), so their latency is only a lower bound; {advice}"


def send_lag(operations: Sequence[Operation], stat: str = "p99") -> Measurement:
    """Measure the time from an operation's intended start to its being sent.

    An operation that has to wait for its client's previous answer lags as well: a system that
    stands still makes the generator run out of clients, and that is said by the same number.
    """
    if not operations:
        return nothing("s", "no operation was attempted")
    as_latency = [replace(o, completed=o.invoked, outcome=Outcome.OK) for o in operations]
    return replace(latency(as_latency, stat), evidence=())


def quantile_of(stat: str) -> float:
    """Return 0.99 for "p99"; raises ValueError for what is no percentile."""
    quantile = float(stat.removeprefix("p")) / 100
    if not stat.startswith("p") or not 0 <= quantile <= 1:
        raise ValueError(f"{stat!r} is no percentile")
    return quantile


def least_samples(stat: str) -> int:
    """Return how many operations a statistic needs to mean anything: 100 for "p99"."""
    if stat in ("mean", "max", "min"):
        return 1
    rare = 1 - quantile_of(stat)
    return 1 if rare <= 0 else ceil(round(1 / rare, 6))


def statistic(latencies: Sequence[float], stat: str) -> float:
    """Return "mean", "max", "min" or a percentile of some times."""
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
    """Return the least value that at least this share (0..1) of the values does not exceed."""
    rank = ceil(round(quantile * len(latencies), 9))
    return sorted(latencies)[max(rank, 1) - 1]
