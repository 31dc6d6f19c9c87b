"""Expectations that compare a measure with a limit or with another measure."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from math import inf, isinf
from typing import TYPE_CHECKING, Any

from planc_runtime.checkers.measures import Measurement, measure, of_metric, show
from planc_runtime.checkers.measures.bounds import Bounds, decide, decide_within
from planc_runtime.checkers.measures.time_blocks import better_when
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.verdicts.load_timeline import no_mark, shared_history, timeline_of
from planc_runtime.engine.verdicts.overload_correction import (
    AS_RECORDED,
    OverloadCorrection,
    check_with_correction,
)
from planc_runtime.history.history import History
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.history.windows import Intervals, Window
from planc_runtime.plan.expectations import (
    Measure,
    Near,
)
from planc_runtime.plan.expr import Binary, describe, value_of
from planc_runtime.plan.node_targets import nodes_in
from planc_runtime.plan.scope import Missing

if TYPE_CHECKING:
    from planc_runtime.engine.stage import Stage

_OF_OUTAGES = ("recovery", "downtime", "availability over time")
_WORST_FIRST = (Result.FAILED, Result.INCONCLUSIVE, Result.PASSED)


def take_measurement(
    wanted: Measure, window: Window | None, stage: Stage, lens: OverloadCorrection = AS_RECORDED
) -> Measurement:
    """Compute a measure from the history. The measure's own window takes precedence."""
    if wanted.metric is not None:
        return _of_metric(wanted, window, stage)
    scope = stage.scope()
    of = None if wanted.of is None else str(value_of(wanted.of, scope))
    # Node resources are measured over the whole run, and a load only while it was running.
    workload = None if wanted.on is None else wanted.on.name
    served = timeline_of(workload, stage, until_heal=wanted.name in _OF_OUTAGES)
    stale = wanted.name == "staleness"
    return measure(
        wanted.name,
        lens.history(_of(wanted.on, stage)),
        lens.timeline(served) if wanted.target is None else stage.timeline(),
        of=of,
        stat=wanted.stat,
        window=wanted.window or window,
        readings=_readings(wanted, stage),
        shared=lens.history(shared_history(wanted.on, stage)) if stale else None,
    )


def _readings(wanted: Measure, stage: Stage) -> Mapping[str, Sequence[tuple[float, float]]] | None:
    if wanted.target is None:
        return None
    what = "memory" if wanted.name.startswith("memory") else "files"
    return stage.gauges.readings(wanted.target, what)


def _of_metric(wanted: Measure, window: Window | None, stage: Stage) -> Measurement:
    """Compute a metric from the scraped pages. Raises Missing, or KeyError for an unset mark."""
    scope = stage.scope()
    labels = value_of(wanted.labels, scope) if wanted.labels is not None else {}
    plain = {str(name): str(value) for name, value in dict(labels).items()}
    name = str(value_of(wanted.metric, scope))
    spans = stage.timeline().intervals(wanted.window or window or Window())
    scraped = stage.scraper.scraped(_nodes(wanted, stage), name, plain)
    found = of_metric(name, wanted.stat or "", scraped, spans)
    for node in _nodes(wanted, stage):
        if found.value is not None and (reason := _unread(node, spans, stage)):
            # What was not read can only add to an increase or a maximum, or lower a minimum.
            low = found.value if wanted.stat in ("increase", "max") else -inf
            found = found.widened(Bounds(low, found.value if wanted.stat == "min" else inf), reason)
    return found


def _unread(node: ClusterNode, spans: Intervals, stage: Stage) -> str:
    """Return why the end of a window is unknown, if a node without a fault stopped responding."""
    timeline = stage.timeline()
    excused = replace(timeline, faults=[f for f in timeline.faults if node.name in f.targets])
    failed = [
        reading
        for reading in stage.scraper.last_failures(node)
        if spans.contains(reading.moment) and not excused.disturbed.contains(reading.moment)
    ]
    if not node.running or len(failed) < 2:
        return ""
    return (
        f"the metrics of {node.name} could not be read from {failed[0].moment:.3f} s on "
        f"({failed[-1].reason}); check `metrics` of its service, or wait until it is ready"
    )


def _nodes(wanted: Measure, stage: Stage) -> list[ClusterNode]:
    assert wanted.target is not None
    named = {(node.cluster, node.name) for node in nodes_in(wanted.target, stage.scope())}
    return [node for node in stage.patients() if (node.cluster, node.name) in named]


async def _refresh_metrics(measure: Any, stage: Stage) -> None:
    if isinstance(measure, Measure) and measure.metric is not None:
        await stage.scraper.look(_nodes(measure, stage))


