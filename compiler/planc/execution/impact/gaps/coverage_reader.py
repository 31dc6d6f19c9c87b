"""Reader that loads the line coverage of earlier runs from the report directory for `planc
gaps`.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cache, partial
from pathlib import Path

from planc.execution.impact.line_coverage_store import read_coverage_data
from planc.execution.impact.work_tree import WorkTree
from planc.project.project import CompiledPlan, CompiledScenario
from planc_formats.git_blob_hashes import blob_hash
from planc_runtime.report import convert_go_counters, find_uninstrumented
from planc_runtime.results.line_coverage import (
    OTHER_FILES,
    read_line_coverage,
    read_source_versions,
)
from planc_runtime.results.scenario_coverage import ScenarioCoverage
from planc_runtime.results.summary import ScenarioSummary

_ANALYZED = (".py", ".go")
"""The languages whose functions planc can find."""
_DATA = (".coverage.*", "nodes/*/.coverage.*", "go/*")
"""The data of the languages' own tools."""


@dataclass(frozen=True)
class FileCoverage:
    """The coverage of one file in one measurement."""

    lines: Mapping[int, bool]
    source: bytes | None
    """The file's content at the time of the measurement, or None if that version is unavailable."""
    was_called: Callable[[int], bool] = lambda line: True
    """Returns whether the function that starts at a line was called."""


@dataclass
class ProjectCoverage:
    files: dict[str, list[FileCoverage]] = field(default_factory=dict)
    stale: set[str] = field(default_factory=set)
    """Files that changed after they were measured."""
    uninstrumented: set[str] = field(default_factory=set)
    """Files that may have run, because a program contains them without counters."""

    def lines(self) -> list[bool]:
        """Return whether each line ran, for all files that are not stale."""
        result: dict[tuple[str, int], bool] = {}
        for path in self.files.keys() - self.stale:
            for coverage in self.files[path]:
                for line, ran in coverage.lines.items():
                    result[path, line] = ran or result.get((path, line), False)
        return list(result.values())


def read_coverage(tree: WorkTree, reports: Path, keys: Iterable[str]) -> ProjectCoverage:
    """Return the coverage of the last runs of some plans. Raise UsageError if it cannot be read."""
    result, existing, version = ProjectCoverage(), set(tree.paths), cache(tree.version)
    folders = [reports / key for key in keys]
    for folder in folders:
        blobs = read_source_versions(folder)
        called = cache(partial(_called_functions, folder))
        files = (folder / "coverage.xml", folder / "coverage" / OTHER_FILES)
        for name, lines in read_line_coverage(files).items():
            path = _project_path(tree, existing, name, blobs.get(name))
            if path is None or not path.endswith(_ANALYZED):
                continue
            current = tree.data(path) or b""
            source = version(path, blobs[name]) if name in blobs else current
            if source != current:
                result.stale.add(path)
            coverage = FileCoverage(lines, source, partial(_was_called, called, name))
            result.files.setdefault(path, []).append(coverage)
        for path, lines, is_stale in convert_go_counters(folder, tree.root):
            result.files.setdefault(path, []).append(FileCoverage(lines, tree.data(path)))
            if is_stale:
                result.stale.add(path)
    if any(path.endswith(".go") for path in result.files):
        result.uninstrumented = find_uninstrumented(folders, tree.root)
    return result


def unmeasured_scenarios(
    reports: Path, plans: Sequence[CompiledPlan]
) -> Iterator[tuple[CompiledPlan, CompiledScenario]]:
    """Yield the scenarios that lack coverage data for at least one of their cases."""
    for plan in plans:
        cases: dict[str, set[str]] = {}
        for folder in (reports / plan.key).glob("scenarios/*"):
            if _is_measured(folder) and (summary := ScenarioSummary.find(folder)) is not None:
                cases.setdefault(summary.test.partition("[")[0], set()).add(str(summary.params))
        for each in plan.scenarios:
            if len(cases.get(each.test, ())) < max(each.cases, 1):
                yield plan, each


def _is_measured(scenario: Path) -> bool:
    """An upload of artifacts omits hidden files, so the converted record is asked first."""
    record = ScenarioCoverage.find(scenario)
    files = record.files.items() if record else ()
    return any(file.hit and path.endswith(_ANALYZED) for path, file in files) or any(
        any(scenario.glob(f"coverage/{each}")) for each in _DATA
    )


def _project_path(
    tree: WorkTree, existing: set[str], name: str, measured: str | None
) -> str | None:
    """Return the project path of a measured file, even if the project was measured at another
    location.
    """
    if (path := tree.name(name)) in existing:
        return path
    if not path.startswith("../"):
        return None
    parts = Path(name).parts
    for start in range(1, len(parts)):
        path = "/".join(parts[start:])
        if path in existing and (
            start < len(parts) - 1 or blob_hash(tree.data(path) or b"") == measured
        ):
            return path
    return None


def _called_functions(folder: Path) -> dict[str, set[int]]:
    """Return the first lines of the called functions, which coverage.py stores as negative arc
    ends.
    """
    result: dict[str, set[int]] = {}
    for data in read_coverage_data(folder.glob("scenarios/*")):
        if data and data.has_arcs():
            for name in data.measured_files():
                arcs = (data.arcs(name) if data else None) or ()
                result.setdefault(name, set()).update(
                    -end for arc in arcs for end in arc if end < 0
                )
    return result


def _was_called(called: Callable[[], Mapping[str, set[int]]], name: str, line: int) -> bool:
    return line in called().get(name, (line,))
