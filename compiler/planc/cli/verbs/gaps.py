"""The command `planc gaps`: lists the source code and the catalogued requirements that no scenario
tests.
"""

from collections.abc import Sequence
from dataclasses import asdict

lazy from rich.table import Table
lazy from rich.text import Text

from planc.cli.arguments import Parser, one_of, whole_number
from planc.cli.console import print_json, rich_console
from planc.errors import UsageError
from planc.execution.impact.gaps.analysis import MEASURE_COMMAND, analyze_gaps
from planc.execution.impact.gaps.coverage_reader import ProjectCoverage
from planc.execution.impact.gaps.uncovered_code import Gap
from planc.execution.runner.report_dir import display_path
from planc.exit_status import CLEAN
from planc.project.project import Project, compiled_plans
from planc.project.requirements_catalogue import CatalogueRow, read_catalogue, rows_with_scenarios
from planc_runtime.results.percentages import percent
from planc_vocabulary import limits
from planc_vocabulary.phrases import plural

FORMATS = ("text", "json")


def main(arguments: Sequence[str]) -> int:
    options = _parser().read(arguments)
    project = Project.find()
    reports, checked = project.reports(options.reports), project.check([])
    catalogue = read_catalogue(project)
    plans = compiled_plans(checked).plans
    rows = None if catalogue is None else rows_with_scenarios(plans, catalogue)
    report = analyze_gaps(project, checked, reports)
    if report is None:
        if rows and options.format == "text":
            _show_rows(rows, options.most)
        raise UsageError(
            f"{display_path(reports)} contains no coverage data", f"measure it: {MEASURE_COMMAND}"
        )
    if options.format == "json":
        uncovered = [asdict(row) for row in rows or () if not row.covered_by]
        code = [asdict(gap) for gap in report.gaps]
        print_json({"code": code, "rows": uncovered, "notes": report.notes})
    else:
        _show_code(report.coverage, report.gaps, options.most)
        print()
        _show_rows(rows, options.most)
        if report.notes:
            print("".join(f"\nnote: {note}" for note in report.notes))
    return CLEAN


def _parser() -> Parser:
    parser = Parser(
        "gaps",
        "List the code and the catalogue rows that no scenario tests.",
        examples=["planc run --coverage && planc gaps"],
    )
    parser.reports()
    parser.option("--most", type=whole_number(1, limits.CAP), default=20, metavar="N",
                  help="maximum number of entries in each list (default: 20)")  # fmt: skip
    parser.option("--format", "--output-format", type=one_of("format", FORMATS), default="text",
                  metavar="|".join(FORMATS), help="output format (default: text)")  # fmt: skip
    return parser


def _show_code(coverage: ProjectCoverage, gaps: Sequence[Gap], limit: int) -> None:
    lines, files = coverage.lines(), coverage.files.keys() - coverage.stale
    if lines:
        share, count = percent(sum(lines) / len(lines)), len(files)
        unseen = [gap for gap in gaps if not gap.name and gap.path not in coverage.files]
        rest = f"; not counted: {len(unseen)} more that were never loaded" if unseen else ""
        print(f"{share} of {len(lines):,} lines ran, in {plural(count, 'file')}{rest}")
    if not gaps:
        print("every function was run, and every file was loaded")
        return
    table = Table(box=None, pad_edge=False, header_style="bold")
    table.add_column("not run", overflow="fold")
    for name in ("lines", "commits"):
        table.add_column(name, justify="right", no_wrap=True)
    for gap in gaps[:limit]:
        table.add_row(Text(_describe(gap)), str(gap.lines), str(gap.changes))
    rich_console().print(table)
    if len(gaps) > limit:
        print(f"and {len(gaps) - limit} more: --most {len(gaps)}")


def _describe(gap: Gap) -> str:
    if gap.name:
        return f"{gap.path}:{gap.line}  {gap.name}{'  (edited since the measurement)' * gap.edited}"
    return f"{gap.path}  {'edited since the measurement' if gap.edited else 'never loaded'}"


def _show_rows(rows: Sequence[CatalogueRow] | None, limit: int) -> None:
    if rows is None:
        print("planc.yaml has no `catalogue`, so there are no requirements to cover")
        return
    uncovered_rows = [row for row in rows if not row.covered_by]
    covers = (
        f"scenarios cover {len(rows) - len(uncovered_rows)} of {len(rows)} rows of the catalogue"
    )
    print(f"{covers}; not covered:" if uncovered_rows else covers)
    for row in uncovered_rows[:limit]:
        print(f"  {row.id}  {row.says}".rstrip())
    if len(uncovered_rows) > limit:
        print(f"  and {len(uncovered_rows) - limit} more: --most {len(uncovered_rows)}")
