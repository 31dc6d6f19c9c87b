"""Growth of node memory and open files, estimated from readings taken during the load.

Growth is the slope of the least-squares line through a node's readings, multiplied by the length of
the window. Two end points would not suffice, because memory fluctuates with every garbage
collection. The slope has a 95 % confidence interval from Student's t. Neighbouring readings are
correlated, so n readings count as n(1 - r)/(1 + r) independent ones, where r is the lag-1
autocorrelation of the residuals (Bartlett 1935).

A process that warms up grows in steps, so its line fits badly and its interval is wide. It cannot
have grown by more than the range of its readings, which limits the interval on both sides.
A leak that begins late fits badly too, but goes on. The growth is therefore at least the height of
a climb that lasts until the last reading.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from itertools import pairwise
from math import inf, sqrt

from planc_runtime.checkers.measures.measurement import Measurement, no_measurement
from planc_runtime.checkers.measures.registry import MeasureInput, Reading, per_window
from planc_runtime.history import Intervals

_MIN_READINGS = 5
_Z = 1.959963984540054
"""Quantile of the normal distribution for a two-sided interval of 95 %."""


@dataclass(frozen=True, slots=True)
class Slope:
    """A slope per second, with its confidence interval."""

    value: float
    low: float
    high: float


@per_window("memory growth")
def _memory_growth(inputs: MeasureInput) -> Measurement:
    return growth(inputs.readings, inputs.spans, "bytes")


@per_window("open files growth")
def _open_files_growth(inputs: MeasureInput) -> Measurement:
    return growth(inputs.readings, inputs.spans, "files")


@per_window("open files")
def _open_files(inputs: MeasureInput) -> Measurement:
    return highest(inputs.readings, inputs.spans, "files")


def growth(
    readings: Mapping[str, Sequence[Reading]], spans: Intervals, unit: str = "bytes"
) -> Measurement:
    """Measure the greatest growth of any node over the window.

    There is no value if a node has fewer than five readings in the window.
    """
    slopes: dict[str, Slope] = {}
    bounds: dict[str, tuple[float, float]] = {}
    count, length = 0, spans.duration
    for node, series in readings.items():
        inside = [(moment, value) for moment, value in series if spans.contains(moment)]
        if len(inside) < _MIN_READINGS:
            reason = f"{node} was read {len(inside)} times, but {_MIN_READINGS} readings are needed"
            return no_measurement(unit, reason, len(inside))
        slopes[node] = slope_between(inside)
        bounds[node] = _rise(slopes[node], inside, length)
        count += len(inside)
    if not slopes:
        return no_measurement(unit, "no node was read")
    evidence = [_line(node, found, unit) for node, found in sorted(slopes.items())]
    steepest = max(slopes.values(), key=lambda found: found.value)
    data = {
        "slopes": {node: found.value for node, found in slopes.items()},
        "intervals": {node: [found.low, found.high] for node, found in slopes.items()},
    }
    each = {node: found.value * length for node, found in slopes.items()}
    reason = "the readings do not follow a line; measure for longer, or after a warm-up"
    return Measurement(steepest.value * length, unit, count, evidence, reason, data, each, bounds)


def _rise(found: Slope, readings: Sequence[Reading], length: float) -> tuple[float, float]:
    """Return the interval of the rise over a window of some length."""
    values = [value for _, value in readings]
    covered = readings[-1][0] - readings[0][0]
    spread = (max(values) - min(values)) / covered if covered > 0 else inf
    limit = max(spread, abs(found.value))
    low = max(found.low, -limit)
    if (lasting := _final_climb(values)) > 0:
        low = max(low, min(lasting / length, found.value))
    return low * length, min(found.high, limit) * length


def _final_climb(values: Sequence[float]) -> float:
    """Return by how much a long rise that lasts until the end exceeds everything before it."""
    start = len(values) - 1
    while start and values[start - 1] < values[start]:
        start -= 1
    is_long = len(values) - start >= _MIN_READINGS
    return values[-1] - max(values[: start + 1]) if is_long else 0.0


def _line(node: str, found: Slope, unit: str) -> str:
    between = f"95 % interval {found.low:+,.4g} to {found.high:+,.4g}"
    return f"{node}: {found.value:+,.4g} {unit}/s ({between})"


def highest(readings: Mapping[str, Sequence[Reading]], spans: Intervals, unit: str) -> Measurement:
    """Measure the highest reading of any node."""
    values = [
        (value, node, moment)
        for node, series in readings.items()
        for moment, value in series
        if spans.contains(moment)
    ]
    if not values:
        return no_measurement(unit, "no node was read")
    value, node, moment = max(values)
    return Measurement(value, unit, len(values), [f"{node} at {moment:.3f} s: {value:,.0f} {unit}"])


def slope(readings: Sequence[Reading]) -> float:
    """Return the least-squares slope per second, or zero if all readings have the same time."""
    mean_time = sum(moment for moment, _ in readings) / len(readings)
    mean_value = sum(value for _, value in readings) / len(readings)
    spread = sum((moment - mean_time) ** 2 for moment, _ in readings)
    if spread == 0:
        return 0.0
    return sum((m - mean_time) * (v - mean_value) for m, v in readings) / spread


def slope_between(readings: Sequence[Reading]) -> Slope:
    """Return the slope with its 95 % interval, widened for autocorrelation."""
    value, count = slope(readings), len(readings)
    mean_time = sum(moment for moment, _ in readings) / count
    mean_value = sum(value for _, value in readings) / count
    spread = sum((moment - mean_time) ** 2 for moment, _ in readings)
    residuals = [v - mean_value - value * (m - mean_time) for m, v in readings]
    squares = sum(residual * residual for residual in residuals)
    if squares <= 1e-24 * (1 + mean_value * mean_value) * count or spread == 0:
        return Slope(value, value, value)
    correlation = sum(a * b for a, b in pairwise(residuals)) / squares
    correlation = min(max(correlation, 0.0), 0.99)
    independent = count * (1 - correlation) / (1 + correlation)
    if independent <= 3:
        return Slope(value, -inf, inf)
    error = sqrt(squares / (count - 2) / spread * (count / independent))
    margin = student(independent - 2) * error
    return Slope(value, value - margin, value + margin)


def student(freedom: float) -> float:
    """Return Student's t for a two-sided 95 % interval, by its expansion about the normal quantile.

    The relative error is below 1/1000 from five degrees of freedom, and below 1/30 from two (Fisher
    and Cornish 1960).
    """
    z = _Z
    terms = (
        (z**3 + z) / 4,
        (5 * z**5 + 16 * z**3 + 3 * z) / 96,
        (3 * z**7 + 19 * z**5 + 17 * z**3 - 15 * z) / 384,
        (79 * z**9 + 776 * z**7 + 1482 * z**5 - 1920 * z**3 - 945 * z) / 92160,
    )
    return z + sum(term / freedom ** (power + 1) for power, term in enumerate(terms))
