"""The matrix in files: JUnit for build servers, Markdown for their pages, JSON for the rest."""

from __future__ import annotations

import json
import xml.etree.ElementTree as ET
from dataclasses import asdict
from pathlib import Path
from typing import Any

from planc.atomic_write import write_atomically
from planc.escaping import markdown_text, xml_text
from planc.mutation.planted.matrix import HEALTHY, Cell, Matrix, Row, proven_by
from planc_vocabulary.format_versions import MATRIX


def write(matrix: Matrix, folder: Path) -> list[Path]:
    """Write matrix.json, matrix.md and junit.xml; return their paths."""
    folder.mkdir(parents=True, exist_ok=True)
    texts = {
        folder / "matrix.json": json.dumps(as_json(matrix), indent=2) + "\n",
        folder / "matrix.md": as_markdown(matrix),
        folder / "junit.xml": as_junit(matrix),
    }
    for path, text in texts.items():
        write_atomically(path, text, errors="replace")
    return list(texts)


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


def as_junit(matrix: Matrix) -> str:
    """Return one suite per plan, one case per scenario and bug, one for the healthy run."""
    root = ET.Element("testsuites")
    for plan in dict.fromkeys(row.plan for row in matrix.rows):
        cases = [
            (row, bug) for row in matrix.rows if row.plan == plan for bug in (HEALTHY, *row.claims)
        ]
        _suite(root, plan, cases)
    ET.indent(root)
    return '<?xml version="1.0" encoding="UTF-8"?>\n' + ET.tostring(root, encoding="unicode") + "\n"


def _suite(root: ET.Element, plan: str, cases: list[tuple[Row, str]]) -> None:
    suite = ET.SubElement(root, "testsuite", name=xml_text(f"mutate {plan}"))
    failures = skipped = 0
    for row, bug in cases:
        name = f"{row.title}: catches {bug}" if bug else f"{row.title}: healthy"
        case = ET.SubElement(suite, "testcase", name=xml_text(name), classname=xml_text(plan))
        result = row.cell(bug).value if bug else row.healthy_verdict
        if result == Cell.SKIPPED or row.skipped:
            skipped += 1
            ET.SubElement(case, "skipped", message="the backend can't run this scenario")
        elif result not in (Cell.CAUGHT, "passed"):
            failures += 1
            message = xml_text(f"{row.line}: {result}")
            ET.SubElement(case, "failure", type=xml_text(result), message=message)
        if catches := row.caught_by(bug):
            said = [
                f"{each.concern}: {each.line}: {each.text}: {each.measured}" for each in catches
            ]
            ET.SubElement(case, "system-out").text = xml_text("\n".join(said))
    counts = {"tests": len(cases), "failures": failures, "errors": 0, "skipped": skipped}
    suite.attrib.update({name: str(number) for name, number in counts.items()})


def as_markdown(matrix: Matrix) -> str:
    """Return a table with a line per scenario and bug, and below it what is to be looked at."""
    lines = ["| scenario | planted bug | | caught by |", "| --- | --- | --- | --- |"]
    for row in matrix.rows:
        for bug in (HEALTHY, *row.claims):
            name = f"`{bug}`" if bug else "*none*"
            result = row.cell(bug).value if bug else row.healthy_verdict
            where = markdown_text(f"{row.line}  {row.title}")
            lines.append(f"| {where} | {name} | {result} | {_caught_by(row, bug)} |")
    if covered := matrix.covered:
        lines += ["", "## Rows", "| row | bugs that its scenarios caught |", "| --- | --- |"]
        lines += [f"| {markdown_text(name)} | {_proof(rows)} |" for name, rows in covered.items()]
    for title, sentences in (("Findings", matrix.findings), ("Notes", matrix.remarks)):
        if sentences:
            lines += [
                "",
                f"## {title}",
                *(f"- {markdown_text(sentence)}" for sentence in sentences),
            ]
    return "\n".join([*lines, ""])


def _proof(rows: list[Row]) -> str:
    nothing = "*skipped*" if all(row.skipped for row in rows) else "*none*"
    return ", ".join(f"`{bug}`" for bug in proven_by(rows)) or nothing


def _caught_by(row: Row, bug: str) -> str:
    return "<br>".join(
        markdown_text(f"{each.line}: {each.text}")
        + ("" if each.is_safety else f" *({each.concern})*")
        for each in row.caught_by(bug)
    )
