"""Aggregation of scraped Prometheus metrics over a time window: increase, rate, maximum, minimum
and mean.

The engine scrapes each node repeatedly during a scenario. Counters are cumulative, so nothing is
lost between two scrapes, but they reset when the process restarts. As in Prometheus, a decrease is
treated as a reset, and the new value counts in full. A value that is no lower after a restart may
have been restored or counted again, so the increase is an interval. A series that appears between
scrapes, such as `errors_total{code="500"}`, has risen from zero. A series that disappears and
returns continues from its last value, unless the node was restarted. NaN is not an observation. A
failed scrape is a gap and never a zero: `increase` spans it, and `rate` excludes its time.

Nothing is extrapolated. A window begins with the scrape that is nearest to its start, and ends with
the first at or after its end. The engine scrapes at every run, fault and mark, so the error is at
most the duration of one scrape. After a gap, the last scrape before the edge is used instead.
"""

import math
from collections.abc import Mapping
from dataclasses import replace
from itertools import pairwise

from planc_runtime.checkers.measures.measurement import Measurement, no_measurement
from planc_runtime.checkers.operation_formatting import plural, seconds
from planc_runtime.history import Intervals
from planc_runtime.history.scraped_metric import ScrapedMetric
from planc_runtime.interfaces.unit_formatting import show

_OF_COUNTERS = ("increase", "rate")
STATS = (*_OF_COUNTERS, "max", "min", "mean")
_MAX_POINTS = 500
"""The maximum number of points per node that a verdict stores for the chart."""
_MAX_STEPS = 3
_JUST_READ = 0.1
"""The seconds before the end of a process within which a scrape counts as its last word."""
_UNREAD = (
    "the counter of {} was not read in the last {:.1f} s of its process; measure each side of that "
    "exit between two marks, or give `metrics` an `every` of 50ms"
)
_MAY_BE_RESET = (
    "the counter was no lower after a restart, so it was either restored or reset; measure each "
    "side of the restart between two marks"
)


def of_metric(
    name: str, stat: str, nodes: Mapping[str, ScrapedMetric], spans: Intervals
) -> Measurement:
    """Measure one of STATS per node, in the metric's base unit. The value is the greatest of them.

    A node without a scrape in the window is excluded and named in the evidence. Raises ValueError
    for an unknown statistic.
    """
    unit = unit_of(name, stat)
    if stat in _OF_COUNTERS and any(scraped.is_infinite for scraped in nodes.values()):
        return no_measurement(unit, f"{name} was infinite, so it has no {stat}: use `max` or `min`")
    found: dict[str, float] = {}
    lines: list[str] = []
    for node, scraped in nodes.items():
        value = None if scraped.is_nan else _value(stat, scraped, spans)
        if value is None:
            lines.append(f"{node}: no reading in this part of the run")
            continue
        found[node] = value
        lines.append(f"{node}: {show(value, unit)}{_describe_increases(stat, scraped, spans)}")
    count = sum(len(scraped.inside(spans)) for scraped in nodes.values())
    if not found and any(scraped.is_nan for scraped in nodes.values()):
        return no_measurement(
            unit, f"{name} was always NaN: make the service observe a value first"
        )
    if not found:
        return no_measurement(unit, f"no node could be read in this part of the run: {name}", count)
    data = {
        "metric": name,
        "stat": stat,
        "nodes": found,
        "series": {node: _downsample(scraped) for node, scraped in nodes.items()},
    }
    measured = Measurement(max(found.values()), unit, count, lines, data=data, each=found)
    return _across_restarts(measured, stat, nodes, spans) if stat in _OF_COUNTERS else measured


def _across_restarts(
    measured: Measurement, stat: str, nodes: Mapping[str, ScrapedMetric], spans: Intervals
) -> Measurement:
    """Add to the measurement of a counter what its restarts leave unknown."""
    bounds, reason = {}, ""
    for node, value in measured.each.items():
        scraped = nodes[node]
        steps = (at for start, end in spans.spans for at, _ in scraped.steps(start, end))
        gaps = (gone - read for read, gone in scraped.endings if spans.touches(read, gone))
        if (unread := max(gaps, default=0.0)) > _JUST_READ:
            bounds[node], reason = (value, math.inf), _UNREAD.format(node, unread)
        elif carried := sum(map(scraped.carried_over, steps)):
            seconds_measured = spans.duration if stat == "rate" and spans.duration else 1.0
            bounds[node] = value, value + carried / seconds_measured
            reason = reason or _MAY_BE_RESET
    return replace(measured, bounds=bounds, reason=reason)


def _value(stat: str, scraped: ScrapedMetric, spans: Intervals) -> float | None:
    match stat:
        case "increase":
            steps = [rise for a, b in spans.spans for _, rise in scraped.steps(a, b)]
            return sum(steps) if steps else None
        case "rate":
            return _rate(scraped, spans)
    values = [value for _, value in scraped.inside(spans)]
    if not values:
        return None
    match stat:
        case "max":
            return max(values)
        case "min":
            return min(values)
        case "mean":
            return sum(values) / len(values)
    raise ValueError(f"a metric has no statistic {stat!r}; the statistics are {', '.join(STATS)}")


def _rate(scraped: ScrapedMetric, spans: Intervals) -> float | None:
    rise = length = 0.0
    for start, end in spans.spans:
        for at, increase in scraped.steps(start, end):
            if at not in scraped.behind_gap:
                rise += increase
                length += scraped.moments[at] - scraped.moments[at - 1]
    return rise / length if length > 0 else None


def _describe_increases(stat: str, scraped: ScrapedMetric, spans: Intervals) -> str:
    """Describe the largest increases of a counter."""
    if stat != "increase":
        return ""
    rises = [(rise, at) for a, b in spans.spans for at, rise in scraped.steps(a, b) if rise > 0]
    largest = sorted(rises, key=lambda found: (-found[0], found[1]))[:_MAX_STEPS]
    steps = ", ".join(f"{rise:g} up to {seconds(scraped.moments[at])} s" for rise, at in largest)
    more = (
        f" and {plural(len(rises) - _MAX_STEPS, 'smaller step')}" if len(rises) > _MAX_STEPS else ""
    )
    return f" ({steps}{more})" if steps else ""


def _downsample(scraped: ScrapedMetric) -> list[list[float | None]]:
    """Return evenly thinned [time, value] points for a chart, with None in the middle of a gap."""
    points: list[list[float | None]] = []
    edges = [None, *scraped.moments]
    for at, (before, moment) in enumerate(pairwise(edges)):
        if at in scraped.behind_gap and before is not None and moment is not None:
            points.append([round((before + moment) / 2, 6), None])
        total = scraped.total(at)
        points.append([moment, None if total is None or math.isinf(total) else total])
    step = -(-len(points) // _MAX_POINTS) or 1
    return points[::step]


def unit_of(name: str, stat: str) -> str:
    """Return the unit from the suffix of a metric's name, following the Prometheus convention."""
    base = name.removesuffix("_total").rpartition("_")[2]
    unit = {"bytes": "bytes", "seconds": "s", "ratio": "ratio"}.get(base, "")
    if stat != "rate":
        return unit
    return {"bytes": "bytes/s", "s": "ratio", "": "/s"}.get(unit, unit)
