"""Two runs at once: how the reports of the one that was aside join those of the other."""

from __future__ import annotations

import os
import shutil
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from planc_runtime.files import write_whole
from planc_runtime.report.assemble import OF_A_PLAN, Assembled, assemble, begin_run, clear
from planc_runtime.results import manifest
from planc_runtime.results.write_errors import explain_write_errors
from planc_vocabulary.report_dir import ReportDir, finished_private_dirs

_TELLING = ("summary.json", "events.jsonl")
"""Files of a scenario that name its others by their paths."""


def settle(place: ReportDir) -> Assembled | None:
    """Bring reports together at the end of a run; returns what was assembled anew, if anything.

    Those of a run that was aside stay there as long as the other one goes on.
    """
    if not place.aside:
        return add_others(place.reports)
    folder = place.folder
    return replace(place.reports, folder) if place.switch_to_shared() else None


def replace(reports: Path, folder: Path, *more: Path) -> Assembled:
    """Let the reports of the run that ended last take the place of earlier ones.

    Where its plans ran on several machines, it has `more` folders.
    """
    parts = {
        each: told for each in (folder, *more) if (told := manifest.read_manifest(each)) is not None
    }
    if parts:
        whole = manifest.RunManifest(
            plans=sorted(plan for told in parts.values() for plan in told.plans),
            did_not_run=[each for told in parts.values() for each in told.did_not_run],
            because=max(told.because for told in parts.values()),
            phases=[each for told in parts.values() for each in told.phases],
            anew=any(told.anew for told in parts.values()),
        )
        begin_run(reports, whole.plans)
        with explain_write_errors(reports):
            for each, told in parts.items():
                for plan in told.plans:
                    _copy(each, reports, plan)
            manifest.write_manifest(reports, whole)
    for each in (folder, *more):
        shutil.rmtree(each, ignore_errors=True)
    return assemble(reports)


def add_others(reports: Path) -> Assembled | None:
    """Add what runs that have ended aside know of plans that the last run did not run."""
    last = manifest.read_manifest(reports)
    known = set(last.plans if last else ())
    added = False
    with explain_write_errors(reports):
        for folder in finished_private_dirs(reports):
            told = manifest.read_manifest(folder)
            for plan in sorted(set(told.plans if told else ()) - known):
                clear(reports, plan)
                _copy(folder, reports, plan)
                added = True
    return assemble(reports) if added else None


def _copy(source: Path, target: Path, plan: str) -> None:
    """Copy what a run has left of a plan; nothing of it is there twice on the disk."""
    (target / plan).mkdir(parents=True, exist_ok=True)
    for name in OF_A_PLAN:
        old, new = source / plan / name, target / plan / name
        # What a node has made that we may not read is left out.
        with suppress(shutil.Error, FileNotFoundError):
            if old.is_dir():
                shutil.copytree(old, new, symlinks=True, copy_function=_linked)
            else:
                _linked(old, new)
    for path in _telling(target / plan):
        text = path.read_text(encoding="utf-8", errors="surrogateescape")
        if (renamed := text.replace(f"/{source.name}/", "/")) != text:
            write_whole(path, renamed)


def _telling(plan: Path) -> Iterator[Path]:
    for name in _TELLING:
        yield from plan.glob(f"scenarios/*/{name}")


def _linked(old: str | Path, new: str | Path) -> None:
    try:
        os.link(old, new, follow_symlinks=False)
    except OSError:
        shutil.copy2(old, new, follow_symlinks=False)
