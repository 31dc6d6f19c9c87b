"""Top-level analysis of `planc gaps`, which builds a ranked report of the source code that no
scenario executed.
"""

import posixpath
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from planc.execution.impact.file_kinds import FileKind, is_in_test_folder, kind_of, top_folder
from planc.execution.impact.gaps.coverage_reader import (
    ProjectCoverage,
    read_coverage,
    unmeasured_scenarios,
)
from planc.execution.impact.gaps.uncovered_code import Gap, find_gaps
from planc.execution.impact.scenario_dependencies import Dependencies, find_dependencies
from planc.execution.impact.work_tree import WorkTree
from planc.pipeline import Result
from planc.project.project import CompiledPlan, Project, compiled_plans, key_of
from planc_host.path_containment import is_below
from planc_host.platform_support import ON_LOCAL
from planc_vocabulary.phrases import first_few

MEASURE_COMMAND = "planc run --coverage"
_LANGUAGES = {
    ".py": ("Python", MEASURE_COMMAND),
    ".go": ("Go", f"go build -cover, then {MEASURE_COMMAND} {ON_LOCAL}"),
}
_PLAN_ERRORS = "some plans have errors, so their coverage is omitted; run `planc check`"
_MAX_LISTED = 3


@dataclass(frozen=True)
class GapReport:
    coverage: ProjectCoverage
    gaps: list[Gap]
    notes: list[str]
    """The reasons why the list may be inaccurate."""


def analyze_gaps(project: Project, checked: Result, reports: Path) -> GapReport | None:
    """Return the gaps of the checked plans, or None if the reports contain no coverage data."""
    tree, plans = WorkTree(project), compiled_plans(checked).plans
    coverage = read_coverage(tree, reports, dict.fromkeys(key_of(e.path) for e in checked.plans))
    if not coverage.files:
        return None
    by_scenario = find_dependencies(tree, tree.paths, [plan.source for plan in plans])
    sources = _sources(tree, coverage, by_scenario, posixpath.normpath(project.config.plans))
    sources = [path for path in sources if path not in coverage.uninstrumented]
    languages = {posixpath.splitext(path)[1] for path in coverage.files}
    measured = [path for path in sources if path.endswith(tuple(languages))]
    notes = [
        *([_PLAN_ERRORS] if checked.has_errors else []),
        *_scenario_notes(reports, plans, by_scenario),
        *_file_notes(tree, coverage, sorted({*sources} - {*measured})),
    ]
    return GapReport(coverage, find_gaps(tree, measured, coverage.files, tree.commits()), notes)


def _sources(
    tree: WorkTree,
    coverage: ProjectCoverage,
    by_scenario: Mapping[tuple[str, str], Dependencies],
    plans: str,
) -> list[str]:
    """Return the source files of the systems, without their tests and the plans' own Python.

    A folder next to the project counts only if some of its code ran.
    """
    ran = {
        path for path, each in coverage.files.items() if any(any(e.lines.values()) for e in each)
    }
    nodes = ran.union(*(each.nodes.files for each in by_scenario.values()))
    helpers = set[str]().union(*(each.helpers.files for each in by_scenario.values()))
    siblings = {top_folder(path) for path in nodes if path.startswith("../")}

    def is_source(path: str) -> bool:
        if not path.endswith(tuple(_LANGUAGES)) or (tree.root / path).is_symlink():
            return False
        if path in nodes:
            # On sim, Python next to the plans is measured only in the folder of a service.
            return path in coverage.files or not is_below(path, plans)
        hidden = any(part.startswith(".") or part == "vendor" for part in path.split("/")[:-1]
                     if part != "..")  # fmt: skip
        foreign = path.startswith("../") and top_folder(path) not in siblings
        other = hidden or foreign or path in helpers or is_in_test_folder(path)
        return not other and kind_of(path) in (FileKind.PYTHON, FileKind.GO)

    return list(filter(is_source, tree.paths))


def _scenario_notes(
    reports: Path,
    plans: Sequence[CompiledPlan],
    by_scenario: Mapping[tuple[str, str], Dependencies],
) -> Iterator[str]:
    own = {key for key, each in by_scenario.items() if each.nodes.files or each.go or each.program}
    missing = [f"{plan.source}:{each.line}" for plan, each in unmeasured_scenarios(reports, plans)
               if (plan.source, each.title) in own]  # fmt: skip
    if missing:
        yield (
            f"{len(missing)} of {len(own)} scenarios were not measured "
            f"({first_few(missing, _MAX_LISTED)}), so code that only they run is listed too: "
            f"{MEASURE_COMMAND}"
        )


def _file_notes(
    tree: WorkTree, coverage: ProjectCoverage, unmeasured: Sequence[str]
) -> Iterator[str]:
    if coverage.stale:
        yield (
            f"edited since the measurement: {first_few(sorted(coverage.stale), _MAX_LISTED)}; "
            f"measure again: {MEASURE_COMMAND}"
        )
    if coverage.uninstrumented:
        yield (
            "Go code that was built without counters is omitted: "
            f"{first_few(sorted(coverage.uninstrumented), _MAX_LISTED)}; name its packages and the "
            "main one in `go build -cover -coverpkg=A/...,B/...`"
        )
    for suffix, (language, command) in _LANGUAGES.items():
        if files := [path for path in unmeasured if path.endswith(suffix)]:
            yield (
                f"no {language} code was measured, so these files are omitted: "
                f"{first_few(files, _MAX_LISTED)}; to measure them: {command}"
            )
    if tree.git is None:
        yield "the project is not in a git repository, so gaps are ranked by size only"
    elif tree.git.shallow:
        yield "the clone is shallow, so some commits are not counted: git fetch --unshallow"
