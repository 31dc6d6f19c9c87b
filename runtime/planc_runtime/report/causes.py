"""Why scenarios are not green, grouped: one bug fails many of them, and is read once.

Two have one cause when their reasons are one sentence but for numbers: which key, which node, how
many operations.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass

from planc_runtime.report.model import GRAVEST_FIRST, ScenarioReport
from planc_runtime.report.text import in_short
from planc_runtime.results.summary import ScenarioVerdict
from planc_vocabulary.severities import SEVERITIES

_NUMBER = re.compile(r"\d+(?:[.,]\d+)*")


@dataclass(frozen=True)
class Cause:
    scenarios: tuple[ScenarioReport, ...]
    """In the order of the run; never empty."""

    @property
    def verdict(self) -> ScenarioVerdict:
        return self.scenarios[0].summary.verdict

    @property
    def severity(self) -> str:
        """Return that of the most severe of them."""
        known = {each.summary.severity for each in self.scenarios}
        return next((each for each in reversed(SEVERITIES) if each in known), SEVERITIES[0])

    @property
    def sentence(self) -> str:
        """Return the reason of the first, which speaks for all."""
        return in_short(self.scenarios[0].summary)


def causes(scenarios: Iterable[ScenarioReport]) -> list[Cause]:
    """Return what kept scenarios from being green: the gravest first, then what most share.

    Of one verdict, what the most severe scenario failed for goes before.
    """
    groups: dict[tuple[ScenarioVerdict, str], list[ScenarioReport]] = {}
    for each in scenarios:
        if not each.green:
            reason = _NUMBER.sub("0", in_short(each.summary))
            groups.setdefault((each.summary.verdict, reason), []).append(each)
    found = [Cause(tuple(group)) for group in groups.values()]
    return sorted(found, key=_place)


def _place(cause: Cause) -> tuple[int, int, int]:
    worst = SEVERITIES.index(cause.severity)
    return GRAVEST_FIRST.index(cause.verdict), -worst, -len(cause.scenarios)
