"""Read the scenarios' folders back. What was not finished is shown as interrupted, never lost."""

from __future__ import annotations

import os
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from planc_runtime.report.model import PlanReport, RunReport, ScenarioReport
from planc_runtime.results import manifest
from planc_runtime.results.events import last_event
from planc_runtime.results.manifest import line_number
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from planc_vocabulary.format_versions import UnsupportedVersion

SCENARIOS = "scenarios"
_OF_A_RUN = frozenset({manifest.FILE_NAME, "summary.md", "pytest.log"})
"""Files that stand in a reports' folder itself and in none of a plan."""


def read_run(reports: Path) -> RunReport:
    """Return everything that stands below a reports' folder, plans in order of their keys."""
    known = manifest.read_manifest(reports)
    plans = tuple(
        replace(plan, not_reached=known.not_reached(plan.key)) if known else plan
        for plan in (read_plan(reports, folder) for folder in plan_folders(reports))
    )
    return RunReport(reports, plans, known)


def plan_folders(reports: Path) -> Iterator[Path]:
    """Find the folders that hold scenarios, without a walk through what the scenarios left.

    Folders of other runs may lie there, as those of `planc mutate` do: they are not looked into.
    """
    for here, folders, files in os.walk(reports):
        if Path(here) != reports and not _OF_A_RUN.isdisjoint(files):
            folders.clear()
            continue
        folders.sort()
        if SCENARIOS in folders:
            folders.remove(SCENARIOS)
            if any(each.is_dir() for each in (Path(here) / SCENARIOS).iterdir()):
                yield Path(here)


def read_plan(reports: Path, folder: Path) -> PlanReport:
    key = folder.relative_to(reports).as_posix()
    folders = sorted(each for each in (folder / SCENARIOS).iterdir() if each.is_dir())
    scenarios = [ScenarioReport(read_scenario(key, each), each) for each in folders]
    scenarios.sort(key=_plan_order)
    return PlanReport(key, folder, tuple(scenarios))


def read_scenario(key: str, folder: Path) -> ScenarioSummary:
    """Return the scenario's own record, or what can be said of one that has none."""
    try:
        summary = ScenarioSummary.read(folder)
    except (OSError, ValueError) as error:
        summary = ScenarioSummary(plan=key, source=key, title=folder.name, test=folder.name)
        summary.because = str(error) if isinstance(error, UnsupportedVersion) else ""
    if summary.verdict is ScenarioVerdict.INTERRUPTED and not summary.because:
        summary.because = "the run ended before the scenario did"
        if (event := last_event(folder)) is not None:
            summary.because += f"; its last event was {event.kind} at {event.t:.1f} s"
    return summary


def _plan_order(scenario: ScenarioReport) -> tuple[int, str]:
    return (line_number(scenario.summary.line), scenario.name)
