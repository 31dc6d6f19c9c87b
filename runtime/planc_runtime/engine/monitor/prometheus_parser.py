"""Parser that extracts metric samples from the Prometheus text format.

The official parser is slow and a page may have thousands of samples, so it receives only the lines
of the requested metric.
"""

import math
import re
from collections.abc import Mapping

lazy from prometheus_client.parser import text_string_to_metric_families

_NAME = re.compile(r'\s*(?:([a-zA-Z_:][a-zA-Z0-9_:]*)|\{\s*"([^"\\]+)"\s*[,}])')
_NUMERIC_LABELS = frozenset({"le", "quantile"})
"""Labels whose values are numbers, which client libraries write in different ways."""
Labels = tuple[tuple[str, str], ...]
"""Sorted (name, value) pairs. A label with an empty value is the same as no label."""


class InvalidMetrics(Exception):
    """The lines of a metric, or a selector, are malformed."""


LabelValues = str | tuple[str | tuple[float, float], ...]
"""The value that a label must have, or several alternatives. A pair is a range of numbers."""


def series(
    page: str, name: str, labels: Mapping[str, LabelValues] | None = None
) -> dict[Labels, float]:
    """Return the samples of a metric that have all `labels`, keyed by their label sets.

    `name` is the sample name, such as `x_total`, `x_bucket` or `x_count`. Raises InvalidMetrics.
    """
    lines = [line for line in page.split("\n") if name in line and _name(line) == name]
    found: dict[Labels, float] = {}
    for sample_labels, value in _parsed(lines):
        if all(_matches(sample_labels, *wanted) for wanted in (labels or {}).items()):
            key = tuple(sorted(pair for pair in sample_labels.items() if pair[1]))
            found[key] = found.get(key, 0.0) + value
    return found


def _matches(labels: Mapping[str, str], name: str, wanted: LabelValues) -> bool:
    value = labels.get(name, "")
    if not isinstance(wanted, str):
        return any(
            _matches(labels, name, each) if isinstance(each, str) else is_between(value, *each)
            for each in wanted
        )
    if value == wanted or name not in _NUMERIC_LABELS:
        return value == wanted
    try:
        return float(value) == float(wanted)
    except ValueError:
        return False


def is_between(value: str, low: float = -math.inf, high: float = math.inf) -> bool:
    """Return whether the value of a label is a number in a range."""
    try:
        return low <= float(value) <= high
    except ValueError:
        return False


def label_names(page: str, name: str) -> set[str]:
    """Return the names of all labels that a metric has on a page. Raises InvalidMetrics."""
    return {label for labels in series(page, name) for label, _ in labels}


def has_metric(page: str, name: str) -> bool:
    """Return whether a page contains a metric, with any labels."""
    return any(_name(line) == name for line in page.split("\n"))


def selector(wanted: str) -> tuple[str, dict[str, str]]:
    """Parse a PromQL selector such as `name{label="value"}`. Raises InvalidMetrics."""
    name = _name(wanted)
    if not name:
        raise InvalidMetrics(f"{wanted!r} is not a metric name")
    if name == wanted.strip():
        return name, {}
    found = _parsed([f"{wanted.strip()} 0"])
    label_text = wanted.partition("{")[2].strip(" }")
    if len(found) != 1 or not wanted.strip().endswith("}") or (label_text and not found[0][0]):
        raise InvalidMetrics(f"{wanted!r} is not a metric name")
    return name, found[0][0]


def sample_sum(page: str, wanted: str) -> float | None:
    """Return the sum of the samples that match a selector, or None if there are none.

    NaN samples are ignored. Raises InvalidMetrics if all samples are NaN.
    """
    found = series(page, *selector(wanted)).values()
    numbers = [value for value in found if not math.isnan(value)]
    if found and not numbers:
        raise InvalidMetrics(f"{wanted} is NaN: it has no observation yet")
    return sum(numbers) if numbers else None


def _name(line: str) -> str:
    """Return the metric name of a sample line, or an empty string for any other line."""
    found = _NAME.match(line)
    return (found[1] or found[2]) if found else ""


def _parsed(lines: list[str]) -> list[tuple[dict[str, str], float]]:
    text = "".join(f"{line}\n" for line in lines)
    try:
        families = list(text_string_to_metric_families(text))
    except (ValueError, IndexError, KeyError) as error:
        raise InvalidMetrics(f"not in the Prometheus text format: {error}") from None
    return [(dict(s.labels), float(s.value)) for family in families for s in family.samples]
