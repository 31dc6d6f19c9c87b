"""Layout of the sparklines on the report's index page, which show the verdicts and measurements of
earlier runs.
"""

import time
from collections.abc import Sequence
from dataclasses import dataclass

from planc_runtime.report.plain_text import format_value, seconds
from planc_runtime.report.trend_store import Run, Series, Trend
from planc_runtime.results.progress_messages import OK_VERDICTS

WIDTH, HEIGHT = 220.0, 34.0
LOW, HIGH = 10.0, 26.0
"""The bar heights for runs that passed and that did not, so that colour is not the only cue."""
STEP = 5.5
LINE_WIDTH, LINE_HEIGHT = 84.0, 22.0


@dataclass(frozen=True, slots=True)
class Mark:
    x: float
    y: float
    height: float
    verdict: str
    title: str


@dataclass(frozen=True, slots=True)
class Line:
    text: str
    scenario: str
    path: str
    end: tuple[float, float]
    last: str
    title: str


@dataclass(frozen=True, slots=True)
class Spark:
    width: float = 0.0
    marks: Sequence[Mark] = ()
    lines: Sequence[Line] = ()
    words: str = ""
    """The text alternative for screen readers."""


def spark(trend: Trend) -> Spark:
    """Lay out the sparklines of one plan. They are empty until there are two runs."""
    if len(trend.runs) < 2:
        return Spark()
    marks = [_mark(number, run) for number, run in enumerate(trend.runs)]
    passed = sum(run.verdict == "passed" for run in trend.runs)
    skipped = sum(run.verdict == "skipped" for run in trend.runs)
    words = f"{passed} of the last {len(trend.runs)} runs passed"
    words += f", {skipped} skipped" if skipped else ""
    lines = [line(series) for series in trend.series if len(series.points) > 1]
    return Spark(STEP * len(marks), marks, lines, words)


def when(at: float) -> str:
    return time.strftime("%Y-%m-%d %H:%M", time.localtime(at))


def _mark(number: int, run: Run) -> Mark:
    height = LOW if run.verdict in OK_VERDICTS else HIGH
    title = (
        f"{when(run.at)}: {run.verdict}, {run.passed} of {run.scenarios} passed or skipped, "
        f"{seconds(run.wall)}"
    )
    return Mark(number * STEP, HEIGHT - height, height, run.verdict, title)


def line(series: Series) -> Line:
    values = series.values
    low, high = min(values), max(values)
    span = (high - low) or abs(high) or 1.0
    across = LINE_WIDTH - 6

    def place(number: int, value: float) -> tuple[float, float]:
        share = (value - low) / span if high > low else 0.5
        return (
            3 + across * number / max(1, len(values) - 1),
            LINE_HEIGHT - 4 - share * (LINE_HEIGHT - 8),
        )

    points = [place(number, value) for number, value in enumerate(values)]
    path = "M" + " L".join(f"{x:.1f},{y:.1f}" for x, y in points)
    of = series.figure
    least, most, last = (format_value(value, of.unit) for value in (low, high, values[-1]))
    text = of.text.removeprefix("expect ")
    title = f"{of.title}: {text}: {len(values)} runs, from {least} to {most}"
    return Line(text, of.title, path, points[-1], last, title)
