"""The numbers that one run of a plan measured, and by what each is known in another run."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from functools import lru_cache
from math import isfinite
from statistics import median
from typing import Any, NamedTuple

from planc_runtime.engine.scenario_folder import file_name
from planc_runtime.interfaces.text_conversion import scalar_text
from planc_runtime.interfaces.unit_formatting import show_literal
from planc_runtime.power import power_of
from planc_runtime.report.model import PlanReport
from planc_runtime.results.summary import ScenarioSummary

MOST_TIMES = 12
"""What a scenario measures more often is no list of measures but samples of one."""
_LIMIT = re.compile(r"\s*[<>]=?\s*\d[^\s)]*|(?<=than baseline) by \S+| \(#\d+\)$")
"""What may change in an expectation that still measures the same, and which time it is."""


@dataclass(frozen=True, slots=True)
class Figure:
    scenario: str
    """The folder's name of a first repetition without a planted bug."""
    text: str
    unit: str
    value: float
    better: str = ""
    """"lower" or "higher", where that is known."""
    title: str = ""
    """Of the scenario."""


class Key(NamedTuple):
    scenario: str
    measure: str
    """The expectation without its limit: who loosens one does not lose what was measured."""
    unit: str
    times: int
    """How often the scenario measured it."""
    place: int
    """Which of those times this is."""


def figures(plan: PlanReport) -> list[Figure]:
    """Return what a run measured; of a scenario that was repeated, the medians."""
    found: dict[tuple[str, str], list[Figure]] = {}
    for scenario in plan.scenarios:
        for each in _numbered(_measured(scenario.summary)):
            found.setdefault((each.scenario, each.text), []).append(each)
    return [_middle(several) for several in found.values()]


def keyed(found: Iterable[Figure]) -> dict[Key, Figure]:
    """Return the figures of one run, given in the order in which they were measured."""
    alike: dict[tuple[str, str, str], list[Figure]] = {}
    for each in found:
        alike.setdefault((each.scenario, _measure(each.text), each.unit), []).append(each)
    return {
        Key(*name, len(several), place): each
        for name, several in alike.items()
        for place, each in enumerate(several)
    }


def name_of(summary: ScenarioSummary) -> str:
    return file_name(summary.test)


@lru_cache(maxsize=4096)
def _measure(text: str) -> str:
    return _LIMIT.sub("", text)


def _middle(several: list[Figure]) -> Figure:
    return replace(several[-1], value=median(each.value for each in several))


def _numbered(found: Iterable[Figure]) -> Iterator[Figure]:
    """Tell apart what a scenario expects several times in the same words."""
    found = list(found)
    times, seen = Counter(each.text for each in found), Counter[str]()
    for each in found:
        seen[each.text] += 1
        if times[each.text] <= MOST_TIMES:
            first = seen[each.text] == 1
            yield each if first else replace(each, text=f"{each.text} (#{seen[each.text]})")
        elif seen[each.text] == 1:
            yield _middle([other for other in found if other.text == each.text])


def _measured(summary: ScenarioSummary) -> Iterator[Figure]:
    name = name_of(summary)
    for text, data in _judged(summary):
        value, unit = data.get("value"), data.get("unit")
        if isinstance(value, int | float) and isfinite(value) and isinstance(unit, str):
            yield Figure(name, text, unit, float(value), data.get("better") or "", summary.title)
        if power := power_of(data):
            text_of_power = f"power of {text.removeprefix('expect ')}"
            yield Figure(name, text_of_power, "ratio", power.share, title=summary.title)


def _judged(summary: ScenarioSummary) -> Iterator[tuple[str, Mapping[str, Any]]]:
    """Yield what was expected and what is known of it, of each value that a search tried too."""
    for expectation in summary.expectations:
        data = expectation.data
        yield expectation.text, data
        if isinstance(tried := data.get("tried"), list):
            unit = data.get("unit")
            for each in tried:
                value = show_literal(each["value"], unit) if unit else scalar_text(each["value"])
                for said in each["expectations"]:
                    yield f"{said['text']} at {data['name']} {value}", said["data"]
