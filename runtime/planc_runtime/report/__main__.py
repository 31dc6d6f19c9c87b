"""`python -m planc_runtime.report DIR`: make the reports of a run that could not make its own."""

from __future__ import annotations

import argparse
import json
import sys
from pathlib import Path

from planc_runtime.errors import PlancError
from planc_runtime.files import write_whole
from planc_runtime.report import gates
from planc_runtime.report.assemble import (
    INDEX,
    assemble,
    record_not_started,
    record_phases,
    record_unaffected,
)
from planc_runtime.report.html import render_controls
from planc_runtime.report.model import GREEN
from planc_runtime.report.plain_text import table
from planc_runtime.results import merge
from planc_runtime.results.manifest import OmittedScenario, PhaseSummary
from planc_runtime.results.write_errors import explain_write_errors


def main(argv: list[str] | None = None) -> int:
    """Return 0 when every scenario is green, 1 when one is not, 2 when there is nothing to read."""
    parser = argparse.ArgumentParser(
        prog="python -m planc_runtime.report",
        description="Assemble the reports again from the folders of the scenarios.",
    )
    parser.add_argument("reports", type=Path, nargs="?", default=Path("reports"))
    parser.add_argument(
        "--gates", action="store_true", help="only add gates.json to reports that are there"
    )
    parser.add_argument(
        "--controls", action="store_true", help="only make the page of `planc mutate --controls`"
    )
    parser.add_argument("--never-began", metavar="WHY", help="say that a run did not begin")
    parser.add_argument(
        "--replace-by",
        type=Path,
        nargs="+",
        metavar="FOLDER",
        help="take in the reports of a run, the last",
    )
    parser.add_argument(
        "--add-others", action="store_true", help="take in what runs at the same time have left"
    )
    parser.add_argument(
        "--left-out", action="store_true", help="add the scenarios that standard input lists"
    )
    parser.add_argument("--plans", nargs="*", default=[], metavar="KEY", help="what it had to run")
    parser.add_argument("--phases", type=json.loads, metavar="JSON", help="how each phase ended")
    parser.add_argument("--stopped", default="", metavar="WHY", help="why no other phase began")
    options = parser.parse_args(argv)
    reports: Path = options.reports
    if not reports.is_dir():
        print(f"error: there is no folder {reports}", file=sys.stderr)
        return 2
    try:
        if options.controls:
            _write_controls_page(reports)
            return 0
        if options.gates:
            gates.add(reports)
            return 0
        if options.never_began:
            record_not_started(reports, options.plans, options.never_began)
        if options.left_out:
            record_unaffected(reports, map(OmittedScenario.model_validate, json.load(sys.stdin)))
            assemble(reports)
        if options.never_began or options.left_out:
            return 0
        if options.add_others:
            merge.add_others(reports)
            return 0
        if options.replace_by:
            merge.replace(reports, *options.replace_by)
            return 0
        if options.phases:
            record_phases(
                reports, map(PhaseSummary.model_validate, options.phases), options.stopped
            )
        assembled = assemble(reports)
    except PlancError as error:
        print(f"error: {error.message}\nhelp: {error.help}", file=sys.stderr)
        return 2
    print(table(assembled.run))
    print(f"report: {assembled.index}")
    green = assembled.run.verdict in GREEN and not assembled.run.never_began
    return 0 if green else 1


def _write_controls_page(folder: Path) -> None:
    with explain_write_errors(folder):
        matrix = json.loads((folder / "matrix.json").read_text(encoding="utf-8"))
        write_whole(folder / INDEX, render_controls(matrix))


if __name__ == "__main__":
    raise SystemExit(main())
