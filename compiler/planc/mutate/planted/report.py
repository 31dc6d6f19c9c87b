"""Writer of the JSON, Markdown and JUnit reports that show which scenarios caught which
deliberately planted bugs.
"""

from dataclasses import asdict
from pathlib import Path
from typing import Any

from junit_xml import TestCase, TestSuite

from planc.markup_escaping import markdown_text
from planc.mutate.matrix_report_writer import findings_and_notes, write_matrix
from planc.mutate.planted.matrix import HEALTHY, Cell, Matrix, Row, proven_by
from planc_vocabulary.format_versions import MATRIX


def write(matrix: Matrix, folder: Path) -> list[Path]:
    """Write matrix.json, matrix.md and junit.xml, and return their paths."""
    return write_matrix(folder, as_json(matrix), as_markdown(matrix), junit_suites(matrix))


def as_json(matrix: Matrix) -> dict[str, Any]:
    return {
        "version": MATRIX,
        "bugs": list(matrix.bugs),
        "findings": matrix.findings,
        "remarks": matrix.remarks,
        "untried": matrix.untried,
        "rows": {name: proven_by(rows) for name, rows in matrix.covered.items()},
        "scenarios": [
            {
                "plan": row.plan,
                "line": row.line,
                "title": row.title,
                "healthy": row.healthy_verdict,
                "bugs": {bug: row.cell(bug).value for bug in row.claims},
                "caught_by": {
                    bug: [asdict(catch) for catch in catches]
                    for bug in row.claims
                    if (catches := row.caught_by(bug))
                },
            }
            for row in matrix.rows
        ],
    }


def junit_suites(matrix: Matrix) -> list[TestSuite]:
    """Return one suite per plan, with a case for each scenario's healthy run and each bug."""
    cases: dict[str, list[TestCase]] = {}
    for row in matrix.rows:
        cases.setdefault(row.plan, []).extend(_case(row, bug) for bug in (HEALTHY, *row.claims))
    return [TestSuite(f"mutate {plan}", plan_cases) for plan, plan_cases in cases.items()]


def _case(row: Row, bug: str) -> TestCase:
    name = f"{row.title}: catches {bug}" if bug else f"{row.title}: healthy"
    violations = "\n".join(
        f"{each.concern}: {each.line}: {each.text}: {each.measured}" for each in row.caught_by(bug)
    )
    case = TestCase(name, classname=row.plan, file=row.source, stdout=violations)
    result = row.cell(bug).value if bug else row.healthy_verdict
    missing = [each for each in row.healthy if each.unavailable]
    if missing and row.skipped and not bug:
        case.add_failure_info(missing[0].because, failure_type=missing[0].verdict)
    elif result == Cell.SKIPPED or row.skipped:
        known = row.known_bug and f"known bug: {row.known_bug}"
        case.add_skipped_info(known or "the backend cannot run this scenario")
    elif result not in (Cell.CAUGHT, "passed"):
        case.add_failure_info(f"{row.line}: {result}", failure_type=result)
    return case


def as_markdown(matrix: Matrix) -> str:
    """Return a table with a line per scenario and bug, followed by the findings and notes."""
    lines = ["| scenario | planted bug | | caught by |", "| --- | --- | --- | --- |"]
    for row in matrix.rows:
        for bug in (HEALTHY, *row.claims):
            name = f"`{bug}`" if bug else "*none*"
            result = row.cell(bug).value if bug else row.healthy_verdict
            where = markdown_text(f"{row.line}  {row.title}")
            lines.append(f"| {where} | {name} | {result} | {_caught_by(row, bug)} |")
    if covered := matrix.covered:
        lines += ["", "## Rows", "| row | bugs that its scenarios caught |", "| --- | --- |"]
        lines += [
            f"| {markdown_text(name)} | {_caught_bugs_cell(rows)} |"
            for name, rows in covered.items()
        ]
    lines += findings_and_notes(
        map(markdown_text, matrix.findings), map(markdown_text, matrix.remarks)
    )
    return "\n".join([*lines, ""])


def _caught_bugs_cell(rows: list[Row]) -> str:
    placeholder = "*skipped*" if all(row.skipped for row in rows) else "*none*"
    return ", ".join(f"`{bug}`" for bug in proven_by(rows)) or placeholder


def _caught_by(row: Row, bug: str) -> str:
    return "<br>".join(
        markdown_text(f"{each.line}: {each.text}")
        + ("" if each.is_safety else f" *({each.concern})*")
        for each in row.caught_by(bug)
    )
