"""Extraction of a run's measured values, keyed so that they can be compared across runs."""

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from functools import lru_cache
from math import isfinite
from statistics import median
from typing import Any, NamedTuple

from planc_host.output_folders import file_name
from planc_runtime.interfaces.text_conversion import scalar_text
from planc_runtime.report.model import PlanReport
from planc_runtime.results.detection_power import power_of
from planc_runtime.results.summary import ScenarioSummary
lazy from planc_runtime.interfaces.unit_formatting import show_literal

MAX_TIMES = 12
"""An expectation that is evaluated more often than this is reduced to the median of its values."""
_LIMIT = re.compile(r"\s*[<>]=?\s*\d[^\s)]*|(?<=than baseline) by \S+| \(#\d+\)$")
"""The parts of an expectation that do not identify its measure: the limit and the occurrence
number.
"""


@dataclass(frozen=True, slots=True)
class MeasuredValue:
    scenario: str
    """The folder name of the scenario's first repetition without a planted bug."""
    text: str
    unit: str
    value: float
    better: str = ""
    """"lower" or "higher", if the better direction is known."""
    title: str = ""
    """The scenario's title."""
    is_gated: bool = True
    """Whether the gate `trend` judges it. Power describes the test, and has its own gate."""


class Key(NamedTuple):
    scenario: str
    measure: str
    """The expectation without its limit, so that changing the limit keeps the earlier values."""
    unit: str
    times: int
    """The number of times that the scenario measured it."""
    place: int
    """The index of this occurrence."""


def measured_values(plan: PlanReport) -> list[MeasuredValue]:
    """Return the values that a run measured, using the median for a repeated scenario."""
    found: dict[tuple[str, str], list[MeasuredValue]] = {}
    for scenario in plan.scenarios:
        for each in _numbered(_measured(scenario.summary)):
            found.setdefault((each.scenario, each.text), []).append(each)
    return [_middle(group) for group in found.values()]


def keyed(found: Iterable[MeasuredValue]) -> dict[Key, MeasuredValue]:
    """Index the values of one run by key. They must be in the order of measurement."""
    groups: dict[tuple[str, str, str], list[MeasuredValue]] = {}
    for each in found:
        groups.setdefault((each.scenario, _measure(each.text), each.unit), []).append(each)
    return {
        Key(*name, len(group), place): each
        for name, group in groups.items()
        for place, each in enumerate(group)
    }


def name_of(summary: ScenarioSummary) -> str:
    return file_name(summary.test)


@lru_cache(maxsize=4096)
def _measure(text: str) -> str:
    return _LIMIT.sub("", text)


def _middle(group: list[MeasuredValue]) -> MeasuredValue:
    return replace(group[-1], value=median(each.value for each in group))


def _numbered(found: Iterable[MeasuredValue]) -> Iterator[MeasuredValue]:
    """Number the occurrences of expectations that have the same text."""
    found = list(found)
    times, seen = Counter(each.text for each in found), Counter[str]()
    for each in found:
        seen[each.text] += 1
        if times[each.text] <= MAX_TIMES:
            first = seen[each.text] == 1
            yield each if first else replace(each, text=f"{each.text} (#{seen[each.text]})")
        elif seen[each.text] == 1:
            yield _middle([other for other in found if other.text == each.text])


def _measured(summary: ScenarioSummary) -> Iterator[MeasuredValue]:
    name = name_of(summary)
    for text, data in _expectation_data(summary):
        value, unit = data.get("value"), data.get("unit")
        if isinstance(value, int | float) and isfinite(value) and isinstance(unit, str):
            yield MeasuredValue(
                name, text, unit, float(value), data.get("better") or "", summary.title
            )
        if power := power_of(data):
            text_of_power = f"power of {text.removeprefix('expect ')}"
            yield MeasuredValue(
                name, text_of_power, "ratio", power.share, "higher", summary.title, is_gated=False
            )


def _expectation_data(summary: ScenarioSummary) -> Iterator[tuple[str, Mapping[str, Any]]]:
    """Yield each expectation's text and data, including those of each value that a search tried."""
    for expectation in summary.expectations:
        data = expectation.data
        yield expectation.text, data
        if isinstance(tried := data.get("tried"), list):
            unit = data.get("unit")
            for each in tried:
                value = show_literal(each["value"], unit) if unit else scalar_text(each["value"])
                for nested in each["expectations"]:
                    yield f"{nested['text']} at {data['name']} {value}", nested["data"]
