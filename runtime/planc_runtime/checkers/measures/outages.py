"""Computation of recovery time, downtime and time-based availability from the outages in a history.

An outage counts from when the first client waited in it: a system that receives no requests is not
down. It lasts until every kind of operation that worked before is served again. An outage that
lasts until the load ends is a lower bound, and so is a recovery that only a later restart brought.
"""

from bisect import bisect_right
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from math import inf, isinf
from typing import NamedTuple

from planc_runtime.checkers.measures.hidden_outages import hidden_outages
from planc_runtime.checkers.measures.interval_comparison import Bounds
from planc_runtime.checkers.measures.measurement import Measurement, no_measurement
from planc_runtime.checkers.measures.outage_detection import (
    KindService,
    Outage,
    Service,
    Span,
    before_final_heal,
    services,
    unrecovered_nodes,
)
from planc_runtime.checkers.measures.registry import MeasureInput, per_window
from planc_runtime.checkers.measures.sample_filtering_and_reclassification import GRACE
from planc_runtime.checkers.measures.shard_outages import outages_of_keys
from planc_runtime.checkers.measures.stream_outages import stream_outages
from planc_runtime.checkers.operation_formatting import plural, seconds
from planc_runtime.checkers.shards import Shards
from planc_runtime.history import FaultWindow, History, Intervals, Operation, Timeline, WindowKind
from planc_runtime.history.operation_kinds import needed_retry
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.interfaces.unit_formatting import show
from planc_vocabulary.result_kinds import PERIOD

_LISTED = 50
_RUN_LONGER = "let the load run longer after the last fault"
_TOO_SPARSE = (
    "too few requests were sent to determine when the outage began and ended; raise the rate"
)


@dataclass(frozen=True, slots=True)
class _Recovery:
    """The recovery from one fault."""

    fault: FaultWindow
    worst: Outage | None
    bounds: Bounds
    reason: str

    @property
    def value(self) -> float:
        return 0.0 if self.worst is None else self.worst.length


class _Run(NamedTuple):
    """What the recoveries from all faults of a run share."""

    overall: Service
    kinds: Sequence[KindService]
    partial: Sequence[Outage]
    timeline: Timeline
    unrecovered_nodes: Sequence[tuple[str, bool]]
    last_fault_start: float


@per_window("recovery")
def _recovery_in_window(inputs: MeasureInput) -> Measurement:
    marked, spans = inputs.window.kind is WindowKind.BETWEEN, inputs.spans
    faults = [each for each in inputs.timeline.faults if not marked or spans.contains(each.start)]
    sent = before_final_heal(inputs.operations, inputs.timeline)
    return recovery(sent, inputs.timeline, faults, _partial_outages(sent, inputs))


@per_window("downtime", worst=inf)
def _downtime_in_window(inputs: MeasureInput) -> Measurement:
    return _if_idle(inputs, "s") or downtime(inputs)


@per_window("availability over time", worst=0.0)
def _availability_in_window(inputs: MeasureInput) -> Measurement:
    return _if_idle(inputs, "ratio") or availability_over_time(inputs)


def _partial_outages(sent: Sequence[Operation], inputs: MeasureInput) -> list[Outage]:
    """Return the outages of subscribers and of keys, during which other requests are served."""
    of_keys = outages_of_keys(sent, inputs.timeline, inputs.shards or Shards(), inputs.most_shards)
    return [*stream_outages(inputs), *of_keys]


def _if_idle(inputs: MeasureInput, unit: str) -> Measurement | None:
    """Return an empty measurement if the window has no operations."""
    due = inputs.timeline.select(History(inputs.operations), inputs.window)
    return None if len(due) else no_measurement(unit, "no operation was due")


def recovery(
    operations: Sequence[Operation],
    timeline: Timeline,
    faults: Sequence[FaultWindow],
    partial: Sequence[Outage] = (),
) -> Measurement:
    """Measure the longest outage that began during each of `faults` or just after it.

    The value is that of the worst fault. A leader's crash counts from the crash to the first
    operation served after it, and a paused follower counts next to nothing. `partial` has the
    outages of subscribers and of keys.
    """
    if not faults:
        return no_measurement("s", "no fault was active")
    overall, kinds = services(operations, timeline)
    failing = unrecovered_nodes(overall, timeline)
    last_start = max(each.start for each in timeline.faults)
    run = _Run(overall, kinds, partial, timeline, failing, last_start)
    found = sorted((_recovery(each, run) for each in faults), key=lambda each: -each.value)
    if not any(overall.was_due(fault.start, inf) for fault in faults) and not found[0].value:
        return no_measurement("s", found[0].reason, len(faults))
    widest = max(found, key=lambda each: each.bounds.high)
    bounds = Bounds(max(each.bounds.low for each in found), widest.bounds.high)
    lines = [_recovery_line(each) for each in found]
    began, longest = found[0].fault.start, found[0].worst
    data = {"faults": len(faults), PERIOD: [began, longest.end if longest else began]}
    measured = Measurement(
        found[0].value, "s", len(faults), lines, widest.reason, data, within=bounds
    )
    hidden = [e for e in hidden_outages(overall, kinds, partial, timeline) if e.cause in faults]
    if hidden and bounds.high < inf:
        return replace(measured, within=Bounds(bounds.low, inf), reason=hidden[0].describe())
    return measured


