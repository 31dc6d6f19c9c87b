"""The value of a quantity: an interval that is computed from the record alone.

A check computes its quantities several times, on views of the run without a busy host's delays or
without an excuse. So a quantity reads operations and times only through its `view`.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from math import inf

from planc_runtime.checkers.measures import Measurement, measure
from planc_runtime.checkers.measures.interval_comparison import Bounds
from planc_runtime.checkers.measures.prometheus import of_metric
from planc_runtime.engine.judge.measured_runs import runs_of
from planc_runtime.engine.judge.overload_correction import OverloadCorrection
from planc_runtime.engine.judge.selection import MeasuredRuns, shared_history, timeline_of
from planc_runtime.engine.record.claims import Measured, MetricSamples, Quantity
from planc_runtime.engine.record.run_record import RunRecord
from planc_runtime.history import History
from planc_runtime.history.windows import Intervals, Window
from planc_vocabulary.measures import MEASURES_BY_LABEL


def measurement_of(quantity: Quantity, record: RunRecord, view: OverloadCorrection) -> Measurement:
    """Raises KeyError for a mark that was never set, and Missing for a metric without samples."""
    if not isinstance(quantity, Measured):
        return Measurement(quantity, "", 1)
    runs = runs_of(quantity, record)
    if quantity.metric is not None:
        found = _of_metric(quantity, quantity.metric, runs)
    else:
        found = of_operations(quantity, runs, view, operations_of(quantity, runs))
    if runs.judged_until == -inf:
        return found
    left_out = f"without the runs that were judged at {runs.judged_until:.1f} s"
    if runs.judged_until == quantity.part_since:
        left_out = "without the runs before this part"
    return replace(found, note=", ".join(filter(None, (found.note, left_out))))


def operations_of(wanted: Measured, runs: MeasuredRuns) -> History:
    return runs.history if wanted.on is None else runs.history.of_workload(wanted.on.name)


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
