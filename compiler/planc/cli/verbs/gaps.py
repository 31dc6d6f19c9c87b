"""`planc gaps`: what no scenario tests, in the code and in the catalogue."""

from __future__ import annotations

import json
import posixpath
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import asdict
from pathlib import Path

from planc.cli.arguments import Parser, one_of, whole_number
from planc.cli.console import rich_console
from planc.errors import UsageError
from planc.exit_status import CLEAN
from planc.gates.thresholds import percent
from planc.impact.file_kinds import FileKind, is_in_test_folder, kind_of, top_folder
from planc.impact.gaps.coverage_reader import ProjectCoverage, read_coverage, unmeasured_scenarios
from planc.impact.gaps.uncovered_code import Gap, find_gaps
from planc.impact.scenario_dependencies import Dependencies, find_dependencies
from planc.impact.work_tree import WorkTree
from planc.project.catalogue import CatalogueRow, read_catalogue, rows_with_scenarios
from planc.project.project import CompiledPlan, Project, compiled_plans, key_of
from planc.runner.report_dir import display_path
from planc_vocabulary import limits

FORMATS = ("text", "json")
_MEASURE = "planc run --coverage"
_HOW = {
    ".py": ("Python", _MEASURE),
    ".go": ("Go", f"go build -cover, then {_MEASURE} --on local"),
}
_MISTAKES = "plans have mistakes, and what they cover is left out: planc check"
_NAMED = 3


def main(arguments: Sequence[str]) -> int:
    parser = Parser("gaps", (__doc__ or "").partition("\n")[0])
    parser.add_argument("--reports", type=Path, metavar="DIR")
    parser.add_argument("--most", type=whole_number(1, limits.CAP), default=20, metavar="N",
                        help="so many of each kind (default: 20)")  # fmt: skip
    parser.add_argument(
        "--format", type=one_of("format", FORMATS), default="text", metavar="|".join(FORMATS)
    )
    options = parser.read(arguments)
    project = Project.find()
    tree, reports = WorkTree(project), project.reports(options.reports)
    result = project.check([])
    plans = compiled_plans(result).plans
    said = read_catalogue(project)
    rows = None if said is None else rows_with_scenarios(plans, said)
    readings = read_coverage(
        tree, reports, dict.fromkeys(key_of(plan.path) for plan in result.plans)
    )
    if not readings.files:
        if rows and options.format == "text":
            _show_rows(rows, options.most)
        raise UsageError(
            f"{display_path(reports)} says nothing of code that was run", f"measure it: {_MEASURE}"
        )
    by_scenario = find_dependencies(tree, tree.paths, [plan.source for plan in plans])
    sources = _sources(tree, readings, by_scenario, posixpath.normpath(project.config.plans))
    languages = {posixpath.splitext(path)[1] for path in readings.files}
    judged = [path for path in sources if path.endswith(tuple(languages))]
    found = find_gaps(tree, judged, readings.files, tree.commits())
    notes = [
        *([_MISTAKES] if result.has_errors else []),
        *_of_scenarios(reports, plans, by_scenario),
        *_of_files(tree, readings, sorted({*sources} - {*judged})),
    ]
    if options.format == "json":
        open_rows = [asdict(row) for row in rows or () if not row.covered_by]
        data = {"code": [asdict(gap) for gap in found], "rows": open_rows, "notes": notes}
        print(json.dumps(data, indent=2))
    else:
        _show_code(readings, found, options.most)
        print()
        _show_rows(rows, options.most)
        print("".join(f"\nnote: {note}" for note in notes), end="\n" if notes else "")
    return CLEAN


