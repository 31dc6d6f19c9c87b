"""Layout of the charts that show each measurement over successive runs."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from math import inf, isinf

from planc_runtime.checkers.measures.baseline_comparison import Answer, Ratio, times
from planc_runtime.report.plain_text import format_value
from planc_runtime.report.regressions import MIN_RUNS, measure_trend
from planc_runtime.report.sparklines import when
from planc_runtime.report.trend_store import RECENT, Series, Trend
from planc_runtime.results.trends import Comparison, MeasureTrend

LEFT, RIGHT, TOP, BOTTOM = 66.0, 354.0, 8.0, 88.0
MIN_CHANGE = 0.05
"""The smallest significant change that is labelled as better or worse."""
_ORDER = ("worse", "better", "")


@dataclass(frozen=True, slots=True)
class Dot:
    x: float
    y: float
    title: str
    recent: bool


@dataclass(frozen=True, slots=True)
class Curve:
    text: str
    scenario: str
    dots: Sequence[Dot]
    levels: Sequence[tuple[float, str]]
    """The y coordinates of the grid lines, with their labels."""
    before: float | None
    """The y coordinate of the median of the earlier runs."""
    span: tuple[str, str]
    """The end times of the first and the last run."""
    goes: str
    """"worse", "better", or an empty string."""
    sentences: Sequence[str]
    is_power: bool


def curves(plan: str, trend: Trend) -> list[Curve]:
    """Return a chart for each measure with at least two runs, regressions first."""
    found = [_curve(plan, series) for series in trend.series if len(series.points) > 1]
    return sorted(found, key=lambda curve: _ORDER.index(curve.goes))


def _curve(plan: str, series: Series) -> Curve:
    of, points = series.figure, series.points
    # The axis starts at zero, because scaling to the data's own range would magnify noise.
    low = min(0.0, *series.values)
    high = max(0.0, *series.values) or (0.0 if low else 1.0)

    def height(value: float) -> float:
        return round(BOTTOM - (BOTTOM - TOP) * (value - low) / (high - low), 1)

    dots = [
        Dot(
            round(LEFT + (RIGHT - LEFT) * number / (len(points) - 1), 1),
            height(point.value),
            f"{when(point.at)}: {format_value(point.value, of.unit)}",
            number >= len(points) - RECENT,
        )
        for number, point in enumerate(points)
    ]
    trend = measure_trend(plan, series) if of.better else None
    last = f"{format_value(points[-1].value, of.unit)} in the last of {len(points)} runs"
    return Curve(
        text=of.text.removeprefix("expect "),
        scenario=of.title,
        dots=dots,
        levels=[(height(value), format_value(value, of.unit)) for value in (low, high)],
        before=None if trend is None or trend.before is None else height(trend.before),
        span=(when(points[0].at), when(points[-1].at)),
        goes=_direction(trend) if trend else "",
        sentences=[f"{last}; {of.better} is better", *_sentences(trend)] if trend else [last],
        is_power=not of.is_gated,
    )


def _ratio(found: Comparison | None) -> Ratio | None:
    if found is None or found.interval is None:
        return None
    value, low, high = (inf if each is None else each for each in (found.ratio, *found.interval))
    return Ratio(value, low, high)


def _direction(trend: MeasureTrend) -> str:
    ratios = [ratio for each in (trend, trend.since_first)
              if each and not each.by_seed and (ratio := _ratio(each))]  # fmt: skip
    for direction, inverted in (("worse", False), ("better", True)):
        higher = (trend.better == "higher") != inverted
        if any(each.answer(MIN_CHANGE, higher_is_better=higher) is Answer.WORSE for each in ratios):
            return direction
    return ""


def _sentences(trend: MeasureTrend) -> Iterator[str]:
    if trend.interval is None:
        yield f"a comparison needs {MIN_RUNS} runs, and there are {trend.runs}"
    for found, others in ((trend, "the earlier ones"), (trend.since_first, "the first five")):
        if found is None or (ratio := _ratio(found)) is None:
            continue
        if ratio.low == ratio.high == 1:
            yield f"the last five are the same as {others}"
        elif isinf(ratio.value):
            yield f"the last five are far above {others}, {found.change}"
        else:
            seed = "; their seeds differ" if found.by_seed else ""
            comparison = f"{times(ratio.value)} {others} ({ratio.interval_text})"
            yield f"the last five are {comparison}, {found.change}{seed}"
