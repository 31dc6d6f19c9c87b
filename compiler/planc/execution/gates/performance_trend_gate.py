"""Quality gate that fails when a measured time or rate is significantly worse than in earlier
runs.
"""

import math
from collections.abc import Callable, Iterator, Sequence

from planc.execution.gates.threshold_checks import gate
from planc_runtime.results.percentages import percent
from planc_runtime.results.quality_gate_results import Gate, GateVerdict
from planc_runtime.results.trends import MeasureTrend
from planc_vocabulary.phrases import plural

_MORE_RUNS_HINT = (
    "9 runs with one backend and stretch are needed; keep reports/trends.sqlite between them"
)
_NO_MEASURE_HINT = "add an expectation on a time or a rate, such as `expect p99 latency < 250ms`"
_BASELINE_HINT = "if the change is intended, `planc run --new-baseline` makes it the new baseline"
_ALARM_FACTOR = 2
"""A multiple of the allowed regression. Of many measures, some exceed it slightly at random."""


def trend(trends: Sequence[MeasureTrend], share: float, error: str = "") -> Gate:
    """Fail if a measure is significantly worse than in earlier runs by more than `share`."""
    required = f"no measure worse than before by more than {percent(share)}"

    def inconclusive(measured: str, *details: str) -> Gate:
        return gate("trend", GateVerdict.INCONCLUSIVE, measured, required, details)

    compared = [each for each in trends if each.interval]
    if error:
        return inconclusive("earlier runs are not known", error)
    if not trends:
        return inconclusive("no time or rate was measured", _NO_MEASURE_HINT)
    if not compared:
        most = max(each.runs for each in trends)
        run_count = "1 run is" if most == 1 else f"{most} runs are"
        return inconclusive(f"{run_count} too few to compare", _MORE_RUNS_HINT)
    of_total = f"of {plural(len(compared), 'measure')}"
    new = [f"{_name(each)}: not checked, only {each.runs} of 9 runs are stored"
           for each in trends if not each.interval]  # fmt: skip
    more = f"; {len(new)} more with too few runs" if new else ""
    if worse := list(_lines(compared, lambda each: _is_worse(each, share) and not each.by_seed)):
        measured = f"{len(worse)} {of_total} worse{more}"
        return gate("trend", GateVerdict.FAILED, measured, required, [*worse, _BASELINE_HINT, *new])
    if suspect := list(_lines(compared, lambda each: _is_suspect(each, share))):
        measured = f"{len(suspect)} {of_total} may be worse, which is not certain{more}"
        return inconclusive(measured, *suspect, *new)
    if sudden := list(_sudden_regressions(compared, share)):
        measured = f"{len(sudden)} {of_total} worse in this run, which more runs must confirm{more}"
        return inconclusive(measured, *sudden, _BASELINE_HINT, *new)
    return gate(
        "trend", GateVerdict.PASSED, f"none {of_total} certainly worse{more}", required, new
    )


def _exceeds(measure: MeasureTrend, ratio: float, share: float) -> bool:
    return ratio < 1 - share if measure.better == "higher" else ratio > 1 + share


def _is_worse(measure: MeasureTrend, share: float) -> bool:
    """Return whether the whole confidence interval lies beyond the threshold."""
    if measure.interval is None:
        return False
    low, high = measure.interval
    best = high if measure.better == "higher" else low
    return best is not None and _exceeds(measure, best, share)


def _is_suspect(measure: MeasureTrend, share: float) -> bool:
    """Return whether a measure is far worse, or worse than ever in several consecutive runs."""
    in_a_row = _exceeds(measure, measure.lately or 1, share)
    return in_a_row or _is_worse(measure, share) or _is_alarming(measure, share)


def _is_alarming(measure: MeasureTrend, share: float) -> bool:
    ratio = math.inf if measure.ratio is None else measure.ratio
    if measure.better == "higher":
        return ratio * _ALARM_FACTOR <= 1 - share
    return ratio >= _ALARM_FACTOR * (1 + share)


def _lines(trends: Sequence[MeasureTrend], is_bad: Callable[[MeasureTrend], bool]) -> Iterator[str]:
    """Yield a line for each measure that is bad relative to the preceding or the first runs."""
    for measure in trends:
        if is_bad(measure):
            yield _line(measure, "before")
        elif measure.since_first is not None:
            since_first = measure.model_copy(update=dict(measure.since_first))
            if is_bad(since_first):
                yield _line(since_first, "in its first five runs")


def _sudden_regressions(trends: Sequence[MeasureTrend], share: float) -> Iterator[str]:
    """Yield the measures that regressed in this run. One run does not prove a regression, but it
    prevents a pass.
    """
    for measure in trends:
        if measure.before is None or measure.last == measure.before:
            continue
        ratio = measure.last / measure.before if measure.before else None
        this_run = measure.model_copy(update={"ratio": ratio, "change": "", "by_seed": False})
        jumped = measure.jump is not None and _exceeds(measure, measure.jump, share)
        if jumped or _is_alarming(this_run, share):
            yield f"{_line(this_run, 'before')} in this run"


def _line(measure: MeasureTrend, when: str) -> str:
    size = "far above" if measure.ratio is None else f"{measure.ratio:.3g} times"
    change = f", {measure.change}" if measure.change else ""
    seed = "; the seed may be the cause" if measure.by_seed else ""
    return f"{_name(measure)}: {size} what it was {when}{change}{seed}"


def _name(measure: MeasureTrend) -> str:
    title = f"{measure.title}: " if measure.title else ""
    return f"{measure.plan}: {title}{measure.text.removeprefix('expect ')}"
