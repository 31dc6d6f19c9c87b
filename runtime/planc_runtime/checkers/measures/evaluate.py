"""Entry point that computes a named performance metric over a time window of an operation
history.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace

from planc_runtime.checkers.measures.interval_comparison import Bounds
from planc_runtime.checkers.measures.measurement import Measurement, no_measurement
from planc_runtime.history import History, Operation, Timeline, Window
from planc_runtime.history.http_not_found import with_absences
from planc_runtime.history.operation_kinds import FLOW, REQUEST, kind_of
from planc_runtime.history.windows import NO_RESPONSE, WindowKind
from planc_vocabulary.measures import MEASURES_BY_LABEL, METRIC
lazy from planc_runtime.checkers.measures.registry import (
    MeasureInput,
    Part,
    Reading,
    implementations,
)
lazy from planc_runtime.checkers.measures.sample_filtering_and_reclassification import (
    DOUBTFUL_REFUSALS,
    in_window,
    with_first_answers,
    without_doubtful_refusals,
)
lazy from planc_runtime.checkers.measures.time_slice_metrics import measure_part
lazy from planc_runtime.checkers.shards import Shards

MEASURES = tuple(label for label in MEASURES_BY_LABEL if label != METRIC)
"""The names that `measure` accepts. Metrics have their own entry point, `of_metric`."""
_NAMES_BY_FORM = {row.form: label for label, row in MEASURES_BY_LABEL.items()}
_PER_NODE_MEASURE = "share of requests"
_COUNTS = frozenset(label for label, row in MEASURES_BY_LABEL.items() if row.counts_served)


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
    shards: Shards | None = None,
    most_shards: int = 1,
) -> Measurement:
    """Compute one of MEASURES over a window of the run.

    `of` names an operation or, for "share of requests", a node. `stat` is a statistic such as
    "p99", "mean" or "max". `readings` holds the samples of each node for a measure with a gauge.
    `shared` is the history together with other workloads' operations on the same keys. The engine's
    final reads never count. Raises ValueError for an unknown name or statistic, and KeyError for a
    mark that was never set.
    """
    name = _NAMES_BY_FORM.get(name, name)
    if name not in MEASURES:
        raise ValueError(f"there is no measure {name!r}; the measures are {', '.join(MEASURES)}")
    row, implementation = MEASURES_BY_LABEL[name], implementations()[name]
    window = window or Window()
    if not timeline.intervals(window).spans:
        return no_measurement(row.unit, f"the run has no part that is {window}")
    operations = [] if row.of_nodes else counted(name, with_absences(history.operations), of)
    inputs = MeasureInput(
        operations,
        timeline,
        window,
        of,
        stat or implementation.default_stat,
        readings or {},
        history if shared is None else shared,
        shards,
        most_shards,
    )
    found = _evaluate(name, inputs)
    is_plain_run = window.kind is WindowKind.ALL and not timeline.faults
    is_zero_rate = implementation.by_completion and found.value == 0
    if is_plain_run and is_zero_rate and any(o.succeeded for o in operations):
        return no_measurement(row.unit, "every operation outlasted the load; lengthen the run")
    if implementation.counts_refusals:
        found = _with_doubtful_refusals(name, inputs, found)
    if implementation.worst is not None and timeline.lacks_responses(operations, window):
        return found.widened(Bounds.exactly(implementation.worst), NO_RESPONSE.format(window))
    return found


def counted(name: str, operations: Iterable[Operation], of: str | None) -> list[Operation]:
    """Return the operations that a measure considers, which excludes the engine's final reads."""
    function = None if name == _PER_NODE_MEASURE else of
    # A flow and its requests are the same work, so only one of them counts unless it is named.
    # Staleness selects by itself those that the checkers see.
    counts_all = function or name == "staleness"
    left_out = "" if counts_all else FLOW if name == _PER_NODE_MEASURE else REQUEST
    chosen = [
        o
        for o in operations
        if (o.f != "final_read" or o.workload) and function in (None, o.f)
        if not o.extra or kind_of(o) != left_out
    ]
    return with_first_answers(chosen) if name in _COUNTS else chosen


def sampled(
    name: str, operations: list[Operation], timeline: Timeline, window: Window
) -> tuple[Sequence[Operation], str]:
    """Return the operations that a measure samples in a window, and a note on the excluded ones."""
    chosen = in_window(operations, timeline, window)
    sample_filter = implementations()[name].sample_filter
    return sample_filter(chosen, operations, timeline, window) if sample_filter else (chosen, "")


def better_when(name: str, unit: str) -> str | None:
    """Return the direction in which a measure's trend improves, "lower" or "higher", if known."""
    row = MEASURES_BY_LABEL[name]
    if row.better and row.has_trend:
        return row.better
    # The unit of a metric is known only after it has been scraped.
    return "lower" if name == METRIC and unit == "s" else None


def _evaluate(name: str, inputs: MeasureInput) -> Measurement:
    if (of_window := implementations()[name].of_window) is not None:
        return of_window(inputs)
    operations, timeline, window = inputs.operations, inputs.timeline, inputs.window
    chosen, note = sampled(name, operations, timeline, window)
    if not chosen and operations and timeline.lacks_responses(operations, window):
        return no_measurement(MEASURES_BY_LABEL[name].unit, NO_RESPONSE.format(window))
    return replace(measure_part(name, Part(chosen, inputs.spans), inputs.stat), note=note)


def _with_doubtful_refusals(name: str, inputs: MeasureInput, found: Measurement) -> Measurement:
    """Widen a measurement to the value that it has if the doubtful refusals are errors."""
    as_errors = without_doubtful_refusals(inputs.operations, inputs.timeline)
    if as_errors is None:
        return found
    other = _evaluate(name, replace(inputs, operations=as_errors))
    if other.value is None or found.value is None:
        return found
    found = replace(found, reason=found.reason if found.interval == other.interval else "")
    return found.widened(other.interval, DOUBTFUL_REFUSALS)
