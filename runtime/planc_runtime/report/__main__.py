"""The command `python -m planc_runtime.report DIR`, which renders the reports of a run again."""

import argparse
import sys
from pathlib import Path

from planc_host.ci_commands import DisarmedOutput
from planc_host.deferred_stops import deferring_stops
from planc_runtime.errors import PlancError
from planc_runtime.report.assemble import assemble
from planc_runtime.report.plain_text import table
from planc_runtime.report.results_reader import plan_folders
from planc_runtime.results.manifest import RunManifest, read_manifest
from planc_runtime.results.progress_messages import OK_VERDICTS
from planc_runtime.results.report_outputs import RUN, pages_of, replacing_outputs

_ELSEWHERE = "copy the folders of the plans to a new one, and render that"


def main(argv: list[str] | None = None) -> int:
    """Return 0 if every scenario passed or was skipped, 1 if not, and 2 if rendering failed."""
    parser = argparse.ArgumentParser(
        prog="python -m planc_runtime.report",
        description="Render the reports again from the folders of the scenarios.",
    )
    parser.add_argument(
        "reports",
        type=Path,
        nargs="?",
        default=Path("reports"),
        help="the report directory (default: reports)",
    )
    reports: Path = parser.parse_args(argv).reports
    if not reports.is_dir():
        print(f"error: there is no folder {reports}", file=sys.stderr)
        return 2
    try:
        plans = [each.relative_to(reports).as_posix() for each in plan_folders(reports)]
        plans += (read_manifest(reports) or RunManifest()).plans
        outputs = [RUN, *map(pages_of, plans)]
        with (
            replacing_outputs(reports, outputs, _ELSEWHERE),
            deferring_stops(),
        ):
            assembled = assemble(reports)
    except PlancError as error:
        print(f"error: {error.message}\nhelp: {error.help}", file=sys.stderr)
        return 2
    print(table(assembled.run))
    print(f"report: {assembled.index}")
    passed = assembled.run.verdict in OK_VERDICTS and not assembled.run.never_began
    return 0 if passed else 1


if __name__ == "__main__":
    with DisarmedOutput():
        raise SystemExit(main())
