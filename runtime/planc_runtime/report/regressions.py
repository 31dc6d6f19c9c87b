"""Detection of performance regressions in the measurements of successive runs.

Runs differ by noise, so the last five are compared with the earlier ones by the same test that `not
slower than baseline` applies to blocks. With few runs the result is inconclusive. The last five are
also compared with the first five. Otherwise a gradual regression would never be detected, and a
regressed value would become the norm after a few more runs.
"""

from collections.abc import Iterator, Mapping, Sequence
from math import isfinite
from statistics import median

from planc_runtime.checkers.measures.baseline_comparison import MIN_BLOCKS, compare
from planc_runtime.report.model import RunReport
from planc_runtime.report.plain_text import format_value
from planc_runtime.report.trend_store import RECENT, Point, Series, Trend
from planc_runtime.results.trends import Comparison, MeasureTrend

MIN_RUNS = RECENT + MIN_BLOCKS
"""The minimum number of runs for a comparison."""
_IN_A_ROW = 3


def measure_trends(run: RunReport, trends: Mapping[str, Trend]) -> Iterator[MeasureTrend]:
    """Yield the trend of each measure in this run that the gate `trend` judges."""
    for plan in run.current:
        for series in trends.get(plan.key, Trend()).series:
            if series.figure.is_gated and series.figure.better and series.points:
                yield measure_trend(plan.key, series)


def measure_trend(plan: str, series: Series) -> MeasureTrend:
    of, points = series.figure, _comparable(series.points)
    before, recent = points[:-RECENT], points[-RECENT:]
    return MeasureTrend(
        plan=plan,
        scenario=of.scenario,
        title=of.title,
        text=of.text,
        unit=of.unit,
        better=of.better,
        runs=len(points),
        now=median(point.value for point in recent),
        last=of.value,
        lately=_recent_ratio(before, recent, of.better) if len(points) >= MIN_RUNS else None,
        jump=_worst_step(points, of.better) if len(points) >= MIN_RUNS else None,
        since_first=_compare_points(series.first, recent, of.unit)
        if len(before) > RECENT
        else None,
        **dict(
            _compare_points(before, recent, of.unit) if len(points) >= MIN_RUNS else Comparison()
        ),
    )


def _recent_ratio(before: Sequence[Point], recent: Sequence[Point], better: str) -> float | None:
    best, worst = (max, min) if better == "higher" else (min, max)
    worst_earlier = worst(point.value for point in before)
    return (
        best(point.value for point in recent[-_IN_A_ROW:]) / worst_earlier
        if worst_earlier
        else None
    )


def _worst_step(points: Sequence[Point], better: str) -> float | None:
    """Return the worst step change among the newest runs, which are too few for the rank test.

    A step must persist until this run. It is measured from the worst earlier value, extended by the
    earlier spread, so that noise is not a step and a steady series shows every step.
    """
    best, worst = (max, min) if better == "higher" else (min, max)
    steps = []
    for newest in range(1, RECENT):
        earlier = [point.value for point in points[:-newest]][-2 * RECENT :]
        recent = best(point.value for point in points[-newest:])
        if min(earlier) > 0:
            steps.append(recent / worst(earlier) * best(earlier) / worst(earlier))
    return worst(steps, default=None)


def _comparable(points: Sequence[Point]) -> Sequence[Point]:
    """Exclude runs with other seeds if most recent runs used the same ones."""
    seeds = points[-1].seeds
    same = [point for point in points if point.seeds in (seeds, "")]
    is_rule = sum(point.seeds == seeds for point in points[-RECENT:]) > RECENT / 2
    return same if seeds and is_rule and len(same) >= MIN_RUNS else points


def _compare_points(before: Sequence[Point], recent: Sequence[Point], unit: str) -> Comparison:
    old, new = ([point.value for point in side] for side in (before, recent))
    ratio = compare(old, new)
    # One side has a single seed, and the other has too few seeds to show their variation.
    seeds = [{point.seeds for point in side} for side in (before, recent)]
    fewer, more = sorted(map(len, seeds))
    beyond = more >= MIN_BLOCKS and (max(old) < min(new) or max(new) < min(old))
    known = "" not in seeds[0] | seeds[1]
    return Comparison(
        before=median(old),
        ratio=ratio.value if isfinite(ratio.value) else None,
        interval=(ratio.low, ratio.high if isfinite(ratio.high) else None),
        change=f"from {format_value(median(old), unit)} to {format_value(median(new), unit)}",
        by_seed=known and fewer == 1 and seeds[0] != seeds[1] and not beyond,
    )
