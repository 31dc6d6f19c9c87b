"""Grouping of scenarios that did not pass by their cause, so that one bug is reported once.

Two scenarios have the same cause if their reasons differ only in numbers, such as keys, nodes or
operation counts.
"""

import re
from collections.abc import Iterable
from dataclasses import dataclass

from planc_runtime.report.model import WORST_FIRST, ScenarioReport
from planc_runtime.report.plain_text import in_short
from planc_runtime.results.summary import ScenarioVerdict
from planc_vocabulary.severities import SEVERITIES

_NUMBER = re.compile(r"\d+(?:[.,]\d+)*")


@dataclass(frozen=True)
class FailureGroup:
    scenarios: tuple[ScenarioReport, ...]
    """The scenarios in run order. There is at least one."""

    @property
    def verdict(self) -> ScenarioVerdict:
        return self.scenarios[0].summary.verdict

    @property
    def severity(self) -> str:
        """The highest severity among the scenarios."""
        known = {each.summary.severity for each in self.scenarios}
        return next((each for each in reversed(SEVERITIES) if each in known), SEVERITIES[0])

    @property
    def sentence(self) -> str:
        """The reason of the first scenario, which represents the group."""
        return in_short(self.scenarios[0].summary)


def group_failures(scenarios: Iterable[ScenarioReport]) -> list[FailureGroup]:
    """Group the scenarios that did not pass, sorted by verdict, then severity, then group size."""
    groups: dict[tuple[ScenarioVerdict, str], list[ScenarioReport]] = {}
    for each in scenarios:
        if not each.is_success:
            reason = _NUMBER.sub("0", in_short(each.summary))
            groups.setdefault((each.summary.verdict, reason), []).append(each)
    found = [FailureGroup(tuple(group)) for group in groups.values()]
    return sorted(found, key=_place)


def _place(cause: FailureGroup) -> tuple[int, int, int]:
    worst = SEVERITIES.index(cause.severity)
    return WORST_FIRST.index(cause.verdict), -worst, -len(cause.scenarios)
