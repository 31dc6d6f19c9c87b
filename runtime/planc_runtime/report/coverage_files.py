"""Writing of the coverage files of a run and of its plans: Cobertura, LCOV and browsable pages."""

import hashlib
import json
import os
import posixpath
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

from planc_formats.git_blob_hashes import blob_hash
from planc_host.atomic_files import write_atomically
from planc_host.system_calls.paths import bytes_or_empty
from planc_host.written_files.changes import remove_listed
from planc_runtime.report import coverage_formats, html
from planc_runtime.report.code_coverage import RunCoverage
from planc_runtime.report.model import RunReport
from planc_runtime.results.coverage_totals import Coverage, Share, branch_share, line_share
from planc_runtime.results.line_coverage import OTHER_FILES, SOURCE_VERSIONS
from planc_runtime.results.manifest import COBERTURA, LCOV, RUN_COVERAGE, SONAR
from planc_runtime.results.scenario_coverage import FOLDER, FileCoverage

_MAX_SCENARIOS = 5
"""The number of scenarios that the tooltip of a line names."""

Scenarios = Mapping[str, Mapping[str, FileCoverage]]


@dataclass(frozen=True)
class FileRow:
    path: str
    page: str
    """Empty if the file has no page."""
    lines: Share
    branches: Share
    only_with_faults: int
    is_loaded: bool


class SourceLine(NamedTuple):
    number: int
    text: str
    state: str
    note: str
    scenarios: str


def write_coverage(run: RunReport, coverage: RunCoverage) -> None:
    """Write all files, unless no line was measured. Raises OSError."""
    total = coverage.total
    if not total.files:
        return
    for plan in (each for each in run.current if each.key in coverage.plans):
        measured, pages = coverage.plans[plan.key], plan.folder / FOLDER
        if measured.files:
            write_atomically(plan.folder / COBERTURA, coverage_formats.cobertura(measured))
        # A page for every file of the project and every plan would mostly repeat the run's pages.
        paths = [path for path, file in measured.files.items() if file.hit]
        root = "../" * len(pages.relative_to(run.folder).parts)
        _write_pages(pages, plan.title, root, measured, paths, coverage.scenarios[plan.key])
        others = {
            path: FileCoverage(lines=file.lines)
            for path, file in total.files.items()
            if path not in measured.files
        }
        if others:
            write_atomically(
                pages / OTHER_FILES, coverage_formats.cobertura(Coverage(total.root, others))
            )
        blobs = {str(total.root / path): file.blob for path, file in total.files.items()}
        write_atomically(pages / SOURCE_VERSIONS, json.dumps(blobs, indent=2))
    scenarios = {
        f"{key}: {name}": files
        for key, of_plan in coverage.scenarios.items()
        for name, files in of_plan.items()
    }
    merged = run.folder / RUN_COVERAGE
    _write_pages(merged, "all plans", "../", total, list(total.files), scenarios)
    write_atomically(merged / COBERTURA, coverage_formats.cobertura(total))
    write_atomically(merged / LCOV, coverage_formats.lcov(total))
    write_atomically(merged / SONAR, coverage_formats.sonar(total))


def _write_pages(
    folder: Path, title: str, root: str, coverage: Coverage, paths: list[str], scenarios: Scenarios
) -> None:
    remove_listed(folder)
    pages, faults = {path: _page_name(path) for path in paths}, coverage.only_with_faults or {}
    unloaded = set(coverage.unloaded)
    rows = {
        path: FileRow(
            path,
            pages.get(path, ""),
            line_share([file]),
            branch_share([file]),
            len(faults.get(path, ())),
            path not in unloaded,
        )
        for path, file in coverage.files.items()
    }
    for path, page in pages.items():
        source = bytes_or_empty(coverage.root / path)
        is_current = blob_hash(source) == coverage.files[path].blob
        lines = _lines(path, source, coverage, scenarios) if is_current else iter(())
        text = html.render_coverage_file(
            title, root, rows[path], list(lines), is_current=is_current
        )
        write_atomically(folder / page, text)
    write_atomically(
        folder / "index.html", html.render_coverage_index(title, root, coverage, [*rows.values()])
    )


def _page_name(path: str) -> str:
    digest = hashlib.sha256(os.fsencode(path)).hexdigest()[:12]
    return f"{re.sub(r'[^A-Za-z0-9]', '_', posixpath.basename(path))[:80]}-{digest}.html"


def _lines(
    path: str, source: bytes, coverage: Coverage, scenarios: Scenarios
) -> Iterator[SourceLine]:
    file, fault_only = coverage.files[path], (coverage.only_with_faults or {}).get(path, ())
    ran = [(name, files[path].hit) for name, files in scenarios.items() if path in files]
    for number, text in enumerate(source.removeprefix(b"\xef\xbb\xbf").splitlines(), 1):
        state, notes, names = "missed" if number in file.lines else "", [], []
        if number in file.hit:
            state = "faults" if number in fault_only else "ran"
            notes += ["only with faults"] if number in fault_only else []
            branches = file.branches.get(number, {})
            if not all(branches.values()):
                notes.append(f"{sum(branches.values())} of {len(branches)} branches")
            names = [name for name, hit in ran if number in hit]
        if len(names) > _MAX_SCENARIOS:
            names[_MAX_SCENARIOS:] = [f"and {len(names) - _MAX_SCENARIOS} more"]
        code = text.decode(errors="replace")
        yield SourceLine(number, code, state, ", ".join(notes), "\n".join(names))
