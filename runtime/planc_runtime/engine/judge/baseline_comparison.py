"""Performance regression check that compares a measurement with its fault-free or stored baseline.

The baseline is the part of the same run before the first fault, or before the first mark if the
window is between two marks and there are no faults. It thus shares the host, the time and the
processes with the measured part. If the run has no such part, stored runs from this host are used.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import partial
from math import inf

from planc_runtime.checkers.measures import Measurement, counted, sampled
from planc_runtime.checkers.measures.baseline_comparison import (
    Answer,
    Ratio,
    block_length,
    compare,
    fits,
    times,
    widened,
)
from planc_runtime.checkers.measures.interval_comparison import Bounds
from planc_runtime.checkers.measures.registry import Part
from planc_runtime.checkers.measures.sample_filtering_and_reclassification import (
    DOUBTFUL_REFUSALS,
    without_doubtful_refusals,
)
from planc_runtime.checkers.measures.time_slice_metrics import (
    intervals,
    least_operations,
    measure_part,
    supports_blocks,
    values,
)
from planc_runtime.engine.judge.measured_runs import runs_of
from planc_runtime.engine.judge.measures import judged
from planc_runtime.engine.judge.needs import KeptBaseline, StoredBaseline, require
from planc_runtime.engine.judge.overload_correction import OverloadCorrection
from planc_runtime.engine.judge.quantities import operations_of
from planc_runtime.engine.judge.selection import MeasuredRuns, no_mark, timeline_of
from planc_runtime.engine.record.claims import Measured, NoRegression
from planc_runtime.engine.record.entries import BaselineRuns
from planc_runtime.engine.record.run_record import RunRecord
from planc_runtime.history.http_not_found import with_absences
from planc_runtime.history.operation import Operation
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.history.windows import NO_RESPONSE, Intervals, Timeline, Window, WindowKind
from planc_runtime.interfaces.unit_formatting import show
from planc_vocabulary.measures import MEASURES_BY_LABEL

NEEDED = 3
"""The number of runs in a baseline."""
RESULT = {
    Answer.NO_WORSE: Result.PASSED,
    Answer.WORSE: Result.FAILED,
    Answer.UNKNOWN: Result.INCONCLUSIVE,
}


@dataclass(frozen=True, slots=True)
class Comparison:
    measure: Measured
    by: float
    """The fraction by which the measure may be worse."""

    @property
    def higher_is_better(self) -> bool:
        return MEASURES_BY_LABEL[self.measure.name].better == "higher"

    @property
    def wanted(self) -> str:
        if self.higher_is_better:
            return f">= {times(1 - self.by)} the baseline"
        return f"<= {times(1 + self.by)} the baseline"

    def blocks(self, part: Part, length: float) -> list[float]:
        return values(self.measure.name, self.measure.stat, part, length)

    def intervals(self, part: Part, length: float) -> list[Bounds]:
        return intervals(self.measure.name, self.measure.stat, part, length)

    def whole(self, part: Part) -> Measurement:
        return measure_part(self.measure.name, part, self.measure.stat)

    @property
    def min_operations(self) -> int:
        return least_operations(self.measure.name, self.measure.stat)


def judge_regression(claim: NoRegression, record: RunRecord) -> Verdict:
    return judged(partial(_not_slower, claim, record), [claim.measure], record, claim.name)


def _not_slower(claim: NoRegression, record: RunRecord, view: OverloadCorrection) -> Verdict:
    """Compare a part of the run with its baseline, block by block."""
    measure, whole = claim.measure, MeasuredRuns.of(record)
    comparison, window = Comparison(measure, claim.by), measure.window or Window()
    if not supports_blocks(measure.name):
        reason = f"a run has one {measure.name}: there is nothing to compare it with block by block"
        return Verdict(Result.INCONCLUSIVE, reason, comparison.wanted)
    history = view.history(operations_of(measure, whole))
    timeline = view.timeline(timeline_of(measure.workload, whole))
    operations = counted(measure.name, with_absences(history.operations), measure.of)
    try:
        before, after = parts(comparison, operations, timeline, window)
    except KeyError as missing:
        return Verdict(Result.INCONCLUSIVE, no_mark(missing), comparison.wanted)
    # A stored baseline has all the runs of its scenario, and is compared with all of them.
    if before is not None and (runs := runs_of(measure, record)) != whole:
        since = view.timeline(runs.span()).start
        unjudged = [each for each in after.operations if each.intended >= since]
        after = Part(unjudged, after.spans.within(since, inf))
    caveat = _inconclusive_reason(before, after, operations, timeline, window)
    if before is None:
        verdict = _against_stored_runs(claim, record, after, caveat)
    else:
        verdict = within_one_run(comparison, before, after)
    if caveat and verdict.result is Result.PASSED:
        text = f"{verdict.measured}, but {caveat}"
        return replace(verdict, result=Result.INCONCLUSIVE, measured=text)
    return verdict


def _against_stored_runs(
    claim: NoRegression, record: RunRecord, after: Part, caveat: str
) -> Verdict:
    comparison = Comparison(claim.measure, claim.by)
    runs = require(record, StoredBaseline(claim.number, claim.name))
    sizing = block_length([after.size], comparison.min_operations)
    length = runs.length if runs.values else sizing.length
    if sizing.reason or not fits(length, sizing.length):
        reason = sizing.reason or "the baseline's blocks hold too few operations for this measure"
        return Verdict(Result.INCONCLUSIVE, f"inconclusive: {reason}", comparison.wanted)
    current_values = comparison.blocks(after, length)
    bounds = comparison.intervals(after, length)
    if not current_values:
        return Verdict(Result.INCONCLUSIVE, "no block could be measured", comparison.wanted)
    if len(runs.values) < NEEDED:
        if caveat or not all(each.is_exact for each in bounds):
            why = caveat or comparison.whole(after).reason or "some requests were not served"
            reason = f"this run is not kept as a baseline, because {why}"
            return Verdict(Result.INCONCLUSIVE, reason, comparison.wanted)
        with_this = BaselineRuns(length, (*runs.values, tuple(current_values)))
        where = require(record, KeptBaseline(claim.number, claim.name, with_this))
        return _incomplete(comparison, after, where, len(with_this.values))
    ratios = [
        widened(
            compare(baseline_values, current_values),
            [*map(Bounds.exactly, baseline_values)],
            bounds,
        )
        for baseline_values in runs.values
    ]
    answers = {
        each.answer(comparison.by, higher_is_better=comparison.higher_is_better) for each in ratios
    }
    # Runs vary more than the blocks of one run do, so all stored runs must agree.
    if len(answers) == 1:
        nearest = min(ratios, key=lambda each: abs(each.value - 1))
    else:
        low, high = min(each.low for each in ratios), max(each.high for each in ratios)
        nearest = Ratio(sorted(each.value for each in ratios)[len(ratios) // 2], low, high)
    baseline_values = runs.values[ratios.index(nearest)] if nearest in ratios else runs.values[0]
    baseline = f"that of each of {len(runs.values)} runs stored on this host"
    return _verdict(comparison, after, nearest, baseline, (baseline_values, current_values), length)


def _inconclusive_reason(
    before: Part | None,
    after: Part,
    operations: Sequence[Operation],
    timeline: Timeline,
    window: Window,
) -> str:
    """Return why two parts may look alike although the service did no work in them."""
    if any(not any(o.served for o in part.operations) for part in (before or after, after)):
        return "nothing was served in one of the two parts; check the client and the service"
    if timeline.lacks_responses(operations, window):
        return NO_RESPONSE.format(window)
    return "" if without_doubtful_refusals(operations, timeline) is None else DOUBTFUL_REFUSALS


def parts(
    comparison: Comparison, operations: list[Operation], timeline: Timeline, window: Window
) -> tuple[Part | None, Part]:
    """Return the baseline, or None if the run has none, and the part to compare with it.

    The two parts never share an operation. Raises KeyError for a mark that was never set.
    """
    chosen, _ = sampled(comparison.measure.name, operations, timeline, window)
    spans = timeline.intervals(window)
    baseline_end = min((fault.start for fault in timeline.faults), default=inf)
    if not timeline.faults and window.kind is WindowKind.BETWEEN:
        baseline_end = timeline.ends_of(window)[0] if window.first is not None else inf
    rest = spans.within(baseline_end, inf) if baseline_end < inf else Intervals()
    if window.kind is WindowKind.BEFORE_FAULTS or rest.duration <= 0:
        return None, Part(chosen, spans)
    before = [o for o in operations if _ended(o, timeline) < baseline_end]
    after = [o for o in chosen if _ended(o, timeline) >= baseline_end]
    return Part(before, Intervals(((timeline.start, baseline_end),))), Part(after, rest)


def _ended(operation: Operation, timeline: Timeline) -> float:
    return timeline.end if operation.completed is None else operation.completed


def within_one_run(comparison: Comparison, before: Part, after: Part) -> Verdict:
    sizing = block_length([before.size, after.size], comparison.min_operations)
    if sizing.reason:
        return Verdict(Result.INCONCLUSIVE, f"inconclusive: {sizing.reason}", comparison.wanted)
    baseline_values, current_values = (
        comparison.blocks(before, sizing.length),
        comparison.blocks(after, sizing.length),
    )
    if not baseline_values or not current_values:
        reason = "inconclusive: no block of one of the two parts could be measured"
        return Verdict(Result.INCONCLUSIVE, reason, comparison.wanted)
    baseline = f"the {comparison.whole(before).text} before"
    bounds = (comparison.intervals(part, sizing.length) for part in (before, after))
    ratio = widened(compare(baseline_values, current_values), *bounds)
    return _verdict(
        comparison, after, ratio, baseline, (baseline_values, current_values), sizing.length
    )


def _verdict(
    comparison: Comparison,
    after: Part,
    ratio: Ratio,
    baseline: str,
    blocks: tuple[Sequence[float], Sequence[float]],
    length: float,
) -> Verdict:
    answer = ratio.answer(comparison.by, higher_is_better=comparison.higher_is_better)
    overall = comparison.whole(after)
    baseline_values, current_values = blocks
    counts = f"{len(current_values)} and {len(baseline_values)} blocks of {length:.3g} s"
    text = f"{comparison.measure.text} was {overall.text}, {ratio.text} {baseline}, by {counts}"
    if answer is Answer.UNKNOWN:
        text = "; ".join(filter(None, (f"inconclusive: {text}", overall.reason)))
    unit = overall.unit
    evidence = [
        f"{name}: {' '.join(show(value, unit) for value in sorted(series))}"
        for name, series in (("baseline", baseline_values), ("now", current_values))
    ]
    data = {
        "better": "higher" if comparison.higher_is_better else "lower",
        "value": overall.value,
        "unit": unit,
        "samples": overall.samples,
        "ratio": ratio.value,
        "interval": [ratio.low, ratio.high],
        "blocks": {
            "seconds": length,
            "baseline": list(baseline_values),
            "now": list(current_values),
        },
    }
    failed = answer is not Answer.NO_WORSE
    return Verdict(RESULT[answer], text, comparison.wanted, evidence if failed else (), data)


# --- comparison with stored runs


def _incomplete(comparison: Comparison, after: Part, where: str, count: int) -> Verdict:
    overall = comparison.whole(after)
    reason = (
        f"the baseline is incomplete: {comparison.measure.text} was {overall.text}; "
        f"this run is {where} (run {count} of {NEEDED})"
    )
    data = {"value": overall.value, "unit": overall.unit, "samples": overall.samples}
    return Verdict(Result.INCONCLUSIVE, reason, comparison.wanted, (), data)