def _recovery(fault: FaultWindow, run: _Run) -> _Recovery:
    overall, kinds, partial, timeline, failing, last_start = run
    name = f"{fault.name} at {seconds(fault.start)} s"
    end = min(timeline.end, inf if fault.end is None else fault.end + timeline.settle)
    load = next((start for start, last in timeline.load_spans if fault.start < last), inf)
    # Shorter gaps between served operations cannot be the longest outage by much.
    outages = list(overall.outages(fault.start, end, overall.longest_gap(fault.start, end) / 2))
    of_parts = _from(fault.start, end, partial)
    possible = [*outages, *of_parts]
    outages += (each for each in of_parts if each.certain)
    expected = [kind for kind in kinds if _is_expected(kind, fault, load)]
    known = max((outage.length for outage in outages), default=0.0)
    for kind in expected:
        found = list(kind.outages(fault.start, end, known))
        possible += found
        if kind.was_served(-inf, fault.start):
            outages += [outage for outage in found if outage.certain]
    worst = max(outages, key=lambda outage: outage.length, default=None)
    first = overall.first_served_since(fault.start) - fault.start
    low = max((outage.least for outage in outages), default=0.0)
    high = max([first, *(outage.end - outage.earliest for outage in possible)])
    if fault.start >= last_start:
        # A service that came back for a moment and then stayed down has not recovered.
        possible += filter(None, (each.final_outage() for each in (overall, *expected)))
        possible += (each for each in _from(fault.start, inf, partial) if each.is_open)
    untested = [kind.kind for kind in expected if isinf(kind.first_served_since(fault.start))]
    if ongoing := next((outage for outage in possible if outage.is_open), None):
        reason = f"after {name}, {_not_recovered(ongoing)}"
    elif isinf(first):
        reason = f"no operation was due during {name} or after it; {_RUN_LONGER}"
    elif untested:
        reason = f"no {untested[0]} was served after {name}; {_RUN_LONGER}, or raise its share"
    elif node := next((e for e, is_target in failing if is_target == (e in fault.targets)), None):
        reason = f"after {name}, {node} failed every request; read its log, or {_RUN_LONGER}"
    elif fault.start < load:
        reason = f"no load was running when {name} began; inject it inside the `run` block"
        return _Recovery(fault, worst, Bounds(low, high), reason)
    else:
        reason = f"after {name}, {_why_uncertain(possible)}"
        return _Recovery(fault, worst, Bounds(low, high), reason)
    return _Recovery(fault, worst, Bounds(low, inf), reason)


def _from(start: float, end: float, outages: Sequence[Outage]) -> list[Outage]:
    """Return the outages that overlap a span, without their parts before it."""
    return [
        replace(
            each,
            start=max(start, each.start),
            earliest=max(start, each.earliest),
            certain=[(max(start, a), b) for a, b in each.certain if start < b],
        )
        for each in outages
        if each.start <= end and start < each.end
    ]


def _is_expected(kind: KindService, fault: FaultWindow, load: float) -> bool:
    """Return whether a kind of operation is part of the load and worked before the fault."""
    worked = kind.was_served(-inf, fault.start) or not kind.was_due(-inf, fault.start - GRACE)
    return worked and kind.load_end > fault.start and kind.was_due(load, inf)


def _why_uncertain(possible: Sequence[Outage]) -> str:
    longest = max(possible, key=lambda outage: outage.length, default=None)
    return (longest and longest.doubt) or _TOO_SPARSE


def _not_recovered(outage: Outage) -> str:
    if outage.doubt:
        return outage.doubt
    if outage.kind and not outage.certain:
        return f"the last {outage.kind} of the load was not served; {_RUN_LONGER}"
    subject = f"{outage.kind} " if outage.kind else "the service "
    after = show(outage.length, "s")
    return f"{subject}had not recovered after {after}, when the load ended; {_RUN_LONGER}"


