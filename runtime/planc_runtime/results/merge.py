"""Merging of report directories, for concurrent runs and for runs on several hosts.

A run that finds the report directory locked writes to a side directory. These functions copy such
results into the main directory. They do not render reports, and they raise CannotRun.
"""

import os
import shutil
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from planc_host.atomic_files import write_atomically
from planc_host.report_dir_lock import ReportDir, finished_private_dirs
from planc_host.written_files.listing import announce, announce_copy
from planc_runtime.results.manifest import (
    PLAN_OUTPUTS,
    RunManifest,
    begin_run,
    clear_plan,
    read_manifest,
    write_manifest,
)
from planc_runtime.results.report_outputs import claim_for_run, outputs_of_run
from planc_runtime.results.write_errors import explain_write_errors

_FILES_WITH_PATHS = ("summary.json", "events.jsonl")
"""The files of a scenario that refer to its other files by path."""
_LOG = "pytest.log"


def merge_concurrent_runs(directory: ReportDir) -> None:
    """Merge results at the end of a run. Afterwards they are in `directory.folder`.

    The results in a side directory stay there while the other run still holds the main one.
    """
    side = directory.folder
    if not directory.aside:
        add_finished_runs(directory.reports)
    elif directory.switch_to_shared():
        plans = (read_manifest(side) or RunManifest()).plans
        claim_for_run(directory.reports, outputs_of_run(plans))
        with suppress(FileNotFoundError):
            announce(directory.reports / _LOG)
            os.replace(side / _LOG, directory.reports / _LOG)
        replace_run(directory.reports, [side])


def replace_run(reports: Path, parts: Sequence[Path]) -> None:
    """Make the results in `parts` the last run of `reports`, and remove those directories."""
    manifests = {part: found for part in parts if (found := read_manifest(part)) is not None}
    if manifests:
        merged = RunManifest(
            plans=sorted(plan for each in manifests.values() for plan in each.plans),
            did_not_run=[*each.did_not_run for each in manifests.values()],
            because=max(each.because for each in manifests.values()),
            phases=[*each.phases for each in manifests.values()],
            new_baseline=any(each.new_baseline for each in manifests.values()),
        )
        begin_run(reports, merged.plans)
        with explain_write_errors(reports):
            for part, manifest in manifests.items():
                for plan in manifest.plans:
                    _copy_plan(part, reports, plan)
        write_manifest(reports, merged)
    for part in parts:
        shutil.rmtree(part, ignore_errors=True)


def add_finished_runs(reports: Path) -> None:
    """Copy the plans that the last run did not run from the side directories of finished runs."""
    last = read_manifest(reports) or RunManifest()
    with explain_write_errors(reports):
        for side in finished_private_dirs(reports):
            manifest = read_manifest(side) or RunManifest()
            for plan in sorted(set(manifest.plans) - set(last.plans)):
                claim_for_run(reports, outputs_of_run([plan]))
                clear_plan(reports, plan)
                _copy_plan(side, reports, plan)


def _copy_plan(source: Path, target: Path, plan: str) -> None:
    """Copy the results of a plan, with hard links where possible."""
    (target / plan).mkdir(parents=True, exist_ok=True)
    for name in PLAN_OUTPUTS:
        old, new = source / plan / name, target / plan / name
        # A node may have created files that this process cannot read. They are skipped.
        with suppress(shutil.Error, FileNotFoundError):
            announce_copy(old, new)
            if old.is_dir():
                shutil.copytree(
                    old, new, symlinks=True, copy_function=_link_or_copy, dirs_exist_ok=True
                )
            else:
                _link_or_copy(old, new)
    for scenario in (target / plan).glob("scenarios/*"):
        relocate_paths(scenario, f"/{source.name}/", "/")


def relocate_paths(scenario: Path, old: str, new: str) -> None:
    """Update the paths in the files of a scenario whose folder was copied. Raises OSError."""
    for path in filter(Path.is_file, (scenario / name for name in _FILES_WITH_PATHS)):
        text = path.read_text(encoding="utf-8", errors="surrogateescape")
        if (relocated := text.replace(old, new)) != text:
            write_atomically(path, relocated)


def _link_or_copy(old: str | Path, new: str | Path) -> None:
    try:
        os.link(old, new, follow_symlinks=False)
    except OSError:
        shutil.copy2(old, new, follow_symlinks=False)
