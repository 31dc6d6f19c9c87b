"""Layout of a metric chart: one labelled line per node, with the faults shaded behind.

Labels identify the nodes, and only the node that violated the expectation has its own colour. A
line is interrupted where a node had no sample.
"""

import math
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from planc_runtime.history.verdict import Result
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.report.node_role_timeline import class_of
from planc_runtime.report.plain_text import format_value
from planc_runtime.results.fault_summary import FaultSummary
from planc_runtime.results.summary import ExpectationSummary

WIDTH, HEIGHT = 1000.0, 150.0
LEFT, RIGHT, TOP, BOTTOM = 92.0, 70.0, 12.0, 22.0
LABEL_SPACING = 13.0
"""The minimum vertical distance between two labels."""
TICKS = 8
"""The maximum number of ticks on the time axis, not counting the origin."""


@dataclass(frozen=True, slots=True)
class Curve:
    node: str
    path: str
    y: float
    label_y: float
    broke: bool
    title: str


@dataclass(frozen=True, slots=True)
class Shade:
    x: float
    width: float
    family: str
    title: str


@dataclass(frozen=True, slots=True)
class Chart:
    text: str
    measured: str
    failed: bool
    curves: Sequence[Curve]
    shades: Sequence[Shade]
    levels: Sequence[tuple[float, str]]
    times: Sequence[tuple[float, str]]
    width: float = WIDTH
    height: float = HEIGHT
    left: float = LEFT
    right: float = WIDTH - RIGHT
    bottom: float = HEIGHT - BOTTOM


def charts(
    expectations: Sequence[ExpectationSummary], faults: Sequence[FaultSummary], length: float
) -> list[Chart]:
    """Return a chart for each expectation on a metric."""
    return [found for each in expectations if (found := _chart(each, faults, length)) is not None]


def _chart(
    expectation: ExpectationSummary, faults: Sequence[FaultSummary], length: float
) -> Chart | None:
    data = expectation.data
    series = data.get("series")
    if not isinstance(series, Mapping) or not isinstance(data.get("metric"), str):
        return None
    readings = {str(node): list(_readings(points)) for node, points in series.items()}
    seen = [value for points in readings.values() for _, value in points if value is not None]
    if not seen or length <= 0:
        return None
    low, high = min(0.0, *seen), max(seen)
    high = high if high > low else low + 1.0
    failed = expectation.result is Result.FAILED
    # The chart shows the counter itself, even if the expectation is on its rate.
    unit = "" if data.get("stat") == "rate" else str(data.get("unit", ""))
    curves = [
        _curve(node, points, (low, high), length, failed and _is_violating_node(data, node), unit)
        for node, points in readings.items()
    ]
    return Chart(
        text=expectation.text,
        measured=expectation.measured,
        failed=failed,
        curves=_labelled(curves),
        shades=[
            _shade(fault, length) for fault in faults if fault.hold is InjectionStatus.INSTALLED
        ],
        levels=[(_y(level, low, high), format_value(level, unit)) for level in (low, high)],
        times=list(_times(length)),
    )


def _readings(points: Any) -> Iterator[tuple[float, float | None]]:
    if isinstance(points, list):
        for point in points:
            at, value = point
            yield float(at), None if value is None else float(value)


def _is_violating_node(data: Mapping[str, Any], node: str) -> bool:
    nodes = data.get("nodes")
    return isinstance(nodes, Mapping) and nodes.get(node) == data.get("value")


def _curve(
    node: str,
    points: Sequence[tuple[float, float | None]],
    span: tuple[float, float],
    length: float,
    broke: bool,
    unit: str,
) -> Curve:
    steps, drawing, y = [], False, HEIGHT - BOTTOM
    for at, value in points:
        if value is None:
            drawing = False
            continue
        y = _y(value, *span)
        steps.append(f"{'L' if drawing else 'M'}{_x(at, length):.1f},{y:.1f}")
        drawing = True
    known = [value for _, value in points if value is not None]
    value_range = (
        f"{format_value(min(known), unit)} to {format_value(max(known), unit)}"
        if known
        else "no samples"
    )
    return Curve(node, " ".join(steps), y, y, broke, f"{node}: {value_range}")


def _labelled(curves: Sequence[Curve]) -> list[Curve]:
    """Move overlapping labels apart."""
    placed: list[Curve] = []
    free = TOP
    for curve in sorted(curves, key=lambda each: each.y):
        y = max(curve.y, free)
        free = y + LABEL_SPACING
        placed.append(Curve(curve.node, curve.path, curve.y, y, curve.broke, curve.title))
    beyond = max(0.0, free - LABEL_SPACING - HEIGHT + 4)
    return [Curve(c.node, c.path, c.y, c.label_y - beyond, c.broke, c.title) for c in placed]


def _shade(fault: FaultSummary, length: float) -> Shade:
    end = length if fault.end is None else fault.end
    x = _x(fault.start, length)
    return Shade(x, max(_x(end, length) - x, 2.0), class_of(fault), fault.label)


def _times(length: float) -> Iterator[tuple[float, str]]:
    """Yield the x coordinates and labels of round times."""
    least = length / TICKS
    power = 10.0 ** math.floor(math.log10(least))
    step = next(n * power for n in (1, 2, 5, 10) if n * power >= least)
    for n in range(math.floor(length / step + 1e-9) + 1):
        yield _x(n * step, length), f"{n * step:g} s"


def _x(at: float, length: float) -> float:
    return LEFT + (WIDTH - LEFT - RIGHT) * min(max(at / length, 0.0), 1.0)


def _y(value: float, low: float, high: float) -> float:
    return TOP + (HEIGHT - TOP - BOTTOM) * (1 - (value - low) / (high - low))
