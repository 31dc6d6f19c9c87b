"""Performance measures over a window of a history, selected by their plan names."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from math import inf

from planc_runtime.checkers.describe import plural
from planc_runtime.checkers.measures.bounds import Bounds
from planc_runtime.checkers.measures.measurement import Measurement, no_measurement
from planc_runtime.checkers.measures.outages import availability_over_time, downtime, recovery
from planc_runtime.checkers.measures.prometheus import ScrapedMetric, of_metric
from planc_runtime.checkers.measures.rates import share_of_requests
from planc_runtime.checkers.measures.resource_growth import Reading, growth, highest
from planc_runtime.checkers.measures.sample_selection import (
    DOUBTFUL_REFUSALS,
    as_seen_inside,
    stall_threshold,
    without_conflicts,
    without_doubtful_refusals,
    without_recent,
    without_refused_connections,
)
from planc_runtime.checkers.measures.staleness import staleness
from planc_runtime.checkers.measures.time_blocks import Part, measure_part
from planc_runtime.history import History, Operation, Timeline, Window, WindowKind
from planc_runtime.history.http_not_found import with_absences
from planc_runtime.history.normalize import normalize_history
from planc_runtime.history.windows import NO_RESPONSE
from planc_runtime.interfaces.unit_formatting import show

__all__ = [
    "MEASURES",
    "Measurement",
    "Part",
    "Reading",
    "ScrapedMetric",
    "counted",
    "measure",
    "measure_part",
    "of_metric",
    "sampled",
    "show",
]

MEASURES = (
    "latency",
    "staleness",
    "throughput",
    "throughput in bytes",
    "goodput",
    "error rate",
    "availability",
    "availability over time",
    "recovery",
    "downtime",
    "send lag",
    "share of requests",
    "memory growth",
    "open files",
    "open files growth",
)

_NOTHING_DUE = "no operation was due"
_WORST = {
    "latency": inf,
    "staleness": inf,
    "downtime": inf,
    "error rate": 1.0,
    "availability": 0.0,
    "availability over time": 0.0,
    "throughput": 0.0,
    "throughput in bytes": 0.0,
    "goodput": 0.0,
}
"""The worst value of each measure that needs responses from inside its window."""


def measure(
    name: str,
    history: History,
    timeline: Timeline,
    *,
    of: str | None = None,
    stat: str | None = None,
    window: Window | None = None,
    readings: Mapping[str, Sequence[Reading]] | None = None,
    shared: History | None = None,
) -> Measurement:
    """Measure one of MEASURES over a window of the run.

    `of` is an operation's name, or for "share of requests" a node's. `stat` belongs to "latency",
    "staleness" and "send lag" ("p99", "mean", "max"). `shared` is the history with what others
    did to the same keys: their writes make a read stale, too.
    `readings` are what probes saw, node by node, for "memory growth" and its like. The
    engine's own final reads never count. Raises ValueError for an unknown name or stat, KeyError
    for a mark that was never set.
    """
    name = name.removesuffix(" after each fault")
    if name not in MEASURES:
        raise ValueError(f"there is no measure {name!r}; there are {', '.join(MEASURES)}")
    window = window or Window()
    spans = timeline.intervals(window)
    if not spans.spans:
        return no_measurement(_unit(name), f"the run has no part that is {window}")
    match name:
        case "memory growth" | "open files growth":
            return growth(readings or {}, spans, _unit(name))
        case "open files":
            return highest(readings or {}, spans, "files")
    operations = counted(name, with_absences(history.operations), of)
    if name == "staleness":
        chosen = {o.index for o in timeline.select(History(operations), window)}
        everything = normalize_history(history if shared is None else shared).operations
        found = staleness(everything, chosen, stat or "max", timeline.disturbed.spans)
    else:
        found = _of_operations(name, operations, timeline, window, of, stat)
        if (worst := without_doubtful_refusals(operations, timeline)) is not None:
            other = _of_operations(name, worst, timeline, window, of, stat)
            if other.value is not None and found.value is not None:
                found = replace(
                    found, reason=found.reason if found.interval == other.interval else ""
                )
                found = found.widened(other.interval, DOUBTFUL_REFUSALS)
    if name in _WORST and timeline.lacks_responses(operations, window):
        return found.widened(Bounds.exactly(_WORST[name]), NO_RESPONSE.format(window))
    return found


def counted(name: str, operations: Iterable[Operation], of: str | None) -> list[Operation]:
    """Return the operations that a measure looks at."""
    return [operation for operation in operations if _counts(operation, name, of)]


def sampled(
    name: str, operations: list[Operation], timeline: Timeline, window: Window
) -> tuple[Sequence[Operation], str]:
    """Return the operations that a measure samples in a window, and a note on the excluded ones."""
    chosen = without_recent(timeline.select(History(operations), window).operations, timeline.end)
    if name == "latency":
        reached = without_refused_connections(chosen, operations, timeline)
        timed = without_conflicts(reached)
        notes = [
            f"{plural(count, noun)} {why}"
            for count, noun, why in (
                (len(chosen) - len(reached), "connection", "refused during faults"),
                (len(reached) - len(timed), "transaction", "aborted by a conflict"),
            )
            if count
        ]
        return timed, f"not counting {' and '.join(notes)}" if notes else ""
    has_edges = window.kind in (WindowKind.DURING_FAULTS, WindowKind.BETWEEN)
    if name in ("availability", "error rate") and has_edges:
        return list(
            as_seen_inside(chosen, timeline.intervals(window), stall_threshold(operations))
        ), ""
    return chosen, ""


def _of_operations(
    name: str,
    operations: list[Operation],
    timeline: Timeline,
    window: Window,
    of: str | None,
    stat: str | None,
) -> Measurement:
    spans = timeline.intervals(window)
    if name == "recovery":
        marked = window.kind is WindowKind.BETWEEN
        faults = [fault for fault in timeline.faults if not marked or spans.contains(fault.start)]
        return recovery(operations, timeline, faults)
    if name in ("downtime", "availability over time"):
        if not len(timeline.select(History(operations), window)):
            return no_measurement(_unit(name), _NOTHING_DUE)
        of_time = downtime if name == "downtime" else availability_over_time
        return of_time(operations, spans, timeline)
    chosen, note = sampled(name, operations, timeline, window)
    if name == "share of requests":
        return share_of_requests(chosen, of)
    if not chosen and operations and timeline.lacks_responses(operations, window):
        return no_measurement(_unit(name), NO_RESPONSE.format(window))
    return replace(measure_part(name, Part(chosen, spans), stat), note=note)


def _counts(operation: Operation, name: str, of: str | None) -> bool:
    if operation.f == "final_read" and not operation.workload:
        return False
    return name == "share of requests" or of is None or operation.f == of


def _unit(name: str) -> str:
    return {
        "throughput": "/s",
        "throughput in bytes": "bytes/s",
        "goodput": "/s",
        "error rate": "ratio",
        "availability": "ratio",
        "availability over time": "ratio",
        "share of requests": "ratio",
        "memory growth": "bytes",
        "open files": "files",
        "open files growth": "files",
    }.get(name, "s")
