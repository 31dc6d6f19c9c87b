"""Reader that loads the results of all scenarios from a report directory.

Unfinished scenarios are interrupted.
"""

import os
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from planc_runtime.report.model import PlanReport, RunReport, ScenarioReport
from planc_runtime.results import manifest
from planc_runtime.results.manifest import line_number
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from planc_vocabulary.format_versions import UnsupportedVersion
lazy from planc_runtime.results.events import last_event

SCENARIOS = "scenarios"
_RUN_MARKERS = frozenset({manifest.FILE_NAME, "summary.md", "pytest.log"})
"""The files that mark a report directory. The folder of a plan has none of them."""


def read_run(reports: Path) -> RunReport:
    """Read all results in a report directory, with the plans sorted by key."""
    known = manifest.read_manifest(reports)
    plans = tuple(
        replace(plan, not_reached=known.not_reached(plan.key)) if known else plan
        for plan in (read_plan(reports, folder) for folder in plan_folders(reports))
    )
    return RunReport(reports, plans, known)


def plan_folders(reports: Path) -> Iterator[Path]:
    """Yield the folders of plans, without descending into the folders of scenarios.

    Nested report directories, such as those of `planc mutate`, are skipped.
    """
    for directory, folders, files in os.walk(reports):
        if Path(directory) != reports and not _RUN_MARKERS.isdisjoint(files):
            folders.clear()
            continue
        folders.sort()
        if SCENARIOS in folders:
            folders.remove(SCENARIOS)
            if any(each.is_dir() for each in (Path(directory) / SCENARIOS).iterdir()):
                yield Path(directory)


def read_plan(reports: Path, folder: Path) -> PlanReport:
    key = folder.relative_to(reports).as_posix()
    folders = sorted(each for each in (folder / SCENARIOS).iterdir() if each.is_dir())
    scenarios = [ScenarioReport(read_scenario(key, each), each) for each in folders]
    scenarios.sort(key=plan_order)
    return PlanReport(key, folder, tuple(scenarios))


def read_scenario(key: str, folder: Path) -> ScenarioSummary:
    """Return a scenario's summary, or a placeholder if it has no readable one."""
    try:
        summary = ScenarioSummary.read(folder)
    except (OSError, ValueError) as error:
        summary = ScenarioSummary(plan=key, source=key, title=folder.name, test=folder.name)
        summary.because = str(error) if isinstance(error, UnsupportedVersion) else ""
    if summary.verdict is ScenarioVerdict.INTERRUPTED and not summary.because:
        summary.because = f"the run ended before the scenario did{_progress_of(folder)}"
    return summary


def record_interruption(reports: Path, cause: str) -> None:
    """Store the cause in the summaries of the last run's unfinished scenarios."""
    for each in read_run(reports).scenarios:
        if each.summary.verdict is ScenarioVerdict.INTERRUPTED:
            each.summary.because = cause + _progress_of(each.folder)
            with suppress(OSError):
                each.summary.write(each.folder)


def _progress_of(folder: Path) -> str:
    """Return a clause on how far an interrupted scenario got, if that is known."""
    event = last_event(folder)
    return "" if event is None else f"; its last event was {event.kind} at {event.t:.1f} s"


def plan_order(scenario: ScenarioReport) -> tuple[int, str]:
    return (line_number(scenario.summary.line), scenario.name)
