"""Merging of the coverage data of one plan's processes into XML and HTML reports."""

from __future__ import annotations

import json
import tempfile
import warnings
from collections.abc import Sequence
from pathlib import Path

from coverage import Coverage, CoverageData
from coverage.exceptions import CoverageException, CoverageWarning

from planc_runtime.atomic_files import remove_tree
from planc_runtime.report.model import PlanReport
from planc_vocabulary.git_blob_hashes import file_blob_hash

SOURCES = "sources.json"
"""The file that records the git blob id of each source file at the time of measurement."""


def combine(
    plan: PlanReport, folder: Path, parts: Sequence[tuple[str, CoverageData]]
) -> float | None:
    """Merge the data, labelled by scenario, write the reports and return the percentage covered."""
    # Branch data and line data cannot be merged, so one part without branches drops them all.
    branches = all(part.has_arcs() for _, part in parts)
    with tempfile.TemporaryDirectory(dir=plan.folder, prefix=".coverage.") as scratch:
        combined = CoverageData(str(Path(scratch) / "combined"))
        for name, part in parts:
            combined.update(_labelled(part, name, branches))
        combined.write()
        return _write(plan, folder, Path(scratch), combined)


def read(path: Path) -> CoverageData | None:
    """Return the coverage data of one process, or None if the file is truncated."""
    part = CoverageData(str(path))
    try:
        part.read()
        for name in part.measured_files():
            part.lines(name)
    except CoverageException:
        return None
    return part


def _labelled(part: CoverageData, scenario: str, branches: bool) -> CoverageData:
    """Return a copy of the data with the scenario's name as its only context."""
    labelled = CoverageData(no_disk=True)
    labelled.set_context(scenario)
    files = part.measured_files()
    if branches:
        labelled.add_arcs({name: part.arcs(name) or [] for name in files})
    else:
        labelled.add_lines({name: part.lines(name) or [] for name in files})
    tracers = {name: tracer for name in files if (tracer := part.file_tracer(name))}
    labelled.add_file_tracers(tracers)
    return labelled


def _write(plan: PlanReport, folder: Path, scratch: Path, combined: CoverageData) -> float | None:
    reader = Coverage(data_file=combined.data_filename(), config_file=False, messages=False)
    reader.load()
    try:
        with warnings.catch_warnings():
            # A node may have run a file that no longer exists. The other files are still reported.
            warnings.simplefilter("ignore", CoverageWarning)
            reader.xml_report(outfile=str(scratch / "coverage.xml"), ignore_errors=True)
            percent = reader.html_report(
                directory=str(scratch / "html"),
                ignore_errors=True,
                show_contexts=True,
                title=f"Coverage of {plan.title}",
            )
    except CoverageException:
        return None
    blobs = {
        name: blob for name in sorted(combined.measured_files()) if (blob := file_blob_hash(name))
    }
    (scratch / "html" / SOURCES).write_text(json.dumps(blobs, indent=2), encoding="utf-8")
    (scratch / "coverage.xml").replace(plan.folder / "coverage.xml")
    remove_tree(folder)
    (scratch / "html").replace(folder)
    return percent
