"""The folder that a run writes its reports to, also when another run is at it."""

from __future__ import annotations

import fcntl
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import replace
from pathlib import Path
from typing import IO

from planc.errors import UsageError
from planc.runner.session import RunRequest, RunResult
from planc_vocabulary.report_dir import ReportDir, finished_private_dirs

LOG = "pytest.log"
_HELD = ".planc-scratch"


def lock_or_side_dir(reports: Path) -> ReportDir:
    """Take the reports' folder, or one inside of it; raises UsageError."""
    try:
        return ReportDir.take(reports)
    except OSError as error:
        raise _unwritable(error, reports) from error


def lock_exclusively(reports: Path) -> ReportDir:
    """Take a folder that cannot be shared; raises UsageError where another run has it."""
    try:
        place = ReportDir.alone(reports)
    except OSError as error:
        raise _unwritable(error, reports) from error
    if place is None:
        raise UsageError(
            f"another run is writing to {display_path(reports)}",
            "wait for its end, or write elsewhere: --reports DIR",
        )
    return place


def open_log(reports: Path) -> IO[bytes]:
    """Open the file that pytest's own output goes to; proves that the reports can be written."""
    try:
        reports.mkdir(parents=True, exist_ok=True)
        return (reports / LOG).open("wb")
    except OSError as error:
        raise _unwritable(error, reports) from error


def _unwritable(error: OSError, reports: Path) -> UsageError:
    reason = error.strerror or type(error).__name__
    return UsageError(
        f"the reports can't be written: {display_path(Path(error.filename or reports))}: {reason}",
        "write them elsewhere: --reports DIR",
    )


def settle(place: ReportDir, settings: RunRequest, ended: RunResult) -> None:
    """Bring the reports of runs at the same time together, once this one has ended."""
    folder = place.folder
    if not place.aside:
        if any(finished_private_dirs(folder)):
            _report(folder, "--add-others")
    elif place.switch_to_shared():
        os.replace(folder / LOG, place.folder / LOG)
        _report(place.folder, "--replace-by", str(folder))
        settings.reports = place.folder
        ended.progress.outcomes = [
            replace(outcome, because=outcome.because.replace(f"/{folder.name}/", "/"))
            for outcome in ended.outcomes
        ]


def gather(reports: Path, parts: Sequence[Path]) -> None:
    """Make one report of what the parts of a run have left in folders of their own."""
    if parts:
        _report(reports, "--replace-by", *map(str, parts))


def render_controls(folder: Path) -> list[Path]:
    """Make the page of `planc mutate --controls`, and return it if that worked."""
    _report(folder, "--controls")
    return list(folder.glob("index.html"))


def _report(reports: Path, *options: str) -> None:
    command = [sys.executable, "-m", "planc_runtime.report", str(reports), *options]
    subprocess.run(command, check=False, capture_output=True)


def display_path(path: Path) -> str:
    """Return a path as the user would type it: relative where that is shorter."""
    relative = os.path.relpath(path)
    return relative if len(relative) < len(str(path)) else str(path)


@contextmanager
def scratch_dir(reports: Path, prefix: str) -> Iterator[Path]:
    """Yield a folder that is gone afterwards; so are those whose owners were killed."""
    try:
        reports.mkdir(parents=True, exist_ok=True)
        for mark in reports.glob(f"{prefix}*/{_HELD}"):
            with suppress(OSError), mark.open() as left:
                fcntl.flock(left, fcntl.LOCK_EX | fcntl.LOCK_NB)
                shutil.rmtree(mark.parent)
        made = tempfile.TemporaryDirectory(prefix=prefix, dir=reports, ignore_cleanup_errors=True)
    except OSError as error:
        raise _unwritable(error, reports) from error
    with made as folder, (mark := Path(folder, "new")).open("w") as held:
        fcntl.flock(held, fcntl.LOCK_EX)
        mark.rename(mark.with_name(_HELD))
        yield Path(folder)
