"""The value of a quantity: an interval that is computed from the record alone.

A check computes its quantities several times, on views of the run without a busy host's delays or
without an excuse. So a quantity reads operations and times only through its `view`.
"""

from collections.abc import Sequence
from dataclasses import replace
from math import inf
from operator import attrgetter
from typing import cast

from planc_runtime.checkers.measures import Measurement, measure
from planc_runtime.checkers.measures.arithmetic import computed
from planc_runtime.checkers.measures.interval_comparison import Bounds
from planc_runtime.checkers.measures.measurement import no_measurement
from planc_runtime.checkers.measures.prometheus import of_metric
from planc_runtime.engine.judge.measured_runs import runs_of
from planc_runtime.engine.judge.overload_correction import OverloadCorrection
from planc_runtime.engine.judge.selection import MeasuredRuns, shared_history, timeline_of
from planc_runtime.engine.record.claims import Computed, Measured, MetricSamples, Quantity, Recent
from planc_runtime.engine.record.run_record import RunRecord
from planc_runtime.history import History
from planc_runtime.history.windows import Intervals, Time, Window
from planc_vocabulary.measures import MEASURES_BY_LABEL
lazy from planc_runtime.history.errors_of_nodes import at_nodes

_SLACK = 0.05
"""The seconds by which the end of a block may precede the time that the plan gives for it."""


def measurement_of(quantity: Quantity, record: RunRecord, view: OverloadCorrection) -> Measurement:
    """Raises KeyError for a mark that was never set, and Missing for a metric without samples."""
    match quantity:
        case Measured():
            return _of_measure(quantity, record, view)
        case Recent():
            return cast("Measurement", quantity.found)
        case Computed():
            operands = [measurement_of(each, record, view) for each in quantity.operands]
            return computed(quantity.symbol, operands)
    return Measurement(quantity, "", 1)


def _of_measure(quantity: Measured, record: RunRecord, view: OverloadCorrection) -> Measurement:
    runs = runs_of(quantity, record)
    if quantity.metric is not None:
        found = _of_metric(quantity, quantity.metric, runs)
    else:
        found = of_operations(quantity, runs, view, operations_of(quantity, runs))
    if quantity.nodes is not None:
        found = _with_unplaced_errors(found, quantity, runs, view)
    last = quantity.window.last if quantity.window else None
    if isinstance(last, Time) and last.origin + last.seconds > runs.record.progress.now + _SLACK:
        reason = f"the window {quantity.window} had not ended; lengthen the run, or check it later"
        return no_measurement(found.unit, reason)
    if runs.judged_until == -inf:
        return found
    left_out = f"without the runs that were judged at {runs.judged_until:.1f} s"
    if runs.judged_until == quantity.part_since:
        left_out = "without the runs before this part"
    return replace(found, note=", ".join(filter(None, (found.note, left_out))))


def operations_of(wanted: Measured, runs: MeasuredRuns) -> History:
    history = runs.history if wanted.on is None else runs.history.of_workload(wanted.on.name)
    nodes = wanted.nodes
    return history if nodes is None else History(list(at_nodes(history, nodes)))


def _with_unplaced_errors(
    found: Measurement, wanted: Measured, runs: MeasuredRuns, view: OverloadCorrection
) -> Measurement:
    """Widen a measure of some nodes by the unserved operations whose node is not known."""
    nodes, sent = wanted.nodes or (), operations_of(replace(wanted, nodes=None), runs)
    if all(each.node is not None or each.served for each in sent):
        return found
    unplaced = (each for each in sent if each.node is None and not each.served)
    possible = sorted([*at_nodes(sent, nodes), *unplaced], key=attrgetter("index"))
    other = of_operations(wanted, runs, view, History(possible))
    reason = "some requests that were not served may have been meant for these nodes"
    return found if other.value is None else found.widened(other.interval, reason)


def of_operations(
    wanted: Measured, runs: MeasuredRuns, view: OverloadCorrection, history: History
) -> Measurement:
    row, record = MEASURES_BY_LABEL[wanted.name], runs.record
    # Node resources are measured over the whole run, and a load only while it was running.
    load = timeline_of(wanted.workload, runs, of=wanted.of, until_heal=row.of_outages)
    if wanted.name == "recovery":
        load = replace(load, links=record.links)
    return measure(
        wanted.name,
        view.history(history),
        runs.timeline() if wanted.of_nodes else view.timeline(load),
        of=wanted.of,
        stat=wanted.stat,
        window=wanted.window,
        readings=wanted.readings,
        shared=view.history(shared_history(wanted.on, record))
        if row.needs_shared_history
        else None,
        shards=record.shards if row.of_outages else None,
        most_shards=record.most_shards,
    )


def _of_metric(wanted: Measured, metric: MetricSamples, runs: MeasuredRuns) -> Measurement:
    spans = runs.timeline().intervals(wanted.window or Window())
    found = of_metric(metric.name, wanted.stat or "", metric.scraped, spans)
    for node, failures in metric.failures.items():
        if found.value is not None and (reason := _unread(node, failures, spans, runs.record)):
            # Missing samples can only raise an increase or a maximum, or lower a minimum.
            low = found.value if wanted.stat in ("increase", "max") else -inf
            found = found.widened(Bounds(low, found.value if wanted.stat == "min" else inf), reason)
    return found


def _unread(
    node: str, failures: Sequence[tuple[float, str]], spans: Intervals, record: RunRecord
) -> str:
    """Return why the end of a window is unknown, if a healthy node stopped responding."""
    whole = record.whole_run()
    disturbed = replace(whole, faults=[e for e in whole.faults if node in e.targets]).disturbed
    failed = [
        (at, why) for at, why in failures if spans.contains(at) and not disturbed.contains(at)
    ]
    if len(failed) < 2:
        return ""
    return (
        f"the metrics of {node} could not be read from {failed[0][0]:.3f} s on "
        f"({failed[-1][1]}); check `metrics` of its service, or wait until it is ready"
    )
