"""Which lines each scenario ran when it was last measured, and of which versions of the files.

A run replaces the reports of its plans, also where it runs one scenario and measures nothing. So
this is kept in a file of its own, scenario by scenario, until that scenario is measured again.
"""

from __future__ import annotations

import json
import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

from planc.atomic_write import write_atomically
from planc.impact.work_tree import Blobs, WorkTree
from planc_vocabulary.git_blobs import blob_hash

if TYPE_CHECKING:
    from coverage import CoverageData

    from planc.project.project import CompiledPlan, Project
    from planc_runtime.results.progress import ScenarioResult

FILE = "lines.json"
_VERSION = 1


@dataclass(frozen=True)
class RunConditions:
    """How scenarios are run: in another manner they take other ways through the code."""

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
    """The same for all that were measured with the same files."""
    files: Blobs
    lines: Mapping[str, Sequence[int]]


def load_measurements(reports: Path) -> dict[str, Measurement]:
    """Return the measurements by `PLAN::TEST`; a file that cannot be read knows of none."""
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
    except (OSError, ValueError, KeyError, TypeError, AttributeError):
        return {}


@contextmanager
def record_measurements(
    project: Project, reports: Path, conditions: RunConditions, plans: Iterable[CompiledPlan]
) -> Iterator[list[ScenarioResult]]:
    """Keep what a run with coverage measures; it is to add its outcomes to what is yielded."""
    outcomes: list[ScenarioResult] = []
    tree = WorkTree(project)
    files = tree.now()
    yield outcomes
    try:
        _store(tree, files, reports, conditions, plans, outcomes)
    except OSError as error:
        print(f"warning: {reports / FILE} can't be written: {error.strerror}", file=sys.stderr)


def _store(
    tree: WorkTree,
    files: Blobs,
    reports: Path,
    conditions: RunConditions,
    plans: Iterable[CompiledPlan],
    outcomes: Sequence[ScenarioResult],
) -> None:
    """Keep the lines of the scenarios that passed in all their cases; raises OSError.

    `files` are those from before the run.
    """
    runs: dict[tuple[str, str], list[ScenarioResult]] = {}
    for outcome in outcomes:
        runs.setdefault((outcome.plan, outcome.function), []).append(outcome)
    # Of a file that was written meanwhile nobody knows which version ran.
    now = tree.now()
    files = {path: name if now.get(path) == name else "" for path, name in files.items()}
    state = blob_hash(json.dumps(files, sort_keys=True).encode())
    known = {test: each for test, each in load_measurements(reports).items()
             if (tree.root / test.rpartition("::")[0]).exists()}  # fmt: skip
    for plan in plans:
        for scenario in plan.scenarios:
            ran = runs.get((plan.key, scenario.test), [])
            whole = len(ran) >= max(scenario.cases, 1) * conditions.repeat
            if not whole or any(each.verdict != "passed" for each in ran):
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


def _lines(tree: WorkTree, files: Blobs, folders: Iterable[Path]) -> dict[str, list[int]]:
    """Return what some runs ran together; nothing where a part of it is lost."""
    found: dict[str, set[int]] = {}
    for data in read_coverage_data(folders):
        if data is None:
            return {}
        for name in data.measured_files():
            if (lines := data.lines(name)) and (path := tree.name(name)) in files:
                found.setdefault(path, set()).update(lines)
    return {path: sorted(lines) for path, lines in found.items()}


def read_coverage_data(folders: Iterable[Path]) -> Iterator[CoverageData | None]:
    """Yield what the processes of scenarios have measured; None for what was cut short."""
    from coverage import CoverageData
    from coverage.exceptions import CoverageException

    for file in (file for each in folders for file in sorted(each.glob("coverage/.coverage.*"))):
        data = CoverageData(str(file))
        try:
            data.read()
        except CoverageException:
            yield None
        else:
            yield data
            data.close()