def _sources(
    tree: WorkTree,
    readings: ProjectCoverage,
    by_scenario: Mapping[tuple[str, str], Dependencies],
    plans: str,
) -> list[str]:
    """Return the code of the systems: not their tests, nor the Python of the plans themselves.

    Of what lies beside the project in its repository, the folders count in which something ran.
    """
    ran = {
        path for path, each in readings.files.items() if any(any(e.lines.values()) for e in each)
    }
    nodes = ran.union(*(each.nodes.files for each in by_scenario.values()))
    helpers = set[str]().union(*(each.helpers.files for each in by_scenario.values()))
    beside = {top_folder(path) for path in nodes if path.startswith("../")}

    def is_source(path: str) -> bool:
        if not path.endswith(tuple(_HOW)) or (tree.root / path).is_symlink():
            return False
        if path in nodes:
            # On sim, Python beside the plans is only measured in the folder of a service.
            return path in readings.files or not path.startswith(f"{plans}/")
        hidden = any(part.startswith(".") or part == "vendor" for part in path.split("/")[:-1]
                     if part != "..")  # fmt: skip
        foreign = path.startswith("../") and top_folder(path) not in beside
        other = hidden or foreign or path in helpers or is_in_test_folder(path)
        return not other and kind_of(path) in (FileKind.PYTHON, FileKind.GO)

    return list(filter(is_source, tree.paths))


def _of_scenarios(
    reports: Path,
    plans: Sequence[CompiledPlan],
    by_scenario: Mapping[tuple[str, str], Dependencies],
) -> Iterator[str]:
    own = {key for key, each in by_scenario.items() if each.nodes.files or each.go or each.program}
    missing = [f"{plan.source}:{each.line}" for plan, each in unmeasured_scenarios(reports, plans)
               if (plan.source, each.title) in own]  # fmt: skip
    if missing:
        yield (
            f"{len(missing)} of {len(own)} scenarios were not measured ({_some(missing)}), "
            f"so what only they run is listed too: {_MEASURE}"
        )


def _of_files(tree: WorkTree, readings: ProjectCoverage, unjudged: Sequence[str]) -> Iterator[str]:
    if readings.stale:
        yield f"edited since it was measured: {_some(sorted(readings.stale))}; again: {_MEASURE}"
    for suffix, (language, how) in _HOW.items():
        if files := [path for path in unjudged if path.endswith(suffix)]:
            yield f"no {language} was measured, so nothing is said of {_some(files)}: {how}"
    if tree.git is None:
        yield "outside of git nobody knows how often files change: the size alone ranks them"
    elif tree.git.shallow:
        yield "the clone is shallow, so that not all commits are counted: git fetch --unshallow"


def _some(names: Sequence[str]) -> str:
    more = f" and {len(names) - _NAMED} more" if len(names) > _NAMED else ""
    return ", ".join(names[:_NAMED]) + more


def _show_code(readings: ProjectCoverage, found: Sequence[Gap], most: int) -> None:
    from rich.table import Table
    from rich.text import Text

    lines, files = readings.lines(), readings.files.keys() - readings.stale
    if lines:
        share, count = percent(sum(lines) / len(lines)), len(files)
        unseen = [gap for gap in found if not gap.name and gap.path not in readings.files]
        rest = f"; not counted: {len(unseen)} more that nobody loaded" if unseen else ""
        print(f"{share} of {len(lines):,} lines ran, of {count} file{'s' * (count > 1)}{rest}")
    if not found:
        print("every function was run, and every file loaded")
        return
    table = Table(box=None, pad_edge=False, header_style="bold")
    table.add_column("not run", overflow="fold")
    for name in ("lines", "commits"):
        table.add_column(name, justify="right", no_wrap=True)
    for gap in found[:most]:
        table.add_row(Text(_said(gap)), str(gap.lines), str(gap.changes))
    rich_console().print(table)
    if len(found) > most:
        print(f"and {len(found) - most} more: --most {len(found)}")


def _said(gap: Gap) -> str:
    if gap.name:
        return f"{gap.path}:{gap.line}  {gap.name}{'  (edited since)' * gap.edited}"
    return f"{gap.path}  {'edited since it ran' if gap.edited else 'never loaded'}"


def _show_rows(rows: Sequence[CatalogueRow] | None, most: int) -> None:
    if rows is None:
        print("planc.yaml names no `catalogue`: nothing says what plans should cover")
        return
    left = [row for row in rows if not row.covered_by]
    covers = f"scenarios cover {len(rows) - len(left)} of {len(rows)} rows of the catalogue"
    print(f"{covers}; none covers:" if left else covers)
    for row in left[:most]:
        print(f"  {row.id}  {row.says}".rstrip())
    if len(left) > most:
        print(f"  and {len(left) - most} more: --most {len(left)}")
