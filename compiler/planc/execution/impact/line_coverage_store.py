"""On-disk store of the source lines that each scenario executed, used to select the scenarios that
a change affects.

A run replaces the reports of its plans, even if it runs one scenario without coverage. This store
is therefore a separate file, and an entry stays until its scenario is measured again.
"""

import json
import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

lazy from coverage import CoverageData
lazy from coverage.exceptions import CoverageException

from planc.execution.impact.work_tree import Blobs, WorkTree
from planc_formats.git_blob_hashes import blob_hash
from planc_host.atomic_files import write_atomically
from planc_runtime.results.scenario_coverage import OmissionKind, ScenarioCoverage
lazy from planc.project.project import CompiledPlan, Project
lazy from planc_runtime.results.progress_messages import ScenarioResult

FILE = "lines.json"
_VERSION = 1


@dataclass(frozen=True)
class RunConditions:
    """The options of a run. Under other conditions, a scenario may execute other lines."""

    backend: str
    seed: int | None = None
    repeat: int = 1
    stretch: float = 1.0
    plant: str | None = None
    simulator: int | None = None


@dataclass(frozen=True)
class Measurement:
    conditions: RunConditions
    state: str
    """A hash of all file versions, shared by the measurements of the same work tree."""
    files: Blobs
    lines: Mapping[str, Sequence[int]]


def load_measurements(reports: Path) -> dict[str, Measurement]:
    """Return the measurements by `PLAN::TEST`, or none if the store cannot be read."""
    try:
        stored = json.loads((reports / FILE).read_text(encoding="utf-8"))
        states = {name: dict(files) for name, files in stored["states"].items()}
        return {
            test: Measurement(
                RunConditions(**row["manner"]),
                row["state"],
                states[row["state"]],
                dict(row["lines"]),
            )
            for test, row in stored["scenarios"].items()
        }
    except OSError, ValueError, KeyError, TypeError, AttributeError:
        return {}


@contextmanager
def record_measurements(
    project: Project, reports: Path, conditions: RunConditions, plans: Iterable[CompiledPlan]
) -> Iterator[list[ScenarioResult]]:
    """Store the coverage of the enclosed run, which must add its results to the yielded list."""
    outcomes: list[ScenarioResult] = []
    tree = WorkTree(project)
    files = tree.now()
    yield outcomes
    try:
        _store(tree, files, reports, conditions, plans, outcomes)
    except OSError as error:
        print(f"warning: cannot write {reports / FILE}: {error.strerror}", file=sys.stderr)


def _store(
    tree: WorkTree,
    files: Blobs,
    reports: Path,
    conditions: RunConditions,
    plans: Iterable[CompiledPlan],
    outcomes: Sequence[ScenarioResult],
) -> None:
    """Store the lines of the scenarios that passed in all their cases. Raise OSError on failure.

    `files` are the file versions from before the run.
    """
    runs: dict[tuple[str, str], list[ScenarioResult]] = {}
    for outcome in outcomes:
        runs.setdefault((outcome.plan, outcome.function), []).append(outcome)
    # If a file was modified during the run, the version that ran is unknown.
    current = tree.now()
    files = {path: name if current.get(path) == name else "" for path, name in files.items()}
    state = blob_hash(json.dumps(files, sort_keys=True).encode())
    known = {test: each for test, each in load_measurements(reports).items()
             if (tree.root / test.rpartition("::")[0]).exists()}  # fmt: skip
    for plan in plans:
        for scenario in plan.scenarios:
            ran = runs.get((plan.key, scenario.test), [])
            is_complete = len(ran) >= max(scenario.cases, 1) * conditions.repeat
            if not is_complete or any(each.verdict != "passed" for each in ran):
                continue
            if lines := _lines(tree, files, [reports / each.folder for each in ran]):
                known[f"{plan.source}::{scenario.test}"] = Measurement(
                    conditions, state, files, lines
                )
    rows = {test: {"manner": vars(each.conditions), "state": each.state, "lines": each.lines}
            for test, each in known.items()}  # fmt: skip
    states = {each.state: each.files for each in known.values()}
    stored: dict[str, Any] = {"version": _VERSION, "states": states, "scenarios": rows}
    write_atomically(reports / FILE, json.dumps(stored) + "\n")


def _lines(tree: WorkTree, files: Blobs, folders: Sequence[Path]) -> dict[str, list[int]]:
    """Return the union of the lines that some runs executed, or nothing if any data is missing."""
    records = list(filter(None, map(ScenarioCoverage.find, folders)))
    # A line that ran without being saved would exclude the scenario after a change to that line.
    if any(e.kind is OmissionKind.LOST or e.own_language for r in records for e in r.omissions):
        return {}
    found: dict[str, set[int]] = {}
    for data in read_coverage_data(folders):
        if data is None:
            return {}
        for name in data.measured_files():
            if (lines := data.lines(name)) and (path := tree.name(name)) in files:
                found.setdefault(path, set()).update(lines)
    # Not all commands are measured, so another one may have run other lines of these files.
    by_commands = {*each.by_commands for each in records}
    return {path: sorted(lines) for path, lines in found.items() if path not in by_commands}


def read_coverage_data(folders: Iterable[Path]) -> Iterator[CoverageData | None]:
    """Yield the coverage data of each process of some scenarios, or None for a truncated file."""
    for file in (file for each in folders for file in sorted(each.glob("coverage/.coverage.*"))):
        data = CoverageData(str(file))
        try:
            data.read()
        except CoverageException:
            yield None
        else:
            yield data
            data.close()
