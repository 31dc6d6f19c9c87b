"""Removal of the JUnit files of deleted plans, which a CI server would otherwise collect."""

import os
from pathlib import Path

from planc_host.written_files.claims import is_own
from planc_runtime.results.report_outputs import pages_of
from planc_runtime.results.run_summary import read_plan_source

JUNIT = "junit.xml"
_SCENARIOS = "scenarios"


def remove_stale_junit(reports: Path, root: Path) -> None:
    """Remove the junit.xml of each plan in the report directory whose file no longer exists.

    The plan's other results stay readable, and the index marks them as an earlier run's.
    """
    for directory, folders, files in os.walk(reports):
        if _SCENARIOS not in folders:
            continue
        folders.remove(_SCENARIOS)
        if JUNIT in files and _is_deleted(Path(directory), root):
            pages = pages_of(Path(directory).relative_to(reports).as_posix())
            # The run does not need the place, so a file of the user's just stays.
            if is_own(reports, pages):
                Path(directory, JUNIT).unlink(missing_ok=True)


def _is_deleted(folder: Path, root: Path) -> bool:
    source = read_plan_source(folder) or ""
    return source.endswith(".plan") and not (root / source).exists()
