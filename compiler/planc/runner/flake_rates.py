"""How often a scenario fails that should pass: the rate, and how sure one can be of it.

The interval is Wilson's (1927): unlike the textbook one it stays inside [0, 1] and says something
sensible after no failure at all, which is the usual case here.
"""

from __future__ import annotations

import math
from collections.abc import Iterable
from dataclasses import dataclass

from planc_runtime.results.progress import ScenarioResult
from planc_runtime.results.statistics import wilson


@dataclass(frozen=True, slots=True)
class FlakeRate:
    line: str
    title: str
    runs: int
    failures: int

    @property
    def rate(self) -> float:
        return self.failures / self.runs if self.runs else math.nan

    @property
    def interval(self) -> tuple[float, float]:
        return wilson(self.failures, self.runs)


def flake_rates(outcomes: Iterable[ScenarioResult]) -> list[FlakeRate]:
    """Count the runs of each scenario; skipped ones did not run."""
    ran = [each for each in outcomes if each.verdict != "skipped"]
    return [
        FlakeRate(runs[0].line, runs[0].title, len(runs), sum(not each.ok for each in runs))
        for runs in by_scenario(ran).values()
    ]


def by_scenario(outcomes: Iterable[ScenarioResult]) -> dict[tuple[str, str], list[ScenarioResult]]:
    """Put the runs of each scenario together, of one with a table those of each row."""
    runs: dict[tuple[str, str], list[ScenarioResult]] = {}
    for outcome in outcomes:
        runs.setdefault((outcome.plan, outcome.case), []).append(outcome)
    return runs