def _recovery_line(found: _Recovery) -> str:
    fault, outage = found.fault, found.worst
    if outage is None:
        return f"{fault.name} at {seconds(fault.start)} s: no request waited"
    until = "until the load ended, without recovery, at" if outage.is_open else "until"
    span = f"from {seconds(outage.start)} s {until} {seconds(outage.end)} s"
    subject = " ".join(filter(None, (outage.kind, "unserved")))
    return f"{fault.name} at {seconds(fault.start)} s: {show(outage.length, 's')} {subject}, {span}"


def downtime(inputs: MeasureInput) -> Measurement:
    """Measure the total length of the outages inside the window.

    An outage in which a request failed counts however short it is. One in which requests only
    waited counts if it is longer than GRACE, because every request waits for a moment.
    """
    operations, spans, timeline = inputs.operations, inputs.spans, inputs.timeline
    sent = before_final_heal(operations, timeline)
    (overall, kinds), partial = services(sent, timeline), _partial_outages(sent, inputs)
    fault_starts = sorted(each.start for each in timeline.faults)
    errors = {id(o) for o in operations if _is_error(o, spans, fault_starts)}
    observed: list[Outage] = []
    possible: list[Outage] = []
    for service in (overall, *kinds):
        for start, end in spans.spans:
            found = (*service.outages(start, end, GRACE), *service.failures(start, end, errors))
            for outage in {each.start: each for each in found}.values():
                inside = _clipped(outage, end)
                # An outage that outlasted the load may count in full.
                possible.append(inside if end < timeline.end else outage)
                if not outage.kind or (inside.certain and service.was_served(-inf, outage.start)):
                    observed.append(inside)
    for start, end in spans.spans:
        for outage in _from(start, end, partial):
            inside = _clipped(outage, end)
            observed += [inside] if inside.certain else []
            possible.append(inside if end < timeline.end else outage)
    observed = [each for each in observed if each.counts(each.length)]
    total = _total((each.start, each.end) for each in observed)
    low = _total((a, b) for each in observed for a, b in each.certain if each.counts(b - a))
    high = _total((each.start, each.end) for each in possible if each.counts(each.length))
    ongoing = next((outage for outage in possible if outage.is_open), None)
    lines = [
        f"{f'no {o.kind}' if o.kind else 'nothing'} was served"
        f" from {seconds(o.start)} to {seconds(o.end)} s"
        for o in sorted(observed, key=lambda outage: -outage.length)[:_LISTED]
    ]
    quiet = f"no outage in {plural(len(operations), 'operation')}"
    longest = max(observed, key=lambda outage: outage.length, default=None)
    data = {PERIOD: [longest.start, longest.end]} if longest else {}
    measured = Measurement(total, "s", len(operations), lines or [quiet], data=data)
    if ongoing is not None:
        return measured.widened(Bounds(low, inf), _not_recovered(ongoing))
    outlasted = any(each.end > timeline.end and each.counts(each.length) for each in possible)
    late = f"an outage outlasted the load; {_RUN_LONGER}"
    reason = late if outlasted else _why_uncertain(possible)
    return measured.widened(Bounds(low, high), reason)


def _is_error(operation: Operation, spans: Intervals, fault_starts: Sequence[float]) -> bool:
    """Return whether an operation shows that the service was down inside the spans.

    A working database aborts transactions, and a fault just after a window may break a request
    that was sent inside it.
    """
    sent, ended = operation.intended, operation.completed
    if ended is None or operation.reply_class is ReplyClass.ABORTED:
        return False
    if operation.served and not needed_retry(operation):
        return False
    is_overtaken = bisect_right(fault_starts, sent) < bisect_right(fault_starts, ended)
    return not is_overtaken or spans.covers(operation)


def _clipped(outage: Outage, end: float) -> Outage:
    """Cut an outage at the end of a window."""
    certain = [(a, min(b, end)) for a, b in outage.certain if a < end]
    return replace(outage, end=min(outage.end, end), certain=certain, is_open=False)


def _total(spans: Iterable[Span]) -> float:
    return Intervals.union(spans).duration


def availability_over_time(inputs: MeasureInput) -> Measurement:
    """Measure the fraction of the spans' time that is not downtime.

    The number of operations is irrelevant: a second with a thousand refusals counts as much as a
    second in which ten requests wait.
    """
    if (spans := inputs.spans).duration <= 0:
        return no_measurement("ratio", "the window has no length", len(inputs.operations))
    down = downtime(inputs)
    assert down.value is not None
    most, least = (max(0.0, 1 - each / spans.duration) for each in down.interval)
    return replace(
        down,
        value=max(0.0, 1 - down.value / spans.duration),
        unit="ratio",
        data={**down.data, "downtime": down.value, "seconds": spans.duration},
        within=Bounds(least, most),
    )
