"""Management of the report directory: locking against concurrent runs, and creation of log, request
and scratch files.
"""

from __future__ import annotations

import fcntl
import os
import shutil
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import IO

from planc.errors import UsageError
from planc_runtime.errors import PlancError
from planc_runtime.session_request import SessionRequest
from planc_vocabulary.output_folders import SCRATCH_MARKER
from planc_vocabulary.report_dir_lock import ReportDir

LOG = "pytest.log"
_REQUEST = ".request.json"


def lock_or_side_dir(reports: Path) -> ReportDir:
    """Lock the report directory, or a new side directory if it is in use. Raises UsageError."""
    with _writing(reports):
        return ReportDir.take(reports)


def lock_exclusively(reports: Path) -> ReportDir:
    """Lock a directory that cannot be shared. Raises UsageError if another run holds it."""
    with _writing(reports):
        directory = ReportDir.alone(reports)
    if directory is None:
        raise UsageError(
            f"another run is writing to {display_path(reports)}",
            "wait until it ends, or write elsewhere: --reports DIR",
        )
    return directory


def open_log(reports: Path) -> IO[bytes]:
    """Open the file for pytest's own output. Raises UsageError if it cannot be written."""
    with _writing(reports):
        reports.mkdir(parents=True, exist_ok=True)
        return (reports / LOG).open("wb")


def log_tail(log: Path, count: int) -> str:
    """Return the last lines of pytest's output, or nothing if the file cannot be read."""
    try:
        lines = log.read_text(encoding="utf-8", errors="replace").splitlines()
    except OSError:
        return ""
    return "\n".join(lines[-count:])


@contextmanager
def request_file(request: SessionRequest) -> Iterator[Path]:
    """Write a request into its report directory for the duration of the block."""
    path = request.reports.absolute() / _REQUEST
    with _writing(request.reports):
        request.write(path)
    try:
        yield path
    finally:
        with suppress(OSError):
            path.unlink()


@contextmanager
def scratch_dir(reports: Path, prefix: str) -> Iterator[Path]:
    """Yield a temporary folder, after removing those that killed processes have left."""
    with _writing(reports):
        reports.mkdir(parents=True, exist_ok=True)
        for marker in reports.glob(f"{prefix}*/{SCRATCH_MARKER}"):
            with suppress(OSError), marker.open() as stale:
                fcntl.flock(stale, fcntl.LOCK_EX | fcntl.LOCK_NB)
                shutil.rmtree(marker.parent)
        scratch = tempfile.TemporaryDirectory(
            prefix=prefix, dir=reports, ignore_cleanup_errors=True
        )
    # The marker gets its final name only when it is locked, so that no other run removes it.
    with scratch as folder, (marker := Path(folder, "new")).open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        marker.rename(marker.with_name(SCRATCH_MARKER))
        yield Path(folder)


def display_path(path: Path) -> str:
    """Return the relative or the absolute form of a path, whichever is shorter."""
    relative = os.path.relpath(path)
    return relative if len(relative) < len(str(path)) else str(path)


@contextmanager
def as_usage_error() -> Iterator[None]:
    """Convert the runtime's errors in the block into UsageError."""
    try:
        yield
    except PlancError as error:
        raise UsageError(error.message, error.help) from error


@contextmanager
def _writing(reports: Path) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        path = display_path(Path(error.filename or reports))
        raise UsageError(
            f"the reports cannot be written: {path}: {error.strerror or type(error).__name__}",
            "write them elsewhere: --reports DIR",
        ) from error
