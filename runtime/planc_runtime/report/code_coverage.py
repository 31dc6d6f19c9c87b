"""Collection of the code coverage files of a plan's scenarios into one coverage report.

Each scenario leaves data files in its `coverage/` folder. They come from processes that exited and
from snapshots of running ones, because a killed node cannot save its data. A file that a kill
truncated is skipped and listed, and the rest still counts. Coverage contexts record which scenario
covered each line.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from planc_runtime.report.model import PlanReport, ScenarioReport

FOLDER = "coverage"


@dataclass
class CodeCoverage:
    percent: float
    xml: Path
    html: Path
    unreadable: list[Path] = field(default_factory=list)


def combine_coverage(plan: PlanReport) -> CodeCoverage | None:
    """Write coverage.xml and coverage/index.html. Return None if there is no coverage data."""
    files = [(each, path) for each in plan.scenarios for path in _data_files(each)]
    if not files:
        return None
    # Most runs have no coverage data and should not pay for importing `coverage`.
    from planc_runtime.report.coverage_merge import combine, read

    found = [(each.name, path, read(path)) for each, path in files]
    folder = plan.folder / FOLDER
    percent = combine(plan, folder, [(name, part) for name, _, part in found if part is not None])
    if percent is None:
        return None
    unreadable = [path for _, path, part in found if part is None]
    return CodeCoverage(percent, plan.folder / "coverage.xml", folder / "index.html", unreadable)


def _data_files(scenario: ScenarioReport) -> Iterator[Path]:
    folder = scenario.folder / FOLDER
    if folder.is_dir():
        yield from sorted(path for path in folder.rglob("*") if _is_data(path))


def _is_data(path: Path) -> bool:
    try:
        with path.open("rb") as file:
            return file.read(15) == b"SQLite format 3"
    except OSError:
        return False
