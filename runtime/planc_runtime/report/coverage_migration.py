"""Conversion of the Go counters of releases up to 0.5, whose coverage.xml has only Python.

This is the part of `planc_formats.migrations` that needs the readers of coverage data.
"""

from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from planc_runtime.results.scenario_coverage import FOLDER, ScenarioCoverage
lazy from planc_runtime.code_coverage.conversion import convert
lazy from planc_runtime.code_coverage.source_tree import SourceTree


class ConvertedFile(NamedTuple):
    path: str
    lines: dict[int, bool]
    """Whether each line has run."""
    is_stale: bool


def convert_go_counters(plan: Path, root: Path) -> Iterator[ConvertedFile]:
    """Yield the Go files of each scenario of a plan that has counters and no converted record."""
    counters = {
        each.parents[2]: each for each in plan.glob(f"scenarios/*/{FOLDER}/go/covcounters.*")
    }
    if not counters:
        return
    tree = SourceTree(root)
    for scenario, counter in counters.items():
        if ScenarioCoverage.find(scenario) is not None:
            continue
        for path, file in convert(scenario, tree, ()).files.items():
            if path.endswith(".go"):
                # Those releases did not record the version of the source.
                is_stale = (root / path).stat().st_mtime > counter.stat().st_mtime
                yield ConvertedFile(path, {line: line in file.hit for line in file.lines}, is_stale)
