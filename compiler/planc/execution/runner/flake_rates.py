"""Flake rates: how often each scenario failed in repeated runs, with a confidence interval."""

import math
from collections.abc import Iterable
from dataclasses import dataclass

from planc_runtime.results.progress_messages import ScenarioResult
lazy from planc_runtime.results.confidence_intervals import wilson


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
    """Count the runs of each scenario, excluding those that did not take place."""
    ran = [each for each in outcomes if each.has_run]
    return [
        FlakeRate(runs[0].line, runs[0].title, len(runs), sum(e.verdict != "passed" for e in runs))
        for runs in by_scenario(ran).values()
    ]


def by_scenario(outcomes: Iterable[ScenarioResult]) -> dict[tuple[str, str], list[ScenarioResult]]:
    """Group the runs by scenario, and by row if the scenario has a table."""
    runs: dict[tuple[str, str], list[ScenarioResult]] = {}
    for outcome in outcomes:
        runs.setdefault((outcome.plan, outcome.case), []).append(outcome)
    return runs