async def check_comparison(wanted: Binary, window: Window | None, stage: Stage) -> Verdict:
    """Check `MEASURE < value`, with the measure on either side."""
    left, right = wanted.left, wanted.right
    if not isinstance(left, Measure) and isinstance(right, Measure):
        left, right = right, left
        mirrored = {"<": ">", "<=": ">=", ">": "<", ">=": "<="}
        return await check_comparison(
            Binary(mirrored.get(wanted.symbol, wanted.symbol), left, right), window, stage
        )
    if not isinstance(left, Measure) or wanted.symbol not in ("<", "<=", ">", ">=", "==", "!="):
        words = (
            f"`{wanted.describe()}` cannot be checked: a measure must be one side of a comparison"
        )
        return Verdict(Result.INCONCLUSIVE, words)
    try:
        await _refresh_metrics(left, stage)
        await _refresh_metrics(right, stage)
        return check_with_correction(partial(_against, wanted, left, right, window, stage), stage)
    except (KeyError, Missing) as missing:
        return Verdict(Result.INCONCLUSIVE, no_mark(missing), wanted.describe())


def _against(
    wanted: Binary,
    left: Measure,
    right: Any,
    window: Window | None,
    stage: Stage,
    lens: OverloadCorrection,
) -> Verdict:
    found = take_measurement(left, window, stage, lens)
    limit = _limit(right, window, stage, lens)
    if limit.value is None:
        return _unmeasured(right, limit)
    words = f"{wanted.symbol} {replace(limit, unit=found.unit).text}"
    compare = partial(decide, symbol=wanted.symbol, right=limit.interval)
    return _verdict(left, found, words, compare, limit.reason)


def _limit(
    thing: Any, window: Window | None, stage: Stage, lens: OverloadCorrection
) -> Measurement:
    if isinstance(thing, Measure):
        return take_measurement(thing, window, stage, lens)
    return Measurement(float(value_of(thing, stage.scope())), "", 1)


def _unmeasured(thing: Any, limit: Measurement) -> Verdict:
    return Verdict(Result.INCONCLUSIVE, f"{describe(thing)} could not be measured: {limit.reason}")


async def check_near(wanted: Near, window: Window | None, stage: Stage) -> Verdict:
    assert isinstance(wanted.measure, Measure)
    try:
        await _refresh_metrics(wanted.measure, stage)
        return check_with_correction(partial(_about, wanted, wanted.measure, window, stage), stage)
    except (KeyError, Missing) as missing:
        return Verdict(Result.INCONCLUSIVE, no_mark(missing), wanted.describe())


def _about(
    wanted: Near, left: Measure, window: Window | None, stage: Stage, lens: OverloadCorrection
) -> Verdict:
    found = take_measurement(left, window, stage, lens)
    target = _limit(wanted.target, window, stage, lens)
    if target.value is None:
        return _unmeasured(wanted.target, target)
    share = float(value_of(wanted.share, stage.scope()))
    words = f"within {show(share, 'ratio')} of {replace(target, unit=found.unit).text}"
    compare = partial(decide_within, share=share, target=target.interval)
    return _verdict(left, found, words, compare, target.reason)


def _verdict(
    wanted: Measure,
    found: Measurement,
    words: str,
    compare: Callable[[Bounds], Result],
    limit_reason: str = "",
) -> Verdict:
    """Return the verdict on a measurement; `limit_reason` says why its limit is not exact."""
    data = {"value": found.value, "unit": found.unit, "samples": found.samples, **found.data}
    if better := better_when(wanted.name, found.unit):
        data["better"] = better
    if found.value is None:
        return Verdict(Result.INCONCLUSIVE, found.reason, words, (), data)
    where = ""
    if found.each:
        # Every node must satisfy the limit. The worst result is reported, with the greatest value.
        nodes = {node: found.of_node(node) for node in found.each}
        rank = {node: _WORST_FIRST.index(compare(each.interval)) for node, each in nodes.items()}
        node = min(nodes, key=lambda name: (rank[name], -(nodes[name].value or 0.0)))
        if found.within is None or compare(nodes[node].interval) is not Result.PASSED:
            found, where = nodes[node], f" on {node}"
            data["value"] = found.value
    result, (low, high) = compare(found.interval), found.interval
    text = ", ".join(filter(None, (f"{wanted.describe()} was {found.text}{where}", found.note)))
    if result is Result.PASSED:
        return Verdict(result, text, words, (), data)
    if low < high:
        data["bounds"] = [None if isinf(bound) else bound for bound in (low, high)]
    if result is Result.INCONCLUSIVE:
        if low < high and not isinf(low) and not isinf(high):
            text += (
                f", and may be anything from {show(low, found.unit)} to {show(high, found.unit)}"
            )
        reasons = dict.fromkeys(filter(None, (found.reason if low < high else "", limit_reason)))
        text = f"{text}: {'; '.join(reasons)}"
    return Verdict(result, text, words, found.evidence, data)


def _of(workload: Any, stage: Stage) -> History:
    history = stage.measured_history
    return history if workload is None else history.of_workload(workload.name)
